#!/usr/bin/env python3
"""waldump --history against what the clients of a real member were told, for random requests.

usage: waldump_history.py <etcdppctl> <etcdppd> [FIRST_SEED [SEEDS]]          (waldump is expected beside etcdppd)

Each seed runs nested transactions, leases and deletions on a few keys with a few values, so that many requests are
equal. The log is then cut at random entries, and asked with its database, with an older one, and with none. No row may
be false without a mark. The first round lets the member fill a segment, which is then removed as a purge does. If
ETCD_TOOLS names a real etcd, its files are asked too; otherwise only a database in its format is.
"""

import base64
import collections
import http.client
import json
import os
import random
import shutil
import struct
import subprocess
import sys
import tempfile

from member import ENV, Member, check, encoded, end
from raw_calls import first, number, part

CTL, SERVER = sys.argv[1], sys.argv[2]
FIRST_SEED = int(sys.argv[3]) if len(sys.argv) > 3 else 0
SEEDS = int(sys.argv[4]) if len(sys.argv) > 4 else 5
WALDUMP, MVCCDUMP = (os.path.join(os.path.dirname(SERVER), name) for name in ("waldump", "mvccdump"))
KEYS, VALUES, LEASES = ["a", "b", "c"], ["1", "2", "3"], [1, 2, 3]
REQUESTS, CUTS = 150, 3
FEATURES = ["plain", "compaction", "alarm", "only transactions", "swaps"]
FEATURES_OF_ETCD = ["auth", "plain", "compaction", "alarm"]

Write = collections.namedtuple("Write", "key index event value revision sub")


def text(field):
    return base64.b64decode(field).decode()


