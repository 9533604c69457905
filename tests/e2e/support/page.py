"""The commands of a page: an indented line that begins with "$ " is one, and what it prints follows. "..." stands for any text."""

import re


def steps(text):
    """[(command, lines that it prints)]"""
    found = []
    for line in text.splitlines():
        if line.startswith("    $ "):
            found.append((line[6:], []))
        elif line.startswith("    ") and found and found[-1] is not None:
            found[-1][1].append(line[4:])
        else:
            found.append(None)
    return [step for step in found if step]


def pattern(lines):
    return "".join(r"(?:.*\n)*" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + "\n" for line in lines)
