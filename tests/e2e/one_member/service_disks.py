#!/usr/bin/env python3
"""The service's user starts after a run as root, on a file system without a size, and on an ext4 that root has filled.

usage: service_disks.py <etcdppctl> <etcdppd>

It needs root.
"""

import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from member import Member, check, check_equal, end, wait_until
from repairing import has_keys, put
from small_disks import enter_namespace

enter_namespace(as_root=True)
CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
NOBODY = 65534
SCRUBS = {"--scrub-interval": "100ms"}


def become_nobody():
    os.setgroups([])
    os.setgid(NOBODY)
    os.setuid(NOBODY)


@contextlib.contextmanager
def running(directory, flags=(), preexec=become_nobody, kill=False):
    os.chown(directory, NOBODY, NOBODY)
    member = Member(CTL, directory.parent / "etcdppd", str(directory), flags, preexec=preexec).must_be_ready()
    try:
        yield member
    finally:
        member.end(kill=kill)


def await_next_segment(directory):
    spare = directory / "member/wal/0.tmp"
    wait_until("the next segment is prepared", lambda: spare.exists() and spare.stat().st_size == 64_000_000)


def after_root(directory):
    with running(directory) as member:
        put(member, "a")
    for kill in (False, True):
        with running(directory, SCRUBS, preexec=None, kill=kill) as member:
            wait_until("root scrubs", lambda: "scrub finished" in member.log())
            await_next_segment(directory)
        with running(directory, SCRUBS) as member:
            has_keys("after root", member, ["a"])
            of_root = ["find", directory, "-user", "root"]
            wait_until("root's files are replaced", lambda c=of_root: not subprocess.run(c, capture_output=True).stdout)


def without_size(directory):
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=0", "none", directory], check=True)
    with running(directory) as member:
        put(member, "a")
    # A repair needs free space.
    (directory / "member/etcdpp/data.lmdb").write_bytes(b"no database")
    with running(directory) as member:
        has_keys("without a size", member, ["a"])


def filled_by_root(directory):
    image = directory.with_suffix(".image")
    script = 'truncate -s 400M "$0" && mkfs.ext4 -q -b 4096 -m 40 "$0" && mount -o loop "$0" "$1"'
    if subprocess.run(["sh", "-c", script, image, directory], check=False).returncode:
        print("SKIPPED: a full ext4: it cannot be made or mounted here", flush=True)
        return
    with running(directory) as member:
        put(member, "a", "b")
        await_next_segment(directory)
        subprocess.run(["fallocate", "-l", "400M", directory / "other-file"], capture_output=True, check=False)
        check_equal("the disk is full", os.statvfs(directory).f_bavail, 0)
    for key, kill in (("a", True), ("b", False)):
        with running(directory, kill=kill) as member:
            check_equal("a deletion", member.ctl("--command-timeout=60s", "del", key), (0, "1\n"))
        allocated = sum(file.stat().st_blocks * 512 for file in directory.glob("member/wal/*"))
        check("the WAL has kept both segments", allocated >= 128_000_000, allocated)


with tempfile.TemporaryDirectory() as work:
    os.chmod(work, 0o755)
    os.chmod(shutil.copy(SERVER, f"{work}/etcdppd"), 0o755)
    for part in (after_root, without_size, filled_by_root):
        place = pathlib.Path(work, part.__name__)
        place.mkdir()
        try:
            part(place)
        finally:
            if place.is_mount():
                subprocess.run(["umount", "-l", place], check=True)
end()
