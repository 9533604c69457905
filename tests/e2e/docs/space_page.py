#!/usr/bin/env python3
"""Runs the commands of docs/operations/space.md. full_disks.py checks what the page says of full disks.

usage: space_page.py <etcdppctl> <etcdppd>
"""

import os
import re
import shlex
import sys
import tempfile

from member import Member, check, end, read
from page import pattern, steps

PAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs", "operations", "space.md")

commands = steps(read(PAGE))
check("the page has commands", len(commands) >= 4, commands)
with tempfile.TemporaryDirectory() as folder:
    member = Member(sys.argv[1], sys.argv[2], os.path.join(folder, "m1.etcd")).must_be_ready()
    try:
        for command, expected in commands:
            code, text = member.ctl(*shlex.split(command)[1:])
            check(command, code == 0 and re.fullmatch(pattern(expected), text), text)
    finally:
        member.end(kill=True)
end()
