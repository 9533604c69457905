#!/usr/bin/env python3
"""`etcdppd grpc-proxy`: shared watches, slow watchers, restarts, namespaces, registration, TLS, tokens and bad flags.

usage: grpc_proxy.py <etcdppctl> <etcdppd>
"""

import base64
import json
import signal
import sys

from certificates import LOOPBACK, Authority, client_context, client_flags, ctl_flags
from gateway import get
from member import check, check_equal, end, free_port, wait_until
from proxies import Site, await_events, await_watchers, metric, put

UPSTREAM = "etcd_debugging_mvcc_watcher_total"


def await_upstream(proxy, count):
    url = f"http://{proxy.address}/metrics"
    wait_until(f"the member has {count} watchers", lambda: metric(url, UPSTREAM) == count, 60)


def watches(site):
    member = site.member("watched")
    proxy = site.proxy("grpc-proxy", f"--endpoints=127.0.0.1:{free_port()},127.0.0.1:{member.port}")
    fast, slow = (site.watch(proxy.address, "k") for _ in range(2))
    await_watchers(proxy, 2)
    await_upstream(proxy, 1)
    revisions = [put(member, b"k", b"1")]
    late = site.watch(proxy.address, "k", f"--rev={revisions[0]}")
    await_events("a watcher from the past catches up", [late], revisions)
    await_upstream(proxy, 1)
    late.kill()

    slow.send_signal(signal.SIGSTOP)
    revisions += [put(member, b"k", bytes(400_000)) for _ in range(16)]
    await_events("a stopped client holds up nobody", [fast], revisions)
    fast.kill()
    await_watchers(proxy, 1)
    await_upstream(proxy, 0)  # the proxy keeps nothing more for the stopped one
    slow.send_signal(signal.SIGCONT)
    await_events("the stopped client gets each event once", [slow], revisions)

    member.end(kill=True)
    check_equal("without a member, the proxy is not healthy", get(f"http://{proxy.address}/health")[0], 503)
    member = site.member("watched", port=member.port, peer_port=member.peer_port)
    revisions.append(put(member, b"k", b"2"))
    await_events("a watcher goes on after the member's restart", [slow], revisions)
    check_equal("health", get(f"http://{proxy.address}/proxy/health"), (200, '{"health":"true","reason":""}'))

    site.ctl(proxy.address, "get", "k", "--consistency=s")
    put(member, b"k", b"3")
    check_equal("nothing is cached", site.ctl(proxy.address, "get", "k", "--consistency=s"), "k\n3\n")
    return member


def namespaces(site, member):
    direct = f"127.0.0.1:{member.port}"
    flags = [f"--endpoints={direct}", "--namespace=app/", "--advertise-client-url={}"]
    flags += ["--resolver-prefix=proxies", "--resolver-ttl=60"]
    one, two = (site.proxy("grpc-proxy", *flags) for _ in range(2))
    watcher = site.watch(one.address, "x", "--prefix", "--rev=1")
    put(member, b"zoo", b"outside")
    lease = site.ctl(one.address, "lease", "grant", "600").split()[1]
    site.ctl(one.address, "put", "x", "1", "--lease", lease)
    site.ctl(direct, "put", "y", "2", "--lease", lease)
    check_equal("the key has the prefix", site.ctl(direct, "get", "app/x"), "app/x\n1\n")
    for more in ([], ["--stream"]):
        check_equal("a range ends with the namespace", site.ctl(one.address, "get", "x", "--from-key", *more), "x\n1\n")
    check(
        "a lease shows only its keys there",
        "keys([x])" in site.ctl(one.address, "lease", "timetolive", lease, "--keys"),
    )
    wait_until("an event comes", watcher.revisions, 60)
    keys = [event["kv"]["key"] for event in json.loads(watcher.output().splitlines()[0])["Events"]]
    check_equal("the event has no prefix", keys, [base64.b64encode(b"x").decode()])

    def listed():
        return sorted(line.split(", ")[4] for line in site.ctl(one.address, "member", "list").splitlines())

    wait_until("the proxies list each other", lambda: listed() == sorted([one.address, two.address]), 60, listed)
    two.terminate()
    check_equal("the proxy ends by the signal", two.wait(60), -signal.SIGTERM)
    check_equal("it has withdrawn", listed(), [one.address])


