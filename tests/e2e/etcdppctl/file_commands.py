#!/usr/bin/env python3
"""The commands of etcdutl that work on files without a running member: hashkv and defrag, and the names etcdctl and etcdutl.

usage: file_commands.py <etcdppctl> <etcdppd>

With the real etcdutl, its hashes and outputs of the same snapshot are compared with ours.
"""

import json
import os
import shutil
import subprocess
import sys

from etcd_tools import etcd_tools
from folders import work_folder
from member import ENV, Member, check, check_equal, end

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WORK = work_folder()
DATA = os.path.join(WORK, "m1.etcd")
SNAPSHOT = os.path.join(WORK, "saved.db")


def run(program, *arguments):
    done = subprocess.run([program, *arguments], capture_output=True, env=ENV, timeout=120, text=True)
    return done.returncode, done.stdout, done.stderr


def hash_of(member):
    answer = json.loads(member.ctl("endpoint", "hashkv", "-w", "json")[1])[0]["HashKV"]
    return {"hash": answer["hash"], "hashRevision": answer["hash_revision"], "compactRevision": answer.get("compact_revision", 0)}


def fill(member):
    for n in range(40):
        code, text = member.ctl("put", f"large{n}", stdin=b"v" * 1_000_000)
        check("a large value", code == 0, text)
    member.ctl("del", "--prefix", "large")
    for n in range(20):
        member.ctl("put", f"key{n % 7}", f"value{n}")
    member.ctl("compaction", "50", "--physical")
    member.ctl("put", "last", "value")


def size_of(member):
    return json.loads(member.ctl("endpoint", "status", "-w", "json")[1])[0]["Status"]["dbSize"]


def names():
    """The program is what it is called."""
    for name, version in (("etcdctl", "etcdctl"), ("etcdutl", "etcdutl")):
        link = os.path.join(WORK, name)
        os.symlink(CTL, link)
        code, out, _ = run(link, "version")
        check(f"{name} version", code == 0 and out.startswith(f"{version} version: 3.7."), out)
        code, out, _ = run(link, "completion", "bash")
        check(f"{name} completion", code == 0 and f"complete -o default -F _{name} {name}\n" in out, out)
    link = os.path.join(WORK, "etcdutl")
    check_equal("etcdutl has no put", run(link, "put", "a", "b"), (1, "", "Error: unknown command \"put\" for \"etcdutl\"\nRun 'etcdutl --help' for usage.\n"))
    check_equal("etcdutl --timeout before the command", run(link, "--timeout", "5s", "hashkv", SNAPSHOT), run(CTL, "hashkv", SNAPSHOT))
    code, _, err = run(link, "defrag")
    check("etcdutl defrag needs a directory", code == 1 and err.startswith("Error: required flag(s) \"data-dir\" not set\nUsage:\n"), err)
    code, out, _ = run(link, "snapshot", "status", SNAPSHOT)
    check("etcdutl snapshot status", code == 0 and out.count(",") == 4, out)


def compare(etcdutl, current):
    lines = [["-w", form] for form in ("simple", "json", "fields", "table", "protobuf", "bogus")]
    lines += [["--rev", str(revision)] for revision in (-1, 1, 45, 50, 51, current, current + 1)]
    for flags in lines:
        copy = os.path.join(WORK, "copy.db")  # etcdutl writes to it
        shutil.copy(SNAPSHOT, copy)
        check_equal(f"hashkv {' '.join(flags)}: as etcdutl", run(CTL, "hashkv", SNAPSHOT, *flags), run(etcdutl, "hashkv", copy, *flags))
    for arguments in ([], [SNAPSHOT, SNAPSHOT], [os.path.join(WORK, "nosuch")]):
        check_equal(f"hashkv with {len(arguments)} arguments: exit code", run(CTL, "hashkv", *arguments)[0], run(etcdutl, "hashkv", *arguments)[0])


def defragment_for_etcd(etcd):
    """The real etcd goes on with a database that we have defragmented."""
    data = os.path.join(WORK, "etcd")
    member = Member(CTL, etcd, data).must_be_ready()
    try:
        for n in range(20):
            member.ctl("put", f"key{n % 2}", stdin=b"v" * 100_000)
        member.ctl("compaction", "--physical", "20")
        hashed, size = hash_of(member), size_of(member)
        code, _, err = run(CTL, "defrag", "--data-dir", data)
        check("a running etcd keeps its database", code == 1 and "in use by another process" in err, (code, err))
        member.end()
        if os.geteuid() == 0:
            os.chown(f"{data}/member", 1234, 1234)
        code, _, err = run(CTL, "defrag", "--data-dir", data)
        check("defrag of a directory of etcd", code == 0 and err.startswith("Defragmented "), (code, err))
        check_equal("the new file belongs to the owner of the directory", os.stat(f"{data}/member/snap/db").st_uid, os.stat(f"{data}/member").st_uid)
        member = Member(CTL, etcd, data).must_be_ready()
        check_equal("etcd has the same keys", hash_of(member), hashed)
        check("and a much smaller database", size_of(member) < size / 2, (size_of(member), size))
    finally:
        member.end(kill=True)


def main():
    member = Member(CTL, SERVER, DATA).must_be_ready()
    try:
        fill(member)
        check_equal("a snapshot", member.ctl("snapshot", "save", SNAPSHOT)[0], 0)
        hashed, size = hash_of(member), size_of(member)
        code, out, err = run(CTL, "hashkv", SNAPSHOT, "-w", "json")
        check_equal("hashkv of the snapshot is that of the member", json.loads(out or "null"), hashed)
        names()
        if tools := etcd_tools():
            compare(os.path.join(tools, "etcdutl"), hashed["hashRevision"])
            defragment_for_etcd(os.path.join(tools, "etcd"))
        else:
            print("SKIPPED: the comparison with etcdutl, because it cannot be built without Go", flush=True)

        code, out, err = run(CTL, "defrag", "--data-dir", DATA)
        check("a running member keeps its database", code == 1 and "in use by another process" in err, (code, out, err))
        member.end()
        check_equal("hashkv of the data directory", json.loads(run(CTL, "hashkv", DATA, "-w", "json")[1] or "null"), hashed)
        code, out, err = run(CTL, "defrag", "--data-dir", DATA)
        check("defrag --data-dir", code == 0 and err.startswith("Defragmented "), (code, out, err))
        print(err, flush=True)
        member = Member(CTL, SERVER, DATA).must_be_ready()
        check_equal("the member has the same keys", hash_of(member), hashed)
        check("and a smaller database", size_of(member) < size, (size_of(member), size))
        code, out, err = run(CTL, "defrag", "--data-dir", os.path.join(WORK, "nosuch"))
        check("a directory that is not there", code == 1 and err.startswith("Error: Failed to defragment etcd data["), err)
        check("is not created", not os.path.exists(os.path.join(WORK, "nosuch")))
    finally:
        member.end(kill=True)
    end()


main()