class Client:
    """Sends random requests one after the other, and notes the writes that the answers report."""

    def __init__(self, seed, feature):
        self.random, self.feature = random.Random(seed), feature
        self.writes, self.keys, self.revision, self.index = [], {}, 1, 0
        self.connection, self.tokens = None, {}

    def connect(self, member):
        self.connection = http.client.HTTPConnection("127.0.0.1", member.port, timeout=120)
        for user in list(self.tokens):
            self.tokens[user] = self.call("auth/authenticate", {"name": user, "password": "p"}, None)["token"]

    def call(self, path, request, user="root"):
        headers = {"Authorization": self.tokens[user]} if user in self.tokens else {}
        self.connection.request("POST", "/v3/" + path, json.dumps(request), headers)
        return json.load(self.connection.getresponse())

    def enable_auth(self, member):
        self.call("auth/role/add", {"name": "some"})
        permission = {"permType": "READWRITE", "key": encoded("a"), "range_end": encoded("c")}
        self.call("auth/role/grant", {"name": "some", "perm": permission})
        for user, role in (("root", "root"), ("bob", "some")):
            self.call("auth/user/add", {"name": user, "password": "p"})
            self.call("auth/user/grant", {"user": user, "role": role})
        self.call("auth/enable", {})
        self.tokens = {"root": "", "bob": ""}
        self.connect(member)

    def a_put(self):
        put = {"key": encoded(self.random.choice(KEYS)), "value": encoded(self.random.choice(VALUES)), "prev_kv": True}
        extra = self.random.choice([{}, {}, {}, {}, {"lease": self.random.choice(LEASES)}, {"ignore_lease": True}])
        return put | extra | ({"value": "", "ignore_value": True} if self.random.random() < 0.1 else {})

    def a_range(self):
        return {
            "key": encoded(self.random.choice(KEYS)),
            "range_end": encoded(self.random.choice(["", "", "", "c", "\0"])),
        }

    def a_compare(self):
        compare = self.a_range() | {"result": self.random.choice(["EQUAL", "EQUAL", "NOT_EQUAL", "GREATER", "LESS"])}
        now = int(self.keys.get(text(compare["key"]), {}).get("mod_revision", 0))
        return compare | self.random.choice(
            [
                {"target": "CREATE", "create_revision": 0},
                {"target": "MOD", "mod_revision": self.random.choice([now, now, self.revision])},
                {"target": "VERSION", "version": self.random.randrange(3)},
                {"target": "VALUE", "value": encoded(self.random.choice(VALUES))},
                {"target": "LEASE", "lease": self.random.choice([0, *LEASES])},
            ]
        )

    def a_txn(self, depth=0):
        def operation():
            dice = self.random.random()
            if dice < 0.55:
                return {"request_put": self.a_put()}
            if dice < 0.75 or depth == 2:
                return {"request_delete_range": self.a_range() | {"prev_kv": True}}
            return {"request_txn": self.a_txn(depth + 1)}

        return {
            "compare": [self.a_compare() for _ in range(self.random.choice([1, 1, 1, 2]))],
            "success": [operation() for _ in range(self.random.choice([1, 1, 2]))],
            "failure": [operation() for _ in range(self.random.choice([0, 0, 1]))],
        }

    def a_swap(self):
        """An update as Kubernetes sends it. Some expect a revision that is out of date."""
        key = self.random.choice(KEYS)
        expected = int(self.keys.get(key, {}).get("mod_revision", 0)) - (self.random.random() < 0.2)
        return {
            "compare": [{"key": encoded(key), "target": "MOD", "mod_revision": expected}],
            "success": [{"request_put": {"key": encoded(key), "value": encoded(str(self.index))}}],
            "failure": [{"request_range": {"key": encoded(key)}}],
        }

    def reported(self, kind, request, answer):
        """The key, event and value of each write, in order."""
        if kind == "put":
            value = answer["prev_kv"]["value"] if request.get("ignore_value") else request["value"]
            yield text(request["key"]), "put", text(value)
        elif kind == "delete_range":
            yield from ((text(kv["key"]), "delete", None) for kv in answer.get("prev_kvs", []))
        elif kind == "revoke":
            yield from ((key, "delete", None) for key, kv in self.keys.items() if kv.get("lease") == str(request["ID"]))
        elif kind == "txn":
            branch = request["success" if answer.get("succeeded") else "failure"]
            for operation, response in zip(branch, answer.get("responses", []), strict=True):
                ((name, inner),) = operation.items()
                name = name.removeprefix("request_")
                yield from self.reported(name, inner, response["response_" + name])

    def send(self):
        lease = {"ID": self.random.choice(LEASES)}
        choices = [("txn", "kv/txn", self.a_txn())] * 6 + [
            ("put", "kv/put", self.a_put()),
            ("put", "kv/put", self.a_put()),
            ("delete_range", "kv/deleterange", self.a_range() | {"prev_kv": True}),
            ("grant", "lease/grant", lease | {"TTL": 9999}),
            ("revoke", "lease/revoke", lease),
        ]
        kind, path, request = choices[0] if self.feature == "only transactions" else self.random.choice(choices)
        if self.feature == "swaps":
            kind, path, request = "txn", "kv/txn", self.a_swap()
        # Clients repeat requests.
        for _ in range(self.random.choice([1, 1, 1, 2])):
            answer = self.call(path, request, self.random.choice(["root", "bob"]))
            self.index = int(self.call("maintenance/status", {})["raftIndex"])
            if "header" not in answer:
                continue
            self.revision = int(answer["header"]["revision"])
            for sub, (key, event, value) in enumerate(self.reported(kind, request, answer)):
                self.writes.append(Write(key, self.index, event, value, self.revision, sub))
            found = self.call("kv/range", {"key": encoded("a"), "range_end": encoded("d")})
            self.keys = {text(kv["key"]): kv for kv in found.get("kvs", [])}

    def run(self, member):
        self.connect(member)
        for count in range(REQUESTS // 2):
            if self.feature == "compaction" and count == 40:
                self.call("kv/compaction", {"revision": self.revision - self.random.randrange(3), "physical": True})
            if self.feature == "alarm" and count in (30, 45):
                action = "ACTIVATE" if count == 30 else "DEACTIVATE"
                self.call("maintenance/alarm", {"action": action, "memberID": 1, "alarm": "NOSPACE"})
            if self.feature == "auth" and count == 20 and not self.tokens:
                self.enable_auth(member)
            self.send()


def crc32c(crc, data):
    crc ^= 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def read_records(path):
    """The type and the data of each record of a segment."""
    with open(path, "rb") as segment:
        while length := (word := struct.unpack("<Q", segment.read(8))[0]) & 0xFFFFFFFF:
            record = segment.read(length + (word >> 56 & 7))[:length]
            kind = first(record, 1)
            yield kind, b"" if kind == 4 else bytes(first(record, 3) or b"")  # without the data of seals


def write_cut_log(records, index, directory):
    """Writes the log as it would be if a segment had begun with this entry, and the earlier ones were purged."""
    at = next(i for i, (kind, data) in enumerate(records) if kind == 2 and first(data, 3) == index)
    marker = (5, number(1, index) + number(2, first(records[at][1], 2)))
    os.makedirs(directory)
    with open(os.path.join(directory, f"{1:016x}-{index:016x}.wal"), "wb") as segment:
        crc = 0
        for kind, data in [*records[:2], records[at], marker, *records[at + 1 :]]:
            crc = crc32c(crc, data)
            record = number(1, kind) + (number(2, crc) or b"\x10\0") + (part(3, data) if data else b"")
            padding = -len(record) % 8
            segment.write(struct.pack("<Q", len(record) | (0x80 | padding if padding else 0) << 56))
            segment.write(record + bytes(padding))


def compare(what, directory, client, *, with_database, complete):
    """Checks the history of each key. The result counts the rows that are sure, and those that are uncertain."""
    counts = collections.Counter()
    for key in KEYS:
        done = subprocess.run([WALDUMP, "--history", key, "-o", "json", directory], capture_output=True, env=ENV)
        if not check(f"{what}: exit code 0", done.returncode == 0, done.stdout[-600:] + done.stderr):
            continue
        *rows, last, verdict = map(json.loads, done.stdout.splitlines())
        check(f"{what}: the database is used", ("database" in last) == with_database, last)
        check(f"{what}: the revision", last.get("store-revision", client.revision) == client.revision, last)
        unseen = [w for w in client.writes if w.key == key and w.index >= verdict["first-index"]]
        for row in rows:
            same = [
                w
                for w in unseen
                if (w.index, w.event) == (row["index"], row["history"])
                and row.get("value", w.value) == w.value
                and (row.get("revision", w.revision), row.get("sub-revision", w.sub)) == (w.revision, w.sub)
            ]
            if "refused" in row:
                check(f"{what}: a refused write did not happen", not same, row)
                continue
            counts["uncertain" if "uncertain" in row else "sure"] += 1
            check(f"{what}: a row without a mark is true", same or "uncertain" in row, row)
            if same:
                unseen.remove(same[0])
        # The log does not tell which keys a lease had before it begins.
        unseen = [w for w in unseen if complete or w.event == "put" or not is_revocation(directory, w.index)]
        check(f"{what}: every write is listed", not unseen, unseen)
    return counts


def is_revocation(directory, index):
    return b"lease_revoke" in subprocess.run([WALDUMP, "--index", str(index), directory], capture_output=True).stdout


def start(server, directory):
    return Member(CTL, server, directory, {"--bcrypt-cost": 4}).must_be_ready()


def random_round(work, server, seed):
    features = FEATURES if server == SERVER else FEATURES_OF_ETCD
    feature = features[seed % len(features)]
    what = f"{os.path.basename(server)}, seed {seed} ({feature})"
    data, client = os.path.join(work, "data"), Client(seed, feature)
    database = "etcdpp/data.lmdb" if server == SERVER else "snap/db"
    databases = {"no database": None}
    for name in ("an older database", "its database"):
        member = start(server, data)
        try:
            client.run(member)
        finally:
            member.end()
        databases[name] = (shutil.copy(os.path.join(data, "member", database), os.path.join(work, name)), database)
    if server == SERVER and seed % 2 == 1:
        exported = os.path.join(work, "exported")
        subprocess.run([MVCCDUMP, "export", "--bbolt", exported, data], check=True, capture_output=True)
        databases["a database of etcd"] = (exported, "snap/db")

    counts = compare(f"{what}, whole log", data, client, with_database=False, complete=True)
    check(f"{what}: the whole log leaves no doubt", counts["sure"] > 20 and not counts["uncertain"], counts)
    records = list(read_records(os.path.join(data, "member", "wal", f"{0:016x}-{0:016x}.wal")))
    totals = collections.defaultdict(collections.Counter)
    for index in client.random.sample(range(5, 40), CUTS):
        cut = os.path.join(work, f"cut{index}")
        write_cut_log(records, index, os.path.join(cut, "member", "wal"))
        for name, copy in databases.items():
            if copy:
                beside = os.path.join(cut, "member", copy[1])
                os.makedirs(os.path.dirname(beside), exist_ok=True)
                os.link(copy[0], beside)
            complete = name == "its database" and feature != "compaction"
            where = f"{what}, from entry {index}, {name}"
            totals[name] += compare(where, cut, client, with_database=bool(copy), complete=complete)
            if copy:
                os.remove(beside)
    print(what, {name: (count["sure"], count["uncertain"]) for name, count in totals.items()}, flush=True)
    # The share depends on the requests, so it is checked only for seeds that are known to be typical.
    if feature in ("plain", "swaps") and seed < len(features):
        counts = totals["its database"]
        check(f"{what}: the database decides most rows", counts["sure"] > counts["uncertain"], counts)


def peak_megabytes(*arguments):
    process = subprocess.Popen([WALDUMP, *arguments], stdout=subprocess.DEVNULL, env=ENV)
    _, process.returncode, usage = os.wait4(process.pid, 0)
    check(f"waldump {arguments} succeeds", process.returncode == 0)
    return usage.ru_maxrss / 1024


def purged_round(work, server, seed):
    data, client = os.path.join(work, "data"), Client(seed, "plain")
    member = Member(CTL, server, data, {"--snapshot-count": 40}).must_be_ready()
    try:
        client.run(member)
        for count in range(44):
            check("a large value is put", member.ctl("put", f"large{count}", stdin=b"v" * 1_500_000)[0] == 0)
        client.run(member)
    finally:
        member.end()
    more = peak_megabytes("--history", "a", data) - peak_megabytes("--verify", data)
    check("the values of other keys are not kept in memory", more < 32, more)
    os.remove(os.path.join(data, "member", "wal", f"{0:016x}-{0:016x}.wal"))
    counts = compare("purged log", data, client, with_database=True, complete=True)
    check("purged log: the database decides most rows", counts["sure"] > counts["uncertain"], counts)


def main():
    rounds = [(purged_round, SERVER, FIRST_SEED)]
    rounds += [(random_round, SERVER, seed) for seed in range(FIRST_SEED, FIRST_SEED + SEEDS)]
    if tools := os.environ.get("ETCD_TOOLS"):
        rounds += [(random_round, os.path.join(tools, "etcd"), FIRST_SEED + seed) for seed in range(SEEDS // 2)]
    for play, server, seed in rounds:
        with tempfile.TemporaryDirectory(prefix="etcdpp-waldump-history-") as work:
            play(work, server, seed)


main()
end()
