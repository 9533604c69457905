#!/usr/bin/env python3
"""Requests in unusual legal encodings, sent through etcdppd, have the same effect at a member of etcd.

usage: request_encodings.py <etcdppctl> <etcdppd> [--seed N] [--rounds N] [--etcd PROGRAM]...

Each round sends every kind of request that is logged. A separate etcd 3.7 gets the usual encoding of each, and must
give the same answer. After each round, it and both members must have the same keys, leases, alarms, users and roles.
"""

import argparse
import os
import pathlib
import random
import re
import subprocess

import frames
import wire
from etcd_tools import etcd_tools
from member import check, check_equal, end, skip
from members import Members
from odd_encodings import JUNK, Enum, OddEncoder, OneOf, plain
from raw_calls import fields, first

# A change of the leader on a slow machine would fail a request.
FLAGS = {"--election-timeout": 5000, "--bcrypt-cost": 4, "--unsafe-no-fsync": "true"}
KEYS = [bytes([letter]) for letter in b"abcdefgh"]
NAMES = [b"ann", b"bob", b"eve"]
LEASES = [1, 300, 2**62]
CLEAR_ALARM = {1: Enum(2), 2: 7, 3: Enum(1)}


def call(member, method, request, *headers):
    """The error text, the revision, and the fields of the response after its header."""
    blocks, body = [], b""
    with wire.connect(member.port) as link:
        link.sendall(frames.call(frames.message(request), "/etcdserverpb." + method, True, *headers))
        for kind, flags, _, payload in wire.frames_of(link):
            if kind == wire.DATA:
                body += payload
            if kind == wire.HEADERS:
                blocks.append(payload)
                if flags & wire.END_STREAM:
                    break
    trailers = wire.decode(blocks)
    if trailers["grpc-status"] != "0":
        return trailers["grpc-message"], 0, []
    rest = [(n, value if isinstance(value, int) else bytes(value)) for n, value in fields(body[5:]) if n != 1]
    return "", first(first(body[5:], 1) or b"", 3), rest


def state_of(member):
    def ask(method, request):
        return call(member, method, plain(request))

    # The first read is linearizable, so the member has applied everything.
    state = {"keys": ask("KV/Range", {1: b"\0", 2: b"\0"})}
    for method in ("Lease/LeaseLeases", "Maintenance/Alarm", "Auth/UserList", "Auth/RoleList", "Auth/AuthStatus"):
        state[method] = sorted(ask(method, {})[2])
    for name in NAMES:
        state[name] = [ask(method, {1: name})[::2] for method in ("Auth/UserGet", "Auth/RoleGet")]
    return state


class Requests:
    def __init__(self, generator):
        self.random, self.pick = generator, generator.choice

    def flag(self):
        return self.random.random() < 0.3

    def key_range(self, key_field=1, end_field=2):
        key = self.pick(KEYS)
        return {key_field: key, end_field: self.pick([b"", b"", bytes([key[0] + 2])])}

    def put(self):
        value, lease = self.pick([b"", b"x", b"y" * 200]), self.pick([0] * 9 + LEASES)
        ignored = {5: not value and self.flag(), 6: not lease and self.flag()}
        return {1: self.pick(KEYS), 2: value, 3: lease, 4: self.flag()} | ignored

    def deletion(self):
        return self.key_range() | {3: self.flag()}

    def compare(self):
        target = self.random.randrange(5)
        value = self.pick([b"", b"x"] if target == 3 else [0, 1, -1])
        operand = {4 + target: OneOf(value, {4 if target else 5: 9})}
        return {1: Enum(self.random.randrange(4)), 2: Enum(target)} | self.key_range(3, 64) | operand

    def operation(self, depth):
        choices = [(1, self.key_range() | {3: 0, 5: Enum(0), 9: self.flag()}), (2, self.put()), (3, self.deletion())]
        number, request = (4, self.txn(depth + 1)) if depth < 2 and self.flag() else self.pick(choices)
        return {number: OneOf(request, {3 if number == 2 else 2: {1: JUNK}})}

    def txn(self, depth=0):
        branches = {n: [self.operation(depth) for _ in range(self.random.randrange(3))] for n in (2, 3)}
        return {1: [self.compare() for _ in range(self.random.randrange(3))]} | branches

    def round(self, revision):
        user, role, permission = self.pick(NAMES), self.pick(NAMES), self.key_range(2, 3)
        yield "Lease/LeaseGrant", {1: 99999, 2: self.pick(LEASES)}
        for _ in range(4):
            yield from [("KV/Put", self.put()), ("KV/Put", self.put()), ("KV/Txn", self.txn())]
        yield "KV/DeleteRange", self.deletion()
        yield "KV/Compact", {1: revision, 2: self.flag()}
        yield "Lease/LeaseRevoke", {1: self.pick(LEASES)}
        yield "Maintenance/Alarm", CLEAR_ALARM | {1: Enum(self.pick([0, 1]))}
        yield "Maintenance/Alarm", CLEAR_ALARM
        yield "Auth/UserAdd", {1: user, 2: b"first", 3: {1: self.flag()}, 4: b""}
        yield "Auth/UserChangePassword", {1: user, 2: b"second", 3: b""}
        yield "Auth/RoleAdd", {1: role}
        yield "Auth/UserGrantRole", {1: user, 2: role}
        for granted in (permission, self.key_range(2, 3)):
            yield "Auth/RoleGrantPermission", {1: role, 2: {1: Enum(self.random.randrange(3))} | granted}
        yield "Auth/RoleRevokePermission", {1: role} | permission
        yield "Auth/UserRevokeRole", {1: user, 2: self.pick(NAMES)}
        yield "Auth/UserDelete", {1: self.pick(NAMES)}
        yield "Auth/RoleDelete", {1: self.pick(NAMES)}


