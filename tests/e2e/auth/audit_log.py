#!/usr/bin/env python3
"""--audit-log: which calls get a line, what it says, its rotation, and that no file holds up a request.

usage: audit_log.py <etcdppctl> <etcdppd>
"""

import glob
import gzip
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

from certificates import client_context, ctl_flags
from logged_in import QUICK_LOGINS, Users
from member import ENV, Member, check, check_equal, encoded, end, read, wait_until
from members import metric
from tls_members import TlsMembers

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
SECRET = "canary-7f3a"
DROPPED = "etcdpp_audit_dropped_lines_total"
MANUAL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../docs/operations/security.md")
ROTATIONS = 12


class Audited:
    """A member with mutual TLS, and the lines of its audit log."""

    def __init__(self, members, path):
        self.members, self.member, self.path = members, members.all["m1"], path
        self.users = Users(members.context)
        self.seen = 0

    def ctl(self, *arguments, identity=None, stdin=b""):
        access = ctl_flags(self.members.ca, identity or self.members.client)
        command = [CTL, "--endpoints", f"https://127.0.0.1:{self.member.port}", *access, *arguments]
        return subprocess.run(command, input=stdin, capture_output=True, env=ENV, timeout=60).stdout.decode()

    def expect(self, what, *wanted):
        """The next lines have these fields. Returns the last one."""
        wait_until(what, lambda: read(self.path).count("\n") >= self.seen + len(wanted), 60, lambda: read(self.path))
        lines = [json.loads(line) for line in read(self.path).splitlines()[self.seen : self.seen + len(wanted)]]
        self.seen += len(wanted)
        for line in lines:
            line["method"] = line["method"].rpartition("/")[2]
        check_equal(
            what, [{name: line.get(name) for name in w} for line, w in zip(lines, wanted, strict=False)], list(wanted)
        )
        return lines[-1]


def writes(log):
    log.ctl("get", "a")
    log.ctl("endpoint", "health")
    log.ctl("txn", stdin=b"\nget a\n\n\n")
    log.ctl("put", "a", SECRET)
    put = {"method": "Put", "user": "", "cn": "client", "result": "OK"}
    line = log.expect("a put, and no read before it", put | {"keys": [{"op": "put", "key": "a"}], "revision": 2})
    check("its address and time", line["address"].startswith("127.0.0.1:") and line["time"].endswith("Z"), line)

    hostile = '"}\n{"user":"root\x1b'
    log.users.put(log.member, None, hostile, SECRET)
    log.expect("JSON, with a hostile key", put | {"keys": [{"op": "put", "key": hostile}], "revision": 3})
    log.ctl("txn", stdin=f'value("a") = "{SECRET}"\n\ndel b\n\n\n'.encode())
    keys = [{"op": "compare", "key": "a"}, {"op": "delete", "key": "b", "branch": "success"}]
    log.expect("a transaction", {"method": "Txn", "keys": keys, "succeeded": True})
    lease = log.ctl("lease", "grant", "600").split()[1].lstrip("0")
    log.expect("a lease", {"method": "LeaseGrant", "lease": lease, "arguments": {"TTL": 600}})
    held = log.users.must(log.member, "lock/lock", {"name": encoded("l"), "lease": int(lease, 16)})
    log.users.must(log.member, "lock/unlock", {"key": held["key"]})
    log.expect("a lock", {"method": "Lock", "revision": 4}, {"method": "Unlock", "revision": 5})

    for n in range(3):
        log.ctl("put", f"long/{n}", stdin=SECRET.encode() * 60_000)
    log.ctl("del", "long/", "--prefix", "--prev-kv")
    log.expect("a long answer", put, put, put, {"method": "DeleteRange", "revision": 9, "result": "OK"})


def passwords_in_urls(log):
    urls = [f"http://ann:{SECRET}@127.0.0.1:1", f"ann:1/{SECRET}@h", f"http://127.0.0.1:1?password={SECRET}"]
    shown = {"peerURLs": ["http://ann:***@127.0.0.1:1", "ann:***@h", "http://127.0.0.1:1?***"]}
    for path, method in (("add", "MemberAdd"), ("update", "MemberUpdate")):
        log.users.send(log.member, f"cluster/member/{path}", {"peerURLs": urls})
        log.expect("peer URLs", {"method": method, "arguments": shown})
    log.ctl("del", f"services/{urls[0]}/a")
    log.expect("a key", {"keys": [{"op": "delete", "key": "services/http://ann:***@127.0.0.1:1/a"}]})
    log.users.log_in(log.member, urls[0], "")
    log.expect("a name", {"user": "http://ann:***@127.0.0.1:1"})


