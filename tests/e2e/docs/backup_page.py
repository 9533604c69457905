#!/usr/bin/env python3
"""Runs every command of docs/operations/backup.md, and compares what it prints.

usage: backup_page.py <etcdppctl> <etcdppd>          (mvccdump is expected beside etcdppd)

A command is an indented line that begins with "$ "; what it prints follows. "..." stands for any text. The directories of the
page are below a temporary one, `systemctl` starts and stops a member of this test, and there is no user etcd.
"""

import configparser
import os
import re
import shutil
import subprocess
import sys
import tempfile

from member import ENV, Member, check, check_equal, end, free_port
from page import pattern, steps

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
WORK = tempfile.mkdtemp(prefix="etcdpp-backup-page-")
PLACES = {place: WORK + place for place in ("/var/lib/etcd", "/var/backups/etcd", "/usr/bin", "/etc/systemd/system")}
# Only root can give files away, and only to a user that exists.
PRELUDE = """
chown() { test "$1 $2" = "-R etcd:"; }
install() { local a=(); while [ $# -gt 0 ]; do case $1 in -o|-g) shift ;; *) a+=("$1") ;; esac; shift; done; command install "${a[@]}"; }
"""


def moved(text):
    for place, here in PLACES.items():
        text = re.sub(rf"(?<![\w/-]){place}\b", here, text)
    return text


class Service:
    """The units of the page."""

    def __init__(self):
        self.port = free_port()
        self.member = None
        self.start("etcdppd")

    def start(self, unit):
        if unit == "etcdppd":
            self.member = Member(CTL, SERVER, PLACES["/var/lib/etcd"], port=self.port, log_folder=WORK).must_be_ready()
            return
        service = configparser.ConfigParser(strict=False, interpolation=None)
        service.optionxform = str
        service.read(os.path.join(PLACES["/etc/systemd/system"], unit))
        before = self.snapshots()
        self.run(moved(service["Service"]["ExecStart"]))
        check(f"{unit} saves a snapshot", len(self.snapshots()) == len(before) + 1, self.snapshots())

    def snapshots(self):
        return os.listdir(PLACES["/var/backups/etcd"])

    def run(self, command):
        environment = ENV | {"PATH": ":".join([PLACES["/usr/bin"], os.path.dirname(CTL), os.path.dirname(SERVER), os.environ["PATH"]]),
                             "ETCDCTL_ENDPOINTS": f"127.0.0.1:{self.port}"}
        done = subprocess.run(["bash", "-c", PRELUDE + command], cwd=WORK, env=environment, text=True, timeout=120, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT)
        check(f"{command} succeeds", done.returncode == 0, done.stdout)
        return done.stdout

    def systemctl(self, verb, *units):
        if verb == "stop":
            self.member.end()
        elif verb == "start":
            self.start(*units)
        elif verb == "enable":
            check("the timer is installed with its service", all(os.path.exists(os.path.join(PLACES["/etc/systemd/system"], "etcdpp-backup." + kind))
                                                                 for kind in ("timer", "service")))
        else:
            check_equal("a verb that this test knows", verb, "daemon-reload")


def main():
    for here in PLACES.values():
        os.makedirs(here)
    os.rmdir(PLACES["/var/backups/etcd"])
    os.symlink(os.path.join(ROOT, "dist"), os.path.join(WORK, "dist"))
    with open(os.path.join(ROOT, "docs", "operations", "backup.md"), encoding="utf-8") as file:
        page = file.read()
    service = Service()
    try:
        service.member.ctl("put", "saved", "yes")
        commands = steps(page[page.index("## Saving a snapshot"):])  # go_back_page.py sets up the archive
        for command, expected in commands:
            if command.startswith("systemctl "):
                service.systemctl(*command.replace("--now ", "").split()[1:])
                continue
            printed = service.run(moved(command))
            check(f"{command} prints what the page says", re.fullmatch(moved(pattern(expected)), printed), printed)
        check("the page has its commands", len(commands) > 15, len(commands))
        check_equal("the restored member has the key", service.member.ctl("get", "saved", "--print-value-only"), (0, "yes\n"))
        cron = re.search(r"^[\d*]+ [\d*]+ \* \* \* etcd (.+)$", page, re.M).group(1)
        check("cron runs what the timer runs", cron in open(os.path.join(ROOT, "dist/systemd/etcdpp-backup.service"), encoding="utf-8").read(), cron)
        # An old snapshot goes only when there is a new one.
        old = os.path.join(PLACES["/var/backups/etcd"], "etcd-2020-01-01T000000Z.db")
        open(old, "w").close()
        os.utime(old, (0, 0))
        service.member.end()
        failed = subprocess.run(["bash", "-c", f"PATH={os.path.dirname(CTL)}:$PATH; {moved(cron)}"], capture_output=True, timeout=60,
                                env=ENV | {"ETCDCTL_ENDPOINTS": f"127.0.0.1:{service.port}", "ETCDCTL_COMMAND_TIMEOUT": "1s"}, check=False)
        check("without a member, the backup fails and the old one stays", failed.returncode != 0 and os.path.exists(old), failed)
        service.start("etcdppd")
        service.run(moved(cron))
        check("a new backup replaces the old one", not os.path.exists(old))
    finally:
        service.member.end()
        shutil.rmtree(WORK, ignore_errors=True)
    end()


main()
