"""Reads the sessions of README.md, and plays them. The variable CTL of the environment names the etcdctl."""

import os
import re
import signal
import subprocess

from member import check


def session(text, heading):
    """[(command, expected lines)] of a section. What the reader types into scripts/cluster is a command "type N"."""
    steps = []
    for line in text.split(f"\n## {heading}\n")[1].split("\n## ")[0].splitlines():
        if line.startswith("    $ "):
            steps.append([line[6:], []])
        elif line.startswith("    ") and steps:
            steps[-1][1].append(line[4:])
        elif typed := re.match(r"Type `(\d)` and Enter", line):
            steps.append([f"type {typed.group(1)}", []])
        elif steps and not line and steps[-1][1]:
            steps[-1][1].append("")
    for step in steps:
        while step[1] and not step[1][-1]:
            step[1].pop()
    return [step for step in steps if not step[0].startswith(("alias ", "export PATH="))]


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


def play(steps, environment):
    for command, expected in steps:
        wanted = expected[:-1] if expected[-1:] == ["..."] else expected
        got = run('etcdctl() { "$CTL" "$@"; }\n' + command, environment, len(wanted), " watch " in command)
        compared = got if wanted == expected else got[: len(wanted)]
        check(command, compared == wanted if expected else got, f"expected: {wanted}\n  got:      {got}")
