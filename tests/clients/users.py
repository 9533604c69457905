"""The clients. Each has keys of its own, in which it stores the numbers 1, 2, 3 and so on, and most of them watch these."""

import http.client
import json
import os
import re
import subprocess
import threading
import urllib.error
import urllib.request
from contextlib import suppress
from pathlib import Path

from certificates import ctl_flags
from control_plane import ApiServer
from member import check, check_equal, free_port, read, wait_until
from processes import await_that
from routes import Proxy

FAILED_REQUEST = (OSError, http.client.HTTPException)


class User:
    """A subclass has these methods:

    start()
    write(number)  one attempt, which may be repeated; returns whether the number is stored now
    stored()       the numbers that a read finds
    watched()      the numbers that a watch has reported, in their order; only if `watches`
    tour()         checks what else the program does with a cluster
    """

    watches = True
    discovers = False  # whether it takes its endpoints from the member list, if it can

    def __init__(self, name, lab, route, tcp):
        self.name, self.lab, self.route, self.tls = name, lab, route, route.tls
        self.urls, self.is_direct = route.endpoints(tcp), not isinstance(route, Proxy)
        self.reaches_members = self.is_direct or tcp  # with its own HTTP/2
        self.prefix = f"/{lab.folder.name}/"
        self.acknowledged = 0
        self.ended = threading.Event()
        lab.cleanup.callback(self.ended.set)

    def repeat(self, action):
        """Calls `action` again and again in a thread, until the run ends."""

        def loop():
            while not self.ended.wait(0.5):
                action()

        threading.Thread(target=loop, daemon=True).start()

    def write_next(self):
        self.acknowledged += self.write(self.acknowledged + 1)

    def await_write(self):
        before = self.acknowledged
        await_that(f"{self.name} writes", lambda: self.write_next() or self.acknowledged > before)

    def connections(self):
        """The connections that must outlast a quiet time."""
        return set()

    def verify(self):
        self.await_write()  # This settles an attempt whose outcome is unknown.
        numbers = list(range(1, self.acknowledged + 1))
        check_equal(f"{self.name} reads all that it has written", sorted(self.stored()), numbers)
        if self.watches:
            what = f"{self.name} sees each write once, in order"
            wait_until(what, lambda: self.watched() == numbers, 120, lambda: (self.watched(), len(numbers)))


