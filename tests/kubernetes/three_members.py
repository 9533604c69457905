"""Three members on loopback, each of which may be etcdppd or etcd."""

import json
import re

from member import check, free_port
from processes import await_that

NAMES = ("node1", "node2", "node3")


def plain_flags(folder, name):
    client, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    return {
        "name": name,
        "data-dir": folder / name,
        "listen-client-urls": client,
        "advertise-client-urls": client,
        "listen-peer-urls": peer,
        "initial-advertise-peer-urls": peer,
    }


class Members:
    """`flags` has the flags of each member by its name. `credentials` are flags of etcdppctl."""

    def __init__(self, lab, program, flags, credentials=()):
        self.lab, self.credentials = lab, credentials
        cluster = ",".join(f"{name}={each['initial-advertise-peer-urls']}" for name, each in flags.items())
        self.flags = {name: each | {"initial-cluster": cluster} for name, each in flags.items()}
        self.processes, self.ready_before = {}, {}
        for name in flags:
            self.start(name, program)
        self.await_health()
        lab.cleanup.callback(self.check_no_client_warnings)

    def check_no_client_warnings(self):
        """The clients of these tests are real programs, so no limit may close or slow down their connections."""
        for name in self.flags:
            log = (self.lab.folder / f"{name}.log").read_text(errors="replace")
            warnings = re.findall(r'"level":"warn".*"msg":"(?:closed|slowed down) a connection.*', log)
            check(f"{name} has warned about no client", not warnings, warnings)

    def endpoints(self, *names):
        return ",".join(self.flags[name]["advertise-client-urls"] for name in names or self.flags)

    def start(self, name, program):
        self.ready_before[name] = self.times_ready(name)
        self.processes[name] = self.lab.start(name, program, self.flags[name])

    def times_ready(self, name):
        log = self.lab.folder / f"{name}.log"
        return log.read_bytes().count(b"ready to serve client requests") if log.exists() else 0

    def stop(self, name, kill=False):
        process = self.processes.pop(name)
        (process.kill if kill else process.terminate)()
        await_that(f"{name} ends", lambda: process.poll() is not None)

    def arguments(self, *words):
        """The arguments of etcdppctl for a command to the members that run."""
        return ["--endpoints", self.endpoints(*self.processes), "--command-timeout=30s", *self.credentials, *words]

    def ctl(self, *words):
        return self.lab.run("etcdppctl", *self.arguments(*words))

    def await_health(self):
        def healthy():
            for name, process in self.processes.items():
                assert process.poll() is None, f"{name} has ended; see {name}.log"
            # etcdppctl tries TLS at a port that stays silent, and the member would log that as a protocol error.
            if any(self.times_ready(name) == self.ready_before.get(name, 0) for name in self.processes):
                return False
            return self.lab.attempt("etcdppctl", *self.arguments("endpoint", "health")).returncode == 0

        await_that("all members are healthy", healthy)

    def statuses(self):
        answers = {each["Endpoint"]: each["Status"] for each in json.loads(self.ctl("endpoint", "status", "-wjson"))}
        return {name: answers[self.endpoints(name)] for name in self.processes}

    def leader(self):
        def name_of_leader():
            leads = (name for name, it in self.statuses().items() if it.get("leader") == it["header"]["member_id"])
            return next(leads, None)

        return await_that("a member leads", name_of_leader)

    def id_of(self, name):
        return f"{self.statuses()[name]['header']['member_id']:x}"

    def make_leader(self, name):
        def leads():
            self.lab.attempt("etcdppctl", *self.arguments("move-leader", self.id_of(name)))
            return self.leader() == name

        await_that(f"{name} leads", leads)

    def revision(self):
        return json.loads(self.ctl("get", "any", "-wjson"))["header"]["revision"]

    def hashes(self):
        """What each member answers to HashKV for the same revision."""
        revision = self.revision()
        # A linearizable read makes each member apply that revision.
        self.await_health()
        answers = json.loads(self.ctl("endpoint", "hashkv", f"--rev={revision}", "-wjson"))
        return [each["HashKV"]["hash"] for each in answers]
