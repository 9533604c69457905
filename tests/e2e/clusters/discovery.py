#!/usr/bin/env python3
"""New clusters find their members without --initial-cluster: through a registry in another cluster, and through SRV records.

usage: discovery.py <etcdppctl> <etcdppd> [directory]
The DNS part needs a name server of its own, and therefore root and `unshare`; without them it is skipped with a line that says so.
"""

import os
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading

from member import ENV, Member, check, check_equal, end, free_port, wait_until  # noqa: E402

CTL, SERVER = (os.path.abspath(program) for program in sys.argv[1:3])
DOMAIN = "members.test"
NAME_SERVER = "127.0.0.153"
CLIENT_PORTS = {}  # the name of each service for clients, with its ports


class Newcomer(Member):
    """A member that is told where to look, and not who the others are."""

    def __init__(self, folder, name, flags, port, host="127.0.0.1"):
        own = {"--name": name, "--initial-cluster": None, "--initial-advertise-peer-urls": f"http://{host}:{port}"}
        super().__init__(CTL, SERVER, f"{folder}/{name}", own | flags, peer_port=port, wait=False)

    def members(self):
        code, text = self.ctl("member", "list")
        return code == 0 and sorted(line.split(", ")[2] for line in text.splitlines())


def judge(what, newcomers, names):
    for newcomer in newcomers:
        wait_until(f"{what}: a member serves", newcomer.has_served, 60, newcomer.log)
    wait_until(f"{what}: all members have published their names", lambda: newcomers[0].members() == names, 30, newcomers[0].members)


def registry(folder):
    known = Member(CTL, SERVER, f"{folder}/registry").must_be_ready()
    check_equal("the size is set", known.ctl("put", "/_etcd/registry/token/_config/size", "3")[0], 0)
    flags = {"--discovery-token": "token", "--discovery-endpoints": f"127.0.0.1:{known.port}"}
    newcomers = [Newcomer(folder, f"r{i}", flags, free_port()) for i in range(3)]
    judge("registry", newcomers, ["r0", "r1", "r2"])
    late = Newcomer(folder, "late", flags, free_port())
    check_equal("registry: a fourth member ends", late.process.wait(60), 1)
    check("registry: it says why", "discovery: cluster is full" in late.log(), late.log()[-500:])
    lost = Newcomer(folder, "lost", flags | {"--discovery-token": "unknown"}, free_port())
    check_equal("registry: without a size, a member ends", lost.process.wait(60), 1)
    check("registry: it says that, too", "size key not found" in lost.log(), lost.log()[-500:])
    for newcomer in newcomers:
        newcomer.end()
    known.end()


def encoded(name):
    return b"".join(bytes([len(part)]) + part.encode() for part in name.split(".")) + b"\0"


def answer_names(ports):
    """A name server that knows the SRV records of the domain, and one address for all hosts in it."""
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((NAME_SERVER, 53))

    def run():
        while True:
            query, client = server.recvfrom(4096)
            at, parts = 12, []
            while query[at]:
                parts.append(query[at + 1:at + 1 + query[at]].decode())
                at += 1 + query[at]
            name, kind = ".".join(parts).lower(), struct.unpack(">H", query[at + 1:at + 3])[0]
            rows = []
            if kind == 33 and name == f"_etcd-server._tcp.{DOMAIN}":
                rows = [struct.pack(">HHH", 0, 0, port) + encoded(f"host{i}.{DOMAIN}") for i, port in enumerate(ports)]
            if kind == 33 and name in CLIENT_PORTS:
                rows = [struct.pack(">HHH", 0, 0, port) + encoded(f"host{i}.{DOMAIN}") for i, port in enumerate(CLIENT_PORTS[name])]
            if kind == 1 and name.startswith("host"):
                rows = [bytes([127, 0, 0, 1])]
            records = b"".join(b"\xc0\x0c" + struct.pack(">HHIH", kind, 1, 60, len(row)) + row for row in rows)
            code = 0 if rows or kind == 28 else 3
            server.sendto(query[:2] + struct.pack(">HHHHH", 0x8180 | code, 1, len(rows), 0, 0) + query[12:at + 5] + records, client)

    threading.Thread(target=run, daemon=True).start()


