"""Several members on loopback that form one cluster, each a process, as an operator starts them."""

import json
import os
import re
import shutil
import signal
import subprocess
import tempfile

from member import ENV, Member, check, free_port, get, url_flags, wait_until


def metric(member, series, context=None):
    """The value, or -1 if the member does not have the series."""
    found = re.search(rf"^{re.escape(series)} (\S+)$", get(member.port, context, "/metrics")[1], re.M)
    return float(found[1]) if found else -1


def restored_from(ctl, snapshots, etcd=None):
    """A `fill` for Members that restores each member from `snapshots[name]`. The member named `etcd` gets etcd's format."""

    def fill(name, directory, initial, peer_url):
        command = [ctl, "snapshot", "restore", snapshots[name], "--name", name, "--data-dir", directory, "--initial-cluster", initial,
                   "--initial-advertise-peer-urls", peer_url, *(["--format", "etcd"] if name == etcd else [])]
        done = subprocess.run(command, capture_output=True, text=True, env=ENV, timeout=900)
        check(f"{name} is restored", done.returncode == 0, done.stderr)

    return fill


class Members:
    """Use it in a `with`. At the end, the members are killed and their directories removed.

    `flags` are for all members. `fill(member's name, its data directory, --initial-cluster, its peer URL)` may write a directory before
    the members start. `servers` maps names to programs other than `server`, such as etcd. With `start` false, only the ports are
    chosen, and the test starts the members in any order. A given `folder` is not removed. `ports` maps the names of
    the members to their client port and peer port.

    The tests of Kubernetes, the disasters and the benchmarks build on this class. A subclass may set the following."""

    scheme, context = "http", None  # `context` is that of a client with TLS
    env, launch = ENV, {}  # for the processes of the members; see MemberProcess

    def __init__(self, ctl, server, count=3, flags=(), fill=None, servers=(), start=True, folder=None, ports=None):
        self.ctl, self.server, self.servers, self.flags = ctl, server, dict(servers), dict(flags)
        self.folder, self.all, self.ctl_flags = folder or tempfile.mkdtemp(prefix="etcdpp-members-"), {}, []
        self.keeps_folder = folder is not None
        self.ports = ports or {f"m{n}": (free_port(), free_port()) for n in range(1, count + 1)}
        self.endpoints = [f"127.0.0.1:{port}" for port, _ in self.ports.values()]
        for name in self.ports if fill else ():
            fill(name, self.directory(name), self.initial(), self.peer_url(name))
        if start:
            self.start_all()
            # The version of the cluster is agreed on after the first leader is elected.
            wait_until("the cluster has a version", lambda: self.leader() and all("storageVersion" in status for status in self.status()))

    def peer_url(self, name):
        return f"{self.scheme}://127.0.0.1:{self.ports[name][1]}"

    def initial(self):
        return ",".join(f"{name}={self.peer_url(name)}" for name in self.ports)

    def own_flags(self, name):
        """A subclass returns the flags that differ between members. It is called at every start."""
        return {}

    def flags_of(self, name):
        usual = {"--name": name, "--data-dir": self.directory(name), "--initial-cluster": self.initial()}
        return usual | url_flags(*self.ports[name], self.scheme) | self.own_flags(name) | self.flags

    def identity(self, name):
        """The flags that a restore needs for this member."""
        return [f"--name={name}", f"--data-dir={self.directory(name)}", f"--initial-cluster={self.initial()}",
                f"--initial-advertise-peer-urls={self.peer_url(name)}"]

    def log_path(self, name):
        """None gives each start a file of its own."""

    def start(self, name, flags=(), peer_port=None, server=None, env=None, words=()):
        """Starts a member without waiting for it. A member that was added later needs `peer_port` at its first start."""
        if peer_port:
            self.ports[name] = free_port(), peer_port
        flags = self.flags_of(name) | dict(flags)
        self.all[name] = Member(self.ctl, server or self.servers.get(name, self.server), self.directory(name), flags, port=self.ports[name][0],
                                peer_port=self.ports[name][1], env=env or self.env, wait=False, log_folder=self.folder,
                                log_path=self.log_path(name), words=words, **self.launch)
        return self.all[name]

    def start_all(self):
        """Cleans up if a member fails to start, because a constructor calls this before the `with` begins."""
        try:
            for member in [self.start(name) for name in self.ports]:
                member.must_be_ready()
        except BaseException:
            self.__exit__()
            raise

    def restart(self, name, flags=()):
        """Like start(), but --initial-cluster names no other member, so the member must know them from its data."""
        return self.start(name, {"--initial-cluster": f"{name}={self.peer_url(name)}"} | self.flags | dict(flags))

    def serve(self, *names, flags=(), server=None):
        for name in names:
            self.start(name, flags, server=server)
        self.await_serving(*names)

    def await_serving(self, *names):
        for name in names:
            check(f"{name} serves", self.all[name].await_ready(), self.all[name].log())

    def await_line(self, name, words):
        return wait_until(f"{name} says {words!r}", lambda: words in self.all[name].log(), detail=self.all[name].log)

    def stop(self, *names, kill=False):
        for name in names:
            self.all[name].end(kill=kill)

    def check_stop(self):
        for name, member in self.all.items():
            check(f"{name} stops", member.end(seconds=120) == -signal.SIGTERM, member.log())

    def alive(self):
        return [name for name, member in self.all.items() if member.process.poll() is None]

    def restore(self, snapshot, name, tool=None):
        restored_from(tool or self.ctl, {name: snapshot})(name, self.directory(name), self.initial(), self.peer_url(name))

    def call(self, member, path, request):
        """Like Member.call(), but also with TLS. A subclass may add a login."""
        return json.loads(get(member.port, self.context, path, request)[1])

    def status_of(self, member):
        return self.call(member, "/v3/maintenance/status", {})

    def id_of(self, name):
        return int(self.status_of(self.all[name])["header"]["member_id"])

    def leader_name(self):
        """The name of a running member that considers itself the leader, or None."""
        statuses = {name: self.status_of(self.all[name]) for name in self.alive()}
        return next((name for name, it in statuses.items() if "leader" in it and it["leader"] == it["header"]["member_id"]), None)

    def make_leader(self, name):
        def leads():
            if (leader := self.leader_name()) not in (None, name):
                self.call(self.all[leader], "/v3/maintenance/transfer-leadership", {"targetID": str(self.id_of(name))})
            return leader == name

        wait_until(f"{name} leads", leads, 120)

    def roles(self):
        """The names of the first members, with that of the leader first."""
        leads = {name: status["header"]["member_id"] == status.get("leader") for name, status in zip(self.all, self.status())}
        return sorted(leads, key=lambda name: not leads[name])

    def add_learner(self, name):
        """Adds a learner, and returns its id, its peer port, and the flags with which it can start."""
        port, answers = free_port(), []

        def add():
            answers.append(self.run(self.ctl, "member", "add", name, "--learner", "--peer-urls", f"http://127.0.0.1:{port}"))
            return "unhealthy cluster" not in answers[-1][2]

        wait_until("the members know each other for long enough to accept another one", add)
        added = re.match(r'Member +(\w+) added.*ETCD_INITIAL_CLUSTER="(.*?)"', answers[-1][1], re.S)
        return int(added[1], 16), port, {"--initial-cluster": added[2], "--initial-cluster-state": "existing"}

    def directory(self, name):
        return os.path.join(self.folder, f"{name}.etcd")

    def run(self, program, *arguments, endpoints=None, stdin=b""):
        """Runs a client with the endpoints of all members, unless told. Returns its exit code, standard output and standard error."""
        command = [program, "--endpoints", ",".join(endpoints or self.endpoints), *self.ctl_flags, *arguments]
        done = subprocess.run(command, input=stdin, capture_output=True, env=ENV, timeout=120)
        return done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace")

    def paste(self, command):
        """Runs a command that a program has printed, in a shell. Returns its exit code and all that it has said."""
        path = os.path.dirname(self.ctl) + os.pathsep + ENV.get("PATH", "")
        done = subprocess.run(["sh", "-c", command], capture_output=True, env=ENV | {"PATH": path}, cwd=self.folder, timeout=120)
        return done.returncode, (done.stdout + done.stderr).decode(errors="replace")

    def report(self, *flags, endpoints=None):
        """What `etcdppctl status` says, as JSON."""
        return json.loads(self.run(self.ctl, "status", "-w", "json", *flags, endpoints=endpoints)[1])

    def await_report(self, what, is_wanted, *flags, endpoints=None):
        """Waits for a report whose problems are wanted, and returns the last one. Members notice a start or an end of
        another one only after a moment."""
        reports = []

        def arrived():
            reports.append(self.report(*flags, endpoints=endpoints))
            return is_wanted(reports[-1]["problems"])

        wait_until(what, arrived, detail=lambda: reports[-1]["problems"])
        return reports[-1]

    def status(self):
        """What `endpoint status` says of each member, as JSON."""
        code, out, _ = self.run(self.ctl, "endpoint", "status", "-w", "json")
        return [entry["Status"] for entry in json.loads(out)] if code == 0 else []

    def version(self):
        """That on which the members agree."""
        return json.loads(get(int(self.endpoints[0].rsplit(":", 1)[1]), self.context, "/version")[1])["etcdcluster"]

    def leader(self):
        """The id on which all members agree, or None."""
        leaders = {status.get("leader", 0) for status in self.status()}
        return leaders.pop() if len(leaders) == 1 and 0 not in leaders else None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.all.values():
            member.end(kill=True)
        if not self.keeps_folder:
            shutil.rmtree(self.folder, ignore_errors=True)
