"""Checks the sources of the four programs with another compiler, without generating code.

usage: syntax.py <finished build> <compiler> [<flag>...]
"""

import os
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

BUILD, *COMPILER = sys.argv[1:]
PROGRAMS = ("etcdppd", "etcdppctl", "waldump", "mvccdump")


def compiles(words):
    flags = [
        word
        for before, word in zip(words, words[1:], strict=False)
        if word.startswith(("-I", "-D", "-isystem", "-std=")) or before in ("-isystem", "-c")
    ]
    return subprocess.run([*COMPILER, "-fsyntax-only", "-w", *flags], cwd=BUILD, check=False).returncode == 0


lines = subprocess.check_output(["ninja", "-t", "commands", *PROGRAMS], cwd=BUILD, text=True).splitlines()
commands = [words for words in map(shlex.split, lines) if "-c" in words and not words[-1].endswith(".pb.cc")]
with ThreadPoolExecutor(int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL", os.cpu_count()))) as pool:
    results = list(pool.map(compiles, commands))
print(f"{sum(results)} of {len(results)} translation units pass {COMPILER[0]} -fsyntax-only")
sys.exit(0 if results and all(results) else 1)
