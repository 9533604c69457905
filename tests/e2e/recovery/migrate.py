#!/usr/bin/env python3
"""etcdppctl migrate: another version of etcd, as etcdutl sets it, and from etcd to etcdpp and back, with the real etcd.

usage: migrate.py <etcdppctl> <etcdppd>
"""

import json
import os
import re
import shutil
import subprocess
import sys

from etcd_tools import etcd_tools
from folders import contents, work_folder
from member import ENV, Member, check, check_equal, end, skip

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WORK = work_folder()

# One after the other on the same directory. The storage version is 3.7 at the beginning.
TARGETS = """3.7|3.6|3.6|3.5|3.5|3.7|3.8|3.4|x|3|3.6.1|a.b|3.x||-3.6|3.6-rc|2.9|4.0|3.9 --force|3.9|3.8|3.7|4.0 --force|3.7|3.5 --force|3.6|3.7"""


def run(*command):
    done = subprocess.run(command, capture_output=True, env=ENV, text=True, timeout=120, check=False)
    return done.returncode, done.stdout, done.stderr


def migrate(*arguments):
    code, out, err = run(CTL, "migrate", *arguments)
    return code, out + err


def messages(text):
    """The messages of etcdutl without times, places in its source, and what it says about opening the file."""
    found = []
    for line in text.splitlines():
        parts = [part for part in line.split("\t") if part]
        if line.startswith("Error: "):
            found.append(line)
        elif re.match(r"\d{4}-.*Z\t(info|warn)\t", line) and parts[2] != "bbolt":
            found.append(" ".join(part for part in parts[2:] if not re.match(r"[\w/]+\.go:\d+$", part)))
    return found


def owners(directory):
    return {os.lstat(os.path.join(folder, name)).st_uid for folder, folders, names in os.walk(directory) for name in folders + names}


def keys(member):
    code, text = member.ctl("get", "", "--prefix", "-w", "json")
    return json.loads(text).get("kvs") if code == 0 else text


def compare_with_etcdutl(etcdutl, directory):
    copies = [f"{directory}.{who}" for who in ("etcdutl", "etcdppctl")]
    for copy in copies:
        shutil.copytree(directory, copy)
    for target in TARGETS.split("|"):
        version, *force = target.split(" ") if target else [""]
        theirs, ours = (run(program, "migrate", "--data-dir", copy, f"--target-version={version}", *force) for program, copy in ((etcdutl, copies[0]), (CTL, copies[1])))
        check_equal(f"--target-version={target}", (ours[:2], messages(ours[2])), (theirs[:2], messages(theirs[2])))
        dumps = [run(os.path.join(os.path.dirname(CTL), "mvccdump"), "buckets", "--bucket", "meta", "-o", "json", copy)[1] for copy in copies]
        check("the rows are the same", dumps[0] == dumps[1] and dumps[0], dumps)
    for arguments in ((), ("--data-dir", directory), ("--target-version", "3.6")):
        theirs, ours = run(etcdutl, "migrate", *arguments), run(CTL, "migrate", *arguments)
        check_equal(f"migrate {' '.join(arguments)}", (ours[0], ours[2].splitlines()[0]), (theirs[0], theirs[2].splitlines()[0]))
    return copies[1]


