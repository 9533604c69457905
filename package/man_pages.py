"""Makes the man page of a program from its --help, so that the two cannot differ. `cmake --install` runs this.

usage: man_pages.py [EMULATOR...] PROGRAM
"""

import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator

PURPOSES = {
    "etcdppd": "key-value store that replaces etcd",
    "etcdppctl": "client and maintenance tool for etcdpp and etcd",
    "waldump": "show and check a write-ahead log of etcdpp or etcd",
    "mvccdump": "show, check and salvage a database of etcdpp or etcd",
}
COMMAND_LIST = re.compile(r"^(?:\S.* [Cc]ommands:?|Subcommands:)\n((?:  .*\n)+)", re.M)


def escaped(text: str) -> str:
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq").replace("`", r"\(ga")
    return r"\&" + "".join(c if c.isascii() else rf"\[u{ord(c):04X}]" for c in text)


def paragraphs(text: str) -> Iterator[str]:
    """A help has headings, sentences, and indented terms whose meaning follows after a gap or on deeper lines."""
    term_depth, in_sentence = 0, False
    for line in filter(str.strip, text.splitlines()):
        words = line.strip()
        depth = len(line) - len(line.lstrip())
        if depth == 0:
            if not in_sentence or words.endswith(":") or words.startswith("Usage"):
                yield ".PP"
            yield escaped(words)
            term_depth = 0
        elif term_depth and depth > term_depth and not (words.startswith("--") and depth == term_depth + 4):
            yield escaped(words)
        else:
            term, *meaning = re.split(r" {2,}", words, maxsplit=1)
            if not meaning and re.fullmatch(r"[a-z-]+ [A-Z][a-z]+ .*", words):  # the longest command of a list
                term, *meaning = words.split(" ", 1)
            yield from (".TP", rf"\fB{escaped(term)}\fP", *map(escaped, meaning))
            term_depth = 2 if words.startswith("--") else depth
        in_sentence = depth == 0 and len(words) > 100 and not words.endswith(".")


def commands(output_of: Callable[..., str], text: str, *words: str) -> Iterator[str]:
    """The help of each command that `text` lists, and of those below them."""
    for name in re.findall(r"^  ([a-z][\w-]*)", "".join(COMMAND_LIST.findall(text)), re.M):
        if name in ("help", "options"):
            continue
        inner = output_of(*words, name, "--help")
        yield f'.SS "{escaped(" ".join((*words, name)))}"'
        # The hints and examples at the end are those of the whole program.
        yield from paragraphs(re.split(r'^(?:Use "|PATH is )', inner, flags=re.M)[0])
        yield from commands(output_of, inner, *words, name)


def page(name: str, output_of: Callable[..., str]) -> str:
    """`output_of` runs the program with its arguments."""
    text = output_of("--help")
    lines = [f'.TH {name.upper()} 1 "" etcdpp "etcdpp manual"', ".ad l", ".nh"]
    lines += [".SH NAME", rf"{name} \- {PURPOSES[name]}", ".SH DESCRIPTION", *paragraphs(text)]
    if name == "etcdppctl":
        lines += [".SH OPTIONS", *paragraphs(output_of("options"))]
    if described := list(commands(output_of, text)):
        lines += [".SH COMMANDS", *described]
    lines += ['.SH "SEE ALSO"', *(f".BR {other} (1)," for other in PURPOSES if other != name)]
    lines.append("and the manual in /usr/share/doc/etcdpp/docs, or in the folder docs of the tarball.")
    return "\n".join(lines) + "\n"


def main(*command: str) -> None:
    # The programs would take these variables as their flags.
    variables = {name: value for name, value in os.environ.items() if not name.startswith("ETCD")}

    def output_of(*words: str) -> str:
        """Includes standard error, where the server writes its usage."""
        done = subprocess.run([*command, *words], capture_output=True, env=variables, encoding="utf-8", check=False)
        if done.returncode != 0:
            sys.exit(f"No man page can be made, because `{' '.join(done.args)}` failed: {done.stderr}")
        return done.stderr + done.stdout

    sys.stdout.write(page(os.path.basename(command[-1]), output_of))


if __name__ == "__main__":
    main(*sys.argv[1:])
