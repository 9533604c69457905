#!/usr/bin/env python3
"""Runs a link command of CMake with archives in the place of its shared libraries.

An archive does not say what else it needs, but the shared library does. So no list of libraries is kept here.

usage: link_statically.py COMPILER ARGUMENT...
"""

import re
import subprocess
import sys

SHARED = re.compile(r"(?:.*/)?(lib[^/]+?)\.so(\.[\d.]+)?")
# The compiler adds these by itself, and static/fmt.cc stands in for the last.
LEFT_OUT = {"libc", "libm", "libstdc++", "libgcc_s", "libfmt"}
# glibc warns that these functions load its modules. static/isolation.cc sees to it that they do not.
EXPECTED_WARNING = re.compile(r".*: in function `.*':\n.*Using '\w+' in statically linked applications requires .*\n")
# Newer linkers add this for each of those warnings, on the standard output.
EXPECTED_NOTE = re.compile(r".*: note: the message above does not take linker garbage collection into account\n")


def find(compiler: list[str], name: str) -> str:
    path = subprocess.check_output([*compiler, f"-print-file-name={name}"], text=True).strip()
    if "/" not in path:
        sys.exit(f"{name} is missing, so no static program can be linked; install the -dev package that has it")
    return path


def with_dependencies(compiler: list[str], libraries: list[str]) -> list[str]:
    """Unlike ldd, readelf also understands the libraries of other architectures."""
    known, unread = list(libraries), libraries
    while unread:
        listed = subprocess.check_output(["readelf", "--dynamic", *unread], text=True)
        needed = dict.fromkeys(re.findall(r"\(NEEDED\).*\[(lib.+)\]", listed))
        new = [name for name in needed if name not in known]
        known += new
        unread = [find(compiler, name) for name in new]
    return known


def main(compiler: str, *arguments: str) -> int:
    shared = [word for word in arguments if SHARED.fullmatch(word)]
    static = [word for word in arguments if word.endswith(".a") or word.startswith("-l")]
    searcher = [compiler, *(word for word in arguments if word.startswith(("--sysroot=", "-B")))]
    names = dict.fromkeys(SHARED.sub(r"\1", library) for library in with_dependencies(searcher, shared))
    archives = [*dict.fromkeys(static), *(find(searcher, f"{name}.a") for name in names if name not in LEFT_OUT)]
    others = [word for word in arguments if word not in shared + static]
    command = [compiler, *others, "-Wl,--start-group", *archives, "-Wl,--end-group"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    sys.stdout.write(EXPECTED_NOTE.sub("", done.stdout))
    sys.stderr.write(EXPECTED_WARNING.sub("", done.stderr))
    return done.returncode


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
