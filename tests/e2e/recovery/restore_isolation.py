#!/usr/bin/env python3
"""A restored cluster starts above every timeline, and does not disturb members of the old cluster that still run.

usage: restore_isolation.py <etcdppctl> <etcdppd>

If OLD names the folder of a release's programs, they also run as survivors, and restore a cluster that is upgraded.
"""

import json
import os
import re
import shutil

from drills import destroy, header, paste, restore_first
from etcd_tools import etcd_tools
from member import check, check_equal, wait_until
from members import Members
from moments import await_archived, moment_of, pieces
from restoring import CTL, SERVER, at, printed, run, run_parts, start, succeeds

QUICK = {"--heartbeat-interval": 20, "--election-timeout": 200}
OLD = os.environ.get("OLD")


def archiving(archive):
    return {"--wal-archive": archive, "--wal-archive-interval": "50ms"}


def put(member, key):
    wait_until(f"{key} is written", lambda: member.ctl("put", key, "value")[0] == 0)


def await_keys(member, *keys):
    get = ("get", "", "--prefix", "--keys-only", "--consistency=s")
    wait_until(f"the keys are {keys}", lambda: tuple(member.ctl(*get)[1].split()) == keys, detail=member.log)


def state_of(member):
    """A slow machine may cause a few elections, so this shows only whether the term has been raised by a restore."""
    seen = header(member)
    raised = seen.pop("raft_term") // 1_000_000
    members = member.call("/v3/cluster/member/list", {})["members"]
    return seen, raised, members, member.call("/v3/maintenance/hashkv", {})["hash"]


def beside_survivors(members):
    """Restores m1 beside m2 and m3, and then m2 beside m3."""
    archive = f"{members.folder}/archive"
    members.start("m1", archiving(archive))
    members.serve("m2", "m3")
    members.await_serving("m1")
    put(members.all["m1"], "archived")
    await_archived(members.all["m1"])
    destroy(members, "m1")
    survivors = [members.all["m2"], members.all["m3"]]
    put(survivors[0], "later")
    for survivor in survivors:
        await_keys(survivor, "archived", "later")
    before = list(map(state_of, survivors))

    commands = restore_first(members, archive, "--latest")
    # The restore has recorded a vote, so m1 asks for pre-votes first. If they were granted, the terms would rise.
    restored = members.start("m1", {"--pre-vote": "false"})
    members.await_line("m2", "cluster ID mismatch")
    wait_until("m1 campaigns", lambda: restored.log().count("starting a new election") >= 3, detail=restored.log)
    check_equal("the majority is unchanged", list(map(state_of, survivors)), before)
    wait_until("it serves a linearizable read", lambda: survivors[0].ctl("get", "later")[0] == 0)

    destroy(members, "m2")
    paste(commands["m2"])
    members.serve("m2", server=SERVER)
    members.await_serving("m1")
    put(restored, "restored")
    await_keys(members.all["m2"], "archived", "restored")
    members.await_line("m2", "cluster ID mismatch")
    check_equal("the minority is unchanged", state_of(survivors[1]), before[1])


def own_survivors_and_later_members():
    with Members(CTL, SERVER, flags=QUICK, start=False) as members:
        beside_survivors(members)
        destroy(members, "m3")
        members.stop("m1", "m2")
        members.start("m3")
        members.await_line("m3", "serving peer traffic")
        members.start("m1", {"--election-timeout": 50000})
        members.await_line("m3", "started empty before its restored peers")

        # m3 starts over, and joins with its bootstrap flags. It is interrupted before it has heard from a leader.
        log = members.all["m3"].log
        wait_until("m3 has restarted", lambda: log().count("serving peer traffic") == 2, detail=log)
        members.stop("m1", "m3", kill=True)
        members.serve("m1", "m2", "m3")
        await_keys(members.all["m3"], "archived", "restored")

        # It refills after losing its WAL, and is replaced after losing everything.
        for lost in ("member/wal", ""):
            members.stop("m3")
            shutil.rmtree(os.path.join(members.directory("m3"), lost))
            members.serve("m3", flags={"--self-repair": "replace"})
            await_keys(members.all["m3"], "archived", "restored")