def play_rounds(ours, theirs, reference, generator, rounds):
    sent, accepted, revision = [], [], 1
    for number in range(rounds):
        for method, request in Requests(generator).round(revision):
            encoded = OddEncoder(generator).encode(request)
            answer = call(ours, method, encoded)
            if not check_equal(f"{method} {encoded.hex()}", answer, call(reference, method, plain(request))):
                end()
            sent.append(method)
            accepted += [] if answer[0] else [method]
            revision = max(revision, answer[1])
        expected = state_of(reference)
        for name, member in (("etcdppd", ours), ("etcd", theirs)):
            if not check_equal(f"round {number}: the state of {name}", state_of(member), expected):
                end()
    check_equal("the methods that never succeeded", set(sent) - set(accepted), set())
    print(f"{len(sent)} requests, of which {len(accepted)} succeeded")


def play_logins(ours, theirs, generator):
    """The server chooses tokens and lease ids, so these answers cannot be compared with the reference."""

    def send(method, request, *headers):
        error, _, answer = call(ours, method, OddEncoder(generator).encode(request), *headers)
        check_equal(f"the error of {method}", error, "")
        return dict(answer)

    send("Auth/UserAdd", {1: b"root", 2: b"secret", 3: {1: False}})
    send("Auth/UserGrantRole", {1: b"root", 2: b"root"})
    for _ in range(5):
        send("Lease/LeaseGrant", {1: 99999, 2: 0})
        send("Auth/AuthEnable", {})
        token = send("Auth/Authenticate", {1: b"root", 2: b"secret"})[2]
        send("KV/Put", {1: b"token", 2: token, 3: 0}, ("token", token))
        send("Auth/AuthDisable", {}, ("token", token))
    check_equal("the state after the logins", state_of(theirs), state_of(ours))


def play(options, etcd, newest_etcd):
    version = re.search(r"3\.\d+", subprocess.check_output([etcd, "--version"], text=True))[0]
    print(f"etcd {version}, seed {options.seed}", flush=True)
    programs = options.etcdppctl, options.etcdppd
    with Members(*programs, count=2, start=False) as mixed, Members(*programs, count=1, start=False) as alone:
        ours = mixed.start("m1", FLAGS | ({} if version == "3.7" else {"--hold-cluster-version": version}))
        theirs = mixed.start("m2", FLAGS, server=etcd)
        reference = alone.start("m1", FLAGS, server=newest_etcd)
        mixed.await_serving("m1", "m2")
        alone.await_serving("m1")
        generator = random.Random(options.seed)
        play_rounds(ours, theirs, reference, generator, options.rounds)
        play_logins(ours, theirs, generator)
        wal = b"".join(path.read_bytes() for path in pathlib.Path(ours.directory).glob("member/wal/*.wal"))
        check("the WAL has the requests, but no field without an effect", b"token" in wal and JUNK not in wal)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("etcdppctl", type=os.path.abspath)
    parser.add_argument("etcdppd", type=os.path.abspath)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--etcd", type=os.path.abspath, action="append", default=[], help="also test this older etcd")
    options = parser.parse_args()
    tools = etcd_tools() or skip("etcd cannot be built without Go")
    newest = os.path.join(tools, "etcd")
    for etcd in [*options.etcd, newest]:
        play(options, etcd, newest)
    end()


main()