def clients(newcomers):
    """etcdppctl finds the members through the records for clients."""
    ports = [newcomer.port for newcomer in newcomers]
    CLIENT_PORTS.update({f"_etcd-client._tcp.{DOMAIN}": ports, f"_etcd-client-blue._tcp.{DOMAIN}": ports[:1]})

    def run(*words):
        done = subprocess.run([CTL, *words], capture_output=True, text=True, env=ENV, timeout=60)
        return done.returncode, done.stdout, done.stderr

    urls = [f"http://host{i}.{DOMAIN}:{port}" for i, port in enumerate(ports)]
    code, out, err = run("endpoint", "status", "--discovery-srv", DOMAIN)
    check_equal("DNS: the client finds all members", (code, sorted(line.split(", ")[0] for line in out.splitlines())), (0, sorted(urls)))
    code, out, err = run("endpoint", "status", "--discovery-srv", DOMAIN.partition(".")[0])
    check_equal("DNS: the search domains complete a short name", (code, len(out.splitlines())), (0, 3))
    code, out, err = run("endpoint", "health", "-d", DOMAIN, "--discovery-srv-name=blue")
    check("DNS: a service with a name has its own records", code == 0 and out.startswith(urls[0]) and len(out.splitlines()) == 1, out + err)
    code, out, err = run("get", "key", "--discovery-srv", DOMAIN, "--insecure-discovery=false", f"--endpoints=127.0.0.1:{ports[0]}")
    check("DNS: records without TLS can be refused, and then --endpoints counts", code == 0 and err.count("ignoring discovered insecure endpoint") == 3, err)
    code, out, err = run("get", "key", "--discovery-srv", f"unknown.{DOMAIN}")
    check("DNS: an unknown domain is an error that names both records", code == 1 and f"_etcd-client-ssl._tcp.unknown.{DOMAIN}" in err and f"_etcd-client._tcp.unknown.{DOMAIN}" in err, err)


def dns(folder):
    """Runs in a mount namespace with its own /etc/resolv.conf."""
    ports = [free_port() for _ in range(3)]
    answer_names(ports)
    newcomers = [Newcomer(folder, f"d{i}", {"--discovery-srv": DOMAIN}, port, f"host{i}.{DOMAIN}") for i, port in enumerate(ports)]
    judge("DNS", newcomers, ["d0", "d1", "d2"])
    clients(newcomers)
    stranger = Newcomer(folder, "stranger", {"--discovery-srv": DOMAIN}, free_port())
    check_equal("DNS: who is not in the records ends", stranger.process.wait(60), 1)
    check("DNS: it says why", "cannot find local etcd member" in stranger.log(), stranger.log()[-500:])
    for newcomer in newcomers:
        newcomer.end()


def main():
    if sys.argv[3:4] == ["--dns"]:
        dns(sys.argv[4])
        end()
    folder = tempfile.mkdtemp(prefix="etcdpp-discovery-")
    try:
        registry(folder)
        settings = f"{folder}/resolv.conf"
        with open(settings, "w") as file:
            file.write(f"nameserver {NAME_SERVER}\nsearch {DOMAIN.partition('.')[2]}\n")
        inside = f"mount --bind '{settings}' /etc/resolv.conf && exec \"$@\""
        if subprocess.run(["unshare", "--mount", "sh", "-c", inside, "sh", "true"], capture_output=True).returncode != 0:
            print("SKIPPED: DNS: this needs root, `unshare` and a file /etc/resolv.conf", flush=True)
        else:
            done = subprocess.run(["unshare", "--mount", "sh", "-c", inside, "sh", sys.executable, os.path.abspath(__file__), CTL, SERVER, "--dns", folder])
            check_equal("DNS: all checks passed", done.returncode, 0)
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    end()


main()
