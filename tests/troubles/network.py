"""Machines on a network of their own. Each is a network namespace, and the operator sits at the bridge between them.

The caller has entered its own namespaces (own_network.py), so nothing here is seen or reached from outside.
"""

import contextlib
import ctypes
import pathlib
import socket
import subprocess

MACHINES = "10.0.0.0/26"
OPERATOR = "10.0.0.100"
# What is routed to this address is lost without a word, as at a firewall.
NOWHERE = "10.0.0.250"
# A rule that ends with these words routes there.
LOSE = "table 9"
LIBC = ctypes.CDLL(None, use_errno=True)


def ip(*lines, prefix=()):
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)


def enter(namespace):
    if LIBC.setns(namespace.fileno(), 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Network:
    """The bridge, and the names that all machines know."""

    def __init__(self):
        self.names = {"localhost": "127.0.0.1"}
        ip("link add name switch type bridge", f"address add {OPERATOR}/24 dev switch", "link set switch up")

    def name(self, name, address):
        """Gives a name its address. With None, the name is unknown."""
        self.names[name] = address
        lines = (f"{address} {name}\n" for name, address in self.names.items() if address)
        pathlib.Path("/etc/hosts").write_text("".join(lines))


class Machine:
    """A command runs on it behind the words of `prefix`."""

    def __init__(self, folder, number):
        self.address, self.cable, self.namespace = f"10.0.0.{number}", f"cable{number}", folder / f"network{number}"
        self.prefix = ["nsenter", f"--net={self.namespace}"]
        self.namespace.touch()
        subprocess.run(["unshare", f"--net={self.namespace}", "true"], check=True)
        ip(
            f"link add name {self.cable} type veth peer name eth0 netns {self.namespace}",
            f"link set {self.cable} master switch up",
        )
        self.ip(
            "link set lo up",
            f"address add {self.address}/24 dev eth0",
            "link set eth0 up",
            f"neighbour add {NOWHERE} lladdr 02:00:00:00:00:01 dev eth0 nud permanent",
            f"route add default via {NOWHERE} {LOSE}",
        )

    def ip(self, *lines):
        ip(*lines, prefix=self.prefix)

    @contextlib.contextmanager
    def waiting_ip(self):
        """A function like `ip` that acts on time, also on a busy machine, because its program is already running."""
        with subprocess.Popen([*self.prefix, "ip", "-batch", "-"], stdin=subprocess.PIPE, bufsize=0) as process:
            yield lambda line: process.stdin.write(f"{line}\n".encode())
        if process.returncode != 0:
            raise subprocess.CalledProcessError(process.returncode, process.args)

    def drop(self, *selectors):
        """Loses the packets from this machine that match, such as "sport 2379" or "to 10.0.0.2"."""
        self.ip(*(f"rule add {selector} {LOSE}" for selector in selectors))

    def let_pass(self, *selectors):
        self.ip(*(f"rule del {selector} {LOSE}" for selector in selectors))

    def plug(self, plugged):
        ip(f"link set {self.cable} {'master switch' if plugged else 'nomaster'}")

    def reset_connections(self):
        """Aborts its connections with the other machines. What they have not delivered is lost."""
        subprocess.run([*self.prefix, "ss", "--kill", "--tcp", "dst", MACHINES], capture_output=True, check=True)

    @contextlib.contextmanager
    def visit(self):
        """What this thread opens meanwhile belongs to this machine."""
        with open("/proc/thread-self/ns/net") as home, open(self.namespace) as there:
            enter(there)
            try:
                yield
            finally:
                enter(home)

    def socket(self):
        """A TCP socket of this machine."""
        with self.visit():
            return socket.socket()
