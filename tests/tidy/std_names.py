"""Finds functions of ours that a newer standard library could take over, as std::quoted does with a `quoted`.

A call with a std::string as its argument also finds the functions of std. If one of them has the same name as ours,
it depends on the version of the library whether its header happens to be included, and so which function wins.

usage: std_names.py <root> <compiler>
"""

import re
import subprocess
import sys
from pathlib import Path

ROOT, COMPILER = Path(sys.argv[1]), sys.argv[2]
FUNCTION = re.compile(r"^[\w\[][^(=;/\n]*[\w>&*] ([a-z]\w*)\(([^)]*std::[^)]*)\)", re.M)
PLANTED = "std::string quoted(std::string_view text);"
# GCC 12 does not have these yet.
NEWER = {"format", "format_to", "formatted_size", "vformat", "print", "println"}
# Every source has these headers already, so their functions cannot appear by surprise.
USUAL_HEADERS = ("string", "string_view", "system_error", "utility", "vector")


def functions(text):
    """The name and the number of parameters of each free function that takes a type of std."""
    return {(name, re.sub(r"<[^>]*>", "", rest).count(",") + 1) for name, rest in FUNCTION.findall(text)}


def rivals(ours, headers):
    """Those for which the headers declare a function that accepts as many strings."""
    source = "".join(f"#include <{header}>\n" for header in headers)
    for number, (name, count) in enumerate(ours):
        source += f"template <class T> concept C{number} = requires(T s) {{ {name}({', '.join('s' * count)}); }};\n"
        source += f'static_assert(!C{number}<std::string>, "rival {number}");\n'
    command = [COMPILER, "-std=c++23", "-fsyntax-only", "-x", "c++", "-"]
    said = subprocess.run(command, input=source, capture_output=True, text=True, check=False).stderr
    return {ours[int(number)] for number in re.findall(r"assertion failed.*rival (\d+)", said)}


paths = [path for top in ("libs", "tools", "tests", "bench") for path in (ROOT / top).rglob("*")]
declared = {path: functions(path.read_text()) for path in paths if path.suffix in (".cc", ".h")}
ours = sorted(functions(PLANTED).union(*declared.values()))
risky = rivals(ours, ["bits/stdc++.h"]) - rivals(ours, USUAL_HEADERS) | {f for f in ours if f[0] in NEWER}
if not functions(PLANTED) & risky:
    sys.exit("the planted offence was not found")
problems = [f"{path}: rename {name}, or std::{name} may win" for path in declared for name, _ in declared[path] & risky]
print(*problems, f"the planted offence was found; {len(ours)} functions were checked", sep="\n")
sys.exit(1 if problems else 0)
