#!/usr/bin/env python3
"""Random grants and writes in a cluster of etcd and etcdpp with TLS leave all members with the same state.

usage: users_beside_etcd.py <etcdppctl> <etcdppd> [--seed N] [--rounds N] [--requests N] [--etcd PROGRAM]

m1 is etcd. In each round, one member is killed, misses the requests, and gets a snapshot from a leader of the other
program. Then all three take requests, and one is killed and started at once. After that, HashKV and every byte of the
three auth buckets must be equal. Refused requests count too: etcd proposes them, so every member must judge them alike.
"""

import argparse
import collections
import json
import os
import random
import subprocess

from certificates import client_context, ctl_flags
from etcd_tools import etcd_tools
from logged_in import BUCKETS, QUICK_LOGINS, Users, auth_rows
from member import ENV, check, check_equal, encoded, end, skip, wait_until
from tls_members import TlsMembers

USERS, ROLES, LEASES, LETTERS = ["ann", "bob", "eve"], ["r", "s", "t"], [1, 2, 3], "abcdef"
FLAGS = QUICK_LOGINS | {"--snapshot-count": 10, "--snapshot-catchup-entries": 3, "--unsafe-no-fsync": "true"}
INSTALLED = {"etcd": "applied snapshot", "etcdpp": "applied snapshot that another member had sent"}


class Requests:
    """Makes random requests: the user, the path and the body."""

    def __init__(self, seed, is_37):
        self.random, self.is_37 = random.Random(seed), is_37
        self.pick = self.random.choice

    def a_range(self):
        key = self.pick(LETTERS)
        ends = ["", "", chr(ord(key) + 1), chr(ord(key) + 2), self.pick(LETTERS), self.pick(LETTERS), "\0"]
        range_end = self.pick(ends)
        if not self.is_37 and "a" <= range_end <= key:
            range_end = ""
        return {"key": encoded(key), "range_end": encoded(range_end)}

    def a_put(self):
        extra = self.pick([{}, {}, {"lease": self.pick(LEASES)}, {"prev_kv": True}, {"ignore_lease": True}])
        return {"key": encoded(self.pick(LETTERS)), "value": encoded(str(self.random.random()))} | extra

    def a_deletion(self):
        return self.a_range() | {"prev_kv": self.random.random() < 0.3}

    def a_txn(self, depth=0):
        choices = [{"request_put": self.a_put()}] * 3 + [{"request_delete_range": self.a_deletion()}]
        write = self.pick(choices + ([{"request_txn": self.a_txn(depth + 1)}] if depth < 2 else []))
        reads = [{"request_range": self.a_range()} for _ in range(self.pick([0, 0, 1])) if self.is_37]
        compares = [self.a_range() | {"result": "GREATER", "version": 1} for _ in range(self.pick([0, 1]))]
        return {"compare": compares, self.pick(["success", "success", "failure"]): [*reads, write]}

    def a_change(self):
        user, role = self.pick(USERS), self.pick(ROLES)
        permission = self.a_range() | {"permType": self.pick(["READ", "WRITE", "READWRITE"])}
        choices = [
            (30, "auth/role/grant", {"name": self.pick(["r", role]), "perm": permission}),
            (8, "auth/role/revoke", self.a_range() | {"role": role}),
            (4, "auth/role/add", {"name": role}),
            (1, "auth/role/delete", {"role": self.pick(ROLES[1:])}),
            (4, "auth/user/add", {"name": user, "password": f"password of {user}"}),
            (1, "auth/user/add", {"name": "by certificate", "options": {"no_password": True}}),
            (1, "auth/user/delete", {"name": self.pick([user, "by certificate"])}),
            (2, "auth/user/changepw", {"name": user, "password": f"password of {user}"}),
            (8, "auth/user/grant", {"user": user, "role": role}),
            (3, "auth/user/revoke", {"name": user, "role": role}),
            (1, "auth/disable", {}),
            (10, "auth/enable", {}),
        ]
        return self.random.choices([choice[1:] for choice in choices], [choice[0] for choice in choices])[0]

    def next(self):
        user = self.pick([*USERS * 3, "root", "nobody"])
        if self.random.random() < 0.35:
            return self.pick(["root"] * 9 + [user]), *self.a_change()
        lease = {"ID": self.pick(LEASES)}
        writes = [("kv/put", self.a_put()), ("kv/txn", self.a_txn())] * 4 + [("kv/deleterange", self.a_deletion())]
        return user, *self.pick([*writes, ("lease/grant", lease | {"TTL": 9999}), ("lease/revoke", lease)])


