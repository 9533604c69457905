#!/usr/bin/env python3
"""Takeover, migrate, snapshots, recover, restore, undelete and --force-new-cluster work with authentication on.

usage: users_recovery.py <etcdppctl> <etcdppd>

Each way must keep the users, keep the writes that were refused out, and go on checking.
"""

import glob
import os
import shutil
import subprocess
import sys
import tempfile

from etcd_tools import etcd_tools
from logged_in import QUICK_LOGINS, Users
from member import ENV, Member, check, check_equal, encoded, end, wait_until
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
DENIED, KEYS = "etcdserver: permission denied", ["app/1", "app/2"]
FIRST_PASSWORD = "password of ann"


def run(*words, program=CTL):
    done = subprocess.run([program, *words], capture_output=True, env=ENV, text=True, timeout=120, check=False)
    check(f"{words[0]} succeeds", done.returncode == 0, done.stdout + done.stderr)
    return done.stdout + done.stderr


def start(directory, flags=(), server=SERVER):
    return Member(CTL, server, directory, QUICK_LOGINS | {"--name": "default"} | dict(flags)).must_be_ready()


def fill(member):
    """Returns the users, and the revision after which ann gets another password and loses the right to write `old`."""
    users = Users()
    users.must(member, "auth/role/add", {"name": "app"})
    users.grant(member, "app", "READWRITE", "app/", "app0")
    users.grant(member, "app", "WRITE", "old")
    users.add(member, "root", "root")
    users.add(member, "ann", "app")
    users.must(member, "auth/enable", {})
    check_equal("a write without the right", users.put(member, "ann", "other"), DENIED)
    revision = users.must(member, "kv/put", {"key": encoded(KEYS[0])}, "ann")["header"]["revision"]
    users.passwords["ann"] = "second word"
    users.must(member, "auth/user/changepw", {"name": "ann", "password": "second word"})
    users.must(member, "auth/role/revoke", {"role": "app", "key": encoded("old")})
    check_equal("a write with a revoked right", users.put(member, "ann", "old"), DENIED)
    users.must(member, "kv/put", {"key": encoded(KEYS[1])}, "ann")
    return users, revision


def must_be_as_filled(what, member, users):
    check_equal(f"{what}: the keys", users.keys(member), KEYS)
    check_equal(f"{what}: nobody", users.put(member, None, KEYS[0]), "etcdserver: user name is empty")
    check_equal(f"{what}: the first password", users.log_in(member, "ann", FIRST_PASSWORD), None)
    check_equal(f"{what}: a revoked right", users.put(member, "ann", "old"), DENIED)
    check_equal(f"{what}: a right", users.put(member, "ann", KEYS[0]), None)
    member.end()


def copy(directory, name):
    return shutil.copytree(directory, os.path.join(WORK, name))


def after_a_kill(what, server):
    """The database is behind the log, so that the entries about users are applied again."""
    member = start(os.path.join(WORK, what), {"--backend-batch-interval": "1h"}, server)
    users, revision = fill(member)
    member.end(kill=True)
    lost = member.directory
    must_be_as_filled(f"{what}, started", start(copy(lost, f"{what}-started")), users)

    without_database = copy(lost, f"{what}-log")
    for path in glob.glob(f"{without_database}/member/snap/*db*"):
        os.remove(path)
    for name, source in (("whole", lost), ("only the log", without_database)):
        output = os.path.join(WORK, f"{what} recovered from {name}")
        report = run("recover", source, "--output", output)
        check(f"{what}: recover says that authentication is on", "Authentication is on" in report, report)
        must_be_as_filled(f"{what}, recovered from {name}", start(f"{output}/default.etcd"), users)

    past = os.path.join(WORK, f"{what}-past")
    report = run("restore", lost, "--to-revision", revision, "--data-dir", past)
    check(f"{what}: restore warns", "old passwords and rights come back" in report, report)
    member = start(past)
    check_equal(f"{what}, restored: the keys", users.keys(member), KEYS[:1])
    token = users.log_in(member, "ann", FIRST_PASSWORD)
    check(
        "the old password and right are back", "header" in users.send(member, "kv/put", {"key": encoded("old")}, token)
    )
    member.end()

    shown = run(lost, "--hex", program=os.path.join(os.path.dirname(SERVER), "waldump"))
    for command in ("auth", "buckets", "verify"):
        shown += run(command, f"{WORK}/{what}-started", program=os.path.join(os.path.dirname(SERVER), "mvccdump"))
    check(f"{what}: no tool shows a hash", "$2a$" not in shown + report and encoded("$2a$04") not in shown + report)
    return users, lost


def with_etcd(etcd):
    users, lost = after_a_kill("etcd", etcd)
    directory = copy(lost, "migrated")
    run("migrate", "--from-etcd", directory)
    must_be_as_filled("migrated from etcd", start(directory), users)
    run("migrate", "--to-etcd", directory)
    must_be_as_filled("migrated to etcd", start(directory, server=etcd), users)


def with_running_member():
    member = start(os.path.join(WORK, "running"))
    users, _ = fill(member)
    snapshot, restored = os.path.join(WORK, "saved.db"), os.path.join(WORK, "from-snapshot")
    endpoint = f"--endpoints=127.0.0.1:{member.port}"
    root, ann = (f"--user={name}:{users.passwords[name]}" for name in ("root", "ann"))
    run("snapshot", "save", snapshot, endpoint, root)
    for words in ((root,), (ann,), (ann, "--from", snapshot)):
        users.must(member, "kv/deleterange", {"key": encoded("app/"), "range_end": encoded("app0")})
        run("undelete", "--prefix", "app/", endpoint, *words)
        check_equal(f"undelete {words}", users.keys(member), KEYS)

    lease = users.must(member, "lease/grant", {"TTL": 1})["ID"]
    users.call(member, "root", "kv/put", {"key": encoded("leased"), "lease": lease})
    wait_until("a lease with a key expires", lambda: users.keys(member) == KEYS, 120)
    member.end()
    run("snapshot", "restore", snapshot, "--data-dir", restored)
    must_be_as_filled("restored from a snapshot", start(restored), users)


def in_a_cluster():
    """A member that was away gets the rows of the leader, and then goes on alone."""
    with Members(CTL, SERVER, flags=QUICK_LOGINS | {"--snapshot-count": 5, "--snapshot-catchup-entries": 1}) as members:
        leader, _, away = members.roles()
        members.all[away].end()
        users, _ = fill(members.all[leader])
        for _ in range(20):
            users.put(members.all[leader], "root", KEYS[0])
        member = members.restart(away)
        check("a member installs rows", member.await_ready() and "applied snapshot" in member.log(), member.log())
        check_equal("and checks users", users.put(member, "ann", "old"), DENIED)
        for each in members.all.values():
            each.end(kill=True)
        member = members.restart(away, {"--force-new-cluster": "true"})
        check("it goes on alone", member.await_ready(), member.log())
        must_be_as_filled("forced", member, users)


with tempfile.TemporaryDirectory(prefix="etcdpp-users-") as WORK:
    after_a_kill("etcdpp", SERVER)
    with_running_member()
    in_a_cluster()
    if tools := etcd_tools():
        with_etcd(os.path.join(tools, "etcd"))
    else:
        print("SKIPPED: the directories of etcd, which cannot be built without Go")
end()
