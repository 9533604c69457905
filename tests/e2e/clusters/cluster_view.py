#!/usr/bin/env python3
"""What the members of a cluster tell those who run it: metrics and log lines under the names that they know from etcd.

usage: cluster_view.py <etcdppctl> <etcdppd>
"""

import os
import signal
import sys
import time
import urllib.request

from member import check, check_equal, end, wait_until
from members import Members, metric

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])


def logs(member, *lines):
    wait_until(f"the log has {lines}", lambda: all(line in member.log() for line in lines), detail=member.log)


def learner_gets_a_snapshot(members, leader):
    for n in range(30):
        leader.ctl("put", "key", str(n))
    learner_id, port, flags = members.add_learner("m2")
    reason = leader.call("/v3/cluster/member/promote", {"ID": learner_id})["message"]
    check_equal("a failed promotion counts", metric(leader, f'etcd_server_learner_promote_failures{{Reason="{reason}"}}'), 1)
    learner = members.all["m2"] = members.start("m2", flags, port)
    learner.await_ready()
    logs(leader, "saved snapshot", "sent database snapshot")
    logs(learner, "applySnapshot: opened snapshot backend", "applied snapshot")
    for series in ("etcd_snap_db_save_total_duration_seconds_sum", "etcd_snap_db_fsync_duration_seconds_sum", "etcd_disk_wal_write_duration_seconds_sum"):
        check(series, metric(learner, series) > 0)
    check_equal("the installation is over", metric(learner, "etcd_server_snapshot_apply_in_progress_total"), 0)
    wait_until("the export has ended its transaction", lambda: metric(leader, "etcd_mvcc_db_open_read_transactions") == 0)
    check_equal("the revision of users and roles", metric(learner, "etcd_debugging_auth_revision"), 1)
    wait_until("the learner is promoted", lambda: "members" in leader.call("/v3/cluster/member/promote", {"ID": learner_id}))
    check_equal("the promotion counts", metric(leader, "etcd_server_learner_promote_successes"), 1)


def strangers(member):
    for path in ("/raft", "/raft/snapshot"):
        check_equal(f"garbage at {path}", member.ask_as_peer("POST", path, b"\xff" * 100).getresponse().status, 400)
    check_equal("a stranger's message counts", metric(member, 'etcd_network_peer_received_failures_total{From="0"}'), 1)
    check_equal("a stranger's snapshot counts", metric(member, 'etcd_network_snapshot_receive_failures{From="UNKNOWN_SNAPSHOT_SENDER"}'), 1)


def removed_member(members, member):
    other, _, _ = members.add_learner("gone")
    series = f'etcd_network_known_peers{{Local="{members.leader():x}",Remote="{other:x}"}}'
    wait_until("a new member is known", lambda: metric(member, series) == 1)
    member.ctl("member", "remove", f"{other:x}")
    url = f"http://127.0.0.1:{member.port}/metrics"
    wait_until("no series names a removed one", lambda: f"{other:x}" not in urllib.request.urlopen(url, timeout=60).read().decode())


def late_heartbeats(leader):
    before = metric(leader, "etcd_server_heartbeat_send_failures_total")
    leader.process.send_signal(signal.SIGSTOP)
    time.sleep(0.3)  # three heartbeats
    leader.process.send_signal(signal.SIGCONT)
    wait_until("a late heartbeat counts", lambda: metric(leader, "etcd_server_heartbeat_send_failures_total") > before)


def downgrade(members, member):
    member.ctl("downgrade", "enable", "3.6")
    logs(member, "The server is ready to downgrade")
    check_equal("the cluster has the lower version by then", members.version(), "3.6.0")
    logs(member, "Cluster version downgrade detected, forcing snapshot")


with Members(CTL, SERVER, count=1, flags={"--snapshot-count": 5, "--snapshot-catchup-entries": 5}) as cluster:
    strangers(cluster.all["m1"])
    removed_member(cluster, cluster.all["m1"])
    learner_gets_a_snapshot(cluster, cluster.all["m1"])
    late_heartbeats(cluster.all["m1"])
    downgrade(cluster, cluster.all["m1"])
end()
