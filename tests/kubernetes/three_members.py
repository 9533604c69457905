"""Three members on loopback, each of which may be etcdppd or etcd."""

import json
import re

from member import MemberProcess, check, free_port
from processes import PATIENCE_SECONDS, await_that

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

    def __init__(self, lab, program, flags, credentials=(), prefix=()):
        self.lab, self.credentials, self.prefix = lab, credentials, prefix
        cluster = ",".join(f"{name}={each['initial-advertise-peer-urls']}" for name, each in flags.items())
        self.flags = {name: each | {"initial-cluster": cluster} for name, each in flags.items()}
        self.running = {}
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
        lab, how = self.lab, {"env": self.lab.environment, "cwd": self.lab.folder}
        member = MemberProcess(lab.programs[program], self.flags[name], lab.folder / f"{name}.log", self.prefix, **how)
        self.running[name] = lab.cleanup.enter_context(member)

    def stop(self, name, kill=False):
        self.running.pop(name).end(kill, PATIENCE_SECONDS)

    def arguments(self, *words):
        """The arguments of etcdppctl for a command to the members that run."""
        return ["--endpoints", self.endpoints(*self.running), "--command-timeout=30s", *self.credentials, *words]

    def ctl(self, *words):
        return self.lab.run("etcdppctl", *self.arguments(*words))

    def await_health(self):
        def healthy():
            for name, member in self.running.items():
                assert member.process.poll() is None, f"{name} has ended; see {name}.log"
            # etcdppctl tries TLS at a port that stays silent, and the member would log that as a protocol error.
            if not all(member.has_served() for member in self.running.values()):
                return False
            return self.lab.attempt("etcdppctl", *self.arguments("endpoint", "health")).returncode == 0

        await_that("all members are healthy", healthy)

    def statuses(self):
        answers = {each["Endpoint"]: each["Status"] for each in json.loads(self.ctl("endpoint", "status", "-wjson"))}
        return {name: answers[self.endpoints(name)] for name in self.running}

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
