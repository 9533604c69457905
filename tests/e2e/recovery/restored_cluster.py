#!/usr/bin/env python3
"""What a restore prints is true and runs: all members get one state, and start. Nothing of others is removed.

usage: restored_cluster.py <etcdppctl> <etcdppd>          (mvccdump is expected beside etcdppd)
"""

import glob
import hashlib
import json
import os
import re
import shutil
import subprocess
import urllib.request

from folders import contents
from member import check, check_equal, free_port, read, wait_until
from moments import await_archived
from restoring import (
    CTL,
    PATIENCE,
    SHELL_ENV,
    WORK,
    at,
    dump,
    keys_in,
    printed,
    processes,
    run,
    run_parts,
    save_member,
    serves_keys,
    start,
    succeeds,
    write,
)

PEERS = {name: f"http://127.0.0.1:{free_port()}" for name in ("m1", "m2", "m3")}
CLUSTER = ",".join(f"{name}={url}" for name, url in PEERS.items())
FIRST = ("--name", "m1", "--initial-cluster", CLUSTER, "--initial-advertise-peer-urls", PEERS["m1"])
AWKWARD = "Ann's récupéré $HOME"


def paste_start_commands(commands):
    """Only the client ports are moved. Returns them."""
    ports = []
    for command in commands:
        port = re.search(r"--listen-client-urls \S+(:\d+) ", command)[1]
        ports.append((port, free_port()))
        with open(at(f"pasted-{ports[-1][1]}.log"), "wb") as log:
            moved = "exec " + command.replace(f"{port} ", f":{ports[-1][1]} ")
            processes.append(subprocess.Popen(["sh", "-c", moved], cwd=WORK, env=SHELL_ENV, stdout=log, stderr=log))
    check_equal("members on one machine get different client ports", len(dict(ports)), len(commands))
    return [port for _, port in ports]


def one_state_for_all():
    """The old member goes on between the restores, and its last entries have changed no key."""
    old = start(at("old"), {"--wal-archive": at("archive")}).must_be_ready()
    old.ctl("put", "wanted", "value")
    old.ctl("lease", "grant", "5000")
    await_archived(old)
    restore = (CTL, "restore", "archive", "old", "--data-dir", f"{AWKWARD}/m1", *FIRST)
    code, text = run(*restore, "--to-time", "0s", "--bump-revision", "100", "--mark-compacted")
    check("a duration is refused for a cluster", code == 1 and not os.path.exists(at(AWKWARD)), text)
    text = succeeds("the command with the fixed time runs", "sh", "-c", printed(text, "etcdppctl")[0])
    starts, others = printed(text, "etcdppd"), printed(text, "etcdppctl")
    check_equal("there is a command for each other member", len(others), 2)
    for number, command in enumerate(others):
        old.ctl("lease", "grant", "6000")
        old.ctl("put", "later", str(number))
        if number == 1:
            old.end()
        starts += printed(succeeds("the command for another member runs", "sh", "-c", command), "etcdppd")
    for name in PEERS:
        directory = at(AWKWARD, name)
        state = keys_in(directory), [lease["ttl"] for lease in dump("leases", directory)]
        check_equal(f"{name} has the state", state, (["wanted"], [5000]))
    for port in paste_start_commands(starts):
        get = (CTL, "--endpoints", f"127.0.0.1:{port}", "get", "wanted", "--print-value-only")
        log = at(f"pasted-{port}.log")
        wait_until(
            "the member serves", lambda get=get: run(*get) == (0, "value\n"), PATIENCE, lambda log=log: read(log)
        )
    code, text = run("sh", "-c", starts[0].replace("/m1", "/wrong").replace(PEERS["m1"], "http://127.0.0.1:1"))
    check("in a wrong directory, a start command serves no empty cluster", code != 0, text)
    code, text = run(CTL, "restore", "old", "--to-revision", "2", "--to-index", "1", "--data-dir", "never")
    check("an entry with another revision is refused", code == 1 and "would differ" in text, text)


def same_snapshot_for_all():
    save_member("first")
    save_member("second", ("a", "c"))
    shutil.copy(at("first.db"), at("nightly.db"))
    text = succeeds("restore", CTL, "snapshot", "restore", "nightly.db", "--data-dir", "data", *FIRST)
    others = printed(text, "etcdppctl")
    succeeds("the command for another member runs", "sh", "-c", others[0])
    check_equal("its directory is beside the first one", keys_in(at("data-m2")), ["a", "b"])
    shutil.copy(at("second.db"), at("nightly.db"))
    code, text = run("sh", "-c", others[1])
    check("a file that has changed since is refused", code == 1 and "would differ from the others" in text, text)
    check("and leaves nothing", not glob.glob(at("data-m3*")))


def same_rows_after_a_compaction():
    """A compaction deletes its rows in slices. How far it has come must not depend on the machine."""
    member = start(at("compacted")).must_be_ready()
    for _ in range(40):
        puts = [{"requestPut": {"key": f"{n:04}", "value": ""}} for n in range(100)]
        member.call("/v3/kv/txn", {"success": puts})
    member.ctl("compaction", "41")
    member.ctl("put", "after", "value")
    member.end()
    succeeds("restore", CTL, "restore", "compacted/member/wal", "--to-revision", "42", "--data-dir", "compact")
    check_equal("the compaction is complete", dump("meta", at("compact"))[0]["rows"]["key"], 101)


