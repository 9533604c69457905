#!/usr/bin/env python3
"""With --self-repair=replace, an emptied or rolled-back member comes back under a new id, with the same command line.

usage: new_id.py <etcdppctl> <etcdppd>
"""

import glob
import http.client
import json
import os
import re
import shutil
import subprocess
import sys

from logged_in import QUICK_LOGINS, Users
from member import check, check_equal, end, free_port, wait_until
from members import Members, metric

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
ASKS = "it asks the leader for a new id"
BACK = "this member is back under a new id"
READY = "ready to serve client requests"
# A member that starts waits this long for what the others know about it.
PATIENT = {"--election-timeout": "20000"}


def listed(members):
    """The members by their names, as one of them knows them after asking the leader."""
    code, out, _ = members.run(CTL, "member", "list", "-w", "json")
    return {member.get("name"): member for member in json.loads(out)["members"]} if code == 0 else {}


def await_list(members):
    """An election can let a request for the list fail."""
    lists = []
    wait_until("the members can be listed", lambda: lists.append(listed(members)) or lists[-1])
    return lists[-1]


def put(members, key):
    wait_until(f"the put of {key}", lambda: members.run(CTL, "put", key, "value")[0] == 0)


def empty(members, name):
    """Ends a member, removes its directory, and returns its id."""
    old = members.id_of(name)
    members.all[name].end(kill=True)
    shutil.rmtree(members.directory(name))
    return old


def comes_back(members, name, old):
    member = members.all[name]
    wait_until(f"{name} is back", lambda: BACK in member.log() or member.process.poll() is not None, 120, member.log)
    if not check("it runs", member.process.poll() is None, member.log()):
        end()
    wait_until("it is ready after its promotion", lambda: READY in member.log().rpartition(BACK)[2], detail=member.log)
    check("it has a new id", members.id_of(name) != old)
    check_equal(
        "there are three voters",
        sorted(n for n, m in await_list(members).items() if not m.get("isLearner")),
        list(members.all),
    )
    wait_until("it has the keys", lambda: member.ctl("get", "first", "--print-value-only") == (0, "value\n"))
    wait_until("it has no wish left", lambda: metric(member, "etcdpp_replacement_in_progress") == 0)
    check("the file is gone", not os.path.exists(f"{member.directory}/member/REPLACING"))


def wish_of(members, name):
    member = members.all[name]
    header = member.call("/v3/maintenance/status", {})["header"]
    return {
        "cluster_id": int(header["cluster_id"]),
        "old_id": int(header["member_id"]),
        "new_id": 0,
        "votes": True,
        "peer_urls": [f"http://127.0.0.1:{member.peer_port}"],
    }


def nobody_asks_for_another(members):
    def post(name, body):
        connection = http.client.HTTPConnection("127.0.0.1", members.all[name].peer_port, timeout=60)
        connection.request("POST", "/etcdpp/replace", body)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()

    def answers(wish):
        return [post(name, json.dumps(wish)) for name in members.all]

    before, wish = await_list(members), wish_of(members, "m3")
    wait_until(
        "a wish that its member does not confirm is refused",
        lambda: any("no confirmation" in text for _, text in answers(wish)),
        detail=lambda: answers(wish),
    )
    elsewhere = wish | {"peer_urls": [f"http://127.0.0.1:{free_port()}"]}
    wait_until(
        "so is one with another address",
        lambda: any("not found" in text for _, text in answers(elsewhere)),
        detail=lambda: answers(elsewhere),
    )
    check_equal("and one of another cluster", {status for status, _ in answers(wish | {"cluster_id": 1})}, {412})
    for body in ("", "[", json.dumps(wish | {"peer_urls": ["nonsense"]}), json.dumps(wish | {"old_id": "x"})):
        check_equal("and nonsense", post("m1", body)[0], 400)
    check_equal("the members are the same", await_list(members), before)


def emptied(members, flags):
    """It is killed after each step."""
    old = empty(members, "m3")
    for step in (ASKS, "joining a running cluster", "published local member"):
        member = members.restart("m3", flags)
        wait_until(
            f"the log says: {step}",
            lambda m=member, s=step: s in m.log() or "ready to serve" in m.log(),
            120,
            member.log,
        )
        if not os.path.exists(f"{member.directory}/member/REPLACING") and "ready to serve" in member.log():
            break
        member.end(kill=True)
    if member.process.poll() is not None:
        member = members.restart("m3", flags)
    wait_until(
        "it votes",
        lambda: "m3" in (now := listed(members)) and now["m3"]["ID"] != old and not now["m3"].get("isLearner"),
        120,
        member.log,
    )
    member.await_ready()
    # If only the leader knew of the promotion, the others could not elect another one.
    wait_until("it knows that", lambda: metric(member, "etcdpp_replacement_in_progress") == 0, detail=member.log)


