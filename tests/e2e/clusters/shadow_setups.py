#!/usr/bin/env python3
"""A shadow beside a real etcd with a corrupt voter, a large database, a wiped cluster, and authentication.

usage: shadow_setups.py <etcdppctl> <etcdppd>
"""

import pathlib
import shutil
import sys

from browser import Browser
from etcd_tools import etcd_tools
from member import check, check_equal, encoded, end, skip, wait_until
from members import metric
from repairing import put, spoil
from shadows import VOTERS, Shadowed
from ui_page import shows, visit

CTL, SERVER = sys.argv[1:3]


class WithoutChecks(Shadowed):
    def own_flags(self, name):
        return {}


def await_metric(cluster, name, minimum):
    shadow = cluster.shadow
    wait_until(f"{name} reaches {minimum}", lambda: metric(shadow, f"etcdpp_{name}") >= minimum, 120, shadow.log)


def forensics(cluster):
    cluster.command("archive", "verify", cluster.archive)
    history = cluster.command("history", "account", "--from", cluster.archive)[0]
    check("the history has etcd's write", "BALANCE=1000" in history, history)
    cluster.command("ui", "--report", f"{cluster.folder}/cluster.html")
    with Browser() as browser:
        visit(browser, f"file://{cluster.folder}/cluster.html#cluster")
        shows(browser, ".card.member.plain", f"127.0.0.1:{cluster.shadow.port}")
        visit(browser, f"file://{cluster.folder}/cluster.html#clients")
        shows(browser, "body", "No member reports its clients")


def corrupt_voter(cluster):
    cluster.make_leader("m1")
    cluster.stop("m3")
    spoil(pathlib.Path(cluster.directory("m3"), "member/snap/db"), "account")
    cluster.serve("m3")
    await_metric(cluster, "shadow_dissenting_voters", 1)
    report = cluster.command("shadow", "report", code=1)[0]
    check("the voter is blamed, and not the shadow", "may be corrupt" in report and "DIFFERENCE" not in report, report)


def wiped_cluster(cluster):
    """It has the same ID, and soon a longer log than the archive."""
    cluster.shadow.end()
    cluster.stop(*VOTERS, kill=True)
    for directory in (cluster.data_dir, *map(cluster.directory, VOTERS)):
        shutil.rmtree(directory)
    cluster.start_all()
    put(cluster.all["m1"], *(f"key{n}" for n in range(30)))
    cluster.add_shadow()
    cluster.start_shadow().must_be_ready()
    await_metric(cluster, "archive_index", 30)
    check_equal("a new timeline starts", len(list(cluster.archive.iterdir())), 2)


def large_database(cluster):
    def full_hashes():
        return sum(metric(cluster.all[name], "etcd_mvcc_hash_rev_duration_seconds_count") for name in VOTERS)

    value = encoded("v" * 1_000_000)
    for n in range(105):
        cluster.all["m1"].call("/v3/kv/put", {"key": encoded(f"large{n}"), "value": value})
    await_metric(cluster, "shadow_compares_only_compactions", 1)
    put(cluster.all["m1"], "first", "second")
    before, revision = full_hashes(), cluster.revision()
    cluster.command("compaction", "--physical", revision - 1)
    wait_until("the shadow has compacted", lambda: "finished scheduled compaction" in cluster.shadow.log())
    cluster.command("compaction", "--physical", revision)
    await_metric(cluster, "shadow_matched_revision", revision - 1)
    check("no voter has read its keys for that", 0 <= before == full_hashes(), (before, full_hashes()))


def authentication(cluster):
    cluster.command("user", "add", "root:secret")
    cluster.command("auth", "enable")
    cluster.ctl_flags = ["--user", "root:secret"]
    report = cluster.command("shadow", "report")[0]
    check("the report works with a login", "No difference was found" in report, report)
    cluster.await_report("the shadow is healthy", lambda problems: not problems)
    cluster.command("shadow", "remove")
    cluster.await_exit()


tools = etcd_tools() or skip("the real etcd cannot be built without Go")
with WithoutChecks(CTL, SERVER, f"{tools}/etcd", 2000) as voters:
    voters.add_shadow()
    voters.start_shadow().must_be_ready()
    put(voters.all["m1"], "account")
    for setup in (forensics, corrupt_voter, wiped_cluster, large_database, authentication):
        setup(voters)
end()