def other_survivors():
    servers = [f"{OLD}/etcdppd"] if OLD else []
    if tools := etcd_tools():
        servers.append(f"{tools}/etcd")
    else:
        print("SKIPPED: survivors that run etcd, because it cannot be built")
    for server in servers:
        with Members(CTL, SERVER, flags=QUICK, servers={"m2": server, "m3": server}, start=False) as members:
            beside_survivors(members)
            destroy(members, "m3")
            members.serve("m3", flags={"--initial-cluster-state": "existing"})
            await_keys(members.all["m3"], "archived", "restored")


def new_cluster(text):
    return re.search(r"of the new cluster (\w+)", text)[1]


def scripted_restores():
    """A script runs the same command for each member, and starts the first two before it restores the third."""
    archive = at("scripted")
    with Members(CTL, SERVER, flags=QUICK | archiving(archive)) as members:
        put(members.all["m1"], "key")
        await_archived(members.all["m1"])
        old_id = header(members.all["m1"])["cluster_id"]
        destroy(members, *members.ports)
        source = (archive, "--life", os.listdir(archive)[0])

        def restore(name, *target, directory=None, code=0):
            own = ("--name", name, "--initial-advertise-peer-urls", members.peer_url(name))
            place = ("--data-dir", directory or members.directory(name))
            wish = (*source, *(target or ["--to-revision=2"]), "--initial-cluster", members.initial())
            got, text = run(CTL, "restore", *wish, *own, *place)
            check(f"the restore of {name} exits with {code}", got == code, text)
            check_equal("only a success leaves a directory", os.path.exists(at(place[1])), code == 0)
            return text

        restore("m1")
        restore("m2")
        members.start("m2", dict.fromkeys(archiving(archive)))
        members.serve("m1")
        await_archived(members.all["m1"])
        check("a single archiver leaves a doubt", "Add --term 2000000 " in (text := restore("m3", code=1)), text)
        members.stop("m2")
        members.serve("m2")
        second = f"{members.id_of('m2'):x}"
        folder = max(os.listdir(archive))
        wait_until(
            "m2 archives",
            lambda: put(members.all["m2"], "key") or any(folder in it and second in it for it in pieces(archive)),
        )
        for wish in (["--to-revision=1"], ["--to-revision=1", "--term=2000000"], ["--latest"]):
            check("another state cannot join", "cannot join" in (text := restore("m3", *wish, code=1)), text)
        check("the printed command starts a new cluster", "--term 4000000" in paste(*printed(text, "etcdppctl")))
        shutil.rmtree(members.directory("m3"))
        check("m1 starts a new cluster", "--term 4000000" in (text := restore("m1", directory="anew")), text)
        check("m3 completes the cluster", "completes" in (text := restore("m3")), text)
        members.serve("m3", flags=dict.fromkeys(archiving(archive)))
        await_keys(members.all["m3"], "key")
        put(members.all["m1"], "key")
        await_archived(members.all["m1"])

        # m3 has run without archiving, so no cluster waits for it. A script can restore all three again.
        destroy(members, *members.ports)
        check_equal("they are one cluster", len({new_cluster(restore(name, "--latest")) for name in members.ports}), 1)

        # Releases up to 9df2d3d9 printed the commands without --term.
        def in_old_form(command):
            return re.sub(r" --term \d+", "", command).replace("--timeline", "--life")

        for name in members.ports:
            shutil.rmtree(members.directory(name))
        for command in restore_first(members, *source, "--to-revision=2").values():
            paste(in_old_form(command))
        members.serve(*members.ports)
        check_equal("their script gives one cluster", len({header(it)["cluster_id"] for it in members.all.values()}), 1)

        # If such a release has restored members that already run, its command completes their cluster.
        destroy(members, *members.ports)
        commands = restore_first(members, *source, "--to-revision=2", "--term=1")
        paste(commands["m2"])
        members.serve("m1", "m2")
        await_archived(members.all["m1"])
        check_equal("it keeps the cluster ID", new_cluster(paste(in_old_form(commands["m3"]))), f"{old_id:x}")


