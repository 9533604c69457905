"""Reads the sessions of README.md, and plays them. The variable CTL of the environment names the etcdctl."""

import os
import re
import signal
import subprocess

from member import check

LEASE = re.compile(r"\b[0-9a-f]{16}\b")


def session(text, heading):
    """[(command, expected lines)] of a section. What the reader types into scripts/cluster is a command "type N"."""
    steps = []
    for line in text.split(f"\n## {heading}\n")[1].split("\n## ")[0].splitlines():
        if line.startswith("    $ "):
            steps.append([line[6:], []])
        elif line.startswith("    >") and steps:
            steps[-1][0] += "\n" + line[6:]
        elif line.startswith("    ") and steps:
            steps[-1][1].append(line[4:])
        elif typed := re.match(r"Type `(\d)` and Enter", line):
            steps.append([f"type {typed.group(1)}", []])
        elif steps and not line and steps[-1][1]:
            steps[-1][1].append("")
    for step in steps:
        while step[1] and not step[1][-1]:
            step[1].pop()
    return [step for step in steps if not step[0].startswith(("alias ", "export "))]


def run(command, environment, lines_wanted, endless):
    process = subprocess.Popen(
        ["bash", "-c", command],
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
        start_new_session=True,
    )
    if endless:
        got = [process.stdout.readline().rstrip("\n") for _ in range(lines_wanted)]
        os.killpg(process.pid, signal.SIGTERM)
        process.communicate()
        return got
    out, _ = process.communicate(timeout=30)
    return out.splitlines()


def play(steps, environment, typed=None):
    lease = None
    for command, expected in steps:
        if command.startswith("type "):
            typed(command[5:])
            continue
        shell = 'etcdctl() { "$CTL" "$@"; }\n' + (LEASE.sub(lease, command) if lease else command)
        wanted = expected[:-1] if expected and expected[-1] == "..." else expected
        got = run(shell, environment, len(wanted), " watch " in f" {command} ")
        if "lease grant" in command and got and (found := LEASE.search(got[0])):
            lease = found.group()
        compared = got[: len(wanted)] if expected and expected[-1] == "..." or not expected else got
        want = [LEASE.sub(lease or "", line) for line in wanted]
        check(
            command.splitlines()[0],
            bool(got) if not expected else compared == want,
            f"expected: {want}\n  got:      {got}",
        )
