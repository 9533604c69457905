#!/usr/bin/env python3
"""`etcdppd grpc-proxy` through compactions, restarts, ended tokens, large responses and a renewed certificate.

usage: grpc_proxy_troubles.py <etcdppctl> <etcdppd>
"""

import re
import signal
import sys

from certificates import LOOPBACK, Authority, client_flags, ctl_flags, join
from gateway import get
from logged_in import QUICK_LOGINS, Users
from member import check, check_equal, encoded, end, free_port, wait_until
from proxies import Site, await_events, await_watchers, put


def watch_responses(member):
    page = get(f"http://127.0.0.1:{member.port}/metrics")[1]
    return float(re.search(r'^grpc_server_msg_sent_total\{grpc_method="Watch".* (\S+)$', page, re.M)[1])


def quiet_watcher(site, name, program):
    member = site.member(name, program=program)
    proxy = site.proxy("grpc-proxy", f"--endpoints=127.0.0.1:{member.port}")
    watcher = site.watch(proxy.address, "quiet")
    await_watchers(proxy, 1)
    newest = [put(member, b"busy", b"") for _ in range(5)][-1]
    # The first answer may be older than the writes. The proxy has read the second one when it asks for the third.
    before = watch_responses(member)
    wait_until(f"{name}: the proxy asks for progress", lambda: watch_responses(member) >= before + 3, 60)
    member.call("/v3/kv/compaction", {"revision": newest})
    member.end(kill=True)
    member = site.member(name, program=program, port=member.port, peer_port=member.peer_port)
    await_events(f"{name}: a quiet watcher outlasts the compaction", [watcher], [put(member, b"quiet", b"")])
    check_equal(f"{name}: it gets no notice that it has not asked for", len(watcher.output().splitlines()), 1)
    return member


def large_responses(site, name, member):
    proxy = site.proxy("grpc-proxy", f"--endpoints=127.0.0.1:{member.port}", "--max-recv-bytes=100000")
    other = site.watch(proxy.address, "small")
    await_watchers(proxy, 1)
    revisions = [put(member, b"large/%d" % n, bytes(600_000)) for n in range(5)]
    deleted = member.call("/v3/kv/deleterange", {"key": encoded("large/"), "range_end": encoded("large0")})
    revisions += [int(deleted["header"]["revision"])] * 5
    large = site.watch(proxy.address, "large/", "--prefix", "--prev-kv", f"--rev={revisions[0]}")
    await_events(f"{name}: responses above --max-recv-bytes arrive", [large], revisions)
    check_equal(f"{name}: a revision stays whole", large.output().splitlines()[-1].count('"type":1'), 5)
    await_events(f"{name}: another client goes on", [other], [put(member, b"small", b"")])
    said = site.ctl(proxy.address, "get", "large/0", f"--rev={revisions[0]}")
    check(f"{name}: other answers have the limit", "larger than max" in said, said[:200])


def ended_token(site):
    member = site.member("guarded", QUICK_LOGINS)
    proxy = site.proxy("grpc-proxy", f"--endpoints=127.0.0.1:{member.port}")
    users = Users()
    for user in ("ann", "root"):
        users.add(member, user, "root")
    users.must(member, "auth/enable", {})
    token = users.log_in(member, "ann", users.passwords["ann"])
    slow, fast = (site.watch(proxy.address, f"--auth-jwt-token={token}", "k") for _ in range(2))
    await_watchers(proxy, 2)
    users.must(member, "auth/user/changepw", {"name": "ann", "password": "new"})
    check("the token has ended", "invalid auth token" in str(users.send(member, "kv/range", {"key": "aw=="}, token)))
    slow.send_signal(signal.SIGSTOP)
    request = {"key": encoded("k"), "value": encoded("x" * 400_000)}
    revisions = [int(users.must(member, "kv/put", request)["header"]["revision"]) for _ in range(12)]
    await_events("a stopped client holds up no other with its token", [fast], revisions)
    slow.send_signal(signal.SIGCONT)
    await_events("it gets all events, though its token has ended", [slow], revisions)


def renewed_certificate(site):
    ca = Authority(site.folder, "ca")
    root, nameless = ca.issue("root"), ca.issue("proxy", subject="/O=proxy")
    ports = {"port": free_port(), "peer_port": free_port()}
    url = f"https://127.0.0.1:{ports['port']}"
    flags = client_flags(ca.issue("server", hosts=LOOPBACK), ca) | QUICK_LOGINS
    flags |= {"--listen-client-urls": url, "--advertise-client-urls": url}
    member = site.member("secure", flags, **ports)
    for command in ("user add root:r", "user grant-role root root", "auth enable", "put secret 1"):
        site.ctl(url, *ctl_flags(ca, root), *command.split())
    proxy = site.proxy("grpc-proxy", f"--endpoints={url}", *ctl_flags(ca, nameless))
    join(nameless.key, root.key)
    join(nameless.cert, root.cert)
    member.end(kill=True)
    site.member("secure", flags, **ports)
    said = site.ctl(proxy.address, "get", "secret")
    check("a renewed certificate gives clients no user", "permission denied" in said, said)
    check("the log says why", "non empty Common Name (root)" in proxy.output(), proxy.output())
    check_equal("the old one still serves", site.ctl(proxy.address, "--user=root:r", "get", "secret"), "secret\n1\n")


with Site(sys.argv[2]) as here:
    for kind, server in (("ours", None), ("real", f"{here.tools}/etcd")):
        large_responses(here, kind, quiet_watcher(here, kind, server))
    ended_token(here)
    renewed_certificate(here)
end()
