#!/usr/bin/env python3
"""The JSON gateway over WebSocket: beside a real etcd, at its limits, with TLS, and in Chromium.

usage: web_sockets.py <etcdppctl> <etcdppd>
"""

import base64
import sys

from browser import Browser
from certificates import LOOPBACK, Authority, client_context, client_flags
from member import check, check_equal, end, free_port, wait_until
from proxies import Site, metric
from web_socket import CLOSE, PING, TEXT, WebSocket

KEY = "aw=="


def conversation(site, member):
    said = []
    watch = WebSocket(site, member.port, "/v3/watch").send({"create_request": {"key": KEY}})
    said.append(watch.answer())
    member.call("/v3/kv/put", {"key": KEY, "value": base64.b64encode(bytes(300_000)).decode()})
    said.append(watch.answer())
    watch.frame(TEXT, b'{"cancel_request":').frame(0x80 | PING, b"hi").frame(0x80, b"{}}")
    said += [watch.next(), watch.answer()]
    member.call("/v3/lease/grant", {"ID": 7, "TTL": 600})
    renewals = WebSocket(site, member.port, "/v3beta/lease/keepalive")
    said += [renewals.send({"ID": lease}).answer() for lease in (7, 8)]
    said.append(WebSocket(site, member.port, "/v3/nothing").answer())
    return said


def limits(site, member):
    def opened(path="/v3/watch", *headers):
        return WebSocket(site, member.port, path, *headers)

    unary = opened("/v3/kv/range").send({"key": KEY})
    check_equal("a unary call", (unary.answer()["count"], unary.close_code()), ("1", 1000))
    check_equal("its error", opened("/v3/kv/range").send({}).answer()["code"], 3)
    check_equal("a malformed first request", opened().frame(0x80 | TEXT, b"{x").answer()["error"]["code"], 3)
    check_equal("a message that is too large", opened().frame(0x80 | TEXT, b"", 1 << 40).close_code(), 1009)
    check_equal("a text that is not UTF-8", opened().frame(0x80 | TEXT, b"\xff").close_code(), 1007)
    check_equal("a frame out of order", opened().frame(0x80, b"{}").close_code(), 1002)
    check_equal("another origin", opened("/v3/watch", "Origin: http://other.test").status, 403)
    check_equal("an origin of --cors", opened("/v3/watch", "Origin: http://app.test:81").status, 101)
    check_equal("another host", opened("/v3/watch", "Host: other.test").status, 421)

    def watchers():
        return metric(f"http://127.0.0.1:{member.port}/metrics", "etcd_debugging_mvcc_watcher_total")

    watch = opened("/v3/watch", "Sec-WebSocket-Protocol: Bearer, x")
    check("the protocol is confirmed", "Sec-WebSocket-Protocol: Bearer\r\n" in watch.head, watch.head)
    watch = opened()
    for _ in range(200):
        watch.send({"create_request": {"key": KEY}})
    ids = [int(watch.answer()["result"].get("watch_id", 0)) for _ in range(200)]
    check_equal("requests that come at once are all answered", ids, list(range(200)))
    check_equal("closing is confirmed", watch.frame(0x80 | CLOSE, b"").close_code(), 1000)
    wait_until("the watchers end with the socket", lambda: watchers() == 0, 60)


def in_chromium(member):
    with Browser() as browser:
        browser.open(f"http://127.0.0.1:{member.port}/version")
        browser.evaluate(f"""
            var got = [], socket = new WebSocket(`ws://${{location.host}}/v3/watch`);
            socket.onopen = () => socket.send(JSON.stringify({{create_request: {{key: "{KEY}"}}}}));
            socket.onmessage = message => got.push(JSON.parse(message.data).result); 0""")
        browser.wait_for("got.length === 1 && got[0].created")
        member.call("/v3/kv/put", {"key": KEY, "value": base64.b64encode(b"v" * 200_000).decode()})
        browser.wait_for("got.length === 2")
        check_equal("Chromium gets the event", browser.evaluate("atob(got[1].events[0].kv.value).length"), 200_000)


with Site(sys.argv[2]) as here:
    ca = Authority(here.folder, "ca")
    plain, secure = free_port(), free_port()
    flags = client_flags(ca.issue("server", hosts=LOOPBACK)) | {
        "--listen-client-urls": f"http://127.0.0.1:{plain},https://127.0.0.1:{secure}",
        "--cors": "http://app.test:81",
        "--host-whitelist": "localhost,127.0.0.1",
    }
    ours, etcd = here.member("ours", flags, port=plain), here.member("theirs", program=f"{here.tools}/etcd")
    for number, pair in enumerate(zip(conversation(here, ours), conversation(here, etcd), strict=True)):
        check_equal(f"answer {number} is etcd's", *pair)
    limits(here, ours)
    for reason in ("protocol_error", "request_too_large"):
        name = f'etcdpp_connections_closed_total{{reason="{reason}"}}'
        check(f"sockets that end with {reason} are counted", metric(f"http://127.0.0.1:{plain}/metrics", name) > 0)
    over_tls = WebSocket(here, secure, "/v3/watch", context=client_context(ca))
    over_tls.send({"create_request": {"key": KEY, "start_revision": 1}}).answer()
    check_equal("with TLS", len(over_tls.answer()["result"]["events"][0]["kv"]["value"]), 400_000)
    in_chromium(ours)
end()
