#!/usr/bin/env python3
"""All commands take the same times and durations, and explain a path or a URL that cannot mean what it says.

usage: typed_inputs.py <etcdppctl> <etcdppd>
"""

import os
import sys
import tempfile
import time

from member import Member, check, end, wait_until

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
FORMS = ("%FT%TZ", "%F %T+00", "%FT%T+0000", "%F %T UTC", "%a %b %e %T UTC %Y")

with tempfile.TemporaryDirectory(prefix="etcdpp-typed-") as folder:
    os.chdir(folder)
    flags = {"--wal-archive": "archive", "--scrub-interval": "7d", "--audit-log": "stdout"}
    with Member(CTL, SERVER, f"{folder}/data", flags).must_be_ready() as member:

        def says(words, *arguments):
            output = member.ctl(*arguments)[1]
            check(f"{arguments} says {words!r}", words in output, output)

        check("the audit log's name gets a warning", "a file named stdout" in member.log(), member.log())
        member.ctl("put", "key", "earlier")
        history = ("history", "key", "--from", "archive")
        wait_until("the write is archived", lambda: "earlier" in member.ctl(*history, "--since", "1.5d")[1])
        now = time.gmtime(moment := int(time.time()) + 2)
        wait_until("that moment has passed", lambda: time.time() > moment + 1)
        member.ctl("put", "key", "later")
        wait_until("the next write is archived", lambda: "later" in member.ctl(*history)[1])
        for number, text in enumerate(time.strftime(form, now) for form in FORMS):
            output = member.ctl(*history, "--until", text)[1]
            check(f"--until {text} is that moment", "earlier" in output and "later" not in output, output)
            says("Restored revision 2", "restore", "archive", "--to-time", text, "--data-dir", f"restored-{number}")
        says("give its time zone", *history, "--until", time.strftime("%F %T", now))
        says("give its time zone", "restore", "archive", "--dry-run", "--to-time", time.strftime("%F %T CST", now))
        says("Restored revision", "archive", "verify", "archive", "--wait", "1d", "--store-timeout", "1d")
        says("is not the home directory", "restore", "archive", "--dry-run", "--data-dir=~/restored")
        for command in ("snapshot save", "snapshot status", "archive list", "history key --from", "ui"):
            says("looks like a URL", *command.split(), "gs://bucket/name")
end()
