"""Several members on loopback that form one cluster, each a process, as an operator starts them."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import urllib.request

from member import ENV, Member, free_port, wait_until


def metric(member, series):
    """The value, or -1 if the member does not have the series."""
    with urllib.request.urlopen(f"http://127.0.0.1:{member.port}/metrics", timeout=20) as page:
        found = re.search(rf"^{re.escape(series)} (\S+)$", page.read().decode(), re.M)
    return float(found[1]) if found else -1


class Members:
    """Use it in a `with`. At the end, the members are killed and their directories removed.

    `flags` are for all members. `fill(member's name, its data directory, --initial-cluster, its peer URL)` may write a directory before
    the members start."""

    def __init__(self, ctl, server, count=3, flags=(), fill=None):
        self.ctl, self.server, self.flags = ctl, server, dict(flags)
        self.folder = tempfile.mkdtemp(prefix="etcdpp-members-")
        peers = {f"m{n}": free_port() for n in range(1, count + 1)}
        initial = ",".join(f"{name}=http://127.0.0.1:{port}" for name, port in peers.items())
        for name, port in peers.items() if fill else ():
            fill(name, self.directory(name), initial, f"http://127.0.0.1:{port}")
        self.all = {name: self.start(name, {"--initial-cluster": initial}, port) for name, port in peers.items()}
        for member in self.all.values():
            member.ready = member.await_ready()
            member.must_be_ready()
        self.endpoints = [f"127.0.0.1:{member.port}" for member in self.all.values()]
        # The version of the cluster is agreed on after the first leader is elected.
        wait_until("the cluster has a version", lambda: self.leader() and all("storageVersion" in status for status in self.status()))

    def start(self, name, flags, peer_port):
        """Starts a member without waiting for it."""
        return Member(self.ctl, self.server, self.directory(name), {"--name": name} | self.flags | flags, peer_port=peer_port, own_peer_url=True, wait=False)

    def restart(self, name, flags=()):
        """Starts a member that has ended again, on its ports, without waiting for it."""
        old = self.all[name]
        self.all[name] = Member(self.ctl, self.server, old.directory, {"--name": name} | self.flags | dict(flags), port=old.port, peer_port=old.peer_port,
                                own_peer_url=True, wait=False)
        return self.all[name]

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
        command = [program, "--endpoints", ",".join(endpoints or self.endpoints), *arguments]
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
        with urllib.request.urlopen(f"http://{self.endpoints[0]}/version", timeout=20) as page:
            return json.load(page)["etcdcluster"]

    def leader(self):
        """The id on which all members agree, or None."""
        leaders = {status.get("leader", 0) for status in self.status()}
        return leaders.pop() if len(leaders) == 1 and 0 not in leaders else None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.all.values():
            member.end(kill=True)
        shutil.rmtree(self.folder, ignore_errors=True)
