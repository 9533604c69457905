#!/usr/bin/env python3
"""Damaged directories, from which `etcdppctl recover` makes a new cluster. The disasters that an operator meets are in disasters.py.

usage: recover.py <etcdppctl> <etcdppd>

Clients write to a cluster until its members are killed, and remember what was acknowledged. Each disaster takes copies of the
directories and damages them. Then a dry run says what will come out, the command does it, and the new cluster must have exactly
that, and every acknowledged write that any file still holds.
"""

import glob
import os
import shutil
import signal
import subprocess
import time

from etcd_tools import etcd_tools
from lost_cluster import CTL, SERVER, WORK, copies, damage_database, lose, recover, serve_alone, solve
from member import ENV, Member, check, check_equal, end, wait_until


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
        with subprocess.Popen([CTL, "recover", *directories.values(), "--output", output], env=ENV, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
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


def main():
    kept = lose(SERVER)
    for disaster in (nothing_but_a_log, damaged_rows, another_cluster, interrupted):
        begin = time.monotonic()
        disaster(*kept)
        print(f"{disaster.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
    members_of_etcd()


try:
    main()
finally:
    shutil.rmtree(WORK, ignore_errors=True)
end()
