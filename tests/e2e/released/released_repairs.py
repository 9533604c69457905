#!/usr/bin/env python3
"""A repair that a release has begun is finished by this version, and no acknowledged write is lost.

usage: released_repairs.py <etcdppctl> <etcdppd> [--record <file.tar.xz>]

Each file in `repairs` has the directories of m1 and m3, and several of m2, which was killed in the middle of a repair.
m3 lacks the last key. With --record, the given programs write such a file. That needs strace.
"""

import argparse
import os
import shlex
import shutil
import subprocess
from pathlib import Path

from lagging_cluster import ALL, FENCE, KEYS, LaggingCluster
from member import check, check_equal, end
from repairing import database, reports, segment, spoil

parser = argparse.ArgumentParser()
parser.add_argument("ctl", type=os.path.abspath)
parser.add_argument("server", type=os.path.abspath)
parser.add_argument("--record", type=os.path.abspath)
ARGUMENTS = parser.parse_args()
FIXTURES = sorted(Path(__file__).resolve().parent.glob("repairs/*.tar.xz"))
SEGMENT = "0000000000000000-0000000000000000.wal"
DAMAGE = {"replay": [database], "rewrite-log": [segment], "refill": [database, segment]}
# The member is killed when it tries to rename this file, or else when it waits for a leader.
STATES = {
    "replay.recorded": "etcdpp/data.lmdb",
    "rewrite-log.recorded": f"wal/{SEGMENT}",
    "rewrite-log.new-wal": f"wal/repair.tmp/{SEGMENT}",
    "refill.half-moved": "etcdpp/data.lmdb",
    "refill.new-wal": f"wal/repair.tmp/{SEGMENT}",
    "refill.waiting": None,
}


class MovableCluster(LaggingCluster):
    """The peer URLs are Unix sockets in the working directory, so the stored membership works on any machine."""

    def peer_url(self, name):
        return f"unix://{name}:1"

    def own_flags(self, name):
        urls = dict.fromkeys(("--listen-peer-urls", "--initial-advertise-peer-urls"), self.peer_url(name))
        return urls | {"--heartbeat-interval": 50, "--election-timeout": 500}


def copy(source, target):
    shutil.rmtree(target, ignore_errors=True)
    subprocess.run(["cp", "-r", "--sparse=always", source, target], check=True)


def server_killed_at(path):
    strace = ["strace", "-f", "-o", os.devnull, "-P", str(path), "-e", "inject=/^rename:signal=KILL", ARGUMENTS.server]
    script = Path("killed").absolute()
    script.write_text(f'#!/bin/sh\nexec {shlex.join(strace)} "$@"\n')
    script.chmod(0o755)
    return script


def record(cluster):
    cluster.fill()
    cluster.write_without_m3()
    cluster.stop("m2", "m1")
    for name in ALL:
        copy(cluster.path(name), name)
    cluster.start("m3")
    for state, file in STATES.items():
        copy("m2", cluster.path("m2"))
        for damaged in DAMAGE[state.split(".")[0]]:
            spoil(damaged(cluster.path("m2")), KEYS[1])
        if file:
            member = cluster.start("m2", server=server_killed_at(cluster.path("m2", f"member/{file}")))
            check_equal(f"{state}: the member is killed", member.process.wait(60), -9)
        else:
            cluster.start("m2")
            cluster.await_line("m2", "rejected MsgPreVote")
            cluster.stop("m2", kill=True)
        copy(cluster.path("m2"), state)
    options = ["--sparse", "--owner=0", "--group=0", "--numeric-owner", "--sort=name"]
    subprocess.run(["tar", *options, "-cJf", ARGUMENTS.record, "m1", "m3", *STATES], check=True)


def finish(cluster, fixture):
    unpacked = Path(fixture.name)
    unpacked.mkdir()
    subprocess.run(["tar", "-xJf", fixture, "-C", unpacked], check=True)
    for state in STATES:
        what, method = f"{fixture.name}, {state}", state.split(".")[0]
        for name, source in zip(ALL, ("m1", state, "m3"), strict=True):
            copy(unpacked / source, cluster.path(name))
        begun = reports(cluster.path("m2"))
        check_equal(f"{what}: the release has begun the repair", [it["repair"] for it in begun], [method])
        cluster.start("m2")
        cluster.start("m3")
        if method == "refill":
            cluster.await_line("m2", "rejected MsgPreVote")
            check(f"{what}: the WAL is fenced", cluster.path("m2", f"member/wal/{FENCE}").exists())
            cluster.serve("m1")
        cluster.await_serving("m2", "m3")
        cluster.have(what, KEYS, ["m2", "m3"])
        check_equal(f"{what}: no second repair is needed", reports(cluster.path("m2")), begun)
        cluster.stop(*cluster.alive(), kill=True)


def main():
    with MovableCluster(ARGUMENTS.ctl, ARGUMENTS.server) as cluster:
        os.chdir(cluster.folder)
        if ARGUMENTS.record:
            record(cluster)
        else:
            check("there is a fixture", FIXTURES)
            for fixture in FIXTURES:
                finish(cluster, fixture)
    end()


main()
