#!/usr/bin/env python3
"""With a million keys: compactions without a hash, with one beside etcd, and a new member that gets old entries.

usage: large_database.py <etcdppctl> <etcdppd>
"""

import glob
import json
import os
import signal
import sys
import tempfile
import time

from etcd_tools import etcd_tools
from member import check, check_equal, end, skip, wait_until
from members import Members, metric, restored_from
from raw_calls import PUT, Call, put_request, txn_request

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
KEYS, AT_ONCE = 1_000_000, 2_500
PATIENCE = 300
TRANSFER_TIMEOUT = 60
FLAGS = {"--max-txn-ops": str(AT_ONCE), "--compaction-batch-limit": "50000", "--snapshot-catchup-entries": "5"}
FLAGS |= {"--snapshot-count": "20", "--election-timeout": "3000"}
CHECKS = {"--feature-gates": "CompactHashCheck=true", "--compact-hash-check-time": "1s"}
REVISION = "etcd_debugging_mvcc_current_revision"


def compact(member):
    """Replaces a row, and removes the old one."""
    for _ in range(2):
        revision = member.call("/v3/kv/put", {"key": "YQ=="})["header"]["revision"]
    check_equal("a compaction", member.ctl("compact", revision)[0], 0)


def compaction_has_hash(member):
    wait_until("the compaction ends", lambda: "finished scheduled compaction" in member.log(), PATIENCE)
    return "storing new hash" in member.log()


def snapshot_with(color, folder):
    path = f"{folder}/{color}.db"
    with Members(CTL, SERVER, 1, FLAGS) as members:
        member = members.all["m1"]
        for first in range(0, KEYS, AT_ONCE):
            puts = ((PUT, put_request(b"k%07d" % n, b"")) for n in range(first, first + AT_ONCE))
            Call(member.port, b"Txn", txn_request(*puts)).answer()
        member.ctl("put", "color", color)
        check_equal("a snapshot", member.ctl("snapshot", "save", path, seconds=PATIENCE)[0], 0)
    return path


def frozen_learner(members):
    """A learner that is stopped while its snapshot arrives."""
    for name in ("first", "second", "third"):
        member_id, port, flags = members.add_learner(name)
        learner = members.start(name, flags, port)
        arriving = f"{learner.directory}/member/etcdpp/received-*.new"
        deadline = time.monotonic() + PATIENCE
        while not glob.glob(arriving) and "applied snapshot" not in learner.log() and time.monotonic() < deadline:
            time.sleep(0.002)
        learner.process.send_signal(signal.SIGSTOP)
        if glob.glob(arriving):
            return learner
        members.run(CTL, "member", "remove", f"{member_id:x}")
    sys.exit("no learner could be stopped during its snapshot")


def new_member(snapshot):
    with Members(CTL, SERVER, 1, FLAGS, restored_from(CTL, {"m1": snapshot})) as members:
        leader = members.all["m1"]
        learner = frozen_learner(members)
        frozen_at = time.monotonic()
        for n in range(180):
            leader.call("/v3/kv/put", {"key": f"k{n:03}", "value": f"v{n:03}" * 333_333})
        learner.process.send_signal(signal.SIGCONT)
        may_have_timed_out = time.monotonic() - frozen_at > TRANSFER_TIMEOUT - 5
        wait_until("the learner serves", lambda: "ready to serve client requests" in learner.log(), PATIENCE)
        wait_until("it catches up", lambda: metric(learner, REVISION) == metric(leader, REVISION), PATIENCE)
        if may_have_timed_out:
            print("SKIPPED: entries from the disk, because the puts took as long as a snapshot transfer may stall")
        else:
            check("its entries came from the disk", "from the segments of the log" in leader.log(), leader.log())
        check_equal("it needed one snapshot", learner.log().count("applied snapshot that another member"), 1)
        compact(leader)
        check("among etcdpp, a compaction has no hash", not any(map(compaction_has_hash, (leader, learner))))
        hashes = [
            json.load(member.ask_as_peer("GET", "/members/hashkv", "{}").getresponse()) for member in (leader, learner)
        ]
        check("both have the same keys", hashes[0]["hash"] == hashes[1]["hash"], hashes)


class UnderEtcd(Members):
    """m1 is etcd, and only it is told to compare the hashes of compactions."""

    def own_flags(self, name):
        return CHECKS if name == "m1" else {}


def alarms_under_etcd(*snapshots):
    """The members that have an alarm after etcd has compared the hashes."""
    fill = restored_from(CTL, dict(zip(("m1", "m2", "m3"), snapshots, strict=True)), etcd="m1")
    with UnderEtcd(CTL, SERVER, flags=FLAGS, fill=fill, servers={"m1": f"{TOOLS}/etcd"}) as members:
        ids = {name: members.id_of(name) for name in members.all}
        compact(members.all["m2"])
        check("beside etcd, a compaction has a hash", all(map(compaction_has_hash, members.all.values())))

        def has_judged():
            members.run(CTL, "move-leader", f"{ids['m1']:x}")
            agreed = "successfully checked hash on whole cluster" in members.all["m1"].log()
            return agreed or "CORRUPT" in members.run(CTL, "alarm", "list")[1]

        wait_until("etcd has compared the hashes", has_judged, PATIENCE)
        alarms = members.run(CTL, "alarm", "list")[1]
        return [name for name, member_id in ids.items() if f"memberID:{member_id} alarm:CORRUPT" in alarms]


TOOLS = etcd_tools() or skip("etcd cannot be built without Go")
with tempfile.TemporaryDirectory(prefix="etcdpp-large-") as work:
    red, blue = (snapshot_with(color, work) for color in ("red", "blue"))
    new_member(red)
    check_equal("no false alarm", alarms_under_etcd(red, red, red), [])
    check_equal("etcd finds a difference", alarms_under_etcd(red, red, blue), ["m3"])
end()