def tls_and_tokens(site):
    ca = Authority(site.folder, "ca")
    server, named = ca.issue("server", hosts=LOOPBACK), ca.issue("root")
    nameless = ca.issue("proxy", subject="/O=proxy")
    port = free_port()
    url = f"https://127.0.0.1:{port}"
    flags = client_flags(server, ca) | {"--listen-client-urls": url, "--advertise-client-urls": url, "--bcrypt-cost": 4}
    site.member("real", flags, f"{site.tools}/etcd", port=port)
    code, said = site.refusal("grpc-proxy", "start", *ctl_flags(ca, named))
    check("a certificate with a user's name is refused", code == 1 and "non empty Common Name (root)" in said, said)

    pages = f"127.0.0.1:{free_port()}"
    own = ["--cert-file", server.cert, "--key-file", server.key, "--trusted-ca-file", ca.cert]
    upstream = [f"--endpoints=127.0.0.1:{port}", *ctl_flags(ca, nameless)]
    proxy = site.proxy("grpc-proxy", *upstream, *own, f"--metrics-addr=http://{pages}")
    address, tls = f"https://{proxy.address}", ctl_flags(ca, named)
    for command in (
        "user add root:r",
        "user grant-role root root",
        "user add ann:a",
        "role add reader",
        "role grant-permission reader read k",
        "user grant-role ann reader",
        "auth enable",
    ):
        site.ctl(address, *tls, *command.split())
    root, ann = [*tls, "--user=root:r"], [*tls, "--user=ann:a"]
    check_equal("a token is passed on", site.ctl(address, *root, "put", "secret", "1"), "OK\n")
    site.ctl(address, *root, "get", "secret", "--consistency=s")
    check("another user is refused", "permission denied" in site.ctl(address, *ann, "get", "secret", "--consistency=s"))
    said = site.ctl(address, *tls, "get", "secret").splitlines()[-1]
    nobody = site.ctl(url, *ctl_flags(ca, nameless), "get", "secret").splitlines()[-1]
    check("a client's certificate is no user", said == nobody and said.startswith("Error: "), (said, nobody))
    check_equal("health needs no user", get(f"{address}/proxy/health", client_context(ca, named))[0], 200)

    watchers = [site.watch(address, *user, key) for user, key in ((root, "k"), (ann, "k"), (root, "secret"))]
    proxy.address = pages
    await_watchers(proxy, 3)
    await_upstream(proxy, 3)
    refused = site.watch(address, *ann, "secret")
    wait_until("nobody joins another user's watcher", lambda: "permission denied" in refused.output(), 60)
    site.ctl(address, *root, "put", "k", "1")
    await_events("both users get the event", watchers[:2], [3])

    automatic = site.proxy("grpc-proxy", *upstream, "--auto-tls")
    trusted = f"{site.folder}/default.proxy/fixtures/proxy/cert.pem"
    check_equal("--auto-tls", get(f"https://{automatic.address}/health", client_context(trusted))[0], 200)


def bad_flags(site):
    for flags, text in (
        ("--experimental-leasing-prefix=x", "--experimental-leasing-prefix is not supported"),
        ("--experimental-serializable-ordering", "--experimental-serializable-ordering is not supported"),
        ("--resolver-prefix=x", "invalid resolver-ttl 0"),
        ("--tls-min-version=TLS1.1", "unexpected TLS version"),
        ("--listen-cipher-suites=x", "unexpected TLS cipher suite"),
        ("--endpoints=127.0.0.1:23790", "leads to --listen-addr itself"),
        ("--listen-addr=x", "is not host:port"),
        ("--what", "unknown flag: --what"),
    ):
        code, said = site.refusal("grpc-proxy", "start", flags)
        check(flags, code == 1 and text in said, said)


with Site(sys.argv[2]) as here:
    namespaces(here, watches(here))
    tls_and_tokens(here)
    bad_flags(here)
end()
