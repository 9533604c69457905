#!/usr/bin/env python3
"""A bulk loader delays neither probes nor other clients' writes, and writes whose clients have gone are dropped.

The load builds up at a follower whose leader is stopped, so no check depends on the speed of the machine.

usage: write_overload.py <etcdppctl> <etcdppd>
"""

import contextlib
import json
import os
import signal
import subprocess
import sys
import urllib.request

from gateway import send
from member import check, check_equal, encoded, end, wait_until
from members import Members, metric
from raw_calls import Call, first, put_request

CTL, SERVER = sys.argv[1:3]
GENERATOR = os.path.join(os.path.dirname(SERVER), "put_generator")
PUTS = 80  # of 1 MB, which is more than a follower's send buffer holds
LARGE = b"x" * 40_000  # too large for the room beside the window
# The follower keeps its leader while that is stopped, and its requests have 105 s.
FLAGS = {"--election-timeout": "50000", "--heartbeat-interval": "100"}
# It takes a forwarded write for lost after ten of its heartbeat intervals.
FOLLOWER_FLAGS = FLAGS | {"--heartbeat-interval": "3000"}


def admission(member, name):
    return metric(member, f"etcdpp_admission_{name}")


def count(member, prefix, **options):
    request = {"key": encoded(prefix + "/"), "range_end": encoded(prefix + "0"), "count_only": True, **options}
    answer = member.call("/v3/kv/range", request)
    check(f"{prefix} can be read", "header" in answer, answer)
    return int(answer.get("count", 0))


def lock_request(member, name):
    return {"name": encoded(name), "lease": member.call("/v3/lease/grant", {"TTL": 600})["ID"]}


def check_probes(member):
    with urllib.request.urlopen(f"http://127.0.0.1:{member.port}/livez", timeout=20) as page:
        check_equal("/livez answers", page.read(), b"ok\n")
    check("Status answers", "version" in member.call("/v3/maintenance/status", {}))
    check_equal("nothing is loaded yet", count(member, "bench", serializable=True), 0)


def abandon_writes(member, lease):
    delayed = admission(member, "delayed_total")
    campaign = {"name": encoded("gone/election"), "lease": lease, "value": encoded(LARGE)}
    clients = [
        Call(member.port, b"Put", put_request(b"gone/grpc", LARGE)).socket,
        send(member, "/v3/kv/put", {"key": encoded("gone/json"), "value": encoded(LARGE)}),
        send(member, "/v3/election/campaign", campaign),
    ]
    wait_until("three more writes wait", lambda: admission(member, "delayed_total") == delayed + 3)
    for client in clients:
        client.close()
    wait_until("they are dropped", lambda: admission(member, "dropped_total") == 3)


def overload(member, peer, cleanup):
    # Its key is so long that a client's transaction about it would have to wait.
    long_name = "long/" + "n" * 40_000
    holder = lock_request(member, long_name)
    member.call("/v3/lock/lock", holder)
    waiter = send(member, "/v3/lock/lock", lock_request(member, long_name))
    wait_until("the second contender waits", lambda: metric(member, "etcd_debugging_mvcc_watcher_total") == 2)

    peer.process.send_signal(signal.SIGSTOP)
    flags = f"--connect 127.0.0.1:{member.port} --connections 1 --streams {PUTS} --calls {PUTS} --value-bytes 1000000"
    loader = subprocess.Popen([GENERATOR, *flags.split()], stdout=subprocess.PIPE, text=True)
    cleanup.callback(loader.kill)
    wait_until("the loader's share of the queue is full", lambda: admission(member, "queued_writes") == 4)
    check_probes(member)
    loader.send_signal(signal.SIGSTOP)  # it would give up after 30 s of silence
    abandon_writes(member, holder["lease"])

    pending = metric(member, "etcd_server_proposals_pending")
    waiter.close()
    wait_until("the cleanup is proposed", lambda: metric(member, "etcd_server_proposals_pending") == pending + 1)
    check_equal("it skips the queue, and flow control holds the loader back", admission(member, "queued_writes"), 4)
    quiet = Call(member.port, b"Put", put_request(b"quiet", LARGE))
    wait_until("the quiet client waits", lambda: admission(member, "queued_writes") == 5)

    loader.send_signal(signal.SIGCONT)
    peer.process.send_signal(signal.SIGCONT)
    revision = first(first(quiet.answer(120), 1), 3)
    # The window is 1 to 2 MiB, depending on the latency of the earlier writes.
    ahead = count(member, "bench", revision=revision)
    check("only one window of the load precedes it", ahead in (2, 3), ahead)
    check_equal("the loader has no errors", json.loads(loader.communicate(timeout=300)[0])["errors"], 0)
    check_equal("all of its puts are stored", count(member, "bench"), PUTS)
    check_equal("no dropped write is stored", count(member, "gone"), 0)
    check_equal("the cancelled contender's key is gone", count(member, "long"), 1)
    check_equal("the window is empty", admission(member, "in_flight_bytes"), 0)


def main():
    with Members(CTL, SERVER, count=2, start=False) as members, contextlib.ExitStack() as cleanup:
        members.start("m1", FLAGS)
        members.start("m2")  # its short election timeout brings about the first election
        members.await_serving("m1", "m2")
        members.make_leader("m1")
        members.stop("m2")
        members.serve("m2", flags=FOLLOWER_FLAGS)
        members.make_leader("m1")
        overload(members.all["m2"], members.all["m1"], cleanup)


main()
end()
