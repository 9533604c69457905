#!/usr/bin/env python3
"""Runs one workload on etcdppd and on etcd, and compares what their logs and metrics say about it.

The counts in "request stats" must be equal, and a metric that moves in etcd must not be stuck at 0 here.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import urllib.request

from etcd_tools import etcd_tools
from member import ENV, Member, check, check_equal, encoded, end, skip, wait_until

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
TOOLS = etcd_tools() or skip("there is no real etcd to compare with")
# These depend on the speed of the machine, or on the moment of the scrape.
UNSTEADY = re.compile("slow|pending|fail|inflight|open_read|watcher_total|watch_stream_|^process_|_sum$")


def under(prefix):
    return {"key": encoded(f"{prefix}/"), "range_end": encoded(f"{prefix}0")}


def put(key, size):
    return {"request_put": {"key": encoded(key), "value": encoded("x" * size)}}


def use_keys(member):
    """Takes each path on which a response is built: in one piece, streamed, sorted, and by a reader thread."""
    for prefix, keys, size in (("few", 7, 1), ("wide", 5, 100_000), ("many", 6000, 1)):
        member.call("/v3/kv/txn", {"success": [put(f"{prefix}/{n}", size) for n in range(keys)]})
        for options in ([], ["--limit=2"], ["--count-only", "-w=fields"], ["--sort-by=VALUE"], ["--rev=999"]):
            member.ctl("get", "--prefix", f"{prefix}/", *options)
        for key in ([f"{prefix}/1"], [f"{prefix}/1", "--keys-only"], ["absent"]):
            member.ctl("get", *key)
        read = {"request_range": under(prefix)}
        never = {"key": encoded("absent"), "target": "VERSION", "version": 1}
        member.call("/v3/kv/txn", {"compare": [never], "success": [read], "failure": [read] * 3})
        member.call("/v3/kv/txn", {"success": [put("other", 1), {"request_txn": {"success": [read] * 2}}]})
        member.ctl("del", "--prefix", f"{prefix}/", "--prev-kv")


def use_the_rest(member):
    member.call("/v3/lease/grant", {"ID": 1, "TTL": 600})
    member.call("/v3/lease/grant", {"ID": 2, "TTL": 1})
    member.call("/v3/maintenance/hash", {})
    watch = json.dumps({"create_request": {"key": encoded("other"), "start_revision": 1}}).encode()
    with urllib.request.urlopen(f"http://127.0.0.1:{member.port}/v3/watch", watch, timeout=60) as events:
        check("a watch gets old events", any(b'"events"' in line for line in events))
        member.call("/v3/kv/put", {"key": encoded("other"), "value": encoded("new")})
        check("a watch gets a new event", any(encoded("new").encode() in line for line in events))
    commands = ["lease keep-alive --once 1", "lease revoke 1", "endpoint hashkv", "compact --physical 9", "defrag"]
    for command in [*map(str.split, commands), ["snapshot", "save", f"{member.directory}.db"], ["role", "add", "r"]]:
        check_equal(f"{command} succeeds", member.ctl(*command)[0], 0)
    for path in ("/health", "/readyz"):
        page(member, path)
    wait_until("a lease expires", lambda: "leases" not in member.call("/v3/lease/leases", {}))


def page(member, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{member.port}{path}", timeout=60) as response:
        return response.read().decode()


def moved(member):
    """Maps the name of each metric to whether one of its series differs from 0."""
    result = {}
    for name, value in re.findall(r"^(\w+).* (\S+)$", page(member, "/metrics"), re.M):
        result[name] = result.get(name, False) or float(value) != 0
    return result


def counts(member):
    lines = [json.loads(line) for line in re.findall(r'^.*"request stats".*\n', member.log(), re.M)]
    fields = ("response type", "request count", "response count")
    return [tuple(line[field] for field in fields) for line in lines if ".KV/" in line["response type"]]


def compare(ours, theirs):
    expected = counts(theirs)
    check("etcd counts keys", ("/etcdserverpb.KV/Range", 0, 6000) in expected, expected)
    wait_until("all requests are logged", lambda: len(counts(ours)) >= len(expected))
    check_equal("the counts are etcd's", counts(ours), expected)

    moving = [name for name, has_moved in moved(theirs).items() if has_moved and not UNSTEADY.search(name)]
    check("the workload moves many metrics", len(moving) > 80, moving)

    def stuck():
        here = moved(ours)
        return [name for name in moving if here.get(name) is False]

    wait_until("no metric is stuck at 0", lambda: not stuck(), 20, stuck)
    check("etcdctl closes its connections cleanly", "closed a connection" not in ours.log())

    release = re.search("Git SHA: etcdpp-(.*)", subprocess.check_output([SERVER, "--version"], text=True))[1]
    check("the log has the release", f'"git-sha":"etcdpp-{release}"' in ours.log())
    check("a metric has the release", f'etcdpp_build_info{{version="{release}"}} 1\n' in page(ours, "/metrics"))


def main():
    flags = {"--log-level": "debug", "--max-txn-ops": 10_000, "--snapshot-count": 5}
    env = ENV | {"ETCDCTL_COMMAND_TIMEOUT": "50s", "ETCDCTL_DIAL_TIMEOUT": "50s"}
    with tempfile.TemporaryDirectory() as folder:
        # The audit log wraps each call, and must pass its counts on.
        audit = {"--audit-log": f"{folder}/audit"}
        with (
            Member(f"{TOOLS}/etcdctl", SERVER, f"{folder}/ours", flags | audit, env=env) as ours,
            Member(f"{TOOLS}/etcdctl", f"{TOOLS}/etcd", f"{folder}/theirs", flags, env=env) as theirs,
        ):
            for member in (ours, theirs):
                use_keys(member.must_be_ready())
                use_the_rest(member)
            compare(ours, theirs)
    end()


main()
