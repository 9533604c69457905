#!/usr/bin/env python3
"""No client finds a shadow in the member list, but our tools find it through a voter, and take no other learner for it.

usage: shadow_discovery.py <etcdppctl> <etcdppd>

If OLD_ETCDPPD names a release whose shadow publishes its client URLs, the shadow is first upgraded from that.
"""

import json
import os
import shlex
import shutil
import sys

from certificates import LOOPBACK, Authority, client_flags, ctl_flags, peer_flags
from etcd_tools import etcd_tools
from member import Member, check, check_equal, end, free_port, skip, url_flags, wait_until
from members import Members
from relay import Relay
from repairing import put, refusal
from shadows import Shadowed, shadow_peer_port

CTL, SERVER = sys.argv[1:3]
ETCD = f"{etcd_tools() or skip('the real etcd cannot be built without Go')}/etcd"


class OneVoter(Shadowed):
    """The voter's peer port is behind a relay. The shadow's client port is not the default one."""

    def __init__(self):
        self.relay = None
        super().__init__(CTL, SERVER, ETCD, 1000, count=1)

    def own_flags(self, name):
        self.relay = self.relay or Relay(self.ports[name][1], free_port())
        return {"--listen-peer-urls": f"http://127.0.0.1:{self.relay.target}"}

    def listed(self, name="shadow"):
        members = self.all["m1"].call("/v3/cluster/member/list", {})["members"]
        return next(member for member in members if member.get("name", "") == name)

    def listed_id(self, name="shadow"):
        return f"{int(self.listed(name)['ID']):x}"

    def await_current(self):
        wait_until("the report succeeds", lambda: self.run(CTL, "shadow", "report")[0] == 0, detail=self.shadow.log)


def other_learners(cluster):
    learner, port, flags = cluster.add_learner("shadow")
    check("an unstarted learner is no shadow", "no shadow was found" in cluster.command("shadow", "remove", code=1)[1])
    cluster.command("shadow", "remove", "", code=128)
    own_port = {"--listen-peer-urls": f"http://127.0.0.1:{port}"}
    cluster.start("shadow", flags | own_port, peer_port=port).must_be_ready()
    for extra in (["--dry-run"], []):
        check("the learners' limit is found", "no further learner" in cluster.add_shadow("other", *extra, code=1))
    limit = ("--dry-run", "--peer-urls", "http://127.0.0.1:2", "--", "--max-learners=2")
    cluster.command("shadow", "add", "other", *limit)
    cluster.stop("m1")
    cluster.serve("m1", flags={"--max-learners": 2})
    cluster.add_shadow("other", "--dry-run")
    cluster.stop("shadow")
    check("its name makes no shadow", "no shadow was found" in cluster.command("shadow", "remove", code=1)[1])
    cluster.command("shadow", "remove", f"{learner:x}")


def upgraded(cluster):
    cluster.etcdppd = os.environ["OLD_ETCDPPD"]
    cluster.start_shadow().must_be_ready()
    check("the old shadow publishes its URL", cluster.listed().get("clientURLs"))
    cluster.await_current()
    cluster.shadow.end()
    cluster.etcdppd = SERVER


def hidden_but_found(cluster):
    cluster.start_shadow().must_be_ready()
    wait_until("the shadow has no client URL", lambda: "clientURLs" not in cluster.listed())
    for words in ("endpoint health", "endpoint hashkv", "defrag"):
        cluster.command(*words.split(), "--cluster")
    cluster.await_current()
    report = cluster.await_report("the cluster is well", lambda problems: not problems)
    found = [one["endpoint"] for one in report["members"] if one["role"] == "shadow"]
    check_equal("status finds the shadow", found, [f"http://127.0.0.1:{cluster.shadow.port}"])


def cut_off(cluster):
    """The shadow still gets what the voter posts to it, so its peer URL is changed too."""
    shadow_id, peer_url = cluster.listed_id(), cluster.listed()["peerURLs"][0]
    cluster.relay.close()
    cluster.command("member", "update", shadow_id, "--peer-urls", f"http://127.0.0.1:{shadow_peer_port()}")
    check("the report asks for the endpoint", "--endpoints" in cluster.command("shadow", "report", code=1)[1])
    put(cluster.all["m1"], "missed")
    both = [*cluster.endpoints, f"127.0.0.1:{cluster.shadow.port}"]
    code, out, _ = cluster.run(CTL, "shadow", "report", endpoints=both)
    check("the report fails", code == 1 and "NOT CURRENT: it is cut off" in out and "No difference" not in out, out)
    cluster.relay.listen()
    cluster.command("member", "update", shadow_id, "--peer-urls", peer_url)
    cluster.await_current()


