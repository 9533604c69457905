"""A cluster whose addresses are fixed beforehand, so that its members can start in any order, with any program."""

import shutil
import subprocess
import tempfile

from member import ENV, Member, check, free_port, wait_until


class PlannedCluster:
    """Use it in a `with`. At the end, the members are killed and their directories removed."""

    def __init__(self, ctl, server, count=3):
        self.ctl, self.server = ctl, server
        self.folder = tempfile.mkdtemp(prefix="etcdpp-planned-")
        self.ports = {f"m{n}": (free_port(), free_port()) for n in range(1, count + 1)}
        self.running = {}

    def peer_url(self, name):
        return f"http://127.0.0.1:{self.ports[name][1]}"

    def initial(self):
        return ",".join(f"{name}={self.peer_url(name)}" for name in self.ports)

    def directory(self, name):
        return f"{self.folder}/{name}"

    def start(self, name, flags=(), server=None, env=ENV):
        """Does not wait for the member."""
        flags = {"--name": name, "--initial-cluster": self.initial()} | dict(flags)
        port, peer_port = self.ports[name]
        self.running[name] = Member(
            self.ctl,
            server or self.server,
            self.directory(name),
            flags,
            port=port,
            peer_port=peer_port,
            own_peer_url=True,
            env=env,
            wait=False,
        )
        return self.running[name]

    def restore(self, snapshot, name, tool=None):
        command = [tool or self.ctl, "snapshot", "restore", snapshot, "--data-dir", self.directory(name)]
        command += ["--name", name, "--initial-cluster", self.initial()]
        command += ["--initial-advertise-peer-urls", self.peer_url(name)]
        done = subprocess.run(command, capture_output=True, text=True, env=ENV, timeout=120, check=False)
        check(f"{name} is restored", done.returncode == 0, done.stderr)

    def await_serving(self, *names):
        for name in names:
            check(f"{name} serves", self.running[name].await_ready(), self.running[name].log())

    def await_line(self, name, words):
        member = self.running[name]
        return wait_until(f"{name} says {words!r}", lambda: words in member.log(), detail=member.log)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.running.values():
            member.end(kill=True)
        shutil.rmtree(self.folder, ignore_errors=True)
