#!/usr/bin/env python3
"""The scrub finds damage that no client has met, and the member repairs it. Sound files raise no alarm.

usage: scrub.py <etcdppctl> <etcdppd>
"""

import contextlib
import glob
import http.client
import os
import sys

from member import check, check_equal, end, wait_until
from members import Members, metric

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
FOUND = "the scrub has found damage"


def number(member, series):
    """It is -1 while the member restarts."""
    with contextlib.suppress(OSError, http.client.HTTPException):
        return metric(member, series)
    return -1


def await_scrubs(member):
    before = member.log().count("scrub finished")
    wait_until("two more scrubs", lambda: member.log().count("scrub finished") >= before + 2, detail=member.log)


def head(path):
    with open(path, "rb") as file:
        return file.read(1 << 20)


def spoil(paths, mark):
    """Changes each copy of these bytes. Returns whether there was one."""
    found = False
    for path in paths:
        with open(path, "r+b", buffering=0) as file:
            data, at = head(path), -1
            while (at := data.find(mark, at + 1)) >= 0:
                found = os.pwrite(file.fileno(), b"!", at) == 1
    return found


def put(members, key, value):
    wait_until(f"the put of {key}", lambda: members.run(CTL, "put", key, value)[0] == 0)


def finds_and_repairs(members, name, pattern):
    member, mark = members.all[name], f"a value for {name}"
    put(members, name, mark)
    put(members, "after", f"after {name}")
    paths = glob.glob(f"{member.directory}/{pattern}")
    # No write is under way then that would make a sound copy of the value.
    wait_until("the next value is in the file", lambda: any(f"after {name}".encode() in head(path) for path in paths))
    check("so is this one", spoil(paths, mark.encode()))
    wait_until("the scrub finds it", lambda: FOUND in member.log(), detail=member.log)
    check(
        "it names the file",
        os.path.dirname(pattern) in member.log().partition(FOUND)[2].partition("\n")[0],
        member.log(),
    )
    wait_until(
        "the member repairs it", lambda: number(member, "etcdpp_repair_last_timestamp_seconds") > 0, 120, member.log
    )
    wait_until(
        "it serves the value",
        lambda: member.ctl("get", name, "--print-value-only") == (0, mark + "\n"),
        120,
        member.log,
    )
    await_scrubs(member)
    check_equal("its files are sound again", number(member, "etcdpp_scrub_damaged"), 0)


def main():
    with Members(CTL, SERVER, flags={"--scrub-interval": "200ms", "--backend-batch-interval": "10ms"}) as members:
        for i in range(5):
            put(members, "key", str(i))
            members.run(CTL, "compact", str(i + 2))
            members.run(CTL, "defrag")
        for member in members.all.values():
            await_scrubs(member)
            check("sound files raise no alarm", FOUND not in member.log(), member.log())
            check(
                "the metrics count",
                metric(member, "etcdpp_scrub_passes_total") > 0 < metric(member, "etcdpp_scrub_read_bytes_total"),
            )
        finds_and_repairs(members, "m1", "member/etcdpp/data.lmdb")
        finds_and_repairs(members, "m2", "member/wal/0*.wal")
    with Members(CTL, SERVER, count=1, flags={"--scrub-interval": "200ms", "--self-repair": "off"}) as members:
        member = members.all["m1"]
        put(members, "key", "a lonely value")
        put(members, "after", "it")
        check("the value is in the log", spoil(glob.glob(f"{member.directory}/member/wal/0*.wal"), b"a lonely value"))
        wait_until(
            "without repairs, the metric shows it",
            lambda: metric(member, "etcdpp_scrub_damaged") == 1,
            detail=member.log,
        )
        check("the member goes on", member.ctl("put", "key", "more")[0] == 0)
    end()


main()
