#!/usr/bin/env python3
"""A lagging member needs memory for two key indexes while a snapshot arrives, and frees the old one afterwards.

usage: lagging_member_memory.py <etcdppctl> <etcdppd>

It writes 250 MB of keys, so this is only a long test.
"""

import os
import sys
import time

from member import check, check_equal, check_memory, encoded, end, wait_until
from members import Members, metric
from raw_calls import memory_mb

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
KEYS, AT_ONCE = 500_000, 2_000
FLAGS = {"--max-txn-ops": str(AT_ONCE), "--snapshot-count": "20", "--snapshot-catchup-entries": "5"}
REVISION = "etcd_debugging_mvcc_current_revision"
INSTALLED = "applied snapshot that another member"


def key_of(number):
    return b"k%07d" % number + b"k" * 500


def put_all(member, keys):
    request = {"success": [{"request_put": {"key": encoded(key)}} for key in keys]}
    wait_until("a write succeeds", lambda: "header" in member.call("/v3/kv/txn", request))


def has_key(member, number):
    return "kvs" in member.call("/v3/kv/range", {"key": encoded(key_of(number)), "serializable": True})


def main():
    with Members(CTL, SERVER, flags=FLAGS) as members:
        names = members.roles()
        leader, lagging = members.all[names[0]], members.all[names[2]]
        for start in range(0, KEYS, AT_ONCE):
            put_all(leader, map(key_of, range(start, start + AT_ONCE)))
        wait_until("the follower has all keys", lambda: has_key(lagging, KEYS - 1), 300)
        members.stop(names[2])
        for _ in range(300):
            put_all(leader, [b"later"])
        # A restart empties the others' logs in memory.
        members.stop(*names[:2])
        members.serve(*names[:2])

        lagging, peak = members.start(names[2]), 0
        deadline = time.monotonic() + 300
        while INSTALLED not in lagging.log() and time.monotonic() < deadline:
            peak = max(peak, memory_mb(lagging.process))
            time.sleep(0.02)
        members.await_serving(names[2])
        wait_until("it catches up", lambda: metric(lagging, REVISION) == metric(members.all[names[0]], REVISION))
        check("it has taken a snapshot", INSTALLED in lagging.log(), lagging.log())
        check_equal("missing keys", [n for n in range(0, KEYS, KEYS // 50) if not has_key(lagging, n)], [])
        index = KEYS * (len(key_of(0)) + 70) / 2**20
        print(f"peak anonymous memory: {peak:.0f} MiB, for an index of about {index:.0f} MiB")
        check_memory("it held at most two indexes", peak < 2.25 * index + 130, peak, SERVER)
        wait_until("the old index is gone", lambda: memory_mb(lagging.process) < peak - 0.75 * index)


main()
end()
