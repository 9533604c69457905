#!/usr/bin/env python3
"""`etcdppctl auth reset-root` gives root a password, and only a sender with access to the member's files is obeyed.

usage: reset_root.py <etcdppctl> <etcdppd>

The cluster has a member of etcd if that is there, and one of an earlier release if OLD_ETCDPPD names it.
"""

import fcntl
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from etcd_tools import etcd_tools
from logged_in import QUICK_LOGINS, Users, auth_rows
from member import ENV, Member, check, check_equal, end, read, wait_until
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
NOBODY = 65534
FOUND = "canary-7f3a"
# The hash of "intruder" at cost 4.
FORGED = "etcdpp reset-root 1 $2a$04$abcdefghijklmnopqrstuuLMJiSHiBDai2LMPQTlc9Uublm2vCQ9i\n"


def reset(directory, password, timeout="100s", program=CTL, **more):
    command = [program, "auth", "reset-root", "--data-dir", directory, "--interactive=false", "--timeout", timeout]
    done = subprocess.run(command, input=password, capture_output=True, text=True, env=ENV, check=False, **more)
    return done.returncode, done.stdout + done.stderr


def fails(what, outcome, words):
    check(what, outcome[0] != 0 and words in outcome[1], outcome)


def logs_in(member, user, password):
    """A login can fail for an election."""
    wait_until(f"{user} logs in with {password}", lambda: Users().log_in(member, user, password))


def names_in(directory):
    return sorted(os.listdir(Path(directory, "member")))


class Audited(Members):
    def own_flags(self, name):
        return {"--audit-log": os.path.join(self.folder, "audit.log")} if name == "m1" else {}


def in_a_cluster(members):
    users, first = Users(), members.all["m1"]
    before = names_in(first.directory)
    wait_until("root is added", lambda: reset(first.directory, "lost")[0] == 0)
    wait_until("authentication is on", lambda: "header" in users.send(first, "auth/enable", {}))
    check_equal("root gets a password", reset(first.directory, FOUND), (0, "Password of root updated\n"))
    for member in members.all.values():
        logs_in(member, "root", FOUND)
        check("the old password has ended", not users.log_in(member, "root", "lost"))
    check_equal("nothing is left in the directory", names_in(first.directory), before)

    audit = Path(members.folder, "audit.log")
    wait_until("the audit log has it", lambda: any(map(is_the_reset, read(audit).splitlines(keepends=True))))
    check("no log has the password or its hash", not any(it in read(audit) + first.log() for it in (FOUND, "$2a$")))

    for name in ("m2", "m3"):
        members.all[name].end()
    fails("a member of etcd or a stopped one", reset(members.directory("m2"), "x"), "member")
    fails("a stopped member", reset(members.directory("m3"), "x"), "no member runs on")
    fails("without a majority", reset(first.directory, "x", "3s"), "Error: the ")
    check_equal("nothing is left then either", names_in(first.directory), before)
    first.end()
    rows = [auth_rows(SERVER, members.directory(name)) for name in members.all]
    check_equal("all members have the same users", rows[1:], rows[:1] * 2)
    check("the hash has the member's cost", b"$2a$04$".hex() in rows[0][1], rows[0])


def is_the_reset(text):
    line = json.loads(text) if text.endswith("\n") else {}
    wanted = {"user": "root", "method": "/etcdserverpb.Auth/UserChangePassword", "result": "OK"}
    return wanted.items() <= line.items() and line["address"].startswith("file:") and "root" in str(line["arguments"])


def without_password_or_role(member):
    users = Users()
    users.must(member, "auth/user/add", {"name": "root", "options": {"no_password": True}})
    check_equal("a root without password and role", reset(member.directory, "a"), (0, "Password of root updated\n"))
    users.must(member, "auth/enable", {})
    users.passwords["root"] = "a"
    users.must(member, "auth/disable", {})

    users = Users()
    users.must(member, "auth/user/delete", {"name": "root"})
    users.must(member, "auth/user/add", {"name": "root", "options": {"no_password": True}})
    users.must(member, "auth/user/grant", {"user": "root", "role": "root"})
    users.must(member, "auth/enable", {})
    code, said = reset(member.directory, "b")
    check("a root of certificates gets a deputy", code == 0 and "Log in as root-rescue" in said, said)
    users.passwords["root-rescue"] = "b"
    check("who may do everything", users.must(member, "auth/status", {}, "root-rescue")["enabled"])


def offer(member, path, locked=True, mode=0o600, owner=-1):
    """Puts a request into a file that is beside the member's, and waits for the member's warning about it."""
    warnings = member.log().count("ignored and removed a request")
    target = Path(member.directory, "member/reset-root")
    with open(target.with_name("prepared"), "w") as file:
        file.write(FORGED)
        file.flush()
        os.chmod(file.name, mode)
        os.chown(file.name, owner, -1)
        if locked:
            fcntl.lockf(file, fcntl.LOCK_EX)
        path(file.name, target)
        wait_until("the member ignores it", lambda: member.log().count("ignored and removed a request") > warnings)
        check_equal("and writes nothing into it", os.fstat(file.fileno()).st_size, len(FORGED))
    check("and removes it", not os.path.lexists(target))
    target.with_name("prepared").unlink(missing_ok=True)


def untrusted_requests(member):
    offer(member, os.rename, locked=False)  # as from a backup, or after a kill
    offer(member, os.rename, mode=0o666)
    offer(member, os.symlink)
    offer(member, os.link)
    if os.geteuid() == 0:
        offer(member, os.rename, owner=NOBODY - 1)
    check("none has had an effect", not Users().log_in(member, "root-rescue", "intruder"))
    fails("an empty password", reset(member.directory, ""), "empty password")
    fails("a long password", reset(member.directory, "x" * 73), "72")
    fails("another directory", reset(os.path.dirname(member.directory), "x"), "is not the data directory")


def as_nobody():
    os.setgid(NOBODY)
    os.setuid(NOBODY)


def alone(folder):
    """The path is too long for a socket. If this test runs as root, the member does not."""
    directory, server, ctl, preexec = Path(folder, "long" * 40, "m1.etcd"), SERVER, CTL, None
    directory.mkdir(parents=True, mode=0o700)
    if os.geteuid() == 0:
        # Other users may have no access to the build.
        server, ctl, preexec = shutil.copy(SERVER, folder), shutil.copy(CTL, folder), as_nobody
        os.chmod(folder, 0o755)
        os.chmod(directory.parent, 0o755)
        os.chown(directory, NOBODY, NOBODY)
    else:
        print("SKIPPED: a member of another user, because this needs root")
    with Member(CTL, server, str(directory), QUICK_LOGINS, preexec=preexec).must_be_ready() as member:
        without_password_or_role(member)
        untrusted_requests(member)
        if preexec:
            fails("another user", reset(directory, "x", program=ctl, user=NOBODY - 1), "as the member's user")
            check_equal("the member's user", reset(directory, "c", program=ctl, user=NOBODY)[0], 0)


if not etcd_tools():
    print("SKIPPED: a member of etcd, because it cannot be built without Go")
others = {"m2": f"{tools}/etcd" if (tools := etcd_tools()) else SERVER, "m3": os.environ.get("OLD_ETCDPPD", SERVER)}
with Audited(CTL, SERVER, flags=QUICK_LOGINS, servers=others) as cluster:
    in_a_cluster(cluster)
with tempfile.TemporaryDirectory(prefix="etcdpp-reset-root-") as temporary:
    alone(temporary)
end()
