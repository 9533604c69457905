#!/usr/bin/env python3
"""A member and a gRPC proxy tell in their logs and metrics why they close a connection. Pings have etcd's rules
on each kind of port, and paths with empty segments are redirected on each.

usage: guards.py <etcdppctl> <etcdppd>
"""

import struct
import sys
import threading

import member
from certificates import Authority, client_flags
from frames import PREFACE, SETTINGS, call_headers, frame, literal, message
from gateway import get
from member import check, check_equal, free_port, wait_until
from proxies import Site, metric
from wire import DATA, END_HEADERS, END_STREAM, GOAWAY, HEADERS, PING, PRIORITY, RST_STREAM, connect, frames_of, send

HELLO = PREFACE + SETTINGS
A_PING = frame(PING, 0, 0, bytes(8))
RANGE = "/etcdserverpb.KV/Range"


def opening(stream, *extra):
    return frame(HEADERS, END_HEADERS, stream, call_headers(RANGE, *extra))


def a_call(stream, *extra):
    return opening(stream, *extra) + frame(DATA, END_STREAM, stream, message(b"\x0a\x01k"))


def cancel(stream):
    return frame(RST_STREAM, 0, stream, struct.pack(">I", 8))


OFFENCES = {
    "too_many_pings": HELLO + A_PING * 10,
    "too_many_control_frames": HELLO + frame(PRIORITY, 0, 1, bytes(5)) * 20_000,
    "too_many_resets": HELLO + b"".join(opening(n) + cancel(n) for n in range(1, 40_000, 2)),
    "header_list_too_large": HELLO
    + frame(HEADERS, END_HEADERS, 1, b"\x40" + literal("k", "v" * 3900)[1:] + b"\xbe" * 500),
    "protocol_error": HELLO + frame(DATA, 0, 0, b"x"),
    "request_too_large": b"GET /health HTTP/1.1\r\nX: " + b"x" * 100_000,
}


def offend(port, data):
    """Returns when the server has closed the connection."""
    with connect(port) as link:
        send(link, data)
        list(frames_of(link))


def answer_after(port, data, tls=False):
    """Sends `data` and then a call. The result is "answered", or the reason with which the connection ends."""
    last = 1_000_001
    with connect(port, tls) as link:
        sender = threading.Thread(target=send, args=(link, HELLO + data + a_call(last)))
        sender.start()
        if tls:
            sender.join()  # TLS is not for two threads
        try:
            for kind, _, stream, payload in frames_of(link):
                if kind == GOAWAY:
                    return payload[8:].decode()
                if stream == last:
                    return "answered"
        finally:
            sender.join()
    return "closed"


def reports(who, port, page, log):
    def closed(reason):
        return metric(page, f'etcdpp_connections_closed_total{{reason="{reason}"}}')

    def logged(words):
        wait_until(f"{who} logs {words}", lambda: words in log(), detail=log)

    for reason, data in OFFENCES.items():
        check_equal(f"{who}: {reason} before", closed(reason), 0)
        offend(port, data)
        check_equal(f"{who}: {reason} afterwards", closed(reason), 1)
        logged(f'"closed a connection","reason":"{reason}"')
    for _ in range(200):
        offend(port, b"nonsense\r\n")
    check_equal(f"{who} counts each connection", closed("protocol_error"), 201)
    lines = log().count('"reason":"protocol_error"')
    check(f"{who} logs only some of them", lines < 100, lines)


def main():
    with Site(sys.argv[2]) as site:
        tls = client_flags(Authority(site.folder, "ca").issue("member", hosts=["127.0.0.1", "localhost"]))

        def start(name, flags):
            plain, secure = free_port(), free_port()
            urls = {"--listen-client-urls": f"http://127.0.0.1:{plain},https://127.0.0.1:{secure}"}
            return site.member(name, urls | tls | flags, port=plain), secure

        monitoring, web = free_port(), free_port()
        whole, secure = start("whole", {"--listen-metrics-urls": f"http://127.0.0.1:{monitoring}"})
        page = f"http://127.0.0.1:{whole.port}/metrics"
        reports("the member", whole.port, page, whole.log)
        cancelled = b"".join(a_call(n, ("grpc-timeout", "1m")) + cancel(n) for n in range(1, 10_000, 2))
        check_equal("5,000 cancelled calls leave the connection open", answer_after(whole.port, cancelled), "answered")
        check_equal("pings with TLS", answer_after(secure, A_PING * 50, tls=True), "answered")

        split, secure = start("split", {"--listen-client-http-urls": f"http://127.0.0.1:{web}"})
        check_equal(
            "pings with TLS on a port for gRPC alone", answer_after(secure, A_PING * 50, tls=True), "too_many_pings"
        )
        offend(split.port, b"GET /health HTTP/1.0\r\n\r\n")
        wait_until(
            "HTTP on such a port is logged", lambda: '"reason":"wrong_protocol"' in split.log(), detail=split.log
        )

        proxy = site.proxy("grpc-proxy", "--endpoints", f"127.0.0.1:{whole.port}")
        reports("the proxy", proxy.port, f"http://{proxy.address}/proxy/metrics", proxy.output)

        for port, path in [
            (monitoring, "health"),
            (whole.peer_port, "version"),
            (web, "readyz"),
            (proxy.port, "health"),
        ]:
            check_equal(f"//{path} on port {port}", get(f"http://127.0.0.1:{port}//{path}")[0], 200)
    member.end()


main()
