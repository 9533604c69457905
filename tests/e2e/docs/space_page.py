#!/usr/bin/env python3
"""Runs the commands of docs/operations/space.md, and those of its runbook on a member that has exceeded its quota.
full_disks.py checks what these pages say about full disks.

usage: space_page.py <etcdppctl> <etcdppd>
"""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from member import ENV, Member, check, check_equal, end, read, wait_until
from page import pattern, steps

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
DOCS = Path(__file__).parents[3] / "docs"
RUNBOOK = dict(part.split("\n", 1) for part in read(DOCS / "runbooks/database-space-exceeded.md").split("\n## "))


class Service:
    """A member whose file `settings` stands for /etc/default/etcdppd."""

    def __init__(self, folder):
        self.folder = folder
        Path(folder, "settings").write_text("ETCD_QUOTA_BACKEND_BYTES=4000000\n")
        self.start()

    def start(self):
        settings = dict(line.split("=") for line in read(f"{self.folder}/settings").splitlines())
        self.member = Member(CTL, SERVER, f"{self.folder}/m1.etcd", env=ENV | settings).must_be_ready()

    def exceed_quota(self):
        def rejected():
            return "database space exceeded" in self.member.ctl("put", "large", stdin=b"x" * 400_000)[1]

        wait_until("a put is rejected", rejected)
        wait_until("the alarm is raised", lambda: "NOSPACE" in self.member.ctl("alarm", "list")[1])

    def play(self, text, exit_code=0):
        """Returns the number of commands."""
        for command, expected in steps(text):
            if command == "systemctl restart etcdppd":
                self.member.end()
                self.start()
                continue
            env = ENV | {"ETCDCTL_ENDPOINTS": f"127.0.0.1:{self.member.port}"}
            env["PATH"] = os.path.dirname(CTL) + os.pathsep + ENV["PATH"]
            shell = ["bash", "-c", command.replace("/etc/default/etcdppd", "settings")]
            done = subprocess.run(shell, cwd=self.folder, env=env, capture_output=True, text=True, timeout=120)
            check(command, done.returncode == exit_code and re.fullmatch(pattern(expected), done.stdout), done)
        return len(steps(text))


with tempfile.TemporaryDirectory() as folder:
    service = Service(folder)
    try:
        check_equal("commands for maintenance", service.play(read(DOCS / "operations/space.md")), 4)
        for remedy in ("Compact the history", "Raise the quota"):
            service.exceed_quota()
            check_equal("commands to find the cause", service.play(RUNBOOK["Check"], exit_code=1), 1)
            check_equal(f"{remedy}: commands", service.play(RUNBOOK[remedy] + RUNBOOK["Verify"]), 7)
        check_equal("commands to defragment", service.play(RUNBOOK["Defragment"]), 1)
    finally:
        service.member.end(kill=True)
end()
