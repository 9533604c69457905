#!/usr/bin/env python3
"""Three members of an earlier release are upgraded one after the other, under writes and short leases.

usage: rolling_upgrade.py <etcdppctl> <etcdppd> [<old etcdppd>]

The old program may also be named by the variable OLD_ETCDPPD. `scripts/test --long` builds one. Each upgraded
member also gets another election timeout, and with it another minimum for leases. No member may stop serving, or take
itself or another one for diverged, and no acknowledged write may be lost.
"""

import http.client
import os
import sys
import threading
import time

from member import check, check_equal, encoded, end, skip, wait_until
from members import Members, metric

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
OLD = sys.argv[3] if len(sys.argv) > 3 else os.environ.get("OLD_ETCDPPD")
# Members compare their state sums every 4 s, and tell nobody if they are equal.
COMPARISON_SECONDS = 5
# Each round is two entries, and members make a sum after every 16.
ROUNDS = 20


class Client(threading.Thread):
    """Grants a lease of one second, and writes a key without it, again and again at one member."""

    def __init__(self, members, name):
        super().__init__(daemon=True)
        self.members, self.member_name, self.acknowledged, self.going = members, name, [], True
        self.start()

    def run(self):
        attempt = 0
        while self.going:
            attempt += 1
            member, key = self.members.all[self.member_name], f"{self.member_name}/{attempt}"
            try:
                granted = "ID" in member.call("/v3/lease/grant", {"TTL": 1})
                if granted and "header" in member.call("/v3/kv/put", {"key": encoded(key)}):
                    self.acknowledged.append(key)
            except (OSError, http.client.HTTPException):
                pass  # The member is being restarted.
            time.sleep(0.05)


def all_serve(members, clients, stage):
    def write_more():
        for client in clients:
            wanted = len(client.acknowledged) + ROUNDS
            what = f"{stage}: {client.member_name} serves"
            wait_until(what, lambda client=client, wanted=wanted: len(client.acknowledged) >= wanted, seconds=60)

    write_more()
    time.sleep(COMPARISON_SECONDS)
    write_more()
    for name, member in members.all.items():
        found = [metric(member, series) for series in ("etcdpp_state_diverged", "etcdpp_state_mismatches_total")]
        check_equal(f"{stage}: {name} finds no divergence", found, [0, 0])


def main():
    if not OLD:
        skip("no etcdppd of an earlier release was named; run `scripts/test --long rolling_upgrade`")
    with Members(CTL, os.path.abspath(OLD)) as members:
        clients = [Client(members, name) for name in members.all]
        all_serve(members, clients, "before")
        members.server = SERVER
        for name, election_ms in zip(list(members.all), (2000, 3000, 3000), strict=True):
            check(f"{name} was running, and stops", members.all[name].process.poll() is None)
            members.all[name].end()
            check(f"{name} starts again", members.restart(name, {"--election-timeout": election_ms}).await_ready())
            all_serve(members, clients, f"after {name}")
        for client in clients:
            client.going = False
            client.join()
        acknowledged = {key for client in clients for key in client.acknowledged}
        for name, member in members.all.items():
            missing = acknowledged - set(member.ctl("get", "m", "--prefix", "--keys-only")[1].split())
            check(f"{name} has all {len(acknowledged)} acknowledged writes", not missing, sorted(missing)[:5])
        wait_until("the cluster is well", lambda: not members.report()["problems"], detail=members.report)
    end()


main()
