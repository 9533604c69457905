#!/usr/bin/env python3
"""Restored files replace only member/wal and member/snap, so the old promises remain beside them.

usage: restore_in_place.py <etcdppctl> <etcdppd> [part ...]
"""

import os
import shutil
import subprocess

from etcd_tools import etcd_tools
from lagging_cluster import ALL, FENCE, KEYS, LaggingCluster
from member import check, check_equal, wait_until
from repairing import put, set_aside
from robustness import CTL, SERVER, run, skip

TOOLS = [CTL]
if tools := etcd_tools():
    TOOLS.append(os.path.join(tools, "etcdutl"))
else:
    skip("restores by etcdutl", "there is no Go to build it")


def save(cluster):
    wait_until("a snapshot", lambda: cluster.all["m1"].ctl("snapshot", "save", cluster.path("saved.db"))[0] == 0)


def restore_in_place(cluster, name, tool=CTL):
    old = cluster.path(name).rename(cluster.path("old"))
    cluster.restore(cluster.path("saved.db"), name, tool)
    for folder in ("wal", "snap"):
        shutil.rmtree(old / "member" / folder)
    subprocess.run(["cp", "-a", cluster.path(name, "member"), old], check=True)
    shutil.rmtree(cluster.path(name))
    old.rename(cluster.path(name))


def all_members():
    with LaggingCluster(CTL, SERVER) as cluster:
        cluster.fill()
        save(cluster)
        for tool in TOOLS:
            put(cluster.all["m1"], "undone")
            cluster.stop(*ALL)
            for name in ALL:
                restore_in_place(cluster, name, tool)
            cluster.start("m1")
            cluster.await_line("m1", "waits for a quorum that is restored")
            cluster.stop("m1", kill=True)
            cluster.serve("m1", "m2")
            put(cluster.all["m1"], KEYS[-1])
            cluster.serve("m3")
            cluster.have(f"restored by {tool}", KEYS)
            for name in ALL:
                check_equal(f"{name} needs no repair", set_aside(cluster.directory(name)), [])
                check(f"{name} has no fence", not cluster.path(name, f"member/wal/{FENCE}").exists())


def only_member():
    with LaggingCluster(CTL, SERVER, count=1) as cluster:
        cluster.serve("m1")
        put(cluster.all["m1"], *KEYS)
        save(cluster)
        for tool in TOOLS:
            put(cluster.all["m1"], "undone")
            cluster.stop("m1")
            restore_in_place(cluster, "m1", tool)
            cluster.serve("m1")
            cluster.have(f"restored by {tool}", KEYS, ["m1"])


def one_among_the_old():
    for tool in TOOLS:
        with LaggingCluster(CTL, SERVER) as cluster:
            cluster.fill()
            save(cluster)
            cluster.write_without_m3()
            cluster.stop("m2", "m1")
            restore_in_place(cluster, "m2", tool)
            cluster.start("m2")
            cluster.await_line("m2", "now serving peer")
            # m3 has exactly the keys of the snapshot.
            behind = cluster.start("m3")
            wait_until("m3 campaigns in vain", lambda m=behind: m.log().count("became pre-candidate") >= 3)
            check("nobody is elected", "elected leader" not in behind.log(), behind.log())
            cluster.serve("m1")
            cluster.await_serving("m2", "m3")
            cluster.have("after the refill", KEYS)


run(all_members, only_member, one_among_the_old)
