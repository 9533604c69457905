#!/usr/bin/env python3
"""Whatever happens to a shadow, the voters of a real etcd keep their term, get no alarm, and fail no request.

usage: shadow_faults.py <etcdppctl> <etcdppd> [--long]

--long adds a full disk and more kinds of damage, and repeats all faults beside etcd 3.5, 3.6 and 3.7, with a rolling
upgrade in between. It builds the older versions unless they are in ETCD_TOOLS.
"""

import json
import pathlib
import re
import shutil
import signal
import sys
import urllib.request

from etcd_tools import etcd_tools, older_etcd
from member import check, check_equal, end, skip, wait_until
from members import metric
from repairing import database, lose_log, put, refusal, reports, segment, spoil
from shadows import KEPT_ENTRIES, VOTERS, Load, Shadowed
from small_disks import Disk, enter_namespace

CTL, SERVER = sys.argv[1:3]
LONG = "--long" in sys.argv
WRITES = 3 * KEPT_ENTRIES if LONG else 30


def await_match(cluster):
    revision, shadow = cluster.revision(), cluster.shadow
    wait_until(
        "the shadow matches", lambda: metric(shadow, "etcdpp_shadow_matched_revision") >= revision, 120, shadow.log
    )


def await_archive(cluster):
    index = int(cluster.status_of(cluster.all["m1"])["raftIndex"])
    wait_until(
        "the archive is current",
        lambda: metric(cluster.shadow, "etcdpp_archive_index") >= index,
        120,
        cluster.shadow.log,
    )


def await_corruption_checks(cluster):
    """The second check that ends has certainly begun after this call."""

    def finished():
        return sum(cluster.all[name].log().count("finished peer corruption check") for name in VOTERS)

    before = finished()
    wait_until("the leader checks for corruption", lambda: finished() >= before + 2, 120)


def check_advice(error):
    check("the shadow names the commands that replace it", "shadow remove" in error and "shadow add" in error, error)


def check_version(cluster, version):
    def reported():
        with urllib.request.urlopen(f"http://127.0.0.1:{cluster.shadow.peer_port}/version", timeout=60) as page:
            return json.load(page)["etcdserver"], cluster.version()

    wait_until(f"shadow and cluster have version {version}", lambda: reported() == (version, version), 120, reported)


def added(cluster, load):
    put(cluster.all["m1"], "account")
    load.await_writes(3 * KEPT_ENTRIES)
    members = cluster.command("member", "list")[0]
    check("a dry run says the costs", "kubeadm join" in cluster.add_shadow("--dry-run"))
    cluster.add_shadow("--peer-urls", cluster.peer_url("m1"), code=128)
    cluster.add_shadow("--peer-urls", "https://127.0.0.1:2", code=128)
    cluster.command("shadow", "remove", code=1)
    cluster.command("shadow", "remove", "m1", code=1)
    undo = re.search(r"`(shadow remove \w+)`", cluster.add_shadow())[1]
    cluster.command("shadow", "remove", code=1)
    cluster.command(*undo.split())
    load.await_writes(3)  # each voter has then applied the removal
    check_equal("the members are as before", cluster.command("member", "list")[0], members)

    cluster.add_shadow()
    cluster.start_shadow().must_be_ready()
    await_match(cluster)
    await_archive(cluster)
    cluster.add_shadow(code=1)
    check("the report says its limits", "watches are not compared" in cluster.command("shadow", "report")[0])
    check_equal(
        "it has the memory of all", [one["memory_bytes"] > 0 for one in cluster.shadow_report()["members"]], [True] * 4
    )
    cluster.await_report("status calls the shadow healthy", lambda problems: not problems)


def idle_after_compaction(cluster, load):
    with load.paused:
        put(cluster.all["m1"], "last")
        cluster.command("compaction", str(cluster.revision()))
        await_match(cluster)
        load.writes = 0  # its next compaction must be above this one


def killed_and_over_quota(cluster, load):
    cluster.shadow.end(kill=True)
    load.await_writes(WRITES)
    cluster.start_shadow({"--quota-backend-bytes": 1}).must_be_ready()
    load.await_writes(10)
    await_match(cluster)


