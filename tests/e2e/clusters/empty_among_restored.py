#!/usr/bin/env python3
"""A member without data, among members that were restored with the same flags, gets their data before it serves.

usage: empty_among_restored.py <etcdppctl> <etcdppd> [part ...]
"""

import functools
import os

from etcd_tools import etcd_tools
from member import check, check_equal, wait_until
from members import Members
from robustness import CTL, SERVER, WORK, Server, fresh, run, skip

# Such a member would win the first election.
EAGER = {"--heartbeat-interval": 20, "--election-timeout": 100}
PATIENT = {"--election-timeout": 2000}
KEY, USER = ("put", "precious", "1"), ("user", "add", "precious:1")


@functools.cache
def snapshot(change):
    source, path = Server(fresh(change[0])), f"{WORK}/{change[0]}.db"
    check_equal("the source is changed", source.ctl(*change)[0], 0)
    source.logs("cluster version")
    check_equal("the snapshot is saved", source.ctl("snapshot", "save", path)[0], 0)
    source.end()
    return path


def restored(*names, change=KEY, tool=None):
    cluster = Members(CTL, SERVER, start=False)
    for name in names:
        cluster.restore(snapshot(change), name, tool)
    return cluster


def has_data(cluster, name, change=KEY):
    cluster.await_serving(name)
    read = ("get", "precious", "--consistency=s") if change == KEY else ("user", "list")
    answers = []
    wait_until(f"{name} answers", lambda: answers.append(cluster.all[name].ctl(*read)) or answers[-1][0] == 0)
    check(f"the first answer of {name} has the data", answers[-1][1].startswith("precious\n"), answers)


def empty_one_first(change=KEY, server=None, tool=None):
    with restored("m1", "m2", change=change, tool=tool) as cluster:
        cluster.start("m3", EAGER)
        cluster.await_line("m3", "is starting a new election")
        cluster.all["m3"].end(kill=True)
        cluster.start("m3", EAGER)
        for name in ("m1", "m2"):
            cluster.start(name, PATIENT, server=server)
        has_data(cluster, "m3", change)


def empty_one_last(state="new", server=None, tool=None):
    with restored("m1", "m2", tool=tool) as cluster:
        cluster.serve("m1", "m2", server=server)
        cluster.start("m3", {"--initial-cluster-state": state})
        has_data(cluster, "m3")


def joining():
    empty_one_last("existing")


def users_without_keys():
    empty_one_first(USER)


def needed_for_the_majority():
    """The leader cannot commit, so its database ends with the first entries."""
    with restored("m1", "m2") as cluster:
        empty = cluster.start("m3")
        cluster.await_line("m3", "serving peer traffic")
        cluster.start("m1")
        cluster.await_line("m3", "the leader was restored from a snapshot")
        check("it does not serve meanwhile", "ready to serve" not in empty.log(), empty.log())
        cluster.start("m2")
        has_data(cluster, "m3")


def only_one_restored(server=None, tool=None):
    with restored("m1", tool=tool) as cluster:
        cluster.start("m1", server=server)
        cluster.await_line("m1", "is starting a new election")
        for name in ("m2", "m3"):
            cluster.start(name, EAGER)
        for name in ("m2", "m3"):
            has_data(cluster, name)


def beside_etcd():
    if not (tools := etcd_tools()):
        skip("members of etcd", "there is no Go to build etcd")
        return
    etcd, etcdutl = os.path.join(tools, "etcd"), os.path.join(tools, "etcdutl")
    empty_one_first(USER, etcd, etcdutl)
    empty_one_last("new", etcd, etcdutl)
    only_one_restored(etcd, etcdutl)
    empty_one_first(KEY, None, etcdutl)


def honest_new_cluster():
    """With these flags, a member drops even the first entries at once."""
    flags = {"--snapshot-count": 1, "--snapshot-catchup-entries": 0}
    with Members(CTL, SERVER, start=False) as cluster:
        cluster.start("m1", flags)
        cluster.await_line("m1", "saved snapshot")
        cluster.all["m1"].end()
        cluster.start("m1", flags)
        cluster.start("m2", PATIENT)
        cluster.await_serving("m1", "m2")
        check_equal("two of three take a put", cluster.all["m2"].ctl(*KEY)[0], 0)
        cluster.start("m3")
        has_data(cluster, "m3")


run(
    empty_one_first,
    empty_one_last,
    joining,
    users_without_keys,
    needed_for_the_majority,
    only_one_restored,
    beside_etcd,
    honest_new_cluster,
)
