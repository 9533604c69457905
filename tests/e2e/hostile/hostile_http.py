#!/usr/bin/env python3
"""Clients that make the server hold or do as much as they can, while an honest one puts and reads.

usage: hostile_http.py <etcdppctl> <etcdppd> [--only WORD] [--seconds N] [--runs N] [--tls]

Each attack whose name contains --only runs for --seconds against a member of its own. What must hold: the member lives, its memory stays within 100 MB of what
it takes idle (135 MB for half messages), and the honest client gets its answers. Its longest wait is printed, and bench/time_limits judges it.
"""

import os
import resource
import selectors
import shutil
import socket
import statistics
import struct
import sys
import tempfile
import time
from multiprocessing import Event, Pipe, Process

sys.dont_write_bytecode = True
import member
from frames import PREFACE, SETTINGS, call_headers, frame, literal, message, request_headers, varint
from member import check, check_memory, free_port, read_options
from over_tls import Member, secured

MOST_GROWTH_MB = 100  # the median of several runs
MOST_GROWTH_MB_ONCE = 130
# The member holds the first window of 1,280 large requests, because an honest burst looks the same at first.
EXTRA_GROWTH_MB = {"half_messages": 35}
MOST_KEPT_MB = 60
SECONDS_TO_GIVE_BACK = 30
LONGEST_WAIT = 1.0
LARGE_VALUE = 1_000_000


def field(number, data):
    return bytes([number << 3 | 2]) + varint(len(data)) + data


def put(key, value):
    return message(field(1, key) + field(2, value))


def one_call(stream, path, body, *headers):
    return frame(1, 4, stream, call_headers(path, *headers)) + b"".join(
        frame(0, 0, stream, body[i:i + 16384]) for i in range(0, len(body), 16384)) + frame(0, 1, stream)


def honest(port, over, results):
    """Puts and reads one key over one connection; sends home how long each answer took."""
    times = []
    with socket.create_connection(("127.0.0.1", port), timeout=60) as s:
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        s.sendall(PREFACE + SETTINGS)
        stream, got = 1, b""
        while not over.is_set():
            for path, body in [("KV/Put", put(b"honest", b"1")), ("KV/Range", message(field(1, b"honest")))]:
                begin = time.monotonic()
                s.sendall(one_call(stream, "/etcdserverpb." + path, body))
                ended = False
                while not ended:
                    while len(got) < 9 or len(got) < 9 + int.from_bytes(got[:3], "big"):
                        piece = s.recv(65536)
                        if not piece:
                            return results.send(None)
                        got += piece
                    size = int.from_bytes(got[:3], "big")
                    ended = got[3] == 1 and got[4] & 1 == 1 and int.from_bytes(got[5:9], "big") == stream
                    got = got[9 + size:]
                times.append(time.monotonic() - begin)
                stream += 2
            s.sendall(frame(8, 0, 0, struct.pack(">I", 1000)))
            time.sleep(0.01)
    results.send(times)


class Crowd:
    """Connections that say what they are given, some of it over and over, and then stay open. Most read nothing."""

    def __init__(self, port):
        self.port, self.selector, self.sockets = port, selectors.DefaultSelector(), []

    def add(self, first, again=b"", reads=False):
        s = socket.socket()
        if not reads:
            s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        s.connect(("127.0.0.1", self.port))
        s = secured(s)
        s.setblocking(False)
        self.sockets.append(s)
        self.selector.register(s, selectors.EVENT_WRITE | (selectors.EVENT_READ if reads else 0), [memoryview(first), memoryview(again)])

    def turn(self):
        for key, events in self.selector.select(0.02):
            try:
                if events & selectors.EVENT_READ and not key.fileobj.recv(65536):
                    self.selector.unregister(key.fileobj)
                elif events & selectors.EVENT_WRITE:
                    left, again = key.data
                    left = left or again
                    key.data[0] = left[key.fileobj.send(left[:65536]):]
                    if not key.data[0] and not again:
                        self.selector.unregister(key.fileobj)
            except BlockingIOError:
                pass
            except OSError:  # the server has closed it
                self.selector.unregister(key.fileobj)

    def end(self):
        self.selector.close()
        for s in self.sockets:
            s.close()


