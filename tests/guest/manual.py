"""Takes commands from the pages of docs/operations, and runs them in a guest."""

import re
import sys
from pathlib import Path

import page
from member import check

PAGES = Path(__file__).resolve().parents[2] / "docs/operations"


def section(name, heading):
    found = re.search(rf"^##+ {re.escape(heading)}\n(.*?)(?=^##|\Z)", (PAGES / name).read_text(), re.M | re.S)
    return found[1] if found else sys.exit(f"FAILED: {name} has no section '{heading}'; correct the test")


def blocks(name, heading, language="sh"):
    return re.findall(rf"^```{language}\n(.*?)^```", section(name, heading), re.M | re.S)


def commands(name, heading):
    """[(command, lines that it prints)] for the lines that begin with `$`."""
    return page.steps(re.sub(r"\\\n +", "", section(name, heading)))


def play(guest, name, heading, prelude="", only=""):
    """Runs the section's `$` commands that begin with `only`, each after `prelude`, and compares what they print."""
    steps = [step for step in commands(name, heading) if step[0].startswith(only)]
    check(f"{name} has commands in '{heading}'", steps)
    for command, expected in steps:
        printed = guest.run(f"{prelude}\n{command}")
        if expected:
            check(f"`{command}` prints what {name} says", re.search(page.pattern(expected), printed), printed)