def users(log):
    log.ctl("user", "add", f"root:{SECRET}")
    log.ctl("user", "grant-role", "root", "root")
    log.ctl("auth", "enable")
    log.expect(
        "administration",
        {"method": "UserAdd", "arguments": {"name": "root"}},
        {"method": "UserGrantRole", "arguments": {"role": "root", "user": "root"}},
        {"method": "AuthEnable"},
    )
    # With authentication, the gateway refuses a certificate that has a common name.
    log.users = Users(client_context(log.members.ca, log.members.ca.issue("nameless", subject="/O=shop")))
    log.users.log_in(log.member, "root", SECRET + "-wrong")
    log.expect("a failed login", {"method": "Authenticate", "user": "root", "result": "InvalidArgument"})
    token = log.users.log_in(log.member, "root", SECRET)
    log.users.send(log.member, "kv/range", {"key": encoded("a")}, token)
    log.users.send(log.member, "kv/compaction", {"revision": 3}, token)
    log.expect(
        "a login, and what the user does",
        {"method": "Authenticate", "user": "root", "result": "OK"},
        {"method": "Compact", "user": "root", "arguments": {"revision": 3}},
    )
    log.users.send(log.member, "kv/range", {"key": encoded("a")}, SECRET + ".1")
    log.expect("a bad token", {"method": "Range", "user": "", "result": "Unauthenticated"})
    denied = {"user": "client", "cn": "client", "result": "PermissionDenied"}
    for command, method in (("get", "Range"), ("watch", "Watch"), ("del", "DeleteRange")):
        log.ctl(command, "a")
        line = log.expect(f"a refused {command}", denied | {"method": method})
        check_equal("its key", line["keys"][0]["key"], "a")
    text = read(log.path)
    check("no value, password or token", not any(word in text for word in (SECRET, encoded(SECRET)[:12], token)), text)
    check("nor in the member's log", SECRET not in log.member.log(), log.member.log())


def rotation(log):
    os.rename(log.path, log.path + ".1")
    log.ctl("put", "b", "1")
    wait_until("a new file after a rotation", lambda: os.path.exists(log.path) and '"key":"b"' in read(log.path), 60)
    log.ctl("put", "c", "1")
    log.member.end()
    check("the last line before a stop", '"key":"c"' in read(log.path), read(log.path))


def rotation_by_the_manual(folder):
    """logrotate runs again and again during writes. Its settings are those of security.md."""
    if not (logrotate := shutil.which("logrotate", path=os.environ["PATH"] + ":/usr/sbin")):
        print("SKIPPED: the rotation by logrotate, which is not installed")
        return
    path, settings = os.path.join(folder, "rotated.log"), os.path.join(folder, "logrotate.conf")
    rules = re.search(r"^/var/log/etcd/audit.log (\{.*?^\})", read(MANUAL), re.M | re.S)[1]
    with open(os.open(settings, os.O_WRONLY | os.O_CREAT, 0o600), "w") as out:
        out.write(f"{path} {rules}\n")
    member = Member(CTL, SERVER, f"{folder}/rotated.etcd", {"--audit-log": path}).must_be_ready()
    rotated, revisions = threading.Event(), []

    def write():
        while not rotated.is_set():
            revisions.append(int(member.call("/v3/kv/put", {"key": encoded("k")})["header"]["revision"]))

    with ThreadPoolExecutor() as pool:
        writers = [pool.submit(write) for _ in range(2)]
        try:
            for _ in range(ROTATIONS):
                wait_until("the file has lines", lambda: os.path.exists(path) and os.path.getsize(path), 60)
                subprocess.run([logrotate, "--force", "--state", f"{folder}/state", settings], check=True, timeout=60)
        finally:
            rotated.set()
            failures = [writer.exception() for writer in writers]
            member.end()
    check_equal("all writes were answered", failures, [None, None])
    lines = []
    for name in glob.glob(path + "*"):
        with (gzip.open if name.endswith(".gz") else open)(name, "rt") as file:
            lines += [json.loads(line).get("revision") for line in file]
    check_equal("there is a file for each rotation", len(glob.glob(path + ".*")), ROTATIONS)
    check("each write has one line", sorted(lines) == sorted(revisions), (len(lines), len(revisions)))


def bad_files(folder):
    pipe = os.path.join(folder, "pipe")
    os.mkfifo(pipe)
    for name, path in (("full", "/dev/full"), ("pipe", pipe)):
        member = Member(CTL, SERVER, os.path.join(folder, f"{name}.etcd"), {"--audit-log": path}).must_be_ready()
        try:
            check_equal(f"{name}: a put is answered", member.ctl("put", "a", "1"), (0, "OK\n"))
            wait_until(f"{name}: its line is counted", lambda member=member: metric(member, DROPPED) == 1, 60)
            check(f"{name}: the log says so", "the audit log cannot be written" in member.log(), member.log())
        finally:
            member.end()
    member = Member(CTL, SERVER, os.path.join(folder, "none.etcd"), {"--audit-log": f"{folder}/absent/audit.log"})
    check("a file that cannot be made ends the start", not member.ready and "--audit-log" in member.log(), member.log())
    member.end(kill=True)


def passwords_in_settings(folder):
    url = f"http://ann:{SECRET}@127.0.0.1:1"
    for words, variables in (
        ([f"--listen-client-urls={url}"], {}),
        (["--initial-cluster", f"default={url}"], {"ETCD_ROOT_PASSWORD": SECRET}),
        ([], {"ETCD_ADVERTISE_CLIENT_URLS": url}),
        (["grpc-proxy", "start", f"--endpoints={url}"], {}),
        (["gateway", "start", f"--endpoints={url}"], {}),
    ):
        done = subprocess.run([SERVER, *words], capture_output=True, env=ENV | variables, cwd=folder, timeout=60)
        said = (done.stdout + done.stderr).decode()
        check(f"{words} {variables}", done.returncode != 0 and "ann:***@" in said and SECRET not in said, said)


def main():
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "audit.log")
        with TlsMembers(CTL, SERVER, 1, QUICK_LOGINS | {"--audit-log": path}) as members:
            log = Audited(members, path)
            writes(log)
            passwords_in_urls(log)
            users(log)
            rotation(log)
        rotation_by_the_manual(folder)
        bad_files(folder)
        passwords_in_settings(folder)
    end()


main()