def frozen(cluster, load):
    cluster.shadow.process.send_signal(signal.SIGSTOP)
    load.await_writes(WRITES)
    if LONG:
        with load.large_values():  # they fill the buffers of the leader's connection
            load.await_writes(20)
        await_corruption_checks(cluster)
    cluster.shadow.process.send_signal(signal.SIGCONT)
    await_match(cluster)


def filled(cluster, load):
    cluster.disk.fill()
    with load.large_values():
        load.await_writes(100)
    load.await_writes(WRITES)
    check("the shadow has noticed", metric(cluster.shadow, "etcdpp_disk_full") > 0)
    own = metric(cluster.shadow, "etcd_debugging_mvcc_current_revision")
    check("and has fallen behind", 0 < own < cluster.revision() - KEPT_ENTRIES, own)
    check("the report says so", "NOT CURRENT" in cluster.command("shadow", "report", code=1)[0])
    await_corruption_checks(cluster)
    cluster.disk.free()
    await_match(cluster)


def wal_damaged(cluster, load):
    with load.paused:
        put(cluster.all["m1"], "logged", "later")
        await_match(cluster)
        await_archive(cluster)
        cluster.shadow.end()
    spoil(segment(cluster.data_dir), "logged")
    cluster.start_shadow({"--scrub-interval": "1s"})
    cluster.await_log("this member repairs itself")
    wait_until(
        "it serves again", lambda: "ready to serve" in cluster.shadow.log().split("this member repairs itself")[-1]
    )
    await_match(cluster)
    check_equal("the repair was local", [report["repair"] for report in reports(cluster.data_dir)], ["rewrite-log"])


def database_damaged(cluster, load):
    cluster.shadow.end()
    cluster.start_shadow({"--scrub-interval": "1s"}).must_be_ready()
    with load.paused:
        await_match(cluster)
        spoil(database(cluster.data_dir), "account")
    cluster.await_exit()
    check_advice(cluster.shadow.log().splitlines()[-1])
    cluster.replace_shadow()
    await_match(cluster)


def files_lost(cluster, load):
    cluster.shadow.end(kill=True)
    for lose in (lose_log, shutil.rmtree):
        lose(cluster.data_dir)
        check_advice(refusal("lost files", cluster.start_shadow()))
    load.await_writes(WRITES)
    cluster.replace_shadow()
    await_match(cluster)


def change_value(cluster, load):
    """Changes a value in etcd's format, which has no checksums. Without writes, no snapshot can undo that."""
    await_archive(cluster)
    load.await_writes(3)
    with load.paused:
        await_match(cluster)
        await_archive(cluster)
        cluster.shadow.end()
        cluster.command("migrate", "--to-etcd", cluster.data_dir)
        spoil(pathlib.Path(cluster.data_dir, "member/snap/db"), "account")
        # The shadow normally finds the difference before it uploads a base snapshot, so one is planted.
        chunk = max(cluster.archive.glob("*/*.wal.zst"))
        index, *state = chunk.name.split("-")[:6]
        planted = chunk.with_name(f"{int(index) + 1:020}-{'-'.join(state)}.db.zst")
        planted.write_text("a restore must not read this")
        cluster.start_shadow().must_be_ready()
        cluster.await_log("THE DATA OF THIS SHADOW DIFFER")
    return planted.with_name(planted.name + ".suspect")


def wrong_value(cluster, load):
    before = set(cluster.archive.glob("*/*.suspect"))
    marker = change_value(cluster, load)
    check("the report finds it", "DIFFERENCE: at revision" in cluster.command("shadow", "report", code=1)[0])
    check_equal(
        "the alert's metrics",
        [metric(cluster.shadow, f"etcdpp_{name}") for name in ("shadow", "state_diverged")],
        [1, 1],
    )
    cluster.await_report("status finds it", lambda problems: [one["id"] for one in problems] == ["shadow-differs"])
    await_corruption_checks(cluster)
    wait_until("the base snapshot is marked", marker.exists, 120, cluster.shadow.log)
    check_equal("and no other one", set(cluster.archive.glob("*/*.suspect")) - before, {marker})
    await_archive(cluster)

    with load.paused:
        verdict = json.loads(cluster.command("archive", "verify", cluster.archive, "-w", "json", code=1)[0])
    check_equal("the archive restores the voters' keys", ["is suspect" in one for one in verdict["problems"]], [True])
    cluster.replace_shadow()
    await_match(cluster)
    await_archive(cluster)
    with load.paused:
        cluster.command("archive", "verify", cluster.archive)
    check_equal("all shadows share a timeline", len(list(cluster.archive.iterdir())), 1)