def logins(cluster):
    for words in ("user add root:secret", "user add ann:secret", "auth enable"):
        cluster.command(*words.split())
    for user in ([], ["--user", "ann:secret"]):
        cluster.ctl_flags = user
        errors = cluster.command("shadow", "add", "other", "--dry-run", "--peer-urls", "http://127.0.0.1:2", code=1)[1]
        check("a dry run asks for a user", "--user" in errors, errors)
    cluster.ctl_flags = ["--user", "root:secret"]
    cluster.await_current()
    cluster.command("auth", "disable")
    cluster.ctl_flags = []


def stopped_and_removed(cluster):
    cluster.shadow.end()
    cluster.await_report("the shadow is missed", lambda problems: [it["id"] for it in problems] == ["member-stopped"])
    cluster.command("shadow", "remove")
    shutil.rmtree(cluster.data_dir)
    cluster.add_shadow()
    cluster.start_shadow().must_be_ready()


def check_wiped_is_refused(cluster, when):
    os.rename(cluster.data_dir, f"{cluster.data_dir}.kept")
    for flag in ("true", "false"):
        error = refusal(f"{when}, --shadow={flag}", cluster.start_shadow({"--shadow": flag}))
        check("it says why", "its data directory is not here" in error, error)
        shutil.rmtree(cluster.data_dir, ignore_errors=True)
    os.rename(f"{cluster.data_dir}.kept", cluster.data_dir)


def promoted_while_down(cluster):
    cluster.shadow.end()
    check_wiped_is_refused(cluster, "as a learner")
    cluster.command("member", "promote", cluster.listed_id())
    check_wiped_is_refused(cluster, "after the promotion")
    cluster.start_shadow().must_be_ready()
    wanted = [f"http://127.0.0.1:{cluster.shadow.port}"]
    wait_until("the new voter publishes its URL", lambda: cluster.listed().get("clientURLs") == wanted)


class TwoAuthorities(Members):
    """The peer ports refuse the certificates of clients."""

    scheme = "https"

    def __init__(self):
        super().__init__(CTL, ETCD, count=1, start=False)
        clients, peers = Authority(self.folder, "clients"), Authority(self.folder, "peers")
        self.flags = client_flags(clients.issue("server", hosts=LOOPBACK), clients)
        self.flags |= peer_flags(peers.issue("peer", hosts=LOOPBACK), peers)
        self.ctl_flags = ctl_flags(clients, clients.issue("client", usage="clientAuth"))
        self.start_all()


def behind_closed_peer_port(cluster):
    port = shadow_peer_port()
    tls = [str(word) for flag in cluster.flags.items() if flag[1] != "true" for word in flag]
    words = shlex.split(cluster.run(CTL, "shadow", "add", "--peer-urls", f"https://127.0.0.1:{port}", "--", *tls)[1])
    flags = {"--shadow": "true"} | dict(zip(words[2::2], words[3::2], strict=True))
    with Member(CTL, SERVER, cluster.directory("shadow"), flags):
        check_equal("the default client port is found", cluster.run(CTL, "shadow", "report")[0], 0)
    with Member(CTL, SERVER, cluster.directory("shadow"), flags | url_flags(other := free_port(), port)):
        code, _, errors = cluster.run(CTL, "shadow", "report")
        check("for another one, the report asks", code == 1 and "add its client URL to --endpoints" in errors, errors)
        notes = cluster.await_report("that is no fault", lambda problems: not problems)["notes"]
        check("status asks too", "add its client URL to --endpoints" in json.dumps(notes), notes)
        both = [*cluster.endpoints, f"127.0.0.1:{other}"]
        check_equal("and then it is found", cluster.run(CTL, "shadow", "report", endpoints=both)[0], 0)
        cluster.await_report("also by status", lambda problems: not problems, endpoints=both)


with OneVoter() as voter:
    other_learners(voter)
    voter.add_shadow()
    if "OLD_ETCDPPD" in os.environ:
        upgraded(voter)
    for step in (hidden_but_found, cut_off, logins, stopped_and_removed, promoted_while_down):
        step(voter)
with TwoAuthorities() as voter:
    behind_closed_peer_port(voter)
end()
