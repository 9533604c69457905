#!/usr/bin/env python3
"""Release 017af2f4 took health probes of etcd's v2 API for puts. Its files stay usable, and each program warns.

usage: v2_probes.py <etcdppctl> <etcdppd>

v2_probes/make_fixture made the fixture: a learner that has applied three probes, each before a put.
"""

import json
import os
from pathlib import Path

from member import check, check_equal, read, wait_until
from restoring import CTL, MVCCDUMP, at, run, run_parts, start, succeeds

WALDUMP = os.path.join(os.path.dirname(MVCCDUMP), "waldump")
WARNING = "3 health probes of etcd's v2 API"


def unpack():
    succeeds("the fixture is unpacked", "tar", "-xJf", Path(__file__).parent / "v2_probes" / "017af2f4.tar.xz")


def keys_of(directory):
    member = start(at(directory), {"--name": "default"}).must_be_ready()
    keys = json.loads(member.ctl("get", "", "--prefix", "-w", "json")[1])["kvs"]
    member.end()
    return keys, member.log()


def archive_restores_with_the_revisions_of_etcd():
    wanted = json.loads(read(at("keys.json")))["kvs"]
    for name, target, count in (
        ("latest", ["--latest"], 4),
        ("by-time", ["--to-time", "2026-12-29T01:42:22Z"], 3),
        ("by-revision", ["--to-revision", str(wanted[3]["mod_revision"])], 4),
        ("as-archived", ["--to-revision", "8"], 4),
        ("earlier", ["--to-revision", str(wanted[2]["mod_revision"])], 3),
    ):
        told = succeeds(f"{name} is restored", CTL, "restore", "archive", *target, "--data-dir", name)
        check(f"{name} has a warning", f"{count - 1} health probes of etcd's v2 API" in told, told)
        check_equal(f"{name} has etcd's keys and revisions", keys_of(name)[0], wanted[:count])


def database_is_recognized():
    told = succeeds("the directory is restored", CTL, "restore", "m2.etcd", "--latest", "--data-dir", "copy")
    check("the restore warns", WARNING in told, told)
    log = keys_of("copy")[1]
    check("a member names the repair", "health probes" in log and "member repair" in log, log)


def lost_database_is_not_replayed():
    os.remove(at("m2.etcd", "member", "etcdpp", "data.lmdb"))
    told = run(WALDUMP, "--verify", "m2.etcd")[1]
    check("waldump foresees it", "could change its revisions" in told and "refilled" in told, told)
    for attempt in ("first", "second"):
        member = start(at("m2.etcd"), {"--name": "m2"}, wait=False)
        wait_until(f"the {attempt} start says why", lambda it=member: "could change its revisions" in it.log())
        member.end(kill=True)
        check("it leaves the WAL for a refill", not os.path.exists(at("m2.etcd", "member", "etcdpp", "data.lmdb")))


run_parts(unpack, archive_restores_with_the_revisions_of_etcd, database_is_recognized, lost_database_is_not_replayed)
