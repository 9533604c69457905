#!/usr/bin/env python3
"""What the clients of a member notice that has lost the others, and so its leader.

usage: lost_leader.py <etcdppctl> <etcdppd>
"""

import json
import sys
import time

from gateway import REQUIRE_LEADER, Watch, send
from member import check, check_equal, encoded, end, wait_until
from relay import RelayedMembers

KEY = encoded("k")

with RelayedMembers(*sys.argv[1:3]) as cluster:
    name = cluster.roles()[-1]
    member = cluster.all[name]
    wait_until("the member writes", lambda: "header" in member.call("/v3/kv/put", {"key": KEY}))
    demanding, patient = Watch(member, REQUIRE_LEADER, key=KEY), Watch(member, key=KEY)
    check("both watch", all("result" in watch.lines[0] for watch in (demanding, patient)), demanding.lines + patient.lines)
    lost = time.monotonic()
    with cluster.cut_off(name):
        wait_until("the watch ends whose client wants a leader", lambda: demanding.ended_at)
        check("not at once", demanding.ended_at and demanding.ended_at - lost > 2.5, (lost, demanding.ended_at))
        check_equal("with the reason", demanding.lines[-1].get("error", {}).get("message"), "etcdserver: no leader")
        check("the other one goes on", patient.ended_at is None)
        check("a serializable read is answered", "header" in member.call("/v3/kv/range", {"key": KEY, "serializable": True}))
        refusal = json.load(send(member, "/v3/kv/range", {"key": KEY}, headers=REQUIRE_LEADER).getresponse())
        check_equal("a client that wants a leader is told at once", refusal.get("message"), "etcdserver: no leader")
    wait_until("writes are possible again", lambda: "header" in member.call("/v3/kv/put", {"key": KEY}))
    wait_until("the patient watcher sees them", patient.revisions)
    cluster.check_stop()
end()
