#!/usr/bin/env python3
"""`top` and the log name the clients that read, write, watch and hold leases, and only root sees them.

usage: top_clients.py <etcdppctl> <etcdppd>
"""

import json
import os
import re
import sys
from contextlib import ExitStack
from pathlib import Path

import page
from etcd_tools import etcd_tools
from member import check, check_equal, encoded, end, skip, wait_until
from members import Members, metric
from named_clients import NamedClient, prefix_range
from terminal import Terminal

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
DOCUMENT = Path(__file__).parents[3] / "docs/operations/top.md"
PUT = {"key": encoded("/jobs/1"), "value": encoded("v" * 993)}


def top(members, *flags):
    code, out, err = members.run(CTL, "top", "--interval=500ms", *flags)
    assert code == 0, out + err
    return out


def await_reading(what, members, is_wanted, *flags):
    """On a slow machine, a client may do nothing for a whole interval, and a member may answer too late."""
    readings = []

    def arrived():
        readings.append(json.loads(top(members, "-w", "json", *flags)))
        return is_wanted(readings[-1])

    wait_until(what, arrived, detail=lambda: readings[-1])
    return readings[-1]


def top_clients(reading, table):
    return {row["prefix"]: row["clients"][0]["address"] for row in (reading["usage"] or {}).get(table, [])}


def holders(reading):
    return {row["address"]: (row["watchers"], row["leases"]) for row in (reading["usage"] or {}).get("holders", [])}


def has_precise_rates(reading):
    """The JSON has three decimals, which is too few to divide tiny rates."""
    writes = sum(row["writesPerSecond"] for row in reading["prefixes"])
    return min(writes, reading["usage"]["reads"][0]["perSecond"]) >= 0.5


def check_manual(members):
    for command, lines in page.steps(DOCUMENT.read_text()):
        line = command.replace("etcdppctl", f"etcdppctl --endpoints {members.endpoints[0]}")
        wait_until(command, lambda line=line, lines=lines: re.fullmatch(page.pattern(lines), members.paste(line)[1]))


def check_traffic(members):
    m1, m2, m3 = members.all.values()
    for n in range(8):
        m1.call("/v3/kv/put", {"key": encoded(f"/reports/{n}"), "value": encoded("v" * 5000)})
    with (
        NamedClient(m1, "127.0.0.77", "reports/2.1") as reader,
        NamedClient(m2, "127.0.0.78").repeat("kv/txn", {"success": [{"request_put": PUT}]}) as writer,
        NamedClient(m3, "127.0.0.79").watch("/jobs/", 2) as watcher,
    ):
        reader.repeat("kv/range", prefix_range("/reports/") | {"limit": 5})
        wanted = {"reads": {"/reports/": reader.address}, "writes": {"/jobs/": writer.address}}
        wanted["events"] = wanted["watchers"] = {"/jobs/": watcher.address}
        reading = await_reading(
            "each prefix has its client, and top watches nothing",
            members,
            lambda it: {table: top_clients(it, table) for table in wanted} == wanted and has_precise_rates(it),
        )
        row = next(it for it in reading["usage"]["clients"] if it["address"] == reader.address)
        check_equal("the reader's name", (row["agent"], row["member"], row["user"]), ("reports/2.1", "m1", ""))
        check_equal("its keys per call", round(row["keysReadPerSecond"] / row["callsPerSecond"]), 5)
        check_equal("its kB per call", round(row["bytesOutPerSecond"] / row["callsPerSecond"] / 1000), 25)
        written = reading["prefixes"][0]
        check_equal("bytes per write", round(written["bytesPerSecond"] / written["writesPerSecond"], -1), 1000)
        check_manual(members)
        live = Terminal(CTL, "--endpoints", members.endpoints[0], "top", "--interval=500ms", rows=30)
        check("all tables fit into a terminal", live.read_until(b"TOP RECEIVER", 60), live.seen[-3000:])
        live.press(b"q")
        live.finish("q", 0)