def resumed_compaction():
    flags = ("--data-dir", "bumped", "--bump-revision", "100", "--mark-compacted")
    succeeds("restore", CTL, "snapshot", "restore", "first.db", *flags)
    member = start(at("bumped")).must_be_ready()
    wait_until("its end is logged", lambda: "finished scheduled compaction" in member.log(), PATIENCE, member.log)
    lines = {line["msg"]: line for line in map(json.loads, member.log().splitlines())}
    check_equal("its beginning is logged", lines["resume scheduled compaction"]["scheduled-compact-revision"], 103)
    metrics = urllib.request.urlopen(f"http://127.0.0.1:{member.port}/metrics", timeout=PATIENCE).read().decode()
    check("it is counted", "db_compaction_total_duration_milliseconds_count 1\n" in metrics)
    member.end()
    log = serves_keys("after the compaction", at("bumped"), "ab").log()
    check("it is not resumed again", "restored last compact revision" in log and "resume scheduled" not in log, log)


def words_of_etcdutl():
    os.symlink(CTL, at("etcdutl"))
    restore = (at("etcdutl"), "snapshot", "restore")
    text = succeeds("restore", *restore, "first.db", "--data-dir", "utl", *FIRST)
    messages = re.findall(r"^\S+Z\tinfo\t([a-z ]+)\t\{", text, re.MULTILINE)
    check_equal("its log", messages, ["restoring snapshot", *["added member"] * 3, "restored snapshot"])
    check(
        "defrag", "finished defragmenting directory" in succeeds("defrag", at("etcdutl"), "defrag", "--data-dir", "utl")
    )
    with open(at("first.db"), "rb") as file:
        database = file.read()[:-32]
    for name, trailer in {"wrong.db": bytes(32), "bare.db": b""}.items():
        with open(at(name), "wb") as file:
            file.write(database + trailer)
    zeros, digest = (" ".join(map(str, part)) for part in (bytes(32), hashlib.sha256(database).digest()))
    for arguments, words in {
        ("wrong.db",): f"expected sha256 [{zeros}], got [{digest}]",
        ("bare.db",): "snapshot missing hash but --skip-hash-check=false",
        ("none.db",): "open none.db: no such file or directory",
        ("first.db", "--data-dir", "utl"): 'data-dir "utl" not empty or could not be read',
        ("first.db", "--wal-dir", "utl"): 'wal-dir "utl" exists',
        ("first.db", "--mark-compacted"): "--mark-compacted required if --revision-bump > 0",
        (): "snapshot restore requires exactly one argument",
    }.items():
        code, text = run(*restore, *arguments)
        check(words, code != 0 and f"Error: {words}" in text, text)


def files_of_others():
    """Each command finds somebody's file under every name that it would like to use."""
    shared = at("shared")
    for name in ("saved.db.part", "new.recovering/file", "past.replaying/work/file", "log.tmp/file", "try.trying/file"):
        write(f"{shared}/{name}")
    # A killed command has left these, and the operator has found a use for them.
    write(f"{shared}/left.replaying/scratch.lock", "")
    shutil.copytree(at("first"), f"{shared}/left.replaying/work")
    write(f"{shared}/half.restoring/restore.lock", "")
    os.mkdir(f"{shared}/half.restoring/member")
    shutil.copy(at("first.db"), f"{shared}/half.restoring/member/db")
    succeeds("restore", CTL, "snapshot", "restore", "first.db", "--data-dir", f"{shared}/own")
    for name in ("db.converted", "db.part", "db.migrated", "db.migrated.part", "db.tmp.defragmented", "tmp-copy.db"):
        write(f"{shared}/own/member/snap/{name}")
    write(f"{shared}/own/member/etcdpp/received-0000000000000009.lmdb.copy")
    before = {path: digest for path, digest in contents(shared).items() if "/own/" not in path}
    member = start(f"{shared}/own").must_be_ready()
    check_equal("snapshot save", member.ctl("snapshot", "save", f"{shared}/saved.db")[0], 0)
    os.mkfifo(at("pipe"))
    check(
        "a pipe is not replaced", member.ctl("snapshot", "save", at("pipe"))[0] != 0 and not os.path.isfile(at("pipe"))
    )
    member.end()
    for command in (
        ("recover", "../first", "--output", "new"),
        ("restore", "../first", "--to-revision", "2", "--data-dir", "past", "--wal-dir", "log"),
        ("restore", "left.replaying/work", "--to-revision", "2", "--data-dir", "left"),
        ("snapshot", "restore", "saved.db", "--data-dir", "try", "--dry-run"),
        ("migrate", "--to-etcd", "own"),
        ("migrate", "--data-dir", "own", "--target-version", "3.6"),
        ("defrag", "--data-dir", "own"),
    ):
        succeeds(" ".join(command), CTL, *command, cwd=shared)
    code, text = run(CTL, "snapshot", "restore", "half.restoring/member/db", "--data-dir", "half", cwd=shared)
    check("a leftover that has the snapshot is not removed", code == 1 and "move it away" in text, text)
    after = contents(shared)
    check_equal("all files are as they were", {path: after.get(path, "gone") for path in before}, before)
    theirs = after[f"{shared}/saved.db.part"]
    check_equal(
        "also in the data directory", sum(digest == theirs for path, digest in after.items() if "/own/" in path), 7
    )
    added = {name for name in os.listdir(shared) if f"{shared}/{name}" not in before}
    check_equal("only the results are new", added, {"saved.db", "new", "past", "log", "left"})


run_parts(
    one_state_for_all,
    same_snapshot_for_all,
    same_rows_after_a_compaction,
    resumed_compaction,
    words_of_etcdutl,
    files_of_others,
)
