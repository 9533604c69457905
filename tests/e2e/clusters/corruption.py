#!/usr/bin/env python3
"""A member whose keys differ from those of the others is found, in each of the ways that etcd has and in ours.

usage: corruption.py <etcdppctl> <etcdppd>

An operator restores two members from one snapshot and the third one from another, with the same revisions and another value. So
all three form a cluster, and agree on everything but that value.
"""

import http.client
import os
import re
import subprocess
import sys

from folders import work_folder
from member import ENV, Member, check, end, run_timed, wait_until
from members import Members, metric

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WORK = work_folder()
WRONG = "m3"


def snapshot_with(value):
    path = os.path.join(WORK, f"{value}.db")
    member = Member(CTL, SERVER, os.path.join(WORK, value)).must_be_ready()
    member.ctl("put", "color", value)
    code, said = member.ctl("snapshot", "save", path)
    member.end()
    if code != 0:
        sys.exit(f"no snapshot: {said}")
    return path


SNAPSHOTS = {value: snapshot_with(value) for value in ("red", "blue")}


def restore(name, directory, initial, peer_url):
    subprocess.run([CTL, "snapshot", "restore", SNAPSHOTS["blue" if name == WRONG else "red"], "--name", name, "--data-dir", directory,
                    "--initial-cluster", initial, "--initial-advertise-peer-urls", peer_url], env=ENV, check=True, capture_output=True)


def divided(**flags):
    """A cluster whose member WRONG has another value."""
    return Members(CTL, SERVER, flags={f"--{name.replace('_', '-')}": value for name, value in flags.items()}, fill=restore)


def id_of(members, name):
    _, out, _ = members.run(CTL, "member", "list")
    return re.search(rf"^(\w+), started, {name},", out, re.MULTILINE)[1]


def has_alarm(members, names):
    wanted = [f"memberID:{int(id_of(members, name), 16)} alarm:CORRUPT" for name in names]
    wait_until(f"the alarm CORRUPT names {' or '.join(names)}", lambda: members.run(CTL, "alarm", "list")[1].strip() in wanted,
               detail=lambda: f"{members.run(CTL, 'alarm', 'list')} instead of {wanted}")
    code, _, said = members.run(CTL, "put", "a", "b")
    check("nobody writes while there is this alarm", code != 0 and "corrupt" in said, said)


def periodic_check():
    """The leader compares itself with the others. Like etcd, it believes itself, also when it is the one that differs."""
    with divided(corrupt_check_time="1s") as members:
        leads = members.leader() == int(id_of(members, WRONG), 16)
        has_alarm(members, [name for name in members.all if (name != WRONG) == leads])


def check_of_compactions():
    with divided(feature_gates="CompactHashCheck=true", compact_hash_check_time="1s") as members:
        code, _, said = members.run(CTL, "put", "a", "b")
        check("a write before the compaction", code == 0, said)
        code, _, said = members.run(CTL, "compact", "3")
        check("a compaction", code == 0, said)
        has_alarm(members, [WRONG])


def skipped_member():
    with Members(CTL, SERVER, flags={"--corrupt-check-time": "200ms"}) as members:
        absent = members.roles()[-1]
        warning = f'"failed to compare the keys with another member","remote-peer-id":"{id_of(members, absent)}"'
        members.all[absent].end()
        before = {member: len(member.log()) for member in members.all.values()}
        wait_until("the leader names the member that it cannot check", lambda: any(warning in member.log()[seen:] for member, seen in before.items()))


def check_at_start():
    with divided() as members:
        wrong = members.all[WRONG]
        wrong.end()
        again = members.start(WRONG, {"--feature-gates": "InitialCorruptCheck=true"}, wrong.peer_port)
        members.all[WRONG] = again
        check("the member that differs does not start", not again.await_ready())
        check("it says why", "data inconsistency with peers" in again.log(), again.log()[-1000:])


def write_entries(members):
    for i in range(32):
        members.run(CTL, "put", "filler", str(i))


def comparison_of_results():
    """Without any flag: the same request changes one member in another way than the others."""
    with divided() as members:
        members.await_report(
            "status sees the difference before any member does",
            lambda told: len(told) == 1 and told[0]["what"].startswith(f"The keys of {WRONG} differ"),
        )
        # Members compare what has changed between two of their sums, and they make a sum after each 16 entries.
        write_entries(members)
        code, out, said = members.run(CTL, "txn", stdin=b'value("color") = "red"\n\nput shape round\n\nput other square\n\n')
        check("a transaction whose result depends on that value", code == 0, out + said)
        write_entries(members)
        wrong = members.all[WRONG]
        wait_until("the member notices", lambda: "THE DATA OF THIS MEMBER DIFFER" in wrong.log(), seconds=30, detail=lambda: wrong.log()[-1000:])
        own = [f"127.0.0.1:{wrong.port}"]
        wait_until("it serves nobody", lambda: members.run(CTL, "--command-timeout=2s", "get", "shape", endpoints=own)[0] != 0)
        others = [endpoint for endpoint in members.endpoints if endpoint not in own]
        wait_until("the others go on", lambda: members.run(CTL, "put", "after", "it", endpoints=others)[0] == 0)
        sound = next(member for member in members.all.values() if member is not wrong)
        wait_until("they count the difference", lambda: metric(sound, "etcdpp_state_mismatches_total") > 0)
        check("they do not blame themselves", metric(sound, "etcdpp_state_diverged") == 0)
        fails_health_checks(wrong)
        wrong.end(kill=True)
        members.restart(WRONG).await_ready()
        fails_health_checks(members.all[WRONG])
        way_back(members)


def fails_health_checks(member):
    for path in ("/health", "/health?serializable=true", "/readyz"):
        connection = http.client.HTTPConnection("127.0.0.1", member.port, timeout=60)
        connection.request("GET", path)
        answer = connection.getresponse()
        text = answer.read().decode()
        check(f"{path} fails", answer.status == 503 and "the data of this member differ" in text, (answer.status, text))
    said = member.call("/v3/kv/range", {"key": "YQ=="})
    check("the member refuses a read", "the data of this member differ" in said.get("message", ""), said)


def way_back(members):
    wait_until("the others have a leader", members.leader)
    told = members.await_report("one command is left", lambda told: len(told) == 1 and told[0]["commands"])["problems"]
    if not check("status names the member, and a command", len(told) == 1 and "refuses all clients" in told[0]["what"] and told[0]["commands"], told):
        return
    check("it may be replaced, although it runs", members.run(CTL, "member", "replace", "--dry-run", WRONG)[0] == 0)
    code, said = members.paste(" && ".join(told[0]["commands"]))
    if not check("the command has it refilled", code == 0 and "sets its files aside" in said, said):
        return
    wait_until("the cluster is well again", lambda: not members.report()["problems"], seconds=120, detail=members.report)


run_timed(periodic_check, check_of_compactions, skipped_member, check_at_start, comparison_of_results)
end()
