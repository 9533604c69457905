#!/usr/bin/env python3
"""A member that cannot store writes says so: when disks hang, and when its files are deleted.

usage: unwritable_members.py <etcdppctl> <etcdppd> [<a function of this file>]
"""

import base64
import contextlib
import os
import pathlib
import shutil
import sys
import time

from gateway import get
from member import check, check_equal, end, free_port, wait_until
from members import Members, metric, restored_from
from tracer import Tracer

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
DELETED = "the data files of this member were deleted"
READINESS = ("/readyz", "/health")
LIVENESS = ("/livez", "/health?serializable=true", "/health?exclude=NOSPACE&serializable=true")
ROOT = ("--user=root:secret", "--dial-timeout=60s", "--command-timeout=60s")


def probe(port, path):
    return get(f"http://127.0.0.1:{port}{path}")


def is_live_but_not_ready(port, reason):
    def fails():
        return all(status == 503 and reason in text for status, text in (probe(port, path) for path in READINESS))

    wait_until(f"readiness fails with {reason!r}", fails, detail=lambda: [probe(port, path) for path in READINESS])
    for path in LIVENESS:
        check_equal(path, probe(port, path)[0], 200)


def put(member, key, value=b"value"):
    request = {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value).decode()}
    return "header" in member.call("/v3/kv/put", request)


def await_findings(members, wanted, *flags):
    return members.await_report(f"status finds {wanted}", lambda found: [it["id"] for it in found] == wanted, *flags)


@contextlib.contextmanager
def hung_wal(member):
    tracer = Tracer(member, "fdatasync:delay_enter=300s")
    try:
        yield
    finally:
        tracer.process.kill()
        tracer.end()


def hung_disk():
    port = free_port()
    with Members(CTL, SERVER, count=1, flags={"--listen-metrics-urls": f"http://127.0.0.1:{port}"}) as members:
        member = members.all["m1"]
        with hung_wal(member):
            check("a put does not succeed", member.ctl("put", "a", "1")[0] != 0)
            is_live_but_not_ready(port, "a WAL write has been waiting")
            pending = probe(port, "/metrics")[1].split("\netcdpp_wal_write_pending_seconds ")[1].split()[0]
            check("the metric shows the wait", float(pending) >= 5, pending)
        wait_until("the member is ready again", lambda: probe(port, "/readyz")[0] == 200)
        # After one stall, no thread that serves clients waits for this disk.
        with hung_wal(member):
            member.ctl("put", "a", "2")
            is_live_but_not_ready(member.port, "a WAL write has been waiting")
            await_findings(members, ["disk-stalls", "writes-stalled"])


def hung_quorum():
    with Members(CTL, SERVER, flags={"--election-timeout": 5000}) as members:
        leader, first, second = (members.all[name] for name in members.roles())
        with hung_wal(first):
            wait_until("one hung follower stops no write", lambda: put(leader, "a"))
            wait_until("nor the leader's readiness", lambda: probe(leader.port, "/readyz")[0] == 200)
            with hung_wal(second):
                check("two do", leader.ctl("put", "a", "1")[0] != 0)
                is_live_but_not_ready(leader.port, "waiting for a quorum")
                check("the metric shows the wait", metric(leader, "etcdpp_quorum_wait_seconds") >= 5)
        await_findings(members, [])


def rescued_keys(member, *flags):
    path = f"{member.log_path}.db"
    code, said = member.ctl(*flags, "snapshot", "save", path)
    check("a snapshot can be saved", code == 0, said)
    with Members(CTL, SERVER, count=1, fill=restored_from(CTL, {"m1": path}), start=False) as restored:
        restored.start_all()
        return set(restored.all["m1"].ctl(*flags, "get", "", "--prefix", "--keys-only")[1].split())


def deleted_under_writes():
    """Snapshot files and the scrub meet the missing files before the periodic check does."""
    for part in ("member", "member/wal", "member/etcdpp"):
        with Members(CTL, SERVER, count=1, flags={"--snapshot-count": 3, "--scrub-interval": "1s"}) as members:
            member, keys = members.all["m1"], set()

            def is_refused(member=member, keys=keys):
                key = f"key{len(keys)}"
                return not put(member, key) or keys.add(key)

            wait_until("a put succeeds", lambda: not is_refused())
            shutil.rmtree(f"{member.directory}/{part}", ignore_errors=True)
            wait_until(f"puts are refused without {part}", is_refused)
            is_live_but_not_ready(member.port, DELETED)
            check("a client is told why", DELETED in member.ctl("put", "a", "1")[1])
            await_findings(members, ["files-deleted"])
            check_equal("acknowledged keys that are not rescued", keys - rescued_keys(member), set())
            check_equal("the member stops in order", member.end(), -15)


def deleted_with_authentication():
    for count in (1, 3):
        with Members(CTL, SERVER, count=count, flags={"--bcrypt-cost": 4}) as members:
            leader, *others = (members.all[name] for name in members.roles())
            for command in ("put kept yes", "user add root:secret", "user add app:secret", "auth enable"):
                check_equal(command, leader.ctl("--command-timeout=60s", *command.split())[0], 0)
            shutil.rmtree(leader.directory)
            is_live_but_not_ready(leader.port, DELETED)
            for user in ([], ["--user=app:secret"], ["--user=root:wrong"]):
                code, said = leader.ctl(*user, "snapshot", "save", f"{members.folder}/denied.db")
                check(f"no snapshot for {user}", code != 0, said)
            check_equal("the rescued keys", rescued_keys(leader, *ROOT), {"kept"})
            await_findings(members, ["files-deleted"], ROOT[0])
            if others:
                does_not_vote(*others)


def does_not_vote(first, second):
    wait_until("the others accept writes", lambda: first.ctl(*ROOT, "put", "a", "1")[0] == 0)
    second.end(kill=True)
    wait_until("the deleted member makes no quorum", lambda: metric(first, "etcd_server_has_leader") == 0)
    check("so no put succeeds", first.ctl(ROOT[0], "put", "a", "2")[0] != 0)
    check_equal("and no leader is elected", metric(first, "etcd_server_has_leader"), 0)


def no_deletion():
    with Members(CTL, SERVER, count=1) as members:
        member = members.all["m1"]
        # The delay spans several checks, after the old database has lost its name and before the new one is in use.
        tracer = Tracer(member, "fsync:delay_enter=2s", file="member/etcdpp")
        check_equal("a defragmentation", member.ctl("defrag", "--command-timeout=60s")[0], 0)
        check("it was delayed", "DELAYED" in tracer.end())
        moved = pathlib.Path(member.directory).rename(f"{member.directory}.moved")
        time.sleep(2)
        wait_until("neither that nor a rename stops puts", lambda: put(member, "a"))
        (moved / "member/etcdpp/data.lmdb").unlink()
        wait_until("the new database is monitored", lambda: metric(member, "etcdpp_data_files_deleted") == 1)


for test in (deleted_under_writes, deleted_with_authentication, no_deletion, hung_disk, hung_quorum):
    if sys.argv[3:] in ([], [test.__name__]):
        test()
end()
