#!/usr/bin/env python3
"""Strangers on etcdppd's client port, who send what no client should, while an honest client notices nothing.

usage: hostile_clients.py <etcdppctl> <etcdppd> [part ...]
"""

import os
import random
import resource
import signal
import socket
import struct
import subprocess
import threading
import time
import urllib.request

from frames import PREFACE, SETTINGS, call, call_headers, frame, literal, message
from member import check, check_memory, wait_until
from robustness import WORK, Server, nested, run


def attacks():
    put = b"\x0a\x01k\x12\x01v"
    yield "nothing", b""
    for n in (1, 3, 10, 23):
        yield f"{n} bytes of the preface", PREFACE[:n]
    yield "preface alone", PREFACE
    yield "preface twice", PREFACE + PREFACE
    yield "random bytes", random.randbytes(65536)
    yield "preface and random bytes", PREFACE + SETTINGS + random.randbytes(65536)
    yield "zeros", bytes(65536)
    yield "a TLS greeting", bytes.fromhex("1603010200010001fc0303") + random.randbytes(507)
    yield "a frame of 16 MB", PREFACE + SETTINGS + frame(0, 0, 1, b"x" * 16384, 0xFFFFFF)
    yield "frames of unknown kinds", PREFACE + SETTINGS + b"".join(frame(k, 0, 0, b"x" * 10) for k in range(10, 256))
    yield "data on stream 0", PREFACE + SETTINGS + frame(0, 1, 0, b"x")
    yield "data on an idle stream", PREFACE + SETTINGS + frame(0, 1, 7, b"x")
    yield "headers that are no HPACK", PREFACE + SETTINGS + frame(1, 5, 1, b"\xff" * 100)
    yield "a table update beyond all limits", PREFACE + SETTINGS + frame(1, 5, 1, b"\x3f\xff\xff\xff\x7f" + call_headers())
    yield "headers of 4 MB", PREFACE + SETTINGS + frame(1, 0, 1, call_headers()) + b"".join(
        frame(9, 0, 1, literal("x" + str(i), b"y" * 16000)) for i in range(256))
    yield "continuations without end", PREFACE + SETTINGS + frame(1, 0, 1, call_headers()) + frame(9, 0, 1) * 20000
    yield "continuation of nothing", PREFACE + SETTINGS + frame(9, 4, 1, call_headers())
    yield "settings without end", PREFACE + frame(4, 0, 0, struct.pack(">HI", 3, 100)) * 20000
    yield "pings without end", PREFACE + SETTINGS + frame(6, 0, 0, b"12345678") * 50000
    yield "priorities without end", PREFACE + SETTINGS + frame(2, 0, 1, bytes(5)) * 20000
    yield "resets without end", PREFACE + SETTINGS + b"".join(
        frame(1, 4, i, call_headers("/etcdserverpb.Watch/Watch")) + frame(3, 0, i, struct.pack(">I", 8)) for i in range(1, 4001, 2))
    yield "streams without end", PREFACE + SETTINGS + b"".join(
        frame(1, 4, i, call_headers("/etcdserverpb.Watch/Watch")) for i in range(1, 8001, 2))
    yield "window of 0", PREFACE + SETTINGS + frame(8, 0, 0, bytes(4))
    yield "window beyond 2^31", PREFACE + SETTINGS + frame(8, 0, 0, b"\x7f\xff\xff\xff") * 2
    yield "settings of odd length", PREFACE + frame(4, 0, 0, b"12345")
    yield "push promise", PREFACE + SETTINGS + frame(5, 4, 1, bytes(4) + call_headers())
    yield "stream ids going down", PREFACE + SETTINGS + frame(1, 4, 9, call_headers()) + frame(1, 4, 3, call_headers())
    yield "GOAWAY from the client", PREFACE + SETTINGS + frame(7, 0, 0, bytes(8))
    yield "a message longer than allowed", call(message(b"x" * 100, 0, 0x7FFFFFFF), end=False)
    yield "a message cut short", call(message(put, 0, 100))
    yield "a message that is no protobuf", call(message(b"\xff" * 50))
    yield "a message with bytes behind it", call(message(put) + b"xyz")
    yield "a compressed message that is not", call(message(b"no gzip", 1), "/etcdserverpb.KV/Put", True, ("grpc-encoding", "gzip"))
    yield "an unknown compression", call(message(put, 1), "/etcdserverpb.KV/Put", True, ("grpc-encoding", "rot13"))
    yield "transactions 10,000 deep", call(message(nested(10_000)), "/etcdserverpb.KV/Txn")
    yield "an unknown method", call(message(put), "/etcdserverpb.KV/Nothing")
    yield "a path of 60 KB", call(message(put), "/" + "x" * 60000)[:16384]
    yield "a bad timeout", call(message(put), "/etcdserverpb.KV/Put", True, ("grpc-timeout", "soon"))
    yield "trailers in the middle", PREFACE + SETTINGS + frame(1, 4, 1, call_headers()) + frame(1, 4, 1, literal("a", "b"))
    yield "a watch of nonsense", call(b"".join(message(random.randbytes(20)) for _ in range(100)), "/etcdserverpb.Watch/Watch", False)
    yield "a GET without end", b"GET /health HTTP/1.1\r\nHost: x\r\n" + b"X: y\r\n" * 100_000
    yield "one header of 10 MB", b"GET /health HTTP/1.1\r\nX: " + b"y" * 10_000_000
    yield "a target of 1 MB", b"GET /" + b"x" * 1_000_000 + b" HTTP/1.1\r\n\r\n"
    yield "a body of 64 MB announced", b"POST /version HTTP/1.1\r\nHost: x\r\nContent-Length: 67108864\r\n\r\n" + b"x" * 4_000_000
    yield "a length below zero", b"POST /version HTTP/1.1\r\nHost: x\r\nContent-Length: -5\r\n\r\nabc"
    yield "two lengths", b"POST /version HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nContent-Length: 50\r\n\r\nabcde"
    yield "length and chunks", b"POST /version HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"
    yield "chunks of nonsense", b"POST /version HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffffff\r\nabc"
    yield "a chunk of 2^63", b"POST /version HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n7fffffffffffffff\r\nabc"
    yield "an upgrade to nothing", b"GET /health HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\n"
    yield "a path out of the tree", b"GET /../../../etc/passwd HTTP/1.1\r\nHost: x\r\n\r\n"
    yield "percents of nonsense", b"GET /health?exclude=%zz%00%ff&&&=&%25 HTTP/1.1\r\nHost: x\r\n\r\n"
    yield "a thousand requests at once", b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n" * 1000
    yield "a request of 1990", b"GET /\r\n"
    yield "headers with NUL", b"GET /health HTTP/1.1\r\nHo\0st: \0\r\n\r\n"