def check_holders(members):
    m1, m2, m3 = members.all.values()
    with NamedClient(m1, "127.0.0.80") as leaker:
        leases = [leaker.call("lease/grant", {"TTL": 3600})["ID"] for _ in range(7)]
    with NamedClient(m3, "127.0.0.82").watch("/idle/", 40) as watcher:
        wanted = {"127.0.0.80": (0, 7), watcher.address: (40, 0)}
        await_reading("leases outlive their connection", members, lambda it: holders(it) == wanted)
    with NamedClient(m2, "127.0.0.81") as renewer:
        renewer.call("lease/keepalive", {"ID": leases[0]})
        renewer.call("lease/revoke", {"ID": leases[1]})
        wanted = {"127.0.0.80": (0, 5), renewer.address: (0, 1)}
        await_reading("a renewal at another member takes a lease over", members, lambda it: holders(it) == wanted)


def check_rights(members):
    user = "ann\x1b[2J"
    for line in ("user add root:pw", f"user add {user}:pw", "role add all", f"user grant-role {user} all"):
        check_equal(repr(line), members.run(CTL, *line.split())[0], 0)
    members.run(CTL, "role", "grant-permission", "all", "readwrite", "", "--prefix")
    check_equal("auth enable", members.run(CTL, "auth", "enable")[0], 0)
    m1 = members.all["m1"]
    token = m1.call("/v3/auth/authenticate", {"name": user, "password": "pw"})["token"]
    with NamedClient(m1, "127.0.0.83", "x" * 3000, {"Authorization": token}) as writer:
        writer.repeat("kv/put", {"key": encoded(b"/\xff\x1b]0;\n/key")})
        wanted = {r"/\xff\x1b]0;\x0a/": writer.address}
        reading = await_reading(
            "root sees it", members, lambda it: top_clients(it, "writes") == wanted, "--user=root:pw"
        )
        name = reading["usage"]["writes"][0]["clients"][0]
        check_equal("names are escaped and cut", (name["user"], name["agent"]), (r"ann\x1b[2J", "x" * 100))
        text = top(members, "--user=root:pw")
        check("the tables are printable", re.fullmatch(r"[ -~\n]+", text), text)
        reading = await_reading("another user sees the writes", members, lambda it: it["prefixes"], f"--user={user}:pw")
        check_equal("but no client", reading["usage"], None)


def check_beside_etcd(members):
    with NamedClient(members.all["m2"], "127.0.0.84").repeat("kv/put", PUT):
        note = "the clients of m2 are missing: it is etcd or an older etcdpp"
        reading = await_reading("etcd is noted", members, lambda it: it["prefixes"] and note in it["notes"])
        check_equal("its writes are still counted", reading["prefixes"][0]["prefix"], "/jobs/")


def check_log(members):
    """Without a quorum, the window for writes stays full, however quick the machine is."""
    m1, words = members.all["m1"], "requests keep waiting"
    check("light load logs nothing", words not in m1.log())
    members.stop("m2", kill=True)
    large = {"key": encoded("/bulk/1"), "value": encoded("v" * 1_000_000)}
    with ExitStack() as stack:
        for _ in range(56):  # more than the widest window
            stack.enter_context(NamedClient(m1, "127.0.0.85", headers={"Grpc-Timeout": "2S"})).repeat("kv/put", large)
        wait_until("writes wait", lambda: metric(m1, "etcdpp_admission_queued_writes") > 0)
        await_reading(
            "top shows who waits",
            members,
            lambda it: it["usage"] and any(row["waiting"] > 0 for row in it["usage"]["clients"]),
        )
        members.await_line("m1", words)
    line = next(json.loads(it) for it in m1.log().splitlines() if words in it)
    check("the log names both", line["heaviest-prefix"] == "/bulk/" and "127.0.0.85" in line["heaviest-client"], line)


def main():
    tools = etcd_tools() or skip("there is no real etcd")
    with Members(CTL, SERVER, flags={"--bcrypt-cost": "4"}) as members:
        check_traffic(members)
        check_holders(members)
        check_rights(members)
    with Members(CTL, SERVER, 2, servers={"m2": os.path.join(tools, "etcd")}) as members:
        check_beside_etcd(members)
        check_log(members)
    end()


main()
