#!/usr/bin/env python3
"""Runs every command of docs/operations/proxies.md on free ports, and compares what it prints.

usage: proxies_page.py <etcdppctl> <etcdppd>
"""

import os
import re
import subprocess
import sys
from pathlib import Path

from member import ENV, check, end, free_port, read, wait_until
from page import pattern, steps
from ports import replace_ports
from proxies import READY, Site

PAGE = Path(__file__).parents[3] / "docs/operations/proxies.md"
PATH = ":".join([*(os.path.dirname(os.path.abspath(program)) for program in sys.argv[1:3]), os.environ["PATH"]])

with Site(sys.argv[2]) as site:
    ports = {2379: site.member("member").port, 23790: free_port(), 23791: free_port()}
    for command, lines in steps(replace_ports(read(PAGE), ports)):
        shell = {"shell": True, "cwd": site.folder, "env": ENV | {"PATH": PATH}}
        if background := re.fullmatch(r"(etcdppd (\S+) .* 2>(\S+)) &", command):
            log, ready = Path(site.folder, background[3]), READY[background[2]]
            site.keep(subprocess.Popen("exec " + background[1], **shell))
            wait_until(command, lambda log=log, ready=ready: log.exists() and ready in log.read_text(), 60)
        else:
            done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False, **shell)
            check(command, re.fullmatch(pattern(lines), done.stdout), done.stdout + done.stderr)
end()
