#!/usr/bin/env python3
"""etcdppd does no harm to members of etcd 3.4, and the way that it prints moves their keys, leases and users.

The old etcd is OLD_ETCD, or the one in Debian 12's package etcd-server, which is unpacked and not installed.

usage: old_etcd.py <etcdppctl> <etcdppd> [part ...]
"""

import json
import os
import pathlib
import re
import shutil
import subprocess

from etcd_tools import etcd_tools
from member import ENV, check, check_equal, free_port, wait_until
from member import skip as skip_test
from members import Members
from robustness import CTL, SERVER, WORK, run, skip


def shell(command, folder, **variables):
    env = ENV | {"PATH": os.path.dirname(CTL) + os.pathsep + ENV["PATH"]} | variables
    done = subprocess.run(["sh", "-c", command], cwd=folder, env=env, capture_output=True, text=True, timeout=300)
    return done.returncode, done.stdout + done.stderr


def find_old_etcd():
    if not (path := os.environ.get("OLD_ETCD")):
        shell("apt-get download etcd-server && dpkg -x etcd-server_*.deb package", WORK)
        path = f"{WORK}/package/usr/bin/etcd"
    if os.path.exists(path) and "Version: 3.4." in shell('"$OLD" --version', WORK, OLD=path)[1]:
        return path
    shutil.rmtree(WORK)
    return skip_test("etcd 3.4: OLD_ETCD does not name it, and apt has no such package etcd-server")


OLD = find_old_etcd()


def start_old(cluster, *names):
    for name in names:
        cluster.start(name, {"--bcrypt-cost": 4}, server=OLD)
    cluster.await_serving(*names)


def await_version(cluster, *names):
    for name in names:
        cluster.await_line(name, "enabled capabilities for version 3.4")


def refusal(member):
    check("etcdppd refuses", not member.await_ready() and member.process.returncode == 1, member.log())
    return json.loads(member.log().splitlines()[-1]).get("error", "")


def unharmed(cluster, *names):
    for name in names:
        member = cluster.all[name]
        wait_until(f"{name} takes a put", lambda member=member: member.ctl("put", "a", "b")[0] == 0, detail=member.log)
        check(f"{name} has no panic", "panic" not in member.log(), member.log())


def answers(member, user, command, words):
    def answer():
        return member.ctl("--user", f"{user}:{user}", *command.split())[1]

    wait_until(f"{user} gets {words!r} for {command}", lambda: words in answer(), detail=answer)


def joining():
    with Members(CTL, SERVER, count=1, start=False) as cluster:
        start_old(cluster, "m1")
        await_version(cluster, "m1")
        cluster.ports["m2"] = free_port(), free_port()
        added = cluster.all["m1"].ctl("member", "add", "m2", "--learner", "--peer-urls", cluster.peer_url("m2"))
        check_equal("the learner is added", added[0], 0)
        said = refusal(cluster.start("m2", {"--initial-cluster-state": "existing"}))
        check("the refusal names the version and the way", "is etcd 3.4" in said and "snapshot save" in said, said)
        check("it has made no files", not os.path.exists(cluster.directory("m2")))
        unharmed(cluster, "m1")


def new_cluster():
    with Members(CTL, SERVER, start=False) as cluster:
        start_old(cluster, "m1", "m2")
        said = refusal(cluster.start("m3"))
        check("the refusal names the version", "is etcd 3.4" in said, said)
        unharmed(cluster, "m1", "m2")


def old_majority_comes_later():
    with Members(CTL, SERVER, start=False) as cluster:
        early = cluster.start("m3")
        cluster.await_line("m3", "serving peer traffic")
        start_old(cluster, "m1", "m2")
        cluster.await_line("m3", "another member is etcd 3.4 or older")
        unharmed(cluster, "m1", "m2")
        check("etcdppd does not serve", "ready to serve" not in early.log(), early.log())


def old_minority_comes_later():
    with Members(CTL, SERVER, start=False) as cluster:
        cluster.serve("m1", "m2")
        late = cluster.start("m3", server=OLD)
        # It asks for votes, so it has not heard the leader for a whole election timeout.
        wait_until("the old member gets no leader", lambda: late.log().count("is starting a new election") > 1)
        unharmed(cluster, "m1", "m2")
        check("the old member lives", late.process.poll() is None, late.log())


def half_upgraded():
    """A newer member is not taken over while its cluster has the old version."""
    if not (tools := etcd_tools()):
        skip("a newer member of an old cluster", "there is no Go to build etcd")
        return
    with Members(CTL, SERVER, count=2, start=False) as cluster:
        for name in cluster.ports:
            cluster.start(name, server=f"{tools}/etcd")
        cluster.await_line("m1", "updated storage version")
        cluster.all["m1"].end()
        database = pathlib.Path(cluster.directory("m1"), "member/snap/db")
        database.write_bytes(database.read_bytes().replace(b"clusterVersion3.7.0", b"clusterVersion3.4.0"))
        said = refusal(cluster.start("m1"))
        check("the refusal names the version", "the cluster has version 3.4" in said, said)


def printed_way():
    with Members(CTL, SERVER, start=False) as cluster:
        names = list(cluster.ports)
        start_old(cluster, *names)
        await_version(cluster, *names)
        old = cluster.all["m1"]
        lease = old.ctl("lease", "grant", "5000")[1].split()[1]
        for change in (
            f"put app/leased 1 --lease {lease}",
            "put secret 2",
            "role add app",
            "role grant-permission app read app/ --prefix",
            "user add ann:ann",
            "user grant-role ann app",
            "user add root:root",
            "auth enable",
        ):
            code, out = old.ctl("--command-timeout=50s", *change.split())
            check(change, code == 0, out)
        cluster.all["m3"].end()
        save, restore = re.findall("`(.*?)`", refusal(cluster.start("m3")))
        check("etcd's database is in its place", os.path.exists(cluster.directory("m3") + "/member/snap/db"))
        start_old(cluster, "m3")
        code, out = shell(save, cluster.folder, ETCDCTL_USER="root:root")
        check("the snapshot is saved as printed", code == 0, out)
        for name in names:
            cluster.all[name].end(kill=True)
        code, out = shell(restore, cluster.folder)
        check("it is restored as printed", code == 0, out)
        for command in re.findall(r"^\s+(etcdppctl snapshot restore .*)", out, re.M):
            check_equal("the command for another member runs", shell(command, cluster.folder)[0], 0)
        for name in names:
            cluster.start(name, {"--data-dir": cluster.directory(name) + "/restored"})
        cluster.await_serving(*names)
        for member in cluster.all.values():
            answers(member, "ann", "get app/leased", "app/leased\n1\n")
            answers(member, "ann", "get secret", "permission denied")
            answers(member, "root", f"lease timetolive {lease} --keys", "attached keys([app/leased])")
            answers(member, "root", "endpoint status -w json", '"storageVersion":"3.7.0"')


run(joining, new_cluster, old_majority_comes_later, old_minority_comes_later, half_upgraded, printed_way)
