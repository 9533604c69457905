#!/usr/bin/env python3
"""SIGTERM ends the open requests of JSON clients with code 14 and a complete response, over each protocol.

usage: streams_at_shutdown.py <etcdppctl> <etcdppd>
"""

import contextlib
import json
import subprocess

from gateway import send
from member import check, check_equal, encoded, wait_until
from members import metric
from restoring import at, run_parts, start
from web_socket import WebSocket

UNAVAILABLE = 14
WATCH = {"create_request": {"key": encoded("key")}}


def lock_request(member):
    return {"name": encoded("lock"), "lease": member.call("/v3/lease/grant", {"TTL": 600})["ID"]}


def error_code(stream):
    return json.loads(stream.splitlines()[-1]).get("error", {}).get("code")


def open_requests_end():
    member = start(at("member")).must_be_ready()
    member.call("/v3/lock/lock", lock_request(member))
    with contextlib.ExitStack() as site:
        lock = send(member, "/v3/lock/lock", lock_request(member))
        wait_until("a contender waits", lambda: metric(member, "etcd_debugging_mvcc_watcher_total") > 0)
        http1 = send(member, "/v3/watch", WATCH).getresponse()
        url = f"http://127.0.0.1:{member.port}/v3/watch"
        command = ["curl", "-sSN", "--max-time", "120", "--http2-prior-knowledge", url, "-d", json.dumps(WATCH)]
        http2 = site.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE))
        socket = WebSocket(site, member.port, "/v3/watch").send(WATCH)
        answers = json.loads(http1.readline()), json.loads(http2.stdout.readline()), socket.answer()
        check("the watches are created", all(answer["result"]["created"] for answer in answers), answers)
        member.end()

        check_equal("a watch over HTTP/1.1", error_code(http1.read()), UNAVAILABLE)
        check_equal("a watch over HTTP/2", (error_code(http2.communicate()[0]), http2.returncode), (UNAVAILABLE, 0))
        check_equal("a watch over WebSocket", socket.answer()["error"]["code"], UNAVAILABLE)
        check_equal("its socket closes normally", socket.close_code(), 1000)
        response = lock.getresponse()
        check_equal("a request for a lock", (response.status, json.load(response)["code"]), (503, UNAVAILABLE))


run_parts(open_requests_end)