class GoClient(User):
    def start(self):
        flags = {"endpoints": self.urls, "prefix": self.prefix, "rewatch": not self.reaches_members}
        flags["discover"] = "1s" if self.discovers else "0"
        if self.tls:
            flags |= {"cert": self.tls.client.cert, "key": self.tls.client.key}
            self.lab.environment = self.lab.environment | {"SSL_CERT_FILE": self.tls.ca.cert}
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        self.process = self.lab.start("client", "client", flags, **pipes)

    def ask(self, order):
        print(order, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().split()

    def numbers(self, order):
        verdict, *words = self.ask(order)
        return list(map(int, words)) if check(f"{self.name}: {order}", verdict == "ok", words) else []

    def write(self, number):
        return self.ask(f"write {number}") == ["ok"]

    def stored(self):
        return self.numbers("stored")

    def watched(self):
        return self.numbers("watched")

    def tour(self):
        self.numbers("tour")

    def connections(self):
        links = set()
        for descriptor in Path(f"/proc/{self.process.pid}/fd").iterdir():
            with suppress(FileNotFoundError):
                links.add(os.readlink(descriptor))
        # A proxy of HTTP/2 has its own rules for idle clients.
        return {link for link in links if link.startswith("socket:") and self.reaches_members}


class Etcdctl(User):
    def start(self):
        credentials = ctl_flags(self.tls.ca, self.tls.client) if self.tls else []
        self.flags = ["--endpoints", self.urls, "--dial-timeout=60s", *credentials]
        self.keys, self.events = self.prefix + "numbers/", self.lab.folder / "events"
        with open(self.events, "w") as events:
            words = [*self.flags, "watch", "--prefix", self.keys, "--rev=1"]
            self.lab.start("client", "client", {}, words, stdout=events)

    def write(self, number):
        request = f'version("{self.keys}{number}") = "0"\n\nput {self.keys}{number} {number}\n\n\n'
        return self.lab.attempt("client", *self.flags, "txn", stdin=request).returncode == 0

    def output(self, *words):
        done = self.lab.attempt("client", *self.flags, "--command-timeout=60s", *words)
        check(f"{self.name}: {' '.join(words)}", done.returncode == 0, done.stderr)
        return done.stdout

    def stored(self):
        return list(map(int, self.output("get", "--prefix", self.keys, "--print-value-only").split()))

    def watched(self):
        return [int(line) for line in read(self.events).split() if line.isdigit()]

    def tour(self):
        for line in "member list", "endpoint health", "endpoint status", "endpoint hashkv", "defrag", "alarm list":
            self.output(*line.split())
        for line in ("endpoint health", "endpoint status", "endpoint hashkv", "defrag") if self.discovers else ():
            self.output(*line.split(), "--cluster")
        self.output("lock", self.prefix + "lock", "/bin/true")
        if self.is_direct:  # Only the leader takes this call.
            members = self.route.members
            follower = min(set(members.ports) - {await_that("a member leads", members.leader_name)})
            self.output("move-leader", f"{members.id_of(follower):x}")


class KubeApiServer(User):
    OBJECTS = "/api/v1/namespaces/kube-system/configmaps"
    NUMBERS = OBJECTS + "?labelSelector=number"

    def start(self):
        # Without the cache, a watch of the API server is a watch of a member.
        flags = {"etcd-prefix": self.prefix, "watch-cache-sizes": "configmaps#0", "external-hostname": "localhost"}
        # A compaction would take away the history from which the watches of all clients resume.
        flags["etcd-compaction-interval"] = "0"
        flags["etcd-db-metric-poll-interval"] = "5s"
        if tls := self.tls:
            flags |= {"etcd-cafile": tls.ca.cert, "etcd-certfile": tls.client.cert, "etcd-keyfile": tls.client.key}
        self.lab.programs["kube-apiserver"] = self.lab.programs["client"]
        self.server = ApiServer(self.lab, self.route.members, flags | {"etcd-servers": self.urls})
        self.seen, self.version = [], self.list()["metadata"]["resourceVersion"]
        self.repeat(self.watch)

    def list(self, more=""):
        with self.server.request(self.NUMBERS + more) as answer:
            return json.load(answer)

    def watch(self):
        path = f"{self.NUMBERS}&watch=true&resourceVersion={self.version}"
        with suppress(*FAILED_REQUEST), self.server.request(path) as answer:
            for event in map(json.loads, answer):
                if event["type"] != "ERROR":
                    self.seen.append(int(event["object"]["metadata"]["name"]))
                    self.version = event["object"]["metadata"]["resourceVersion"]

    def write(self, number):
        new = {"metadata": {"name": str(number), "labels": {"number": "yes"}}}
        try:
            with self.server.request(self.OBJECTS + "?timeout=10s", new):
                return True
        except FAILED_REQUEST as error:
            return isinstance(error, urllib.error.HTTPError) and error.code == http.HTTPStatus.CONFLICT

    def stored(self):
        items, rest = [], ""
        while rest is not None:
            page = self.list(f"&limit=5&continue={rest}")
            items, rest = items + page["items"], page["metadata"].get("continue")
        return [int(item["metadata"]["name"]) for item in items]

    def watched(self):
        return list(self.seen)

    def knows_the_size(self):
        with self.server.request("/metrics") as answer:
            sizes = re.findall(r"^\w*(?:db_total_size_in|storage_size)_bytes\S* (\S+)$", answer.read().decode(), re.M)
        return sizes and all(float(size) > 0 for size in sizes)

    def tour(self):
        wait_until(f"{self.name} is ready", self.server.is_ready, 120)
        wait_until(f"{self.name} knows the size of the database", self.knows_the_size, 120)


class Vault(User):
    """It stores its secrets in the cluster, and serves only while it has a lock there."""

    watches = False

    def start(self):
        port, self.token = free_port(), ""
        self.url = f"http://127.0.0.1:{port}"
        storage = {"address": self.urls, "path": self.prefix, "ha_enabled": "true"}
        if self.discovers:
            storage["sync"] = "true"
        if tls := self.tls:
            storage |= {"tls_ca_file": tls.ca.cert, "tls_cert_file": tls.client.cert, "tls_key_file": tls.client.key}
        cluster = f"127.0.0.1:{free_port()}"
        settings = {
            "storage": {"etcd": storage},
            "listener": {"tcp": {"address": f"127.0.0.1:{port}", "cluster_address": cluster, "tls_disable": True}},
            "api_addr": self.url,
            "cluster_addr": f"https://{cluster}",
            "disable_cache": True,
            "disable_mlock": True,
        }
        (self.lab.folder / "vault.json").write_text(json.dumps(settings))
        self.lab.start("client", "client", {}, ["server", "-config=vault.json"])
        await_that(f"{self.name} starts", lambda: self.call("sys/init"))
        made = await_that(f"{self.name} is made", lambda: self.call("sys/init", secret_shares=1, secret_threshold=1))
        self.token = made["root_token"]
        await_that(f"{self.name} is unsealed", lambda: self.call("sys/unseal", key=made["keys"][0]))
        await_that(f"{self.name} is active", lambda: self.call("sys/mounts/numbers", type="kv"))

    def call(self, path, **fields):
        """The answer, or None after an error."""
        body = json.dumps(fields).encode() if fields else None
        request = urllib.request.Request(f"{self.url}/v1/{path}", body, {"X-Vault-Token": self.token})
        with suppress(*FAILED_REQUEST), urllib.request.urlopen(request, timeout=120) as answer:
            return json.loads(answer.read() or "true")

    def write(self, number):
        return self.call(f"numbers/{number}", value=number) is not None

    def stored(self):
        keys = self.call("numbers?list=true")["data"]["keys"]
        return [self.call(f"numbers/{key}")["data"]["value"] for key in keys]

    def tour(self):
        wait_until(f"{self.name} has its lock", lambda: (self.call("sys/leader") or {}).get("is_self"), 120)


USER_CLASSES = {"kube-apiserver": KubeApiServer, "Vault": Vault, "etcdctl": Etcdctl, "Go client": GoClient}
