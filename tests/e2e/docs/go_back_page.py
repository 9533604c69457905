#!/usr/bin/env python3
"""Runs every command of docs/runbooks/point-in-time-recovery.md on an archive as backup.md sets it up, and compares what it prints.

usage: go_back_page.py <etcdppctl> <etcdppd>          (mvccdump is expected beside etcdppd)

A command is an indented line that begins with "$ "; what it prints follows. "..." stands for any text. The directories of the page
are below a temporary one, and `systemctl` starts a member of this test with the settings in /etc/default. "10m" ago was the moment
before this test deleted the prefix of the page.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile

from member import ENV, Member, check, check_equal, end, free_port, read
from moments import await_archived
from page import pattern, steps

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
DOCS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs")
WORK = tempfile.mkdtemp(prefix="etcdpp-go-back-page-")
PLACES = {place: WORK + place for place in ("/var/lib/etcd", "/var/backups", "/etc/default", "/etc/systemd/system")}
# Only root can give files away, and only to a user that exists.
PRELUDE = """
chown() { test "$1 $2" = "-R etcd:"; }
install() { local a=(); while [ $# -gt 0 ]; do case $1 in -o|-g) shift ;; *) a+=("$1") ;; esac; shift; done; command install "${a[@]}"; }
"""


class Page:
    def __init__(self):
        self.port, self.peer_port = free_port(), free_port()
        self.wanted = None
        self.member = None
        self.start()

    def start(self):
        settings = dict(line.split("=", 1) for line in read(PLACES["/etc/default"] + "/etcdppd").splitlines())
        self.member = Member(CTL, SERVER, PLACES["/var/lib/etcd"], port=self.port, peer_port=self.peer_port, log_folder=WORK, env=ENV | settings).must_be_ready()

    def systemctl(self, verb):
        if verb in ("stop", "restart"):
            self.member.end()
        if verb in ("start", "restart"):
            self.start()
        if verb == "restart":
            self.lose_prefix()

    def lose_prefix(self):
        for key in ("/shop/bread", "/shop/cheese", "/other"):
            self.member.ctl("put", key, "fresh")
        self.wanted = await_archived(self.member)
        check_equal("the prefix is lost", self.member.ctl("del", "--prefix", "/shop/"), (0, "2\n"))
        await_archived(self.member)

    def moved(self, text):
        for place, here in PLACES.items():
            text = re.sub(rf"(?<![\w/-]){place}\b", here, text)
        return text

    def run(self, command):
        if self.wanted:
            command = command.replace("--to-time 10m", f"--to-time {self.wanted}")
        environment = ENV | {"PATH": ":".join([os.path.dirname(CTL), os.path.dirname(SERVER), os.environ["PATH"]]), "ETCDCTL_ENDPOINTS": f"127.0.0.1:{self.port}"}
        done = subprocess.run(["bash", "-c", PRELUDE + self.moved(command)], cwd=WORK, env=environment, text=True, timeout=120, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        check(f"{command} succeeds", done.returncode == 0, done.stdout)
        return done.stdout


def main():
    for here in PLACES.values():
        os.makedirs(here)
    with open(PLACES["/etc/default"] + "/etcdppd", "w", encoding="utf-8"):
        pass
    page = Page()
    try:
        setup = read(f"{DOCS}/operations/backup.md").split("## Saving a snapshot")[0]
        commands = steps(setup + read(f"{DOCS}/runbooks/point-in-time-recovery.md"))
        for command, expected in commands:
            if command.startswith("systemctl "):
                page.systemctl(command.split()[1])
                continue
            printed = page.run(command)
            check(f"{command} prints what the page says", re.fullmatch(page.moved(pattern(expected)), printed), printed)
        check("the page has its commands", len(commands) > 15, len(commands))
    finally:
        page.member.end()
        shutil.rmtree(WORK, ignore_errors=True)
    end()


main()
