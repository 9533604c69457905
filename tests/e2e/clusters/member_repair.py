#!/usr/bin/env python3
"""`etcdppctl member repair` refills only a member whose keys differ, and `member add --promote` waits for its learner.

usage: member_repair.py <etcdppctl> <etcdppd>
"""

import glob
import os
import re
import subprocess
import sys
import tempfile

from logged_in import QUICK_LOGINS
from member import ENV, Member, check, check_equal, end, free_port, read, wait_until
from members import Members, restored_from

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
ROOT = "--user=root:secret"


def save_snapshot(work, color):
    member = Member(CTL, SERVER, f"{work}/{color}").must_be_ready()
    check(
        "a snapshot",
        member.ctl("put", "color", color)[0] == member.ctl("snapshot", "save", f"{work}/{color}.db")[0] == 0,
    )
    member.end()


def must(members, *words):
    wait_until(" ".join(words), lambda: (done := members.run(CTL, *words))[0] == 0 or "already exists" in done[2])


def is_refused(members, words, reason):
    def said():
        code, _, error = members.run(CTL, *words)
        return error if code != 0 else ""

    wait_until(f"{' '.join(words)} is refused: {reason}", lambda: reason in said(), detail=said)


def repair(members):
    wrong = members.all["m3"]
    for user in ("root", "guest"):
        must(members, "user", "add", f"{user}:secret")
    must(members, "user", "grant-role", "root", "root")
    must(members, "auth", "enable")
    is_refused(members, [ROOT, "member", "repair", "m9"], "has no member")
    is_refused(members, [ROOT, "member", "repair", "m1"], "its keys are those of a majority")
    is_refused(members, ["--user=guest:secret", "member", "repair", "m3"], "permission denied")
    members.all["m1"].end()
    is_refused(members, [ROOT, "member", "repair", "m3"], "no majority agrees against it")
    is_refused(members, [ROOT, "member", "repair", "m1"], "does not answer")
    members.restart("m1").await_ready()
    check("nothing was set aside", not glob.glob(f"{members.folder}/*/member/damaged-*"))

    # With this mark, it refuses logins.
    wrong.end()
    with open(f"{wrong.directory}/member/DIVERGED", "w"):
        wrong = members.restart("m3")
    wrong.await_ready()
    must(members, ROOT, "member", "repair", "m3")
    wait_until(
        "it has the keys of the others",
        lambda: wrong.ctl(ROOT, "get", "color", "--print-value-only") == (0, "red\n"),
        120,
        wrong.log,
    )
    reports = glob.glob(f"{wrong.directory}/member/damaged-*/report.json")
    check("the report has the hashes", len(reports) == 1 and "HashKV" in read(reports[0]), reports)


def add_and_promote(members):
    port, out = free_port(), f"{members.folder}/added"
    words = [ROOT, "member", "add", "m4", f"--peer-urls=http://127.0.0.1:{port}", "--promote"]
    is_refused(members, words, "--promote needs --learner")
    commands = []

    def added():
        if not commands or commands[-1].poll() is not None:
            with open(out, "w") as file:
                commands.append(
                    subprocess.Popen(
                        [CTL, "--endpoints", ",".join(members.endpoints), *words, "--learner"],
                        stdout=file,
                        stderr=file,
                        env=ENV,
                    )
                )
        return "This command waits" in read(out)

    try:
        wait_until("the settings are shown while the command waits", added, detail=lambda: read(out))
        initial = re.search(r'ETCD_INITIAL_CLUSTER="(.*)"', read(out))[1]
        members.start("m4", {"--initial-cluster": initial, "--initial-cluster-state": "existing"}, port)
        check_equal("the command ends", commands[-1].wait(120), 0)
    finally:
        commands[-1].kill()
    check("it says so", "promoted in cluster" in read(out), read(out))
    wait_until("the member votes", lambda: re.search(r"m4, .*, false", members.run(CTL, ROOT, "member", "list")[1]))


def main():
    with tempfile.TemporaryDirectory(prefix="etcdpp-member-repair-") as work:
        for color in ("red", "blue"):
            save_snapshot(work, color)
        restore = restored_from(CTL, {"m1": f"{work}/red.db", "m2": f"{work}/red.db", "m3": f"{work}/blue.db"})
        with Members(CTL, SERVER, flags=QUICK_LOGINS, fill=restore) as members:
            repair(members)
            add_and_promote(members)
    end()


main()
