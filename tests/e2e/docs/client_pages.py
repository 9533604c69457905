#!/usr/bin/env python3
"""Runs the commands of docs/operations/clients.md and locks.md, each on a new member.
It also compares the tested programs in clients.md with those of tests/clients.

usage: client_pages.py <etcdppctl> <etcdppd>
"""

import os
import re
import runpy
import subprocess
import sys
import tempfile
from pathlib import Path

from member import ENV, Member, check, check_equal, end, read, wait_until
from page import pattern, steps

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
PAGES = Path(__file__).parents[3] / "docs/operations"


def play(command, expected, port, output):
    """A command with `timeout` is ended when it has printed its lines, however long that takes."""
    env = ENV | {"PATH": os.path.dirname(CTL) + os.pathsep + ENV["PATH"], "ETCDCTL_ENDPOINTS": f"127.0.0.1:{port}"}
    line = re.sub(r"^timeout \d+", "exec", command).replace("localhost:2379", f"127.0.0.1:{port}")
    with open(output, "wb") as file:
        process = subprocess.Popen(["bash", "-c", line], stdout=file, stderr=file, env=env)
    wait_until(command, lambda: re.fullmatch(pattern(expected), read(output)), 60, lambda: read(output))
    if command.startswith("timeout"):
        process.terminate()
    check(f"{command}: exit code", process.wait(60) == 0, read(output))


def play_page(name, least_commands):
    commands = steps(read(PAGES / name))
    check(f"{name} has commands", len(commands) >= least_commands, commands)
    with tempfile.TemporaryDirectory() as folder:
        with Member(CTL, SERVER, os.path.join(folder, "m1.etcd")).must_be_ready() as member:
            for command, expected in commands:
                play(command, expected, member.port, os.path.join(folder, "output"))


def compare_lists():
    catalogue = runpy.run_path(str(Path(__file__).parents[2] / "clients/catalogue.py"))
    section = read(PAGES / "clients.md").split("## Tested clients")[1].split("\n## ")[0]
    clients, proxies = (
        [[cell.strip() for cell in row.split("|")[1:-1]] for row in table.splitlines()]
        for table in re.findall(r"^\|-.*\n((?:\|.*\n)+)", section, re.M)
    )

    def cell(kind, tcp):
        return ", ".join(
            v for v in catalogue["CLIENTS"][kind] if (f"{kind} {v}" in catalogue["ONLY_THROUGH_TCP"]) == tcp
        )

    check_equal("the clients", clients, [[kind, cell(kind, True), cell(kind, False)] for kind in catalogue["CLIENTS"]])
    wanted = [[kind, ", ".join(versions)] for kind, versions in catalogue["PROXIES"].items()]
    check_equal("the proxies", [row[:2] for row in proxies], wanted)


compare_lists()
play_page("clients.md", 5)
play_page("locks.md", 6)
end()
