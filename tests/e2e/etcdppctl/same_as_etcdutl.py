#!/usr/bin/env python3
"""etcdppctl is etcdutl 3.7.5: each command line has the same standard output, exit code and complaints.

usage: same_as_etcdutl.py <etcdppctl> <etcdppd> [--show]

The real etcdutl and ours, called etcdutl, run each line on the same files: snapshots of a real etcd and of etcdppd, whole and damaged.
DATA is the directory of a stopped member, of etcd for etcdutl and of etcdppd for ours. `migrate` belongs to another test. --show prints
the standard errors that differ in their wording.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

from answers import Answer, complaints, same_output
from etcd_tools import etcd_tools
from etcdctl_lines import FORMATS, combined, split
from member import ENV, Member, check, end, skip

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
SHOW = "--show" in sys.argv
FILES = ("good.db", "nosuch.db", "empty.db", "small.db", "text.db", "nohash.db", "wronghash.db", "folder")

LINES = [
    *combined(["snapshot status"], FILES),
    *combined(["snapshot status good.db -w"], [*FORMATS, "bogus"]),
    *combined(["hashkv"], FILES),
    *combined(["hashkv good.db -w"], [*FORMATS, "bogus"]),
    *combined(["hashkv good.db --rev"], ["-1", "0", "1", "3", "4", "6", "9", "10", "x"]),
    *combined(["snapshot restore"], FILES, ["--data-dir new"]),
    *combined(["snapshot restore"], ["nohash.db", "wronghash.db"], ["--data-dir new --skip-hash-check"]),
    *combined(["snapshot restore good.db --data-dir new"], [
        "--name m1", "--initial-cluster m1=http://127.0.0.1:1", "--name m1 --initial-cluster m1=http://127.0.0.1:1 --initial-advertise-peer-urls http://127.0.0.1:1",
        "--name m1 --initial-cluster m1=http://127.0.0.1:1,m2=http://127.0.0.1:2 --initial-advertise-peer-urls http://127.0.0.1:1 --initial-cluster-token t",
        "--name m1 --initial-cluster m1=http://127.0.0.1:1 --initial-advertise-peer-urls http://127.0.0.1:2", "--initial-cluster nonsense", "--initial-advertise-peer-urls nonsense",
        "--wal-dir new-log", "--wal-dir folder", "--bump-revision 100", "--mark-compacted", "--bump-revision 100 --mark-compacted", "--bump-revision x --mark-compacted",
        "--bump-revision -1", "--skip-hash-check", "--initial-memory-map-size 1000000", "--initial-memory-map-size x", "--nosuch", "-w json", "-w bogus"]),
    *split("""
snapshot
snapshot nosuch
snapshot status
snapshot status good.db good.db
snapshot status good.db --nosuch
snapshot status good.db --timeout 1s
--timeout 1s snapshot status good.db
snapshot status good.db --timeout x
snapshot restore
snapshot restore good.db good.db
snapshot restore good.db
snapshot restore good.db --data-dir full
snapshot restore good.db --data-dir empty
snapshot restore good.db --data-dir good.db
snapshot save new.db
hashkv
hashkv good.db good.db
hashkv good.db --nosuch
defrag
defrag --data-dir
defrag --data-dir nosuch
defrag --data-dir DATA
defrag --data-dir DATA extra
defrag --data-dir DATA --nosuch
version
version extra
version -w json
completion
completion nosuch
completion bash
completion zsh
completion fish
help
help nosuch
help snapshot restore
snapshot --help
snapshot status --help
snapshot restore --help
hashkv --help
defrag --help
completion --help
--help
-h
--nosuch
nosuch
get a
snap stat good.db
backup
""")]

# Lines on which we differ on purpose, and why. We must fail, and say so.
MEANT = {
    "hashkv empty.db": "etcdutl makes a new database of the file",
    "hashkv small.db": "etcdutl panics",
    "hashkv text.db": "as above",
    "hashkv folder": "as above",
}


def same(line, got, expected):
    if line in MEANT:
        return (got.code, got.out, complaints(got.err)) == (1, "", {"Error:"})
    return got.code == expected.code and same_output(got.out, expected.out) and complaints(got.err) == complaints(expected.err)


def write(path, data):
    with open(path, "wb") as file:
        file.write(data)


def make_files(folder, snapshot):
    """The files that the lines name. Each line gets new ones, because etcdutl also changes files that it only reads."""
    shutil.rmtree(folder, ignore_errors=True)
    for name in ("folder", "empty", "full"):
        os.makedirs(os.path.join(folder, name))
    with open(snapshot, "rb") as file:
        whole = file.read()
    write(os.path.join(folder, "full", "file"), b"")
    for name, data in {"good.db": whole, "empty.db": b"", "small.db": whole[:4096], "text.db": b"This is no database.\n" * 3000, "nohash.db": whole[:-32],
                       "wronghash.db": whole[:-32] + bytes(32)}.items():
        write(os.path.join(folder, name), data)


def fill(server, folder):
    """A snapshot, and the directory of the member that has saved it."""
    data, snapshot = os.path.join(folder, "m1.etcd"), os.path.join(folder, "saved.db")
    member = Member(CTL, server, data).must_be_ready()
    try:
        for arguments in (("put", "a", "1"), ("put", "a", "2"), ("put", "b", "3"), ("del", "a"), ("compaction", "3"), ("put", "c", "4"), ("put", "d", "5"), ("snapshot", "save", snapshot)):
            check(" ".join(arguments), member.ctl(*arguments)[0] == 0)
    finally:
        member.end()
    return data, snapshot


def run(program, line, folder, data, snapshot):
    make_files(folder, snapshot)
    try:
        done = subprocess.run([program, *shlex.split(line.replace("DATA", data))], cwd=folder, capture_output=True, env=ENV, timeout=60, stdin=subprocess.DEVNULL)
    except subprocess.TimeoutExpired:
        return Answer("hangs", "", "")
    return Answer(done.returncode, done.stdout.decode(errors="backslashreplace"), done.stderr.decode(errors="backslashreplace"))


def main():
    tools = etcd_tools()
    if not tools:
        skip("the comparison with etcdutl, because it cannot be built without Go")
    work = tempfile.mkdtemp(prefix="same-as-etcdutl-")
    ours = os.path.join(work, "etcdutl")
    try:
        os.symlink(CTL, ours)
        sources = {}
        for name, server in (("etcd", os.path.join(tools, "etcd")), ("etcdppd", SERVER)):
            os.makedirs(os.path.join(work, name))
            sources[name] = fill(server, os.path.join(work, name))
        for name, (_, snapshot) in sources.items():
            for line in LINES:
                expected = run(os.path.join(tools, "etcdutl"), line, os.path.join(work, "files"), sources["etcd"][0], snapshot)
                created = os.path.isdir(os.path.join(work, "files", "new", "member"))
                got = run(ours, line, os.path.join(work, "files"), sources["etcdppd"][0], snapshot)
                what = f"{line}: with the snapshot of {name}"
                check(what, same(line, got, expected), f"got:  {got}\n  want: {expected}")
                if expected.code == 0 and got.code == 0:
                    check(f"{what}: the same directory is created", created == os.path.isdir(os.path.join(work, "files", "new", "member")))
                if SHOW and got.err != expected.err:
                    print(f"{what}\n  got:  {got.err!r}\n  want: {expected.err!r}", flush=True)
    finally:
        shutil.rmtree(work, ignore_errors=True)
    print(f"{len(set(LINES))} different command lines", flush=True)


main()
end()
