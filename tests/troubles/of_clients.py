"""Clients that read, write, watch or grant too much, and one that is busy without doing harm."""

import contextlib
import http.client
import itertools
import json
import re
import threading
import time

from trouble import Trouble
from world import LIMIT_SECONDS, Refused, Wrong, await_that, encoded, eventually

# The victim needs 20 seconds of samples to tell growth from a burst.
OBSERVED_SECONDS = 25


class AnyClient(Trouble):
    """A client of the victim, whose user agent is the name of the trouble. It reconnects after every error."""

    pause_seconds = 0.5
    effects = ("overloaded",)

    def step(self, number):
        raise NotImplementedError

    def connect(self):
        connection = http.client.HTTPConnection("127.0.0.1", 2379)
        connection.auto_open = False
        connection.sock = self.sockets.enter_context(self.victim.machine.socket())
        connection.sock.settimeout(5)
        connection.sock.connect(("127.0.0.1", 2379))
        return connection

    def call(self, method, **request):
        self.connection.request("POST", f"/v3/{method}", json.dumps(request), self.headers)
        answer = self.connection.getresponse()
        if answer.status != 200:
            raise Refused(answer.read())
        return json.load(answer)

    def run(self):
        numbers, self.connection = itertools.count(), None
        deadline = time.monotonic() + 2 * LIMIT_SECONDS
        with contextlib.ExitStack() as self.sockets:
            while not self.stopped.wait(self.pause_seconds) and time.monotonic() < deadline:
                try:
                    if not self.connection:
                        self.headers = self.victim.login() | {"User-Agent": self.name}
                        self.connection = self.connect()
                    self.step(next(numbers))
                    self.steps += 1
                except (Refused, OSError, http.client.HTTPException):
                    self.connection = None
                    self.stopped.wait(0.5)

    def start(self, seconds):
        self.stopped, self.steps = threading.Event(), 0
        threading.Thread(target=self.run, daemon=True).start()
        self.world.callback(self.stopped.set)
        await_that(f"{self.name} has been at work", lambda: self.steps * self.pause_seconds >= seconds)

    def inflict(self):
        self.subjects = {member.name for member in self.world.members}
        self.start(OBSERVED_SECONDS)

    def mend(self, operator):
        self.stopped.set()


class AnyWriter(AnyClient):
    uses = ("space", "members")
    quota = 24_000_000

    def prepare(self):
        for member in self.world.members:
            member.flags["quota-backend-bytes"] = self.quota

    def put(self, key):
        return self.call("kv/put", key=encoded(key), value=encoded("x" * 20_000))["header"]["revision"]


class RunawayWriter(AnyWriter):
    causes = {"quota-growth": r'full in about \d+ (minute|hour)s.*written to "/runaway/.*runaway_writer'}
    advice = "stop the writer"

    def step(self, number):
        self.put(f"/runaway/{number}")


class SteadyWriter(AnyWriter):
    """It writes as fast as the runaway writer, but overwrites its key and compacts. The cluster is sound."""

    harmless = True

    def step(self, number):
        revision = self.put("/steady/key")
        if number % 12 == 11:
            self.world.old_revision = None
            self.call("kv/compaction", revision=revision)


class WatcherLeak(AnyClient):
    causes = {"watcher-leak": 'watcher_leak.*watches "/watched/'}
    advice = "restart the client"
    pause_seconds = 1

    def step(self, number):
        requests = ({"create_request": {"key": encoded(f"/watched/{number}-{n}")}} for n in range(100))
        self.connect().request("POST", "/v3/watch", "\n".join(map(json.dumps, requests)), self.headers)


class LeaseLeak(AnyClient):
    uses = ("space", "members")
    causes = {"lease-leak": 'lease_leak.*writes to "/sessions/'}
    advice = "stop the client"

    def step(self, number):
        for _ in range(40):
            lease = self.call("lease/grant", TTL=3600)["ID"]
        self.call("kv/put", key=encoded(f"/sessions/{number}"), lease=lease)


class HeavyReader(AnyClient):
    """The member keeps up with it, so it is for `top` to name it."""

    uses, harmless, pause_seconds = ("space", "members"), True, 0.1

    def inflict(self):
        puts = [{"request_put": {"key": encoded(f"/listed/{n}"), "value": encoded("x" * 500)}} for n in range(100)]
        self.world.insist("kv/txn", success=puts)
        self.start(seconds=2)

    def step(self, number):
        self.call("kv/range", key=encoded("/listed/"), range_end=encoded("/listed0"))

    def check(self, operator):
        def is_named():
            self.shown = operator.shell("etcdppctl top --interval 2s", with_settings=True).stdout
            return re.search(r"^CLIENT.*\n.*heavy_reader", self.shown, re.MULTILINE) and "/listed/" in self.shown

        if not eventually(is_named, seconds=45):
            raise Wrong("top does not name the heaviest client and its prefix", self.shown)
        self.world.note(f"top:\n{self.shown}")