def restored_by_release():
    with Members(CTL, f"{OLD}/etcdppd", flags=QUICK | archiving(at("released"))) as members:
        put(members.all["m1"], "key")
        await_archived(members.all["m1"])
        destroy(members, *members.ports)
        for command in restore_first(members, at("released"), "--latest", ctl=f"{OLD}/etcdppctl").values():
            paste(command)
        members.serve(*members.ports)
        for name in members.ports:
            members.stop(name)
            members.serve(name, server=SERVER)
            put(members.all[name], name)
            succeeds("verify", CTL, "archive", "verify", at("released"), "--endpoints", members.endpoints[2])
        await_keys(members.all["m1"], "key", "m1", "m2", "m3")


def above_every_timeline():
    archive = at("archive")
    flags = QUICK | archiving(archive)
    identity = (
        "--name=m1",
        "--initial-cluster=m1=http://127.0.0.1:1",
        "--initial-advertise-peer-urls=http://127.0.0.1:1",
    )
    original = start(at("original"), flags).must_be_ready()
    for key in "abc":
        put(original, key)
        await_archived(original)
    seen = [header(original)]

    def timelines():
        return [one["life"] for one in json.loads(run(CTL, "archive", "list", archive, "-w=json")[1])["lives"]]

    def restore(directory, *choice):
        return succeeds("restore", CTL, "restore", archive, *identity, *choice, "--data-dir", directory)

    def drill(directory, *choice):
        restore(directory, *choice)
        member = start(at(directory), flags).must_be_ready()
        wait_until("the bump is compacted", lambda: "finished scheduled compaction" in member.log())
        await_archived(member)
        now = header(member)
        member.end()
        for field in ("revision", "raft_term"):
            check(f"{directory}: the {field} is higher", all(now[field] > old[field] for old in seen), (now, seen))
        check(f"{directory}: the cluster ID is new", all(now["cluster_id"] != old["cluster_id"] for old in seen))
        seen.append(now)

    first = ("--timeline", timelines()[0])
    preview = restore("preview", "--latest")
    drill("once", "--latest")
    check("the same command gives the same cluster", f"new cluster {seen[-1]['cluster_id']:x}." in preview, preview)
    drill("twice", *first, "--latest")
    drill("of-a-restore", "--timeline", timelines()[-1], "--latest")
    check("a lower revision is reported", "--bump-revision 4000000" in restore("low", *first, "--to-revision=2"))
    text = restore("for-etcd", *first, "--latest", "--format=etcd")
    check("etcd's format keeps the ID", f"new cluster {seen[0]['cluster_id']:x}." in text, text)
    check("and advises a token", "--initial-cluster-token that no earlier cluster had" in text, text)
    for term in (0, -1, 1 << 40):
        check(
            "a bad term is refused", "--term must be" in run(CTL, "restore", archive, "--latest", f"--term={term}")[1]
        )

    # This copy has the original's cluster ID and a newer timeline, whose numbers could follow the original's.
    restore("copy", *first, "--to-revision=2", "--term=1")
    copy = start(at("copy"), flags).must_be_ready()
    for key in "wxyz":
        put(copy, key)
    for member, timeline in ((copy, -1), (original, 0)):
        code, text = member.ctl("archive", "verify", archive)
        check("verify uses the member's timeline", code == 0 and timelines()[timeline] in text, text)
        member.end()

    os.remove(next(chunk for chunk in pieces(archive) if first[1] in chunk and moment_of(chunk)[2] == 3))
    refusal = run(CTL, "restore", archive, *first, "--latest")[1]
    drill("advised", *first, *re.search(r"--to-revision 2 .*--mark-compacted", refusal)[0].split())


run_parts(
    above_every_timeline,
    scripted_restores,
    own_survivors_and_later_members,
    other_survivors,
    *([restored_by_release] if OLD else []),
)
