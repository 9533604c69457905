#!/usr/bin/env python3
"""Small requests for watches, leases and hashes that ask for much memory or work, from clients that do not read the answers.

usage: greedy_clients.py <etcdppctl> <etcdppd> [--tls]
"""

import json
import os
import signal
import struct
import sys
import tempfile
import time
import urllib.request

sys.dont_write_bytecode = True
from member import check, check_equal, check_memory, encoded, end, wait_until
from members import metric
from over_tls import Member
from raw_calls import PUT, Call, fields, first, memory_mb, number, part, put_request, txn_request
from sides.slow_readers import DATA, SlowCall, frame

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
KEYS = 30_000
VALUE = b"v" * 1000


class Watch(SlowCall):
    """A watch stream, which reads only when it is asked to."""

    def __init__(self, port, create):
        self.unparsed = bytearray()
        super().__init__(port, b"/etcdserverpb.Watch/Watch", part(1, create), wide=False, goes_on=True)
        self.responses(1)

    def on_data(self, data):
        self.unparsed += data

    def responses(self, count):
        got, deadline = [], time.monotonic() + 60
        while len(got) < count:
            assert not self.ended and time.monotonic() < deadline, f"only {len(got)} of {count} responses have come"
            size = 5 + int.from_bytes(self.unparsed[1:5], "big")
            if len(self.unparsed) < size:
                self.read(1 << 20)
                continue
            got.append(bytes(self.unparsed[5:size]))
            del self.unparsed[:size]
        return got

    def ask(self, request, times):
        self.socket.sendall(frame(DATA, 0, 1, (struct.pack(">BI", 0, len(request)) + request) * times))
        self.responses(times)


def fill(member):
    for at in range(0, KEYS, 50):
        assert Call(member.port, b"Txn", txn_request(*((PUT, put_request(b"k%08d" % i, VALUE)) for i in range(at, at + 50)))).answer()


def check_growth(what, member, before, most_mb):
    grown = memory_mb(member.process) - before
    print(f"{what}: memory has grown by {grown:.0f} MB", flush=True)
    check_memory(f"{what} take little memory", grown < most_mb, grown, member.process.args[0])


def unread_watches(member):
    fill(member)
    before = memory_mb(member.process)
    watches = [Watch(member.port, part(1, b"k%08d" % i) + part(2, b"l") + number(6, 1)) for i in range(20)]
    assert Call(member.port, b"DeleteRange", part(1, b"k") + part(2, b"l")).answer()
    wait_until("all responses wait", lambda: metric(member, "etcd_debugging_mvcc_events_total") == sum(KEYS - i for i in range(20)), seconds=120)
    check_growth("20 unread responses of 30 MB", member, before, 300)
    previous = [first(event, 3) for field, event in fields(watches[7].responses(1)[0]) if field == 11]
    check("a client that reads gets the whole revision", [(first(kv, 1), first(kv, 5)) for kv in previous] == [(b"k%08d" % i, VALUE) for i in range(7, KEYS)])


def unread_json_watches(member):
    fill(member)
    before = memory_mb(member.process)
    request = json.dumps({"create_request": {"key": encoded("k"), "range_end": encoded("l"), "prev_kv": True}}).encode()
    watches = [urllib.request.urlopen(f"http://127.0.0.1:{member.port}/v3/watch", request, timeout=60) for _ in range(20)]
    assert all(b"created" in watch.readline() for watch in watches)
    assert Call(member.port, b"DeleteRange", part(1, b"k") + part(2, b"l")).answer()
    wait_until("all responses wait", lambda: metric(member, "etcd_debugging_mvcc_events_total") == 20 * KEYS, seconds=120)
    check_growth("20 unread responses in JSON", member, before, 300)
    assert Call(member.port, b"Put", put_request(b"k", b"next")).answer()
    check_equal("a client that reads gets this revision and the next", [len(json.loads(watches[7].readline())["result"]["events"]) for _ in range(2)], [KEYS, 1])


def progress_requests(member):
    watch = Watch(member.port, part(1, b"quiet"))

    def cost(request):
        before = metric(member, "process_cpu_seconds_total")
        for _ in range(20):
            watch.ask(request, 1000)
        return metric(member, "process_cpu_seconds_total") - before

    creating, asking = cost(part(1, part(1, b"quiet"))), cost(part(3, b""))
    check("a progress request for 20,000 watchers costs no more than a few new watchers", asking < 5 * creating + 0.2, (asking, creating))


def unread_lease_keys(member):
    member.call("/v3/lease/grant", {"ID": 1, "TTL": 600})
    for i in range(300):
        assert Call(member.port, b"Put", put_request(b"%060000d" % i, b"") + number(3, 1)).answer()
    request = number(1, 1) + number(2, 1)
    check_equal("all keys are listed", sum(field == 5 for field, _ in fields(Call(member.port, b"LeaseTimeToLive", request, b"Lease").answer())), 300)
    before = memory_mb(member.process)
    calls = [SlowCall(member.port, b"/etcdserverpb.Lease/LeaseTimeToLive", request, wide=False) for _ in range(30)]
    time.sleep(2)
    check_growth(f"{len(calls)} unread lists of 18 MB", member, before, 180)


def abandoned_hashes(member):
    fill(member)
    for method, histogram in ((b"Hash", "etcd_mvcc_hash_duration_seconds"), (b"HashKV", "etcd_mvcc_hash_rev_duration_seconds")):
        alone = first(Call(member.port, method, b"", b"Maintenance").answer(), 2)
        calls = [Call(member.port, method, b"", b"Maintenance") for _ in range(300)]
        for call in calls[:-1]:
            call.socket.close()
        check_equal(f"{method.decode()}: the client that stays gets its answer", first(calls[-1].answer(), 2), alone)
        computed = metric(member, histogram + "_count")
        check(f"{method.decode()}: nothing is computed for clients that have gone", 2 <= computed < 200, computed)


for attack in (unread_watches, unread_json_watches, progress_requests, unread_lease_keys, abandoned_hashes):
    with tempfile.TemporaryDirectory(prefix="etcdpp-greedy-") as work:
        server = Member(CTL, SERVER, os.path.join(work, "m1")).must_be_ready()
        try:
            attack(server)
        finally:
            check_equal(f"{attack.__name__}: the member ends as it is told", server.end(), -signal.SIGTERM)
end()
