#!/usr/bin/env python3
"""One request deletes very many keys in a cluster of three members. Nobody else may notice: no election, no late heartbeat, no lost
lease, and reads go on.

usage: large_deletion.py <etcdppctl> <etcdppd> [--keys N] [--most-ms N] [--slower N]

--most-ms is the limit for a serializable read. bench/time_limits judges it, and the silence of the leader.
--slower multiplies all limits, for a build with sanitizers. The measured times are printed.
"""

import threading
import time

from gateway import Gateway
from member import check, check_equal, check_time, encoded, end, read_options
from members import metric
from relay import RelayedMembers

options = read_options(keys=300_000, most_ms=500.0, slower=1.0)

HEARTBEAT_MS = 100
LEASE_SECONDS = 2
MANY = {"key": encoded("many"), "rangeEnd": encoded("manz")}


def fill(member, first, last):
    """Puts the keys with numbers from `first` to `last`, in transactions."""
    client = Gateway(member)
    for at in range(first, last, 128):
        puts = [{"requestPut": {"key": encoded(f"many{n:09}"), "value": encoded("v")}} for n in range(at, min(at + 128, last))]
        client.call("kv/txn", success=puts)


class Repeated(threading.Thread):
    """Calls `act` again and again, and keeps the longest time that it took."""

    def __init__(self, pause, act):
        super().__init__(daemon=True)
        self.pause, self.act, self.longest, self.error, self.over = pause, act, 0.0, None, False
        self.start()

    def run(self):
        try:
            while not self.over:
                begin = time.monotonic()
                self.act()
                self.longest = max(self.longest, time.monotonic() - begin)
                time.sleep(self.pause)
        except Exception as error:  # a failed call is a finding, not the end of the test
            self.error = error

    def end(self):
        self.over = True
        self.join()
        return self.longest * 1000


def leader_changes():
    return [metric(member, "etcd_server_leader_changes_seen_total") for member in members]


with RelayedMembers(options.ctl, options.server, {"--quota-backend-bytes": 8 << 30}) as cluster:
    members = list(cluster.all.values())
    begin = time.monotonic()
    fillers = [threading.Thread(target=fill, args=(members[i % 3], options.keys * i // 6, options.keys * (i + 1) // 6)) for i in range(6)]
    for thread in fillers:
        thread.start()
    for thread in fillers:
        thread.join()
    print(f"{options.keys} keys were put in {time.monotonic() - begin:.1f} s", flush=True)

    client = Gateway(members[0])
    check_equal("all keys are there", client.call("kv/range", **MANY, countOnly=True).get("count"), str(options.keys))
    client.call("lease/grant", ID=77, TTL=LEASE_SECONDS)
    client.call("kv/put", key=encoded("held"), value=encoded("v"), lease=77)
    renewer = Gateway(members[1])

    def renew():
        if int(renewer.call("lease/keepalive", ID=77)["result"].get("TTL", 0)) <= 0:
            raise RuntimeError("the lease is gone")

    readers = [Repeated(0.01, lambda c=c: c.call("kv/range", key=encoded("held"), serializable=True)) for c in map(Gateway, members)]
    renewals = Repeated(LEASE_SECONDS / 6, renew)
    time.sleep(1)
    leader, changes_before = cluster.relays[cluster.roles()[0]], leader_changes()
    leader.longest_silence = 0
    for reader in readers:
        reader.longest = 0

    # This change waits for its commit until the deletion is over. The leader must not conclude that its disk hangs.
    client.call("kv/put", key=encoded("before"), value=encoded("v"))
    begin = time.monotonic()
    try:
        client.call("kv/deleterange", **MANY)
    except ValueError as error:
        # The answer may come too late. The deletion goes on all the same.
        print(f"the deletion takes long: {error}", flush=True)
    left = [1]
    while any(left) and time.monotonic() < begin + 60 * options.slower:
        left = [int(c.call("kv/range", **MANY, countOnly=True, serializable=True).get("count", 0)) for c in map(Gateway, members)]
        time.sleep(0.05)
    took = time.monotonic() - begin
    time.sleep(2 * LEASE_SECONDS)
    silence, changes = leader.longest_silence, leader_changes()
    read_ms = [reader.end() for reader in readers]
    renewals.end()
    check("all keys were deleted on all members", not any(left), left)
    warnings = [line for member in members for line in member.log().splitlines() if '"level":"warn"' in line]
    check("no election", changes == changes_before, [line for line in warnings if "took too long" not in line and "request stats" not in line])
    check("the relay has seen the leader's heartbeats", silence > 0)
    check_time("the leader's longest silence during a deletion", silence, 2 * HEARTBEAT_MS / 1000 * options.slower)
    check("the lease lives, and was renewed without an error", renewals.error is None, renewals.error)
    check("its key is there", client.call("kv/range", key=encoded("held")).get("count") == "1")
    check("no read failed", all(reader.error is None for reader in readers), [reader.error for reader in readers])
    check_time("the longest read during a deletion", max(read_ms) / 1000, options.most_ms / 1000 * options.slower)
    print(f"the deletion of {options.keys} keys on all members took {took * 1000:.0f} ms; longest silence of the leader {silence * 1000:.0f} ms, longest reads "
          f"{', '.join(f'{ms:.0f}' for ms in read_ms)} ms, longest renewal {renewals.longest * 1000:.0f} ms", flush=True)
    cluster.check_stop()
end()
