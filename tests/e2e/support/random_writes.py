"""A client that sends random requests, and knows which writes they made."""

import base64
import collections
import http.client
import json
import random

from member import encoded

KEYS, VALUES, LEASES = ["a", "b", "c"], ["1", "2", "3"], [1, 2, 3]
REQUESTS = 150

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
            value = answer.get("prev_kv", {}).get("value", "") if request.get("ignore_value") else request["value"]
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
        self.submit(kind, path, request, self.random.choice([1, 1, 1, 2]))

    def submit(self, kind, path, request, times=1):
        for _ in range(times):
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
