#!/usr/bin/env python3
"""--hold-cluster-version keeps a cluster at 3.5 whoever leads, and lets it come back from 3.7.

usage: held_version.py <etcdppctl> <etcdppd>

`tests/interop/run migration` does the same with the real etcd 3.5 and 3.6, which take minutes to build.
"""

import json
import os
import sys

from member import check, check_equal, end, wait_until
from members import Members

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
HOLD = {"--hold-cluster-version": "3.5"}


def await_version(members, minor):
    def reached():
        return [status.get("storageVersion") for status in members.status()] == [minor + ".0"] * 3

    wait_until(f"all databases have version {minor}", reached, 60, members.status)
    check_equal("the version of the cluster", members.version(), minor + ".0")


def restart(members, name, flags):
    members.all[name].end()
    check(f"{name} starts again", members.restart(name, flags).await_ready())


def offered(member):
    """The version that it tells other members."""
    return json.load(member.ask_as_peer("GET", "/version").getresponse())["etcdserver"]


def downgrading(members):
    statuses = members.status()
    return not statuses or any(status.get("downgradeInfo", {}).get("enabled") for status in statuses)


def main():
    with Members(CTL, SERVER, flags=HOLD | {"--max-learners": 2, "--strict-reconfig-check": "false"}) as members:
        del members.flags["--hold-cluster-version"]
        await_version(members, "3.5")
        check_equal("clients are told the true version", {status["version"] for status in members.status()}, {"3.7.5"})

        first = members.add_learner("first")[0]
        second = members.run(CTL, "member", "add", "second", "--learner", "--peer-urls", "http://127.0.0.1:1")
        check("a second learner is refused, as by etcd 3.5", "too many learner" in second[2], second)
        check_equal("the learner is removed", members.run(CTL, "member", "remove", f"{first:x}")[0], 0)

        for name in ("m1", "m2"):
            restart(members, name, {})
        check_equal("the offers", [offered(member) for member in members.all.values()], ["3.7.5", "3.7.5", "3.5.0"])
        await_version(members, "3.5")
        restart(members, "m3", {})
        await_version(members, "3.7")

        for name in list(members.all):
            restart(members, name, HOLD)
        wait_until("a warning", lambda: "etcdppctl downgrade enable 3.6" in members.all["m3"].log())
        for minor in ("3.6", "3.5"):
            check_equal(f"a downgrade to {minor}", members.run(CTL, "downgrade", "enable", minor)[0], 0)
            await_version(members, minor)
            wait_until("the downgrade ends by itself", lambda: not downgrading(members), 60)

        members.all["m1"].end()
        directory = members.directory("m1")
        code, said, _ = members.run(CTL, "migrate", "--to-etcd", directory)
        check("the directory is one for etcd 3.5", code == 0 and "Start etcd 3.5 or newer" in said, said)
        with open(os.path.join(directory, "member", "snap", "db"), "rb") as database:
            check("it names no storage version", b"storageVersion" not in database.read())
    end()


main()
