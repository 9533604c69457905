"""Runs servers with the same flags on loopback, each in its own directory, and reads their numbers from /proc."""

import os
import random
import shutil
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request

from sides.member_process import MemberProcess

TICKS = os.sysconf("SC_CLK_TCK")
PAGE = os.sysconf("SC_PAGE_SIZE")


claims = []


def free_port(wanted=None):
    """A port on loopback that stays this process's own. No outgoing connection takes it, since it is below the range of the system,
    and no other test, since each one claims its ports by the name of an abstract socket (tests/interop/harness does the same).
    If the `wanted` port is taken, the result is another one."""
    while True:
        port, wanted = wanted or random.randrange(15000, 32000), None
        claim, probe = socket.socket(socket.AF_UNIX), socket.socket()
        try:
            claim.bind(f"\0etcdpp-test-port-{port}")
            probe.bind(("127.0.0.1", port))
            # If another thread starts a program, the child inherits this socket until exec. That must not block the port.
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        except OSError:
            claim.close()
        else:
            claims.append(claim)
            return port
        finally:
            probe.close()


class Server:
    """A cluster with a single member. start() returns the seconds until /health was true.

    Members of a larger cluster have `more_flags`; launch() them all before one becomes healthy."""

    def __init__(self, name, program, directory):
        self.more_flags = ()
        self.launcher = ()
        self.patience_seconds = 60
        self.name = name
        self.program = program
        self.directory = os.path.join(directory, name)
        self.log = self.directory + ".log"
        self.client_port, self.peer_port = free_port(), free_port()
        self.process = None

    @property
    def address(self):
        return f"127.0.0.1:{self.client_port}"

    @property
    def port(self):
        return self.client_port

    @property
    def pid(self):
        return self.process.pid

    def flags(self):
        client, peer = f"http://{self.address}", f"http://127.0.0.1:{self.peer_port}"
        return ["--name", "m", "--data-dir", self.directory, "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", f"m={peer}",
                "--quota-backend-bytes", str(8 << 30), "--log-level", "warn", *self.more_flags]

    def launch(self):
        self.process = MemberProcess(self.program, {}, self.log, self.launcher, self.flags()).process

    def start(self):
        begin = time.monotonic()
        self.launch()
        return self.await_health(begin)

    def await_health(self, begin):
        while time.monotonic() - begin < self.patience_seconds:
            if self.process.poll() is not None:
                raise RuntimeError(f"{self.name} ended at once with {self.process.returncode}; see {self.log}")
            try:
                with urllib.request.urlopen(f"http://{self.address}/health", timeout=1) as answer:
                    if b'"true"' in answer.read():
                        return time.monotonic() - begin
            except (urllib.error.URLError, OSError):
                pass
            time.sleep(0.002)
        raise RuntimeError(f"{self.name} is not healthy after {self.patience_seconds} s; see {self.log}")

    def stop(self):
        if self.process is None:
            return
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.process = None

    def restart(self):
        self.stop()
        return self.start()

    def wipe(self):
        shutil.rmtree(self.directory, ignore_errors=True)

    def cpu_seconds(self):
        """The user and system time of all its threads, including those that have ended."""
        with open(f"/proc/{self.pid}/stat") as stat:
            fields = stat.read().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / TICKS

    def rss_bytes(self):
        with open(f"/proc/{self.pid}/statm") as statm:
            return int(statm.read().split()[1]) * PAGE

    def anonymous_bytes(self):
        """The resident memory without pages of files. The mapped pages of a database count only in rss_bytes."""
        with open(f"/proc/{self.pid}/status") as status:
            for line in status:
                if line.startswith("RssAnon:"):
                    return int(line.split()[1]) * 1024
        return 0

    def metric(self, name):
        """The sum of a metric's series, or None if the server has none of that name."""
        try:
            with urllib.request.urlopen(f"http://{self.address}/metrics", timeout=10) as answer:
                text = answer.read().decode()
        except (urllib.error.URLError, OSError):
            return None
        values = [float(line.rsplit(" ", 1)[1]) for line in text.splitlines() if line.startswith((name + " ", name + "{"))]
        return sum(values) if values else None
