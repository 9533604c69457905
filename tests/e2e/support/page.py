"""The commands of a page: an indented line that begins with "$ " is one, and what it prints follows. "..." stands for any text."""

import re

# Only root can give files away, and only to a user that exists.
PRELUDE = """
chown() { test "$1 $2" = "-R etcd:"; }
install() { local a=(); while [ $# -gt 0 ]; do case $1 in -o|-g) shift ;; *) a+=("$1") ;; esac; shift; done; command install "${a[@]}"; }
"""


def moved(text, places):
    """The text with the test's own folders in place of those of the page."""
    for place, here in places.items():
        text = re.sub(rf"(?<![\w/-]){place}\b", here, text)
    return text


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
