#!/usr/bin/env python3
"""The leader of three members, beside 5,000 silent connections, stalled handshakes and a stream of handshakes: its memory is
bounded, it stays the leader, and honest clients are served. Before that, the memory of idle connections is measured.

usage: tls_floods.py <etcdppctl> <etcdppd> [--seconds N]

From 12 seconds on, the script also sees that the member closes the silent connections.
"""

import contextlib
import resource
import socket
import ssl
import threading
import time

from certificates import client_context
from frames import call, message
from member import check, check_equal, check_memory, encoded, end, read_options, skip, wait_until
from raw_calls import memory_mb, part
from tls_members import TlsMembers, is_served

SILENT = 5000
STALLED = 1500
IDLE = 500
MOST_IDLE_KB = 48
MOST_SILENT_KB = 2
MOST_GROWTH_MB = 100


def connect(port):
    return socket.create_connection(("127.0.0.1", port), timeout=60)


def check_at_most(member, what, got, most):
    print(f"{what}: {got:.1f}", flush=True)
    check_memory(f"{what} is at most {most}", got <= most, got, member.process.args[0])


def idle_connections(members, member):
    """Each has made one call of gRPC."""

    def used_once():
        connection = connect(member.port)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        stream = members.context.wrap_socket(connection, server_hostname="localhost")
        stream.sendall(call(message(part(1, b"key")), "/etcdserverpb.KV/Range"))
        got = b""
        while b"the value" not in got:
            more = stream.recv(65536)
            assert more, "the connection has ended without an answer"
            got += more
        return stream

    members.call(member, "/v3/kv/put", {"key": encoded("key"), "value": encoded("the value")})
    idle = [used_once() for _ in range(20)]
    before = memory_mb(member.process)
    idle += [used_once() for _ in range(IDLE)]
    check_at_most(member, "KB of an idle connection", (memory_mb(member.process) - before) * 1024 / IDLE, MOST_IDLE_KB)
    for stream in idle:
        stream.close()


def client_hello():
    out = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        client_context().wrap_bio(ssl.MemoryBIO(), out).do_handshake()
    return out.read()


class Handshakes(threading.Thread):
    """Connects again and again, without a certificate."""

    def __init__(self, port, over):
        super().__init__(daemon=True)
        self.port, self.over, self.refused = port, over, 0
        self.start()

    def run(self):
        context = client_context()
        while not self.over.is_set():
            self.refused += not is_served(self.port, context)


def writes(members, member):
    """On a busy machine, a handshake may meet its deadline. Clients then connect again."""
    with contextlib.suppress(OSError):
        return "header" in members.call(member, "/v3/kv/put", {"key": encoded("honest")})
    return False


def floods(members, member, seconds):
    ports, term = (member.port, member.peer_port), members.status_of(member)["raftTerm"]
    before, lines = memory_mb(member.process), member.log().count("\n")
    silent = [connect(ports[i % 2]) for i in range(SILENT)]
    check("both ports serve beside silent connections", all(is_served(port, members.context) for port in ports))
    check_at_most(
        member, "KB of a silent connection", (memory_mb(member.process) - before) * 1024 / SILENT, MOST_SILENT_KB
    )

    hello, stalled, over = client_hello(), [], threading.Event()
    for i in range(STALLED):
        stalled.append(connect(ports[i % 2]))
        stalled[-1].sendall(hello[: (1, len(hello) - 1, len(hello))[i % 3]])
    streams = [Handshakes(port, over) for port in ports * 2]
    waits, most, begin = [], 0, time.monotonic()
    while time.monotonic() < begin + seconds or len(waits) < 10 or min(s.refused for s in streams) < 10:
        asked = time.monotonic()
        wait_until("an honest client connects and writes", lambda: writes(members, member), 60)
        waits.append(time.monotonic() - asked)
        most = max(most, memory_mb(member.process))
        time.sleep(0.05)
    over.set()
    for stream in streams:
        stream.join()
    took = time.monotonic() - begin
    print(f"{sum(s.refused for s in streams)} refused handshakes; the longest honest put took {max(waits):.2f} s")
    check_at_most(member, "MB of growth", most - before, MOST_GROWTH_MB)
    check_equal("there was no election", {members.status_of(m)["raftTerm"] for m in members.all.values()}, {term})
    logged = member.log().count("\n") - lines
    check("the log tells, but is not flooded", 0 < logged < 50 + 2 * took, logged)
    if seconds >= 12:
        check("silent connections are closed", all(connection.recv(1) == b"" for connection in silent))
    for connection in silent + stalled:
        connection.close()


def main():
    options = read_options(seconds=3.0)
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard < SILENT + STALLED + 500:
        skip(f"the limit of open files is only {hard}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 20_000), hard))
    with TlsMembers(options.ctl, options.server, flags={"--election-timeout": "2000"}) as members:
        leader = members.leader_name()
        idle_connections(members, next(member for name, member in members.all.items() if name != leader))
        floods(members, members.all[members.leader_name()], options.seconds)
    end()


main()