# --- The attacks: each fills a crowd.

WIDE = PREFACE + frame(4, 0, 0, struct.pack(">HI", 4, 0x7FFFFFFF)) + frame(8, 0, 0, struct.pack(">I", 0x7FFF0000))
CLOSED = PREFACE + frame(4, 0, 0, struct.pack(">HI", 4, 1))


def pipelined_requests(crowd):
    for path in (b"metrics", b"health", b"version", b"nowhere", b"readyz?verbose"):
        for _ in range(10):
            crowd.add(b"", b"GET /" + path + b" HTTP/1.1\r\nHost: x\r\n\r\n" * 1000)


def deaf_scrapers(crowd):
    for _ in range(800):
        crowd.add(b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n")


def half_bodies(crowd):
    for i in range(400):
        length = b"Transfer-Encoding: chunked\r\n\r\n180000\r\n" if i % 2 else b"Content-Length: 1900000\r\n\r\n"
        crowd.add(b"POST /version HTTP/1.1\r\nHost: x\r\n" + length + b"x" * 1_500_000)


def half_bodies_of_http2(crowd):
    for i in range(20):
        announced = [("content-length", "1900000")] if i % 2 else []
        crowd.add(PREFACE + SETTINGS + b"".join(
            frame(1, 4, i, request_headers("POST", "/version", *announced)) + frame(0, 0, i, b"x" * 15_000) * 4 for i in range(1, 401, 2)), reads=True)


def large_headers_of_http2(crowd):
    """Each request has thousands of headers of one letter, from a table that has one of them."""
    opened = PREFACE + SETTINGS + frame(1, 4, 1, request_headers("POST", "/version") + b"\x40" + literal("x", "y")[1:])
    for _ in range(20):
        crowd.add(opened + b"".join(frame(1, 4, i, request_headers("POST", "/version") + b"\xbe" * 1800) for i in range(3, 4001, 2)), reads=True)


def many_requests_of_http2(crowd):
    """Requests that cost the server much more than the client, which reads and discards the answers."""
    for path in ("/health", "/metrics", "/version", "/nowhere", "/readyz?verbose"):
        crowd.add(WIDE + b"".join(frame(1, 5, i, request_headers("GET", path)) for i in range(1, 200_001, 2)), reads=True)


def unread_pages_of_http2(crowd):
    for path in ("/metrics", "/debug/vars"):
        for first in (WIDE, CLOSED):
            for _ in range(20):
                crowd.add(first + b"".join(frame(1, 5, i, request_headers("GET", path)) for i in range(1, 4001, 2)))


def half_headers(crowd):
    for _ in range(1500):
        crowd.add(b"GET /version HTTP/1.1\r\nHost: x\r\nX: " + b"y" * 60_000)


def half_messages(crowd):
    part = message(b"x" * 60_000, 0, 1_500_000)
    for _ in range(20):
        crowd.add(PREFACE + SETTINGS + b"".join(
            frame(1, 4, i, call_headers()) + b"".join(frame(0, 0, i, part[at:at + 16384]) for at in range(0, len(part), 16384)) for i in range(1, 201, 2)), reads=True)


def large_headers(crowd):
    """One large header in the table, which each call of a few bytes has many times."""
    entry = b"\x40" + literal("k", "v" * 3900)[1:]
    opened = PREFACE + SETTINGS + frame(1, 4, 1, call_headers() + entry)
    for _ in range(4):
        crowd.add(opened + b"".join(frame(1, 4, i, call_headers() + b"\xbe" * 15) for i in range(3, 20_001, 2)), reads=True)


def window_changes(crowd):
    changes = frame(4, 0, 0, b"".join(struct.pack(">HI", 4, 60_000 + i) for i in range(32)))
    opened = WIDE + b"".join(frame(1, 4, i, call_headers("/etcdserverpb.Watch/Watch")) for i in range(1, 60_001, 2))
    crowd.add(opened, changes * 400, reads=True)


def priorities(crowd):
    opened = WIDE + b"".join(frame(1, 4, i, call_headers("/etcdserverpb.Watch/Watch")) for i in range(1, 30_001, 2))
    moves = b"".join(frame(2, 0, i, struct.pack(">IB", 0x80000000, 16)) for i in range(1, 4001, 2))
    crowd.add(opened, moves, reads=True)


def empty_requests(crowd):
    """Calls that end with their header: the cheapest to send, and as much work as others."""
    table = b"\x82\x86" + b"".join(b"\x40" + literal(n, v)[1:] for n, v in [(":path", "/etcdserverpb.KV/Range"), ("content-type", "application/grpc")])
    opened = WIDE + frame(1, 5, 1, table)
    crowd.add(opened + b"".join(frame(1, 5, i, b"\x83\x86\xbf\xbe") for i in range(3, 2_000_001, 2)), reads=True)


def unread_values(crowd):
    for first in (WIDE, CLOSED):
        for _ in range(20):
            crowd.add(first + b"".join(one_call(i, "/etcdserverpb.KV/Range", message(field(1, b"large"))) for i in range(1, 401, 2)))


def unread_lists(crowd):
    for _ in range(20):
        crowd.add(CLOSED + b"".join(one_call(i, "/etcdserverpb.KV/Range", message(field(1, b"\0") + field(2, b"\0"))) for i in range(1, 401, 2)))


def unread_renewals(crowd):
    renew = message(b"\x08\x07")
    for _ in range(4):
        crowd.add(CLOSED + b"".join(frame(1, 4, i, call_headers("/etcdserverpb.Lease/LeaseKeepAlive")) for i in range(1, 2001, 2)),
                  b"".join(frame(0, 0, i, renew * 100) for i in range(1, 2001, 2)))


def unread_errors(crowd):
    for _ in range(20):
        crowd.add(CLOSED + b"".join(one_call(i, "/no/Where" + "x" * 1000, b"") for i in range(1, 20_001, 2)))


def post(path, body):
    return b"POST /v3/" + path + b" HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n" % len(body) + body


def unread_json_values(crowd):
    for _ in range(40):
        crowd.add(post(b"kv/range", b'{"key":"bGFyZ2U="}') * 200)


def unread_json_lists(crowd):
    for _ in range(400):
        crowd.add(post(b"kv/range", b'{"key":"AA==","range_end":"AA==","keys_only":true}') * 200)


def unread_json_renewals(crowd):
    for _ in range(200):
        crowd.add(post(b"lease/keepalive", b'{"ID":7}' * 200_000))


def deep_json(crowd):
    for i in range(40):
        crowd.add(b"", post(b"kv/txn", b'{"success":[{"request_txn":' * 3300 + b"{}" + b"}]}" * 3300) * 10, reads=i % 2)


def idle_connections(crowd):
    for i in range(1500):
        crowd.add(PREFACE + SETTINGS if i % 2 else b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")


ATTACKS = [pipelined_requests, unread_pages_of_http2, deaf_scrapers, half_bodies, half_headers, half_messages, large_headers, window_changes, priorities,
           empty_requests, unread_values, unread_lists, half_bodies_of_http2, large_headers_of_http2, many_requests_of_http2, unread_renewals,
           unread_errors, unread_json_values, unread_json_lists, unread_json_renewals, deep_json, idle_connections]


def attack(server, how, seconds, idle_mb):
    """Memory over idle, the most and what stays, and the honest client's longest wait."""
    over, (home, away) = Event(), Pipe()
    client = Process(target=honest, args=(server.port, over, away))
    client.start()
    peak, crowd = 0, Crowd(server.port)
    try:
        how(crowd)
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            crowd.turn()
            peak = max(peak, rss_mb(server))
    finally:
        over.set()
        times = home.recv() if home.poll(60) else None
        client.kill()
        client.join()
        crowd.end()
    name = how.__name__.replace("_", " ")
    if not check(f"{name}: the server lives", server.process.poll() is None, server.log()[-2000:]):
        member.end()
    check(f"{name}: the honest client got its answers", times)
    program = server.process.args[0]
    check_memory(f"{name}: memory", peak - idle_mb < MOST_GROWTH_MB_ONCE + EXTRA_GROWTH_MB.get(how.__name__, 0), f"{idle_mb} MB idle, {peak} MB at most", program)
    deadline = time.monotonic() + (0 if member.sanitized(program) else SECONDS_TO_GIVE_BACK)
    while rss_mb(server) > idle_mb + MOST_KEPT_MB and time.monotonic() < deadline:
        time.sleep(0.05)
    kept = rss_mb(server) - idle_mb
    check_memory(f"{name}: memory goes back to the system", kept <= MOST_KEPT_MB, f"{kept} MB over idle after {SECONDS_TO_GIVE_BACK} s", program)
    return peak - idle_mb, kept, max(times or [60.0])


def descriptors(options, work):
    """Connections of two ports together leave the log and the database what they need, and the log says so once for each."""
    ports = [free_port(), free_port()]
    server = member.Member(options.ctl, options.server, os.path.join(work, "descriptors"), {"--listen-client-urls": ",".join(f"http://127.0.0.1:{p}" for p in ports)},
                    port=ports[0], preexec=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))).must_be_ready()
    crowd = []
    for port in ports * 200:
        s = socket.socket()
        s.setblocking(False)
        s.connect_ex(("127.0.0.1", port))
        crowd.append(s)
    full = "all file descriptors for connections are in use"
    deadline = time.monotonic() + 60
    while server.log().count(full) < 2 and time.monotonic() < deadline:
        time.sleep(0.02)
    check("descriptors: each port says once that it is full", server.log().count(full) == 2, server.log()[-1000:])
    used = len(os.listdir(f"/proc/{server.process.pid}/fd"))
    check("descriptors: a hundred are kept back", used <= 256 - 100, used)
    for s in crowd:
        s.close()
    code, out = server.ctl("put", "a", "b")
    check("descriptors: it serves when they have gone", code == 0, out)
    server.end()


