#!/usr/bin/env python3
"""The fast failover deposes no living leader, and requests wait it out. A distant follower renews many leases at once.

usage: failover.py <etcdppctl> <etcdppd>
"""

import functools
import json
import os
import signal
import sys

import gateway
from frames import varint
from member import check, check_equal, encoded, end, wait_until
from members import metric
from relay import RelayedMembers

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
# A busy machine must not cause an election of its own.
PATIENT = {"--election-timeout": 2500}
ENDED = "the process of the leader has ended"
send = functools.partial(gateway.send, headers=gateway.REQUIRE_LEADER)


def header(member):
    return member.call("/v3/maintenance/status", {})["header"]


def answer(connection):
    return json.loads(connection.getresponse().readline())


def version(member, key):
    return member.call("/v3/kv/range", {"key": encoded(key)}).get("kvs", [{}])[0].get("version")


def lost_streams(member, side):
    return sum("lost TCP streaming" in line and f"stream-{side}-type" in line for line in member.log().splitlines())


def proxy_of_the_leader_restarts(members):
    name, *others = members.roles()
    followers = [members.all[other] for other in others]
    members.relays[name].close()
    wait_until("the followers lose their streams", lambda: all(lost_streams(one, "reader") >= 2 for one in followers))
    for i in range(20):
        check("the cluster goes on", "header" in followers[i % 2].call("/v3/kv/put", {"key": encoded("proxy")}))
    members.relays[name].listen()
    check("no follower believes that the leader has ended", not any(ENDED in one.log() for one in followers))


def somebody_says_forget(members):
    _, follower, other = (members.all[name] for name in members.roles())
    before = follower.log().count("forgetting leader")
    ids = (varint(int(header(member)["member_id"])) for member in (follower, other))
    message = b"\x08\x17\x10%b\x18%b" % tuple(ids)
    check_equal("MsgForgetLeader arrives", follower.ask_as_peer("POST", "/raft", message).getresponse().status, 204)
    check("a later put succeeds", "header" in follower.call("/v3/kv/put", {"key": encoded("forget")}))
    check_equal("the follower has not obeyed", follower.log().count("forgetting leader"), before)


def follower_cannot_reach_the_leader(members):
    leader, name, _ = members.roles()
    follower = members.all[name]
    failures = f'etcd_network_peer_sent_failures_total{{To="{int(header(members.all[leader])["member_id"]):x}"}}'
    wait_until("all members have their streams again", lambda: connections(members, *members.all))
    before = lost_streams(follower, "writer")
    members.relays[leader].close(keep_streams=True)
    members.relays[name].close()
    wait_until("the follower has no stream to write to", lambda: lost_streams(follower, "writer") >= before + 4)
    put = send(follower, "/v3/kv/put", {"key": encoded("held")})
    wait_until("the put is proposed", lambda: metric(follower, "etcd_server_proposals_pending") > 0)
    refused = metric(follower, failures)
    wait_until("the leader's port refuses it again and again", lambda: metric(follower, failures) >= refused + 6)
    members.relays[leader].listen()
    members.relays[name].listen()
    check("the put succeeds when the leader can be reached", "header" in answer(put))
    check_equal("it is applied once", version(follower, "held"), "1")


def connections(members, *names):
    """Whether each of these members has both streams from both others."""
    logs = (members.all[name].log().splitlines() for name in names)
    return all(
        sum(("established TCP" in line) - ("lost TCP" in line) for line in log if "stream-reader-type" in line) == 4
        for log in logs
    )


def calls_wait_for_the_successor(members):
    wait_until("all members have their streams again", lambda: connections(members, *members.all))
    name, *others = members.roles()
    follower, last = (members.all[other] for other in others)
    follower.call("/v3/lease/grant", {"ID": 7, "TTL": 600})
    # The election cannot end before the last member goes on.
    last.process.send_signal(signal.SIGSTOP)
    members.all[name].end(kill=True)
    members.relays[name].close()
    wait_until("the follower loses the leader", lambda: ENDED in follower.log() and "lost leader" in follower.log())
    put = send(follower, "/v3/kv/put", {"key": encoded("waits")})
    read = send(follower, "/v3/kv/range", {"key": encoded("held")})
    renewal = send(follower, "/v3/lease/keepalive", {"ID": 7})
    watch = send(follower, "/v3/watch", {"create_request": {"key": encoded("waits")}})
    check_equal("a watch is created during the election", answer(watch).get("result", {}).get("created"), True)
    last.process.send_signal(signal.SIGCONT)
    check("a put goes to the successor", "header" in answer(put))
    check_equal("so does a read", answer(read).get("count"), "1")
    check_equal("and a renewal", answer(renewal).get("result", {}).get("TTL"), "600")
    check_equal("the put is applied once", version(follower, "waits"), "1")


def renew_many(follower):
    ids = [7 if i % 3 else 1000 + i for i in range(300)]
    lines = send(follower, "/v3/lease/keepalive", *({"ID": lease} for lease in ids)).getresponse().readlines()
    results = [json.loads(line).get("result", {}) for line in lines]
    check_equal(
        "the renewals of one stream are answered in their order",
        [(result.get("ID"), result.get("TTL")) for result in results],
        [(str(lease), "600" if lease == 7 else None) for lease in ids],
    )


def distant_follower_renews():
    with RelayedMembers(CTL, SERVER, flags=PATIENT, delay=0.1) as members:
        name, other, _ = members.roles()
        leader, follower, relay = members.all[name], members.all[other], members.relays[name]
        follower.call("/v3/lease/grant", {"ID": 7, "TTL": 600})
        renew_many(follower)
        check("they share their requests to the leader", relay.most_connections < 50, relay.most_connections)
        relay.hidden = b"etcdpp/leases"
        renew_many(follower)
        most = relay.most_connections
        check("a leader that takes them only one by one, like etcd, gets many at a time", most > 150, most)
        relay.hidden = None
        for bad in (b"", b"\xff", b"\x0a\x00" * 2049):
            refusal = leader.ask_as_peer("POST", "/etcdpp/leases", bad).getresponse().status
            check_equal("a malformed batch is refused", refusal, 400)


# Without --pre-vote, a single follower that campaigned in error would depose the leader.
with RelayedMembers(CTL, SERVER, flags=PATIENT | {"--pre-vote": "false"}) as cluster:
    wait_until("all members have their streams", lambda: connections(cluster, *cluster.all))
    term = header(cluster.all["m1"])["raft_term"]
    proxy_of_the_leader_restarts(cluster)
    somebody_says_forget(cluster)
    follower_cannot_reach_the_leader(cluster)
    check_equal("the leader has stayed", {header(member)["raft_term"] for member in cluster.all.values()}, {term})
    calls_wait_for_the_successor(cluster)
distant_follower_renews()
end()