class Mixed(TlsMembers):
    def __init__(self, options, tools):
        self.options, self.tools = options, tools
        etcd = options.etcd or os.path.join(tools, "etcd")
        super().__init__(options.etcdppctl, options.etcdppd, flags=FLAGS, servers={"m1": etcd})
        # The gateway refuses a certificate with a common name as soon as authentication is on.
        self.context = client_context(self.ca, self.ca.issue("gateway", subject="/O=tests", usage="clientAuth"))
        self.root = self.ca.issue("root", usage="clientAuth")
        self.users = Users(self.context)
        # etcd 3.6 checks the reads of a transaction only at the member that answers it, so its own members can differ.
        # Its interval tree also has another shape than that of 3.7, which decides about reversed ranges.
        self.requests = Requests(options.seed, is_37=not options.etcd)
        self.verdicts = collections.Counter()

    def etcdctl(self, member, *words):
        """As root, by the common name of the certificate."""
        command = [os.path.join(self.tools, "etcdctl"), f"--endpoints=https://127.0.0.1:{member.port}"]
        command += ["--dial-timeout=60s", "--command-timeout=60s", *ctl_flags(self.ca, self.root), *words]
        return subprocess.run(command, capture_output=True, env=ENV, text=True, check=False)

    def call(self, member, path, request):
        if not hasattr(self, "users"):
            return super().call(member, path, request)
        return self.users.call(member, "root", path.removeprefix("/v3/"), request)

    def send(self, names):
        for _ in range(self.options.requests):
            user, path, request = self.requests.next()
            answer = self.users.call(self.all[self.requests.pick(names)], user, path, request)
            self.verdicts[answer.get("message", "ok")] += 1
        # Otherwise a whole round could go without checks.
        self.users.must(self.all[names[0]], "auth/enable", {})

    def state_of(self, name):
        member, path = self.all[name], os.path.join(self.folder, "saved.db")
        wait_until(f"{name} has all entries", lambda: self.etcdctl(member, "get", "a").returncode == 0, 120)
        hashed = json.loads(self.etcdctl(member, "endpoint", "hashkv", "-w", "json").stdout)[0]["HashKV"]
        saved = self.etcdctl(member, "snapshot", "save", path)
        check(f"{name} saves a snapshot", saved.returncode == 0, saved.stderr)
        rows = dict(zip(BUCKETS, auth_rows(self.options.etcdppd, path), strict=True))
        return {"revision": hashed["header"]["revision"], "hash": hashed["hash"]} | rows

    def play(self, number):
        behind, leader, program = ("m1", "m2", "etcd") if number % 2 else ("m2", "m1", "etcdpp")
        self.make_leader(leader)
        self.all[behind].end(kill=True)
        self.send([leader, "m3"])
        # After a start, etcd keeps its log until it has applied many more entries.
        for count in range(110):
            self.users.put(self.all[leader], "root", "filler", str(count))
        log = self.start(behind).must_be_ready().log()
        check(f"round {number}: {program} installs a snapshot", INSTALLED[program] in log, log)
        self.send(sorted(self.all))
        killed = self.requests.pick([behind, "m3"])
        self.all[killed].end(kill=True)
        self.start(killed).must_be_ready()
        expected = self.state_of("m1")
        found = [(name, *part) for name in ("m2", "m3") for part in self.state_of(name).items()]
        return all(check_equal(f"round {number}: {part} of {name}", got, expected[part]) for name, part, got in found)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("etcdppctl", type=os.path.abspath)
    parser.add_argument("etcdppd", type=os.path.abspath)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--requests", type=int, default=80, help="in each half of a round")
    parser.add_argument("--etcd", type=os.path.abspath, help="etcd 3.6 instead of 3.7")
    options = parser.parse_args()
    tools = etcd_tools() or skip("etcd cannot be built without Go")
    with Mixed(options, tools) as cluster:
        users, ours = cluster.users, cluster.all["m2"]
        users.add(ours, "root", "root")
        users.must(ours, "auth/role/add", {"name": "r"})
        for user in USERS:
            users.add(ours, user, "r")
        users.must(ours, "auth/enable", {})
        for issuer, other in (("m1", "m2"), ("m2", "m1")):
            token = users.log_in(cluster.all[issuer], "root", users.passwords["root"])
            answer = users.send(cluster.all[other], "kv/put", {"key": encoded("filler")}, token)
            check(f"{other} accepts a token of {issuer}", "header" in answer, answer)
        for number in range(options.rounds):
            if not cluster.play(number):
                break
        print(f"seed {options.seed}: {dict(cluster.verdicts)}")
        check("writes were refused", cluster.verdicts["etcdserver: permission denied"] > 0)
    end()


main()
