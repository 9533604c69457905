#!/usr/bin/env python3
"""What Go's runtime and grpc-go do for etcd without being asked, and what its users therefore rely on.

usage: go_habits.py <etcdppctl> <etcdppd>

The parts about host names need root, because they run in namespaces with a file /etc/hosts of their own.
"""

import contextlib
import os
import resource
import socket
import struct
import subprocess
import sys
import tempfile
import urllib.request

from frames import PREFACE, call_headers, frame
from member import Member, check, check_equal, end, free_port, read, wait_until

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8


@contextlib.contextmanager
def member(flags=(), **how):
    with tempfile.TemporaryDirectory() as folder:
        with Member(CTL, SERVER, os.path.join(folder, "m.etcd"), flags, **how) as started:
            yield started


def opening(stream, method):
    return frame(HEADERS, 4, stream, call_headers(method))


class Http2:
    """A connection that remembers the kinds of all frames that it has read."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), 60)
        self.file, self.seen = self.socket.makefile("rb"), set()
        self.send = self.socket.sendall
        self.send(PREFACE + frame(SETTINGS, 0, 0))
        self.send(frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 24)))

    def await_frames(self, kind, streams):
        """The body of the first such frame of each stream, or None if the connection ends before."""
        bodies, left = {}, set(streams)
        while left:
            head = self.file.read(9)
            if len(head) < 9 or head[3] == GOAWAY:
                return None
            body, stream = self.file.read(int.from_bytes(head[:3], "big")), int.from_bytes(head[5:], "big")
            self.seen.add(head[3])
            if head[3] == kind and stream in left:
                left.remove(stream)
                bodies[stream] = body
        return bodies


def answers(address):
    with contextlib.suppress(OSError), urllib.request.urlopen(f"http://{address}/version", timeout=20):
        return True
    return False


def wildcard_and_file_limits():
    port, peer, metrics = free_port(), free_port(), free_port()
    flags = {"--listen-client-urls": f"http://0.0.0.0:{port}", "--listen-peer-urls": f"http://0.0.0.0:{peer}"}
    flags["--listen-metrics-urls"] = f"http://127.0.0.1:{metrics}"
    with member(flags, port=port, preexec=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (200, 400))) as m:
        check_equal("the soft limit is raised", resource.prlimit(m.process.pid, resource.RLIMIT_NOFILE), (400, 400))
        if os.path.exists("/proc/net/if_inet6") and " lo\n" in read("/proc/net/if_inet6"):
            check("0.0.0.0 includes IPv6", answers(f"[::1]:{port}") and answers(f"[::1]:{peer}"))
        else:
            print("SKIPPED: 0.0.0.0 includes IPv6, because this machine has none")
        crowd = [socket.create_connection(("127.0.0.1", port)) for _ in range(300)]
        wait_until("clients have taken all that they may", lambda: "all file descriptors" in m.log())
        check("a peer is still served", answers(f"127.0.0.1:{peer}"))
        with urllib.request.urlopen(f"http://127.0.0.1:{metrics}/livez", timeout=20) as probe:
            check_equal("a probe is still served", probe.status, 200)
        for connection in crowd:
            connection.close()


def grpc_connections():
    with member({"--grpc-keepalive-interval": "0", "--grpc-keepalive-timeout": "0"}) as m:
        watches, create, streams = Http2(m.port), b"\0\0\0\0\5\n\3\n\1a", range(1, 10_001, 2)
        for some in (streams[at : at + 100] for at in range(0, len(streams), 100)):
            watches.send(b"".join(opening(i, "/etcdserverpb.Watch/Watch") + frame(DATA, 0, i, create) for i in some))
            watches.await_frames(DATA, some)
        watches.send(b"".join(frame(RST_STREAM, 0, i, struct.pack(">I", 8)) for i in streams[1:]))
        watches.send(frame(DATA, 0, 1, create))
        check("a watch outlives 4,999 cancelled ones on its connection", watches.await_frames(DATA, [1]))
        check("0 turns pings off", PING not in watches.seen)

        put, size = Http2(m.port), 1_400_000
        put.send(opening(1, "/etcdserverpb.KV/Put") + frame(DATA, 0, 1, struct.pack(">BI", 0, size)))
        more = int.from_bytes(put.await_frames(WINDOW_UPDATE, [1])[1], "big")
        check("a large request gets its whole window after one round trip", 65_535 + more >= 5 + size, more)


def late_and_moving_names(hosts):
    def name(*addresses):
        with open(hosts, "w") as file:
            file.writelines(f"127.0.2.{address} m{n}.test\n" for n, address in enumerate(addresses, 1))

    flags = {"--initial-cluster": "m1=http://m1.test:2380", "--initial-advertise-peer-urls": "http://127.0.2.1:2380"}
    with member(flags, wait=False) as m:
        wait_until("the member waits for its name", lambda: "failed to resolve URL Host" in m.log(), 60, m.log)
        name(1)
        check("it starts when the name is there", m.await_ready(), m.log())

    def pod(folder, n, address):
        flags = {"--name": f"m{n}", "--initial-cluster": ",".join(f"m{i}=http://m{i}.test:2380" for i in (1, 2, 3))}
        flags["--initial-advertise-peer-urls"] = f"http://m{n}.test:2380"
        flags["--listen-peer-urls"] = f"http://127.0.2.{address}:2380"
        return Member(CTL, SERVER, os.path.join(folder, f"m{n}.etcd"), flags, wait=False)

    name(1, 2, 3)
    with tempfile.TemporaryDirectory() as folder:
        for addresses in ((1, 2, 3), (2, 3, 1)):
            pods = [pod(folder, n, address) for n, address in enumerate(addresses, 1)]
            try:
                if addresses[0] != 1:
                    wait_until("each reaches a wrong peer", lambda p=pods: all("mismatch" in m.log() for m in p), 60)
                    name(*addresses)
                check(f"the members serve at {addresses}", all(m.await_ready() for m in pods))
            finally:
                for m in pods:
                    m.end(kill=True)


def in_namespaces():
    """Runs this script again, with only loopback, no name server, and an empty /etc/hosts."""
    prepare = 'ip link set lo up && mount --bind "$0" /etc/hosts && "$@"'
    with tempfile.NamedTemporaryFile() as hosts:
        unshare = ["unshare", "--net", "--mount", "sh", "-c", prepare, hosts.name]
        if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
            print("SKIPPED: host names, because this needs root, `unshare` and `ip`")
            return
        done = subprocess.run([*unshare, sys.executable, *sys.argv[:3], hosts.name], check=False)
        check_equal("host names", done.returncode, 0)


if len(sys.argv) > 3:
    late_and_moving_names(sys.argv[3])
else:
    wildcard_and_file_limits()
    grpc_connections()
    in_namespaces()
end()
