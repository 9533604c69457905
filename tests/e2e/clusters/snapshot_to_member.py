#!/usr/bin/env python3
"""A member that was cut off for too long gets the whole state from the leader, while its clients read and watch.

usage: snapshot_to_member.py <etcdppctl> <etcdppd> [--keys N] [--slower N]
"""

from gateway import Gateway, Watch
from member import check, check_equal, encoded, end, read_options, wait_until
from relay import RelayedMembers

options = read_options(keys=600, slower=1.0)
ROUNDS, MAX_ROUNDS = 3, 20
KEY = encoded("k")
# A busy machine must not cause an election of its own.
FLAGS = {"--snapshot-catchup-entries": 50, "--election-timeout": 2500}


def revision(member):
    return int(member.call("/v3/kv/range", {"key": KEY, "serializable": True})["header"]["revision"])


def snapshots(member):
    """How many it has installed, and how many of them were bbolt files."""
    return [member.log().count(words) for words in ("applySnapshot: opened", "converted the database of another member")]


def has_enough(member):
    installed, converted = snapshots(member)
    return installed >= ROUNDS and 0 < converted < installed


with RelayedMembers(options.ctl, options.server, FLAGS) as cluster:
    leader_name, _, name = cluster.roles()
    leader, member = cluster.all[leader_name], cluster.all[name]
    client = Gateway(leader)
    first = int(client.call("kv/put", key=KEY)["header"]["revision"]) + 1
    watcher = Watch(member, key=KEY, range_end=encoded("l"), start_revision=first)
    for round in range(MAX_ROUNDS):
        # The leader keeps its log for the member until the member has caught up. These puts let the leader notice that.
        # If the member is too slow for them, the round has no snapshot.
        for _ in range(2):
            wait_until(f"round {round}: the member writes", lambda: "header" in member.call("/v3/kv/put", {"key": KEY}))
        with cluster.cut_off(name):
            # Without this header, the member looks like one of etcd, and gets a bbolt file instead of rows.
            for relay in cluster.relays.values():
                relay.hidden = b"X-Etcdpp-Takes-Database" if round % 2 else None
            for n in range(options.keys // ROUNDS):
                client.call("kv/put", key=encoded(f"k{n % 100}"), value=encoded(f"{round} {n}"))
            behind, last = revision(member), revision(leader)
            check(f"round {round}: the member is behind", behind < last, (behind, last))
        wait_until(f"round {round}: the member has caught up", lambda: revision(member) >= last, 60 * options.slower, member.log)
        if has_enough(member):
            break
    check("it has got snapshots, in both forms", has_enough(member), snapshots(member))
    for each in cluster.all.values():
        wait_until("all members have the last revision", lambda: revision(each) >= last)
    hashes = [Gateway(each).call("maintenance/hashkv", revision=last)["hash"] for each in cluster.all.values()]
    check("all members have the same data", len(set(hashes)) == 1, hashes)
    wait_until("the watcher has seen everything", lambda: last in watcher.revisions(), 60 * options.slower, lambda: watcher.lines[-1])
    check_equal("each revision once and in order", watcher.revisions(), list(range(first, last + 1)))
    wait_until("the member writes again", lambda: "header" in member.call("/v3/kv/put", {"key": KEY}))
    wait_until("it goes on", lambda: last + 1 in watcher.revisions(), 60 * options.slower)
    cluster.check_stop()
end()