def rss_mb(server):
    with open(f"/proc/{server.process.pid}/status") as f:
        return next(int(line.split()[1]) // 1024 for line in f if line.startswith("VmRSS"))


def main():
    options = read_options(only="", seconds=1.0, runs=1)
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 20_000), hard))
    work = tempfile.mkdtemp(prefix="etcdpp-hostile-http-")
    for how in ATTACKS:
        if options.only not in how.__name__:
            continue
        # Each attack has a member of its own, so its figures do not depend on the others.
        server = Member(options.ctl, options.server, os.path.join(work, how.__name__)).must_be_ready()
        code, out = server.ctl("put", "large", stdin=b"x" * LARGE_VALUE)
        check("a large value", code == 0, out)
        idle = rss_mb(server)
        figures = [attack(server, how, options.seconds, idle) for _ in range(options.runs)]
        growth, kept, wait = (statistics.median(column) for column in zip(*figures))
        print(f"{how.__name__}: {growth:.0f} MB over idle, {kept:.0f} MB afterwards", flush=True)
        check(f"{how.__name__}: memory in most runs", growth < MOST_GROWTH_MB + EXTRA_GROWTH_MB.get(how.__name__, 0) or options.runs < 3 or member.sanitized(options.server), growth)
        member.check_time(f"the longest wait beside {how.__name__}", wait, LONGEST_WAIT)
        check(f"{how.__name__}: the member ends by the signal", server.end() == -15, server.log()[-1000:])
    if options.only in descriptors.__name__:
        descriptors(options, work)
    shutil.rmtree(work)
    member.end()


main()