def promote(cluster):
    learner = cluster.shadow_report()["id"]
    wait_until("the promotion", lambda: cluster.run(CTL, "member", "promote", learner)[0] == 0)
    cluster.await_log("this member was promoted")
    wait_until("the report says so", lambda: cluster.shadow_report().get("promoted"))
    cluster.command("shadow", "remove", code=1)
    return learner


def promoted(cluster, _):
    promote(cluster)
    put(cluster.shadow, "through the former shadow")
    url = f"http://127.0.0.1:{cluster.shadow.port}"
    wait_until("it publishes its client URL", lambda: url in cluster.run(CTL, "member", "list")[1])


def promoted_with_wrong_value(cluster, load):
    change_value(cluster, load)
    voter = promote(cluster)
    answer = cluster.shadow.call("/v3/kv/range", {"key": "AA==", "serializable": True})
    check("it serves no keys", "header" not in answer, answer)
    await_corruption_checks(cluster)
    with load.paused:  # etcd drops proposals during a transfer
        check("it does not campaign", cluster.run(CTL, "--command-timeout=5s", "move-leader", voter)[0] != 0)
        put(cluster.all["m1"], "after the transfer")
    cluster.command("member", "remove", voter)
    cluster.await_exit()
    shutil.rmtree(cluster.data_dir)
    cluster.add_shadow()
    cluster.start_shadow().must_be_ready()


def upgrade(cluster, load, etcd):
    old_version = cluster.version()
    for name in VOTERS:
        check_version(cluster, old_version)
        with load.paused:
            load.voters = [other for other in VOTERS if other != name]
            cluster.make_leader(load.voters[0])
            for other in load.voters:
                put(cluster.all[other], "after the transfer")
        cluster.stop(name)
        cluster.servers[name] = etcd
        cluster.serve(name)
        with load.paused:
            load.voters = VOTERS
        load.await_writes(30)
    await_match(cluster)


def run_steps(cluster, load, *steps):
    for step in steps:
        terms, what = cluster.terms(), f"etcd {cluster.version()}, {step.__name__}"
        step(cluster, load)
        check_equal(f"{what}: the terms", cluster.terms(), terms)
        check_equal(f"{what}: the alarms", cluster.command("alarm", "list")[0], "")
        check_equal(f"{what}: failed requests", load.errors, [])
        print(f"{what}: done after {load.requests} requests", flush=True)


def long_run(tools):
    programs = {"3.5.0": older_etcd(tools, 5), "3.6.0": older_etcd(tools, 6), "3.7.0": f"{tools}/etcd"}
    enter_namespace()
    with Shadowed(CTL, SERVER, programs["3.5.0"], 2000) as cluster, Load(cluster) as load:
        cluster.disk = Disk(cluster.disk_path, 400)
        run_steps(cluster, load, added)
        for version, etcd in programs.items():
            if version != "3.5.0":
                upgrade(cluster, load, etcd)
            check_version(cluster, version)
            run_steps(
                cluster,
                load,
                wal_damaged,
                database_damaged,
                killed_and_over_quota,
                frozen,
                filled,
                files_lost,
                wrong_value,
            )
        run_steps(cluster, load, promoted_with_wrong_value, promoted)
        cluster.disk.unmount()


def short_run(tools):
    with Shadowed(CTL, SERVER, f"{tools}/etcd", 5000) as cluster, Load(cluster) as load:
        run_steps(
            cluster,
            load,
            added,
            idle_after_compaction,
            killed_and_over_quota,
            frozen,
            files_lost,
            wrong_value,
            promoted,
        )


(long_run if LONG else short_run)(etcd_tools() or skip("the real etcd cannot be built without Go"))
end()