class Honest(threading.Thread):
    """A client that puts and gets the whole time, and expects an answer to each call."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.server, self.rounds, self.problems, self.slowest = server, 0, [], 0.0
        self.over = threading.Event()
        self.start()

    def run(self):
        while not self.over.is_set():
            begin = time.monotonic()
            try:
                code, out = self.server.ctl("put", "honest", str(self.rounds))
                if code != 0:
                    self.problems.append(out)
                elif self.server.get("honest") != str(self.rounds):
                    self.problems.append("another value")
            except subprocess.TimeoutExpired:
                self.problems.append("no answer in 30 s")
            self.slowest = max(self.slowest, time.monotonic() - begin)
            self.rounds += 1
            self.over.wait(0.05)

    def finish(self):
        wait_until("the honest client has its turns", lambda: self.rounds > 10)
        self.over.set()
        self.join()
        check("the honest client noticed nothing", not self.problems, self.problems[:3])


def send_all(server, payload):
    """Sends everything, ends its own side, and returns what the server says until it closes the connection."""
    answer = b""
    with server.connect() as s:
        s.settimeout(10)
        try:
            s.sendall(payload)
            s.shutdown(socket.SHUT_WR)
            while len(answer) < 1 << 20 and (piece := s.recv(65536)):
                answer += piece
        except TimeoutError:
            check(f"the server ends a connection that has ended; it began with {payload[:40]}", False)
        except OSError:
            pass  # The server has closed it with some bytes unread.
    return answer


def port():
    server = Server(os.path.join(WORK, "port"))
    server.put("stays", "here")
    descriptors_before, memory = server.descriptors(), server.memory_mb()
    honest = Honest(server)
    half_open = [server.connect() for _ in range(300)]
    for i, s in enumerate(half_open):
        s.sendall([b"", b"P", PREFACE, PREFACE + SETTINGS, b"GET /hea", PREFACE + SETTINGS + frame(1, 4, 1, call_headers()) +
                   frame(0, 0, 1, message(b"x", 0, 1000))][i % 6])
    for what, payload in attacks():
        answer = send_all(server, payload)
        if not server.alive(what):
            break
        check(f"{what}: not believed", b"etc/passwd" not in answer and b"root:" not in answer)
    # Clients that ask for much and read nothing: of each, the first bytes of an answer wait in its socket.
    deaf = []
    for _ in range(20):
        s = server.connect()
        s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        s.sendall(b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n" * 50)
        deaf.append(s)
    check("answers wait for those who do not read", all(s.recv(1, socket.MSG_PEEK) for s in deaf))
    most = server.memory_mb("VmHWM")
    check_memory("memory is bounded under attack", most < memory + 300, f"{memory} MB before, {most} MB at most", server.process.args[0])
    honest.finish()
    print(f"  honest client: {honest.rounds} rounds, slowest {honest.slowest:.2f} s; memory {memory} MB before, {most} MB at most", flush=True)

    big = random.randbytes(1_000_000).hex().encode()
    code, out = server.ctl("put", "big", stdin=big)
    check("a request that is too large: its status", code != 0 and "request is too large" in out, out[-300:])
    for s in half_open + deaf:
        s.close()
    wait_until("no descriptor is left behind", lambda: server.descriptors() <= descriptors_before,
               detail=lambda: f"{descriptors_before} before, {server.descriptors()} after")
    with urllib.request.urlopen(f"http://127.0.0.1:{server.port}/metrics", timeout=10) as answer:
        check("metrics are there", b"\netcd_server_has_leader 1\n" in answer.read())
    check("what was there is there", server.get("stays") == "here")
    check("ends by the signal", server.end() == -signal.SIGTERM, server.log()[-1000:])


def stands_still(number):
    before = number()
    time.sleep(0.2)
    return number() == before


def descriptors():
    """More connections than the process may have descriptors: no crash, no spinning, and all is well when they have gone."""
    server = Server(os.path.join(WORK, "descriptors"), preexec=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (200, 200)))
    server.put("a", "b")
    before = server.descriptors()
    crowd = [server.connect() for _ in range(400)]
    for s in crowd:
        try:
            s.sendall(PREFACE + SETTINGS)
        except OSError:
            pass

    wait_until("the server takes no more connections", lambda: server.descriptors() > before and stands_still(server.descriptors))
    begin = server.cpu_seconds()
    time.sleep(2)  # the span that is measured
    used = server.cpu_seconds() - begin
    server.alive("out of descriptors")
    check("out of descriptors: it does not spin", used < 0.5, f"{used} s of CPU in 2 s")
    for s in crowd:
        s.close()
    server.put("a", "c")
    check("out of descriptors: serves again", server.get("a") == "c")
    server.end()


run(port, descriptors)