def crash_after_the_removal(members, flags):
    wish = wish_of(members, "m2")
    empty(members, "m2")
    wait_until(
        "the removal",
        lambda: members.run(CTL, "member", "remove", f"{wish['old_id']:x}")[0] == 0 or len(listed(members)) == 2,
    )
    os.makedirs(f"{members.directory('m2')}/member")
    with open(f"{members.directory('m2')}/member/REPLACING", "w") as file:
        json.dump(wish, file)
    members.restart("m2", flags)
    comes_back(members, "m2", wish["old_id"])


def rolled_back(members, flags):
    directory, old = members.directory("m1"), members.id_of("m1")
    members.all["m1"].end()
    subprocess.run(["cp", "-a", directory, f"{directory}.copy"], check=True)
    members.restart("m1", flags).await_ready()
    for i in range(3):
        wait_until("a put through it", lambda i=i: members.all["m1"].ctl("put", "later", str(i))[0] == 0)
    members.all["m1"].end()
    shutil.rmtree(directory)
    os.rename(f"{directory}.copy", directory)
    # With a new leader, no heartbeat shows what is missing.
    wait_until("the leader changes", lambda: change_leader(members, "m2", "m3"))
    members.restart("m1", flags | PATIENT)
    comes_back(members, "m1", old)
    check("the old files are kept", glob.glob(f"{directory}/member/damaged-*/member/wal/0*.wal"))


def change_leader(members, one, other):
    pairs = ((one, other), (other, one))
    return any(
        members.all[a].ctl("move-leader", f"{members.id_of(b):x}")[0] == 0 for a, b in pairs if leads(members.all[a])
    )


def leads(member):
    status = member.call("/v3/maintenance/status", {})
    return status["header"]["member_id"] == status.get("leader")


def emptied_while_all_are_down(members, flags):
    """Nobody answers at its start, so it founds the cluster again."""
    old = empty(members, "m3")
    for name in ("m1", "m2"):
        members.all[name].end()
    member = members.restart("m3", flags | PATIENT)
    wait_until("it begins alone", lambda: "serving peer traffic" in member.log(), detail=member.log)
    for name in ("m1", "m2"):
        members.restart(name, flags)
    comes_back(members, "m3", old)


def restored(members, flags):
    snapshot, member = f"{members.folder}/snapshot.db", members.all["m2"]
    wait_until("a snapshot", lambda: member.ctl("snapshot", "save", snapshot)[0] == 0)
    old = empty(members, "m2")
    members.restore(snapshot, "m2")
    member = members.restart("m2", flags | PATIENT)
    wait_until(
        "a restored member among running ones ends", lambda: member.process.poll() is not None, detail=member.log
    )
    check(
        "its files stay in place",
        glob.glob(f"{member.directory}/member/wal/0*.wal") and ASKS not in member.log(),
        member.log(),
    )
    wait_until("it keeps its id", lambda: listed(members).get("m2", {}).get("ID") == old)


def users_without_tls(members, flags):
    users, first = Users(), members.all["m1"]
    wait_until(
        "the role root", lambda: first.ctl("role", "add", "root")[0] == 0 or "root" in first.ctl("role", "list")[1]
    )
    users.add(first, "root", "root")
    users.must(first, "auth/enable", {})
    shutil.rmtree(members.directory("m2"))
    member = members.restart("m2", flags)
    check("with users, but without mutual TLS, there is no new id", not member.await_ready())
    check("the log says why", re.search("mutual TLS.*member replace", member.log()), member.log())


def cluster():
    members = Members(CTL, SERVER, flags={"--self-repair": "replace", "--self-repair-interval": "0s"} | QUICK_LOGINS)
    put(members, "first")
    return members, {"--initial-cluster": members.initial()}


def only_voter_keeps_its_id():
    """It elects itself at each start, before any other member can tell it its term."""
    with Members(CTL, SERVER, count=1, flags={"--self-repair": "replace"}) as members:
        _, port, flags = members.add_learner("m2")
        members.start("m2", flags, port)
        members.all["m2"].await_ready()
        old = members.id_of("m1")
        members.all["m1"].end()
        voter = members.restart("m1")
        voter.await_ready()
        put(members, "later")
        learner = members.all["m2"]
        wait_until("the learner has the key", lambda: "value" in learner.ctl("get", "later", "--consistency=s")[1])
        check_equal("the only voter keeps its id", members.id_of("m1"), old)


def main():
    members, flags = cluster()
    with members:
        nobody_asks_for_another(members)
        emptied_while_all_are_down(members, flags)
        emptied(members, flags)
        crash_after_the_removal(members, flags | {"--initial-cluster-state": "existing"})
        rolled_back(members, flags)
    members, flags = cluster()
    with members:
        for i in range(3):
            put(members, f"key{i}")
        restored(members, flags)
        users_without_tls(members, flags)
    only_voter_keeps_its_id()
    end()


main()
