#!/usr/bin/env python3
"""Thousands of long reads wait for their turn, and none is refused, even if its transaction has been applied.

usage: crowded_reads.py <etcdppctl> <etcdppd>
"""

import socket
import struct
import sys
import tempfile

from frames import PREFACE, SETTINGS, call_headers, frame, message
from member import Member, check, check_equal, end
from members import metric
from raw_calls import PUT, RANGE, Call, first, put_request, range_request, txn_request

KEYS, CONNECTIONS, CALLS_PER_CONNECTION = 3000, 4, 400
DATA, HEADERS, RST_STREAM, WINDOW_UPDATE = 0, 1, 3, 8
END_STREAM, END_HEADERS = 1, 4
OLDEST_KEY = range_request(limit=1, order=1, target=2)


def contend(connection):
    """The transactions of Go's concurrency.Mutex: each puts its own key, and reads the oldest one."""
    out = PREFACE + SETTINGS + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 24))
    for n in range(CALLS_PER_CONNECTION):
        txn = txn_request((PUT, put_request(b"k/%d/%d" % (connection, n), b"")), (RANGE, OLDEST_KEY))
        out += frame(HEADERS, END_HEADERS, 2 * n + 1, call_headers("/etcdserverpb.KV/Txn"))
        out += frame(DATA, END_STREAM, 2 * n + 1, message(txn))
    return out


def count_responses(link):
    """Reads until all calls have ended, and returns how many had a response message."""
    answered, ended = set(), set()
    with link, link.makefile("rb") as incoming:
        while len(ended) < CALLS_PER_CONNECTION and (head := incoming.read(9)):
            kind, flags, stream = struct.unpack(">BBI", head[3:])
            if incoming.read(int.from_bytes(head[:3], "big")) and kind == DATA:
                answered.add(stream)
            if kind == RST_STREAM or (kind == HEADERS and flags & END_STREAM):
                ended.add(stream)
    return len(answered)


def main():
    # The election timeout lengthens the time limit of writes, for a slow machine.
    flags = {"--max-txn-ops": KEYS, "--election-timeout": 30_000}
    with tempfile.TemporaryDirectory() as folder, Member(*sys.argv[1:3], f"{folder}/m1", flags) as member:
        port = member.must_be_ready().port
        Call(port, b"Txn", txn_request(*((PUT, put_request(b"k%d" % n, b"")) for n in range(KEYS)))).answer()
        requests = [contend(connection) for connection in range(CONNECTIONS)]
        links = [socket.create_connection(("127.0.0.1", port), timeout=120) for _ in requests]
        for link, request in zip(links, requests, strict=True):
            link.sendall(request)

        check_equal("/metrics responds meanwhile", metric(member, "etcd_server_has_leader"), 1)
        check("another client gets its long read", Call(port, b"Range", OLDEST_KEY).answer() is not None)
        calls = CONNECTIONS * CALLS_PER_CONNECTION
        check_equal("every transaction gets its response", sum(map(count_responses, links)), calls)
        count = first(Call(port, b"Range", range_request(count_only=True)).answer(), 4)
        check_equal("every transaction was applied", count, KEYS + calls)
    end()


main()
