#!/usr/bin/env python3
"""The database is committed late, and nothing depends on that: crashes, stops, snapshots, quota and /readyz.

usage: late_commits.py <etcdppctl> <etcdppd>
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack

from gateway import get
from member import ENV, Member, check, check_equal, check_time, end, wait_until
from members import metric
from tracer import Tracer

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
BIN = os.path.dirname(SERVER)
COMMITS = "etcd_disk_backend_commit_duration_seconds_count"
NEVER = {"--backend-batch-interval": "1h"}


def start(name, flags=()):
    member = Member(CTL, SERVER, os.path.join(work, name), flags).must_be_ready()
    cleanup.callback(member.end, kill=True)
    wait_until("the version is set", lambda: "storageVersion" in member.call("/v3/maintenance/status", {}))
    return member


def put(member, calls, value_bytes=10):
    load = ["--calls", str(calls), "--streams", "20", "--value-bytes", str(value_bytes)]
    command = [f"{BIN}/put_generator", "--connect", f"127.0.0.1:{member.port}", *load]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def count(member):
    return int(member.call("/v3/kv/range", {"key": "AA==", "range_end": "AA==", "count_only": True}).get("count", 0))


def lags(member):
    done = subprocess.run([f"{BIN}/mvccdump", "keys", member.directory], capture_output=True, text=True, env=ENV)
    return "may lack acknowledged writes" in done.stderr


def readiness(member):
    return get(f"http://127.0.0.1:{member.port}/readyz")[1]


def crash_and_stop():
    member = start("crash", NEVER)
    put(member, 9000, 300)  # just below the limits of one commit
    member.end(kill=True)
    check("mvccdump says that the database lags", lags(member))
    begin = time.monotonic()
    member = start("crash", NEVER)
    check_time("the start after kill -9", time.monotonic() - begin, 1)
    check_equal("the log brings all writes back", count(member), 9000)
    put(member, 10)
    member.end()
    check("a clean stop leaves nothing to repeat", not lags(member))


def without_a_timer():
    member = start("untimed", NEVER)
    put(member, 100, 1000)
    in_use = int(member.call("/v3/maintenance/status", {})["dbSizeInUse"])
    check("the size for the quota includes what waits", in_use > 100_000, in_use)
    time.sleep(6.5)
    check_equal("a commit that is not due is not late", readiness(member), "ok\n")
    check("a given interval holds", lags(member))

    snapshot = os.path.join(work, "snapshot.db")
    check_equal("a snapshot is saved", member.ctl("snapshot", "save", snapshot)[0], 0)
    status = json.loads(member.ctl("snapshot", "status", snapshot, "-w", "json")[1])
    check_equal("it has the last write", status["revision"], 101)

    put(member, 10)
    check_equal("a defragmentation", member.ctl("defrag", "--command-timeout=60s")[0], 0)
    check("it has the last write", not lags(member))

    before = metric(member, COMMITS)
    put(member, 50, 100_000)
    wait_until("enough bytes cause a commit", lambda: metric(member, COMMITS) > before)


def by_default():
    member = start("default")
    put(member, 1)
    wait_until("a lone write is committed", lambda: not lags(member))
    tracer = Tracer(member, "fdatasync:delay_enter=600000000", file="member/etcdpp/data.lmdb")
    check_equal("a put does not wait for a database that hangs", member.ctl("put", "a", "b"), (0, "OK\n"))
    wait_until("/readyz notices it", lambda: "[-]database_commit failed" in readiness(member))
    tracer.end()
    wait_until("/readyz recovers", lambda: readiness(member) == "ok\n")


with ExitStack() as cleanup:
    work = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="etcdpp-late-commits-"))
    crash_and_stop()
    without_a_timer()
    by_default()
end()
