#!/usr/bin/env python3
"""Damaged directories, from which `etcdppctl recover` makes a new cluster. The disasters that an operator meets are in disasters.py.

usage: recover.py <etcdppctl> <etcdppd>

Clients write to a cluster until its members are killed, and remember what was acknowledged. Each disaster takes copies of the
directories and damages them. Then a dry run says what will come out, the command does it, and the new cluster must have exactly
that, and every acknowledged write that any file still holds.
"""

import glob
import os
import pathlib
import shutil
import signal
import subprocess
import time

from etcd_tools import etcd_tools
from lost_cluster import CTL, SERVER, WORK, copies, damage_database, lose, recover, serve_alone, solve
from member import ENV, Member, check, check_equal, end, wait_until
from members import Members


def nothing_but_a_log(directories, acknowledged):
    """The only database is damaged, and the log begins with the first entry."""
    what = "a damaged database"
    leader, = copies(list(directories.values())[:1])
    damage_database(leader)
    told = solve(what, [leader], output=f"{WORK}/log")
    check(f"{what}: is built again", any("built again" in reason for reason in told["reasons"]), told["reasons"])
    serve_alone(what, told, acknowledged)


def damaged_rows(_, acknowledged):
    """The log of a recovered member does not have the old keys. When its database is damaged too, the rows that can be read are used."""
    what = "a recovered member with a damaged row"
    directory, = copies([f"{WORK}/log/default.etcd"])
    victim = acknowledged[len(acknowledged) // 2]
    with open(f"{directory}/member/etcdpp/data.lmdb", "r+b") as file:
        data = file.read()
        file.seek(0)
        file.write(data.replace(victim.encode(), b"?" * len(victim)))
    told = solve(what, [directory], output=f"{WORK}/rows")
    check(f"{what}: it says that rows are lost", any("rows of the damaged database" in loss for loss in told["losses"]), told["losses"])
    serve_alone(what, told, [key for key in acknowledged if key != victim])


def another_cluster(directories, _):
    other = os.path.join(WORK, "other.etcd")
    Member(CTL, SERVER, other).must_be_ready().end()
    first = list(directories.values())[0]
    code, _, err = recover(first, other, "--output", f"{WORK}/mixed")
    check("another cluster's directory is refused by name", code == 1 and "different clusters" in err and first in err and other in err, err)
    check("then nothing is written", not glob.glob(f"{WORK}/mixed*"))


def interrupted(directories, _):
    """Ctrl-C at any moment leaves no files."""
    output = f"{WORK}/interrupted"
    ended = set()
    for moment in (0, 0, 0.02, 0.05, 0.1, 0.2):
        with subprocess.Popen([CTL, "recover", *directories.values(), "--output", output], env=ENV, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                              preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:
            wait_until("the work has begun", lambda: os.path.exists(f"{output}.recovering") or process.poll() is not None)
            time.sleep(moment)
            process.send_signal(signal.SIGINT)
            ended.add(process.wait(60))
        check(f"interrupted after {moment} s: nothing is left", not os.path.exists(f"{output}.recovering"), glob.glob(f"{output}*/**", recursive=True))
        shutil.rmtree(output, ignore_errors=True)  # it was ready before
    check("it was interrupted", -signal.SIGINT in ended and ended <= {0, -signal.SIGINT}, ended)


def members_of_etcd():
    """The same with a real etcd, before and after."""
    tools = etcd_tools()
    if not tools:
        print("SKIPPED: the directories of a real etcd, because it cannot be built without Go", flush=True)
        return
    etcd = os.path.join(tools, "etcd")
    directories, acknowledged = lose(etcd)
    told = solve("a follower of etcd", [list(directories.values())[1]], "--format", "etcd", output=f"{WORK}/etcd")
    check_equal("a follower of etcd: is not damaged", told["damage"], [])
    serve_alone("a follower of etcd", told, acknowledged, etcd)
    silently_changed(etcd)


def silently_changed(etcd):
    """A value in one of etcd's databases has changed on the disk. The cluster also has a user, a refused change of its members, and an alarm."""
    with Members(CTL, etcd) as members:
        first = members.all["m1"]
        first.call("/v3/auth/user/add", {"name": "someone", "password": "secret"})
        first.call("/v3/cluster/member/update", {"ID": 1, "peerURLs": ["http://127.0.0.1:1"]})
        first.ctl("put", "key", "GOODVALUE")
        for member in members.all.values():
            member.ctl("get", "key")  # it has the value after this
        first.call("/v3/maintenance/alarm", {"action": "ACTIVATE", "memberID": 1, "alarm": "CORRUPT"})
        databases = [f"{members.directory(name)}/member/snap/db" for name in members.all]
        wait_until("the value is in all databases", lambda: all(", 2, " in first.ctl("hashkv", path)[1] for path in databases))
        for member in members.all.values():
            member.end(kill=True)
        directories = copies(map(members.directory, members.all))
    changed = pathlib.Path(directories[0], "member/snap/db")
    changed.write_bytes(changed.read_bytes().replace(b"GOODVALUE", b"EVILVALUE"))
    for what, count, disputed in (("two against one", 3, 1), ("one against one", 2, 2)):
        told = solve(what, directories[:count], output=f"{WORK}/changed{count}")
        check(f"{what}: the difference is named", len(told["damage"]) == disputed and str(changed) in told["damage"][0], told["damage"])
        check(f"{what}: so is the alarm", any("had 1 alarm" in reason for reason in told["reasons"]), told["reasons"])
        member = Member(CTL, SERVER, told["created"][0]["directory"], {"--name": "default"}).must_be_ready()
        check_equal(f"{what}: the right value", member.ctl("get", "key"), (0, "key\nGOODVALUE\n"))
        member.end()
    check_equal("the log alone has everything, the user too", told["losses"], [])


def snapshot_from_before_a_restore():
    """The restored cluster has the ids, terms and indices of the old one again, so its log seems to continue the snapshot."""
    snapshot, restored = f"{WORK}/before.db", f"{WORK}/after.etcd"
    old = Member(CTL, SERVER, f"{WORK}/before.etcd").must_be_ready()
    for n in range(3):
        old.ctl("put", f"old{n}", "v")
    old.ctl("snapshot", "save", snapshot)
    old.end()
    old.ctl("snapshot", "restore", snapshot, "--data-dir", restored, "--name=m1", "--initial-cluster=m1=http://127.0.0.1:1", "--initial-advertise-peer-urls=http://127.0.0.1:1")
    new = Member(CTL, SERVER, restored).must_be_ready()
    for n in range(9):
        new.ctl("put", f"new{n}", "v")
    new.end()
    command = ("restore", "--to-revision", "7", "--data-dir", f"{WORK}/never.etcd", snapshot)
    _, out = new.ctl(*command, f"{restored}/member/wal", "--dry-run")
    check("restore warns if it cannot check the snapshot", "No later database confirms" in out, out)
    code, out = new.ctl(*command, restored)
    check("and refuses it when it can", code == 1 and "does not continue" in out, out)


def main():
    kept = lose(SERVER)
    for disaster in (nothing_but_a_log, damaged_rows, another_cluster, interrupted):
        begin = time.monotonic()
        disaster(*kept)
        print(f"{disaster.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
    snapshot_from_before_a_restore()
    members_of_etcd()


main()
end()
