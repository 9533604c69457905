#!/usr/bin/env python3
"""Runs the commands of docs/MVCCDUMP.md, and gives the files that they write to etcdppd and to the real etcd.

usage: mvccdump_page.py <etcdppctl> <etcdppd>          (mvccdump is expected beside etcdppd)
"""

import json
import os
import re
import subprocess
import sys

from etcd_tools import etcd_tools
from folders import work_folder
from member import ENV, Member, check, check_equal, end, failures, read
from page import pattern, steps

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
PAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs", "MVCCDUMP.md")
WORK = work_folder()
PATH = os.pathsep.join([os.path.dirname(SERVER), os.path.dirname(CTL), ENV["PATH"]])
SKIPPED = 77


def shell(command):
    """The exit code, and standard output followed by standard error."""
    done = subprocess.run(
        ["bash", "-c", command], cwd=WORK, env=ENV | {"PATH": PATH}, capture_output=True, text=True, check=False
    )
    return done.returncode, done.stdout + done.stderr


def succeeds(command):
    code, text = shell(command)
    check(command, code == 0, text)
    return text


def start(name, server=SERVER):
    return Member(CTL, server, os.path.join(WORK, name)).must_be_ready()


def write_directories():
    """The database of crashed.etcd lacks the last write of its log, as after a crash."""
    member = start("default.etcd")
    try:
        lease = member.ctl("lease", "grant", "600")[1].split()[1]
        member.ctl("put", "/shop/apples", "12")
        member.ctl("put", "/shop/lock", "ann", "--lease", lease)
        member.ctl("put", "/payroll/ann", "100")
        member.ctl("lease", "revoke", lease)
    finally:
        member.end()
    succeeds("cp -r default.etcd crashed.etcd")
    member = start("crashed.etcd")
    try:
        member.ctl("put", "/shop/pears", "7")
    finally:
        member.end()
    succeeds("cp default.etcd/member/etcdpp/data.lmdb crashed.etcd/member/etcdpp/")


def the_page_is_right():
    commands = steps(read(PAGE))
    check("the page has commands", len(commands) >= 9, commands)
    for command, expected in commands:
        text = shell(command)[1]
        check(command, re.fullmatch(pattern(expected), text), text)


def printed_commands_include_the_log():
    succeeds("""cp -r crashed.etcd "it's here" """)
    text = succeeds("""mvccdump ls "it's here" """)
    succeeds(re.search(r"^  (\S.*)", text, re.MULTILINE)[1])
    exported = succeeds("mvccdump export --prefix /shop/ recovered/default.etcd")
    check("its result needs no note", "mvccdump:" not in exported, exported)
    check_equal("the keys", re.findall(r'"key":"([^"]*)"', exported), ["/shop/apples", "/shop/pears"])
    for words in ("ls crashed.etcd", "get crashed.etcd/member/etcdpp/data.lmdb /shop/pears", "ls --rev 6 crashed.etcd"):
        check(f"{words} names the log", "etcdppctl recover crashed.etcd " in shell(f"mvccdump {words}")[1])
    check("a past revision needs no note", "recover" not in succeeds("mvccdump ls --rev 4 crashed.etcd"))


def parts_are_served(restore, server):
    """A member starts on a part, serves it at its revision, and goes on from there."""
    shop = ["/shop/apples", "/shop/lock"]
    cases = [
        ("--prefix /shop/ --rev 4", "", shop, 4),
        ("--prefix /shop/ --rev 4", "--bump-revision 10 --mark-compacted", shop, 14),
        ("--rev 4", "", ["/payroll/ann", *shop], 4),
    ]
    for flags, restore_flags, keys, revision in cases:
        what = f"{os.path.basename(server)}, {flags} {restore_flags}"
        succeeds(f"rm -rf part.db part.etcd && mvccdump export --bbolt part.db --snapshot {flags} default.etcd")
        cluster = "--name m1 --initial-cluster m1=http://127.0.0.1:1 --initial-advertise-peer-urls http://127.0.0.1:1"
        succeeds(f"{restore} snapshot restore part.db --data-dir part.etcd {cluster} {restore_flags}")
        member = start("part.etcd", server)
        try:
            check_equal(f"{what}: keys", member.ctl("get", "", "--prefix", "--keys-only")[1].split(), keys)
            answer = json.loads(member.ctl("get", "/shop/lock", "-w", "json")[1])
            check_equal(f"{what}: revision", answer["header"]["revision"], revision)
            check_equal(f"{what}: revision of a key", answer["kvs"][0]["mod_revision"], 3)
            member.ctl("lease", "revoke", f"{answer['kvs'][0]['lease']:x}")
            check_equal(f"{what}: the key ends with its lease", member.ctl("get", "/shop/lock"), (0, ""))
            check_equal(f"{what}: compaction", member.ctl("compaction", "--physical", str(revision + 1))[0], 0)
        finally:
            member.end()
        succeeds("mvccdump verify part.etcd")


def main():
    tools = etcd_tools()
    write_directories()
    the_page_is_right()
    printed_commands_include_the_log()
    parts_are_served("etcdppctl", SERVER)
    if tools:
        parts_are_served(os.path.join(tools, "etcdutl"), os.path.join(tools, "etcd"))
    if not tools and not failures:
        print("SKIPPED: without Go, there is no real etcd to serve the snapshots; the other checks have passed")
        sys.exit(SKIPPED)
    end()


main()
