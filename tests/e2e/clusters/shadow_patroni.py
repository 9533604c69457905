#!/usr/bin/env python3
"""Beside a shadow, Patroni keeps its PostgreSQL primary through rolling restarts of three voters of a real etcd.

usage: shadow_patroni.py <etcdppctl> <etcdppd>

Patroni takes its endpoints from the member list. It comes from PyPI, so only tests/long runs this.
"""

import sys

from etcd_tools import etcd_tools
from member import check, check_equal, end, skip, wait_until
from postgres import Patroni
from shadows import VOTERS, Shadowed

CTL, SERVER = sys.argv[1:3]
ROUNDS = 3


def await_cycles(patroni):
    """Each successful cycle renews the leader lock."""

    def cycles():
        return patroni.log().count("the leader with the lock")

    goal = cycles() + 2
    wait_until("Patroni renews its lock", lambda: cycles() >= goal, 120, patroni.log)


tools = etcd_tools() or skip("the real etcd cannot be built without Go")
with Shadowed(CTL, SERVER, f"{tools}/etcd", 1000) as cluster:
    cluster.add_shadow()
    cluster.start_shadow().must_be_ready()
    with Patroni(cluster.endpoints) as patroni:
        wait_until("PostgreSQL is a primary", lambda: patroni.sql("create table steps (name text)"), 180, patroni.log)
        started = patroni.sql("select pg_postmaster_start_time()")
        for name in VOTERS * ROUNDS:
            cluster.stop(name)
            await_cycles(patroni)
            check_equal(f"it writes without {name}", patroni.sql(f"insert into steps values ('{name}')"), "INSERT 0 1")
            cluster.serve(name)
            await_cycles(patroni)
        check_equal("PostgreSQL was not restarted", patroni.sql("select pg_postmaster_start_time()"), started)
        log = patroni.log()
        check("it was not demoted", "demot" not in log.lower(), log)
        check("Patroni has never tried the shadow", f":{cluster.shadow.port}" not in log and "learner" not in log, log)
    cluster.command("shadow", "report")
end()
