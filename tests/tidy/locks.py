#!/usr/bin/env python3
"""What a mutex guards is touched only while it is held: clang's thread safety analysis over every library.

usage: locks.py <root> <folder for results> <folder of generated headers>...

The words are in libs/foundation/base/include/etcdpp/base/guarded.h. A library's sources that have to do with locks are
read as one file, without compiling them.
Exit code: 0 clean, 1 problems, 77 there is no clang that knows C++23's library.
"""

import glob
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from units import Units

HERE = os.path.dirname(os.path.abspath(__file__))
OLDEST = 19  # earlier ones find no std::expected in GCC's library
MUTEX = re.compile(r"^ +(?:mutable )?std::mutex (\w+);(.*)$", re.M)
OFFENCE = """
#include <etcdpp/base/guarded.h>
struct Planted {
  std::mutex mutex;
  int value ETCDPP_GUARDED_BY(mutex) = 0;
  int good() { std::lock_guard lock(mutex); return value; }
  int bad() { return value; }
};
"""


def clang():
    for name in ["clang++", *(f"clang++-{version}" for version in range(OLDEST, OLDEST + 10))]:
        try:
            version = subprocess.run([name, "-dumpversion"], capture_output=True, text=True, check=True).stdout
        except (OSError, subprocess.CalledProcessError):
            continue
        if int(version.split(".")[0]) >= OLDEST:
            return name
    return None


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def files(root, room):
    """Path and text of the library's files, without tests."""
    for top in ("src", "include"):
        for folder, _, names in os.walk(f"{root}/libs/{room}/{top}"):
            for name in sorted(names):
                if name.endswith((".cc", ".h")) and not re.search(r"_test(ing)?\.|^test_", name):
                    yield os.path.join(folder, name), read(os.path.join(folder, name))


def unguarding(path, text):
    """Mutexes of which nothing says what they guard."""
    for mutex, comment in MUTEX.findall(text):
        if not re.search(rf"ETCDPP_GUARDED_BY\({mutex}\)", text) and "guards" not in comment:
            yield f"{path}: no member is ETCDPP_GUARDED_BY({mutex}), and no comment beside it says what it guards"


def with_locks(tree):
    """The sources that take locks, or implement a class that has guarded members."""
    guarded = {os.path.basename(path).removesuffix(".h") for path, text in tree.items() if "ETCDPP_GUARDED_BY" in text}
    for path, text in tree.items():
        if path.endswith(".cc") and (re.search(r"std::(mutex|lock_guard|unique_lock)", text) or
                                     any(f"/{name}.h" in text or f'"{name}.h' in text for name in guarded)):
            yield path


def analyse(units, compiler, flags, text):
    said = units.complaints(text, [compiler, "-fsyntax-only", "{}"], flags, also=[flags[flags.index("-include-pch") + 1]])
    found = [line for line in said.splitlines() if " error: " in line]
    return list(dict.fromkeys(found)) or ([said] if said else [])


def main():
    root, units, generated = os.path.abspath(sys.argv[1]), Units(sys.argv[2]), sys.argv[3:]
    compiler = clang()
    if not compiler:
        print(f"SKIPPED: the locks are not checked: no clang {OLDEST} or newer in PATH (Debian: clang-{OLDEST})")
        sys.exit(77)
    rooms = sorted(map(os.path.dirname, glob.glob("**/src", root_dir=f"{root}/libs", recursive=True)))
    flags = ["-std=c++23", "-Wno-everything", "-Werror=thread-safety", "-DETCDPP_CHECK_LOCKS"]
    flags += [part for folder in generated for part in ("-isystem", folder)]
    flags += ["-include-pch", units.precompiled(compiler, flags, first=[f"{HERE}/checked_mutex.h"])]
    flags += [f"-I{root}/libs/{room}/include" for room in rooms]

    if len(analyse(units, compiler, flags, OFFENCE)) != 1:
        sys.exit(f"{compiler} does not see the planted offence, so what it says of the libraries means nothing")

    def check(room):
        tree = dict(files(root, room))
        own = [*flags, f"-I{root}/libs/{room}/src"]
        included = [f'#include "{path}"\n' for path in with_locks(tree)]
        problems = analyse(units, compiler, own, "".join(included)) if included else []
        if any("-Wthread-safety" not in problem for problem in problems):  # two files use one name
            problems = [problem for line in included for problem in analyse(units, compiler, own, line)]
        return [problem for path, text in tree.items() for problem in unguarding(path, text)] + problems

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        problems = [problem for found in pool.map(check, rooms) for problem in found]
    for problem in problems:
        print(problem)
    print(f"{len(rooms)} libraries checked by {compiler}, {len(problems)} problems")
    sys.exit(1 if problems else 0)


main()
