#!/usr/bin/env python3
"""The examples of docs/operations/history-rules.md, at a real member. Each function is the test of one rule.

usage: history_rules.py <etcdppctl> <etcdppd>
"""

import json
import random
import re
import shutil
import subprocess
from pathlib import Path

from folders import work_folder
from known_history import KnownHistory, delete, has_revision, put
from kubernetes_values import field, stored
from member import ENV, check, check_equal, encoded, end, read_options

OPTIONS = read_options()
WORK = Path(work_folder())
PAGE = Path(__file__).resolve().parents[3] / "docs/operations/history-rules.md"


class Example(KnownHistory):
    def __init__(self, name):
        (WORK / name).mkdir()
        flags = {"--heartbeat-interval": 10, "--election-timeout": 100}
        super().__init__(OPTIONS.ctl, OPTIONS.server, WORK / name, random.Random(0), flags)

    def put(self, key, value, **more):
        self.send("kv/put", put(key, value, **more)["request_put"])

    def put_if(self, key, value, other):
        """Puts the key if the other one has the value "on"."""
        self.txn([{"key": encoded(other), "target": "VALUE", "value": encoded("on")}], [put(key, value)])

    def purge(self):
        """The copies lack the entries before this one."""
        self.put("/first", "v")
        self.begin = int(self.call("maintenance/status", {})["raftIndex"])

    def copy(self, purged=True, database=True, compacted=True):
        self.put("/last", "v")
        self.call("kv/compaction", {"revision": self.revision if compacted else 1, "physical": True})
        path = self.copy_directory(purged, self.begin).path
        if not database:
            shutil.rmtree(path / "member/etcdpp")
            shutil.rmtree(path / "member/snap")
        return path


def expect(source, wanted):
    """`wanted` has the values below /k, "-" for a deletion and "*" for one of unnamed keys. "?" marks a doubt."""
    command = [OPTIONS.ctl, "history", "--prefix", "/k", "--from", source, "-wjson"]
    rows = map(json.loads, subprocess.run(command, capture_output=True, env=ENV, check=False).stdout.splitlines())
    found = ["*" if "range_end" in row else row.get("value", "-") + "?" * ("uncertain" in row) for row in rows]
    check_equal(f"the changes in {source}", " ".join(found), wanted)


def replay(it):
    it.put("/flag", "on")
    it.purge()
    it.put_if("/k", "1", "/flag")
    it.put_if("/k", "2", "/other")
    expect(it.copy(purged=False, database=False), "1")


def replay_check(it):
    other = Example("other")
    for each, value in ((it, "1"), (other, "2")):
        each.purge()
        each.put("/k", "0")
        each.put("/k", value)
    source = it.copy(purged=False, database=False)
    shutil.copytree(other.copy() / "member/etcdpp", source / "member/etcdpp")
    other.member.end(kill=True)
    expect(source, "0? 1?")


def plain_put(it):
    it.purge()
    it.put("/k", "1")
    it.put_if("/k", "2", "/flag")
    expect(it.copy(database=False), "1 2?")


def known_key(it):
    it.purge()
    it.put("/flag", "on")
    it.put_if("/k", "1", "/flag")
    it.txn([], [delete("/flag")])
    it.put_if("/k", "2", "/flag")
    expect(it.copy(database=False), "1")


def stored_row(it):
    it.put("/flag", "on")
    it.purge()
    it.put_if("/k", "1", "/flag")
    it.put_if("/k", "2", "/other")
    expect(it.copy(database=False), "1? 2?")
    expect(it.copy(compacted=False), "1")


def counted_revisions(it):
    it.put("/flag", "on")
    it.purge()
    it.put("/k-before", "a")
    it.put_if("/k", "1", "/flag")
    it.put("/k-after", "b")
    it.put("/flag", "off")
    it.put("/k", "2")
    expect(it.copy(database=False), "a 1? b 2")
    expect(it.copy(), "a 1 b 2")


def later_swap(it):
    key = "/kubernetes"
    first, second = (f'{{"kind":"{kind}","uid":"u"}}' for kind in "AB")
    it.put(key, "0")
    it.purge()
    for _ in range(3):
        it.put("/filler", "v")
    it.txn([has_revision(key, it.keys[key].modified)], [put(key, first)])
    it.txn([has_revision(key, it.keys[key].modified)], [put(key, second)])
    expect(it.copy(database=False), f"{first}? {second}?")
    it.put(key, "3")
    expect(it.copy(), f"{first} {second} 3")


def same_uid(it):
    first, second = (stored("v1", "ConfigMap", field(1, field(1, name) + field(5, "u" * 36))).decode() for name in "AB")
    it.purge()
    it.txn([has_revision("/k", 0)], [put("/k", first)])
    it.txn([has_revision("/k", it.keys["/k"].modified)], [put("/k", second)])
    it.put("/k", "3")
    expect(it.copy(database=False), f"{first} {second} 3")


def sole_deletion(it):
    it.put("/flag", "on")
    it.purge()
    it.put("/k", "1")
    it.txn([{"key": encoded("/flag"), "target": "VALUE", "value": encoded("on")}], [delete("/k")])
    it.send("kv/deleterange", {"key": encoded("/flag")})
    expect(it.copy(database=False), "1 -?")
    expect(it.copy(), "1 -")


def leases(it):
    old = it.grant()
    it.purge()
    new = it.grant()
    it.put("/k", "1", lease=new)
    it.put("/k2", "2", lease=old)
    it.send("lease/revoke", {"ID": new})
    expect(it.copy(database=False), "1 2? -")


def unnamed_keys(it):
    lease = it.grant()
    it.put("/k1", "old")
    it.put("/k2", "old", lease=lease)
    it.purge()
    it.send("lease/revoke", {"ID": lease})
    it.send("kv/deleterange", {"key": encoded("/k"), "range_end": encoded("/l")})
    expect(it.copy(), "* *")


def alarms(it):
    it.purge()
    for action, value in (("ACTIVATE", "1"), ("DEACTIVATE", "2")):
        it.call("maintenance/alarm", {"action": action, "memberID": 1, "alarm": "NOSPACE"})
        it.put("/k", value)
    expect(it.copy(database=False), "1? 2")


RULES = [replay, replay_check, plain_put, known_key, stored_row, counted_revisions, later_swap, leases]
RULES += [same_uid, sole_deletion, unnamed_keys, alarms]
named = re.findall(r"`history_rules: (\w+)`", PAGE.read_text())
check("the page names every test", sorted(named) == sorted(rule.__name__ for rule in RULES), named)
for rule in RULES:
    example = Example(rule.__name__)
    with example.member:
        rule(example)
end()