def main():
    tools = etcd_tools()
    if not tools:
        skip("there is no Go to build the real etcd")
    etcd, directory = os.path.join(tools, "etcd"), os.path.join(WORK, "m1.etcd")
    member = None
    try:
        member = Member(CTL, etcd, directory).must_be_ready()
        for n in range(50):
            member.ctl("put", f"key{n % 20}", f"value{n}")
        member.ctl("compaction", "10")
        code, text = migrate("--from-etcd", directory)
        check("a running etcd is refused", code == 1 and "stop it first" in text, text)
        code, text = migrate("--data-dir", directory, "--target-version", "3.6")
        check("also for another version", code == 1 and "stop the member first" in text, text)
        before = keys(member)
        member.end()

        migrated = compare_with_etcdutl(os.path.join(tools, "etcdutl"), directory)
        member = Member(CTL, etcd, migrated).must_be_ready()
        check_equal("etcd starts after all these changes", keys(member), before)
        member.end()

        files = contents(directory)
        code, text = migrate("--from-etcd", directory, "--dry-run")
        check("from etcd, dry run", code == 0 and "This would copy the" in text and text.endswith("Nothing was changed (--dry-run).\n"), text)
        check_equal("it changes nothing", contents(directory), files)
        owner = 65534 if os.geteuid() == 0 else os.geteuid()
        for folder, _, names in os.walk(directory):
            for name in (".", *names):
                os.chown(os.path.join(folder, name), owner, -1)
        code, text = migrate("--from-etcd", directory + "/")
        check("from etcd", code == 0 and "is a data directory of etcdpp now" in text, text)
        check_equal("root gives the files to the owner of the directory", owners(directory), {owner})
        check("the old database is kept", any(re.fullmatch(r"db\.etcd-[0-9a-f]{16}", name) for name in os.listdir(f"{directory}/member/snap")))
        code, text = migrate("--from-etcd", directory)
        check("twice is an error", code == 1 and "is a data directory of etcdpp already" in text, text)
        code, text = migrate("--data-dir", directory, "--target-version", "3.6")
        check("etcdpp's version follows the cluster", code == 1 and "etcdppctl downgrade enable 3.6" in text, text)

        member = Member(CTL, SERVER, directory).must_be_ready()
        check("it has not copied again", "taking over" not in member.log(), member.log())
        check_equal("etcdppd has the same keys", keys(member), before)
        code, text = migrate("--to-etcd", directory)
        check("a running etcdppd is refused", code == 1 and "stop the member first" in text, text)
        member.ctl("put", "written by", "etcdpp")
        before = keys(member)
        member.end()

        files = contents(directory)
        code, text = migrate("--to-etcd", directory, "--dry-run")
        check("to etcd, dry run", code == 0 and "This would write the database" in text, text)
        check_equal("it changes nothing", contents(directory), files)
        # As if a crash had left a part of the new database.
        with open(f"{directory}/member/snap/db.converted", "w") as file:
            file.write("half")
        code, text = migrate("--to-etcd", directory)
        check("to etcd", code == 0 and "Start etcd 3.7 or newer" in text, text)
        kept = [name for name in os.listdir(f"{directory}/member") if name.startswith("etcdpp.kept-")]
        check_equal("the database of etcdpp is kept, and nothing else is left", (len(kept), sorted(os.listdir(f"{directory}/member/snap"))[0]), (1, "db"))
        check("twice is an error", "is a data directory of etcd already" in migrate("--to-etcd", directory)[1])

        # As if a crash had come before the last renaming.
        os.rename(f"{directory}/member/{kept[0]}", f"{directory}/member/etcdpp")
        code, text = migrate("--to-etcd", directory)
        check_equal("the next call completes an interrupted one", (code, sorted(os.listdir(f"{directory}/member"))), (0, [kept[0], "snap", "wal"]))

        member = Member(CTL, etcd, directory).must_be_ready()
        check_equal("etcd has the same keys", keys(member), before)
        member.ctl("put", "written by", "etcd")
        before = keys(member)
        member.end()
        check_equal("and back again", migrate("--from-etcd", directory)[0], 0)
        member = Member(CTL, SERVER, directory).must_be_ready()
        check_equal("etcdppd has the same keys again", keys(member), before)
        member.end()

        for flag in ("--from-etcd", "--to-etcd"):
            code, text = migrate(flag, os.path.join(WORK, "nowhere"))
            check(f"{flag}: no directory", code == 1 and "there is no database of" in text, text)
        with open(f"{migrated}/member/snap/db", "r+b") as file:
            file.seek(8192)
            file.write(b"\xff" * 16384)
        damaged = contents(migrated)
        code, text = migrate("--from-etcd", migrated)
        check("a damaged database is refused", code == 1 and "mvccdump verify" in text, text)
        check_equal("it stays as it is", contents(migrated), damaged)
    finally:
        if member:
            member.end(kill=True)
    end()


main()
