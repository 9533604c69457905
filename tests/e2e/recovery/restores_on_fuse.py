#!/usr/bin/env python3
"""Restores end, and leave no working files, on a file system that renames a deleted file while it is open, as NFS does.

usage: restores_on_fuse.py <etcdppctl> <etcdppd>          (it needs root and bindfs)
"""

import os
import shutil
import subprocess

from member import check, check_equal, skip, wait_until
from small_disks import enter_namespace

if not shutil.which("bindfs") or not os.access("/dev/fuse", os.R_OK | os.W_OK):
    skip("this needs bindfs and /dev/fuse")
enter_namespace(as_root=True)

from moments import await_archived  # noqa: E402
from restoring import CTL, SHELL_ENV, at, keys_in, run, run_parts, start, succeeds  # noqa: E402


def leaves(names, *command, code=0):
    got, text = run(CTL, *command, cwd=at("share"))
    check(f"{command} exits with {code}", got == code, text)
    check_equal(f"{command} leaves only its result", os.listdir(at("share")), names)
    for name in names:
        check_equal("the result has the key", [key for key in keys_in(at("share", name)) if key], ["key"])
        found = [file for _, folders, files in os.walk(at("share", name)) for file in folders + files]
        check("it has no working files", not any("fuse_hidden" in it or it.endswith("ing") for it in found), found)
        path = at("share", name)
        wait_until("it is removed", lambda it=path: shutil.rmtree(it, ignore_errors=True) or not os.path.exists(it))


def commands():
    member = start(at("member"), {"--wal-archive": at("archive")}).must_be_ready()
    member.ctl("put", "key", "value")
    await_archived(member)
    check_equal("a snapshot is saved", member.ctl("snapshot", "save", at("saved.db"))[0], 0)
    member.end()
    succeeds("it is packed", "zstd", at("saved.db"))
    SHELL_ENV["TMPDIR"] = at("share")
    leaves([], "archive", "verify", "--offline", at("archive"))
    leaves([], "snapshot", "status", at("saved.db.zst"))
    for command in (
        ("restore", at("archive"), "--latest", "--data-dir=new"),
        ("restore", at("member"), "--to-revision=2", "--data-dir=new", "--format=etcd"),
        ("snapshot", "restore", at("saved.db"), "--data-dir=new"),
        ("snapshot", "restore", at("saved.db.zst"), "--data-dir=new"),
    ):
        leaves([], *command, "--dry-run")
        leaves([], *command, "--expect-hash=1", code=1)
        leaves(["new"], *command)
        os.mkdir(at("share", "new"))
        leaves(["new"], *command)
    leaves([], "recover", at("member"), "--output=new", "--dry-run")
    succeeds("recover", CTL, "recover", at("member"), "--output=new", cwd=at("share"))
    check_equal("it leaves only its result", os.listdir(at("share")), ["new"])


def on_fuse():
    os.mkdir(at("disk"))
    os.mkdir(at("share"))
    with subprocess.Popen(["bindfs", "-f", at("disk"), at("share")]) as fuse:
        try:
            assert wait_until("it is mounted", lambda: os.path.ismount(at("share")))
            commands()
        finally:
            fuse.terminate()


run_parts(on_fuse)
