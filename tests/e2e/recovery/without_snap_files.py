#!/usr/bin/env python3
"""A takeover and the offline tools work on a directory of etcd that has snapshot markers, but no .snap files."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from etcd_tools import etcd_tools
from member import ENV, Member, check, check_equal, encoded, end, skip, wait_until

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
TOOLS = etcd_tools() or skip("there is no real etcd to write a directory")
CLUSTER = "--initial-cluster=m1=http://127.0.0.1:1"
NEW_MEMBER = ["--name=m1", CLUSTER, "--initial-advertise-peer-urls=http://127.0.0.1:1"]


def keys(member):
    return member.call("/v3/kv/range", {"key": encoded("k"), "range_end": encoded("l")})["kvs"]


def run(program, *arguments):
    command = [Path(CTL).with_name(program), *arguments]
    done = subprocess.run(command, capture_output=True, text=True, env=ENV, timeout=120, check=False)
    check(f"{program} {arguments} succeeds", done.returncode == 0, done.stdout + done.stderr)
    return done.stdout


def remove_snap_files(directory):
    for path in Path(directory).glob("member/snap/*.snap"):
        path.unlink()


def check_serves(what, server, directory, expected):
    with Member(CTL, server, directory) as member:
        check_equal(f"{what} has all keys", keys(member.must_be_ready()), expected)
        member.end()


def main(folder):
    source = f"{folder}/etcd"
    with Member(CTL, f"{TOOLS}/etcd", source, {"--snapshot-count": 10}) as etcd:
        for n in range(35):
            etcd.must_be_ready().call("/v3/kv/put", {"key": encoded(f"k{n}"), "value": encoded("v")})
        wait_until("etcd has taken a snapshot", lambda: "saved snapshot" in etcd.log())
        expected = keys(etcd)
        etcd.end()
    remove_snap_files(source)

    check("waldump shows the last write", "k34" in run("waldump", source))
    run("waldump", "--verify", source)
    run("mvccdump", "verify", source)
    run("etcdppctl", "restore", source, "--latest", "--data-dir", f"{folder}/restored", *NEW_MEMBER)
    check_serves("the restored member", SERVER, f"{folder}/restored", expected)
    run("etcdppctl", "recover", source, "--output", f"{folder}/recovered", CLUSTER)
    check_serves("the recovered member", SERVER, f"{folder}/recovered/m1.etcd", expected)

    offline = shutil.copytree(source, f"{folder}/offline")
    run("etcdppctl", "migrate", "--from-etcd", offline)
    check_serves("the migrated member", SERVER, offline, expected)

    check_serves("the member that took over", SERVER, source, expected)
    remove_snap_files(source)
    check_serves("its next start", SERVER, source, expected)
    run("etcdppctl", "migrate", "--to-etcd", source)
    check_serves("etcd after the rollback", f"{TOOLS}/etcd", source, expected)


with tempfile.TemporaryDirectory() as temporary:
    main(temporary)
end()
