"""Three members on loopback, each of which may be etcdppd or etcd."""

import json
import re
import ssl

import members
from member import check, free_port
from processes import PATIENCE_SECONDS, await_that

NAMES = ("node1", "node2", "node3")


class Members(members.Members):
    """`flags` has the further flags of each member by its name, without dashes. If they name URLs, as kubeadm's do,
    they are all that the member gets. `credentials` are the files of a client: the CA, a certificate and its key."""

    def __init__(self, lab, program, flags, credentials=(), prefix=()):
        def port(url):
            return int(url.rsplit(":", 1)[1]) if url else free_port()

        urls = {name: (it.get("listen-client-urls"), it.get("listen-peer-urls")) for name, it in flags.items()}
        ports = {name: tuple(map(port, both)) for name, both in urls.items()}
        programs = lab.programs["etcdppctl"], lab.programs[program]
        super().__init__(*programs, start=False, folder=lab.folder, ports=ports)
        self.lab, self.given, self.env, self.launch = lab, flags, lab.environment, {"prefix": prefix, "cwd": lab.folder}
        self.ctl_flags = ["--command-timeout=30s"]
        if credentials:
            ca, cert, key = credentials
            self.ctl_flags += [f"--cacert={ca}", f"--cert={cert}", f"--key={key}"]
            self.context = ssl.create_default_context(cafile=ca)
            self.context.load_cert_chain(cert, key)
        lab.cleanup.enter_context(self)
        self.start_all()
        self.await_health()
        lab.cleanup.callback(self.check_no_client_warnings)

    def own_flags(self, name):
        return {f"--{flag}": value for flag, value in self.given[name].items() if flag != "initial-cluster"}

    def directory(self, name):
        return self.given[name].get("data-dir", self.folder / name)

    def peer_url(self, name):
        return self.given[name].get("initial-advertise-peer-urls") or super().peer_url(name)

    def log_path(self, name):
        return self.folder / f"{name}.log"

    def check_no_client_warnings(self):
        """The clients of these tests are real programs, so no limit may close or slow down their connections."""
        for name in self.ports:
            log = self.log_path(name).read_text(errors="replace")
            warnings = re.findall(r'"level":"warn".*"msg":"(?:closed|slowed down) a connection.*', log)
            check(f"{name} has warned about no client", not warnings, warnings)

    def urls(self, *names):
        return ",".join(self.flags_of(name)["--advertise-client-urls"] for name in names or self.ports)

    def arguments(self, *words):
        """The arguments of etcdppctl for a command to the members that run."""
        return ["--endpoints", self.urls(*self.alive()), *self.ctl_flags, *words]

    def output(self, *words):
        return self.lab.run("etcdppctl", *self.arguments(*words))

    def stop(self, *names, kill=False):
        for name in names:
            self.all.pop(name).end(kill, PATIENCE_SECONDS)

    def await_health(self):
        # etcdppctl tries TLS at a port that stays silent, and the member would log that as a protocol error.
        for member in self.all.values():
            member.must_be_ready()
        health = self.arguments("endpoint", "health")
        await_that("all members are healthy", lambda: self.lab.attempt("etcdppctl", *health).returncode == 0)

    def revision(self):
        return json.loads(self.output("get", "any", "-wjson"))["header"]["revision"]

    def hashes(self):
        """What each member answers to HashKV for the same revision."""
        revision = self.revision()
        # A linearizable read makes each member apply that revision.
        self.await_health()
        answers = json.loads(self.output("endpoint", "hashkv", f"--rev={revision}", "-wjson"))
        return [each["HashKV"]["hash"] for each in answers]
