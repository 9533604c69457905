#!/usr/bin/env python3
"""etcdppctl and etcdppd do not exit with 0 if their output is lost. dump_commands.py has the dump tools.

usage: lost_output.py <etcdppctl> <etcdppd>
"""

import os
import resource
import subprocess
import sys
import tempfile

from member import ENV, Member, check, end

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])


def must_fail(what, command, **how):
    done = subprocess.run(command, stderr=subprocess.PIPE, env=ENV, timeout=60, check=False, **how)
    said = done.stderr.decode()
    check(f"{command[1:]} {what}", done.returncode > 0 and "cannot write to standard output" in said, done)


def main():
    with tempfile.TemporaryDirectory() as folder, open("/dev/full", "w") as full:
        with Member(CTL, SERVER, os.path.join(folder, "m1.etcd")).must_be_ready() as member:
            member.ctl("put", "key", "v" * 20_000)
            ctl = [CTL, "--endpoints", f"127.0.0.1:{member.port}"]
            lines = ("get key", "get key -w json", "put a b", "watch key --rev 1", "status", "history key", "--help")
            for command in [*(ctl + line.split() for line in lines), [SERVER, "--version"], [SERVER, "--help"]]:
                must_fail("on a full disk", command, stdout=full)
                must_fail("without standard output", command, preexec_fn=lambda: os.close(1))
            with open(os.path.join(folder, "part"), "w") as part:
                must_fail(
                    "above the limit of file sizes",
                    [*ctl, "get", "key"],
                    stdout=part,
                    preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (10_000, 10_000)),
                )
    end()


main()
