#!/usr/bin/env python3
"""Holds the tree to its rules (docs/STYLE.md).

usage: tidy.py <root>                                   every rule that can be read off the text
       tidy.py <root> --self-test                       each rule finds a planted offence
       tidy.py <root> --headers <compiler> <folder for results> <folder to include from>...
                                                        every public header compiles alone
"""

import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import layers
from units import Units

# Which rooms a room may include: the picture in docs/ARCHITECTURE.md, with what follows from it.
ROOMS = {
    "base": set(),
    "raft": {"base"},
    "proto": {"base", "raft"},
    "wal": {"base", "raft", "proto"},
    "bolt": {"base"},
    "backend": {"base"},
    "mvcc": {"base", "backend"},
    "exchange": {"base", "backend", "bolt", "mvcc"},
    "repair": {"base", "raft", "proto", "wal", "backend"},
    "kubernetes": {"base", "proto"},
    "inspect": {"base", "raft", "proto", "wal", "bolt", "backend", "mvcc", "exchange", "repair", "kubernetes", "auth"},
    "recovery": {"base", "config", "raft", "proto", "wal", "bolt", "backend", "mvcc", "exchange", "repair", "inspect", "state"},
    "compat": {"base", "wal", "inspect"},
    "lease": {"base"},
    "auth": {"base"},
    "config": {"base"},
    "keys": {"base"},
    "credentials": {"base", "config", "keys"},
    "audit": {"base", "proto"},
    "net": {"base", "keys"},
    "packing": {"base"},
    "objects": {"base", "net", "packing"},
    "archive": {"base", "raft", "proto", "wal", "bolt", "backend", "mvcc", "exchange", "packing", "objects"},
    "history": {"base", "config", "wal", "inspect", "packing", "objects", "archive"},
    "gateway": {"base", "proto", "net"},
    "relay": {"base", "net"},
    "proxy": {"base", "proto", "net"},
    "tracing": {"base", "proto", "net"},
    "transport": {"base", "raft", "proto", "net"},
    "client": {"base", "net"},
    "console": {"base", "mvcc", "kubernetes", "inspect", "net"},
    "scrub": {"base", "wal", "backend"},
    "metrics": {"base"},
    "usage": {"base"},
    "query": {"base", "proto", "backend", "mvcc"},
    "member_tls": {"base", "config", "net", "metrics"},
}
# The layers of the server. Each may include what the one before it may, and that one. Nothing up to member has a socket.
ROOMS["state"] = {"base", "config", "raft", "proto", "wal", "bolt", "backend", "mvcc", "exchange", "lease", "auth", "credentials", "metrics", "query"}
ROOMS["datadir"] = ROOMS["state"] | {"state", "repair"}
ROOMS["member"] = ROOMS["datadir"] | {"datadir"}
ROOMS["peering"] = ROOMS["member"] | {"member", "net", "transport", "member_tls", "archive", "scrub"}
ROOMS["api"] = ROOMS["peering"] | {"peering", "audit", "credentials", "usage"}
ROOMS["server"] = ROOMS["api"] | {"api", "gateway", "tracing"}

# What `ls libs` shows. The libraries of a folder use only those of the same folder, and of earlier ones.
LAYERS = ["foundation", "raft", "proto", "wal", "lease", "storage", "mvcc", "security", "network", "transport",
          "backup", "server", "tools"]
PUBLIC_HEADERS = "tests/tidy/public_headers.txt"

# What a folder must not include, not even through other headers, and why. Tests may.
OUT_OF_REACH = {
    "libs/server/api": ("libs/server/member/include/etcdpp/member/member.h", "a service gets the ports of a member, not the member"),
    "tools/etcdppctl": ("libs/server/(member|peering|api|server)/.*", "etcdppctl does not link the server"),
}

# Third-party headers, and the folders that may include them. "tests" and "tools" may include any but where it is said.
FOREIGN = {
    "LMDB": (r"lmdb\.h", ("libs/storage/backend/src", "tests")),
    "nghttp2": (r"nghttp2/", ("libs/network/net/src", "tests", "bench")),
    "gRPC": (r"grpc(pp)?/|.*\.grpc\.pb\.h", ("libs/tools/client/src", "tests", "bench")),
    "protobuf": (r"google/protobuf/|.*\.pb\.h",
                 ("libs/proto", "libs/security/audit/src", "libs/security/auth", "libs/wal/src",
                  "libs/tools/inspect/src", "libs/network/gateway/src", "libs/network/proxy/src",
                  "libs/tools/client", "tools", "tests", "bench",
                  "libs/tools/recovery/src", "libs/server/query", "libs/server/usage/src", "libs/server/state", "libs/server/datadir/src", "libs/server/member", "libs/server/peering", "libs/server/api", "libs/server/server/src")),
    "a JSON library": (r"nlohmann/", ("libs/tools/inspect/src", "libs/foundation/config/src", "libs/tools/kubernetes/src", "libs/tools/console/src", "tools", "tests", "bench",
                                      "libs/security/credentials/src", "libs/network/proxy/src", "libs/storage/repair/src", "libs/server/state/src", "libs/server/peering/src", "libs/server/api/src", "libs/backup/objects/src")),
    "CLI11": (r"CLI/", ("tools", "tests", "bench")),
    "zstd": (r"zstd\.h", ("libs/backup/packing/src",)),
    "Expat": (r"expat\.h", ("libs/backup/objects/src",)),
    "libyaml": (r"yaml\.h", ("libs/foundation/config/src", "tests")),
}

MARKERS = re.compile(r"\b(" + "|".join(["TO" + "DO", "FIX" + "ME", "X" * 3, "HA" + "CK"]) + r")\b")
MACHINE_PATHS = re.compile(r"(?<![\w.])(/" + "|/".join(["work/", "tmp/w/", "root/", r"home/\w"]) + ")")
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.M)
TEST_NAME = re.compile(r'TEST_CASE(?:_FIXTURE\([^,]+,|\()\s*"((?:[^"\\]|\\.)*)"')
NAMED_FILE = re.compile(r"`((?:libs|tools|tests|bench)/[\w/.-]+\.(?:cc|h|py|go|proto))`")
CODE_SPAN = re.compile(r"`((?:\w+::)+)(\w+)(?:\(\))?`|`([a-z]\w*)\(\)`")
IDENTIFIER = re.compile(r"[A-Za-z_]\w*")
NAMED_DOCUMENT = re.compile(r"\b(docs/[\w/-]+\.md)\b")
LINK = re.compile(r"(?<!!)\[[^\]]*\]\(([^)\s#]+)(?:#[^)]*)?\)")
LOOP_THROUGH_TEMPORARY = re.compile(r"\bfor \([^;\n]*? : (?:[\w.]|->)+\(\)->")
LONGEST = 900
SOURCE = (".h", ".cc", ".proto", ".py", ".go", ".sh", ".cmake", ".js")


def tracked(root):
    """The files of the repository, or of an unpacked archive."""
    listed = subprocess.run(["git", "-C", root, "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                            capture_output=True, check=False)
    if listed.returncode == 0:
        names = {name for name in listed.stdout.decode().split("\0") if name}
    else:
        names = set()
        for folder, folders, files in os.walk(root):
            folders[:] = [f for f in folders if f not in ("build", ".git", "default.etcd")]
            names.update(os.path.relpath(os.path.join(folder, name), root) for name in files)
    return sorted(name for name in names if os.path.isfile(os.path.join(root, name)))


def read_tree(root):
    tree = {}
    for name in tracked(root):
        with open(os.path.join(root, name), "rb") as file:
            data = file.read()
        if b"\0" not in data:
            tree[name] = data.decode(errors="replace")
    return tree


def line_of(text, at):
    return text.count("\n", 0, at) + 1


def under(name, folders):
    return any(name.startswith(folder + "/") for folder in folders)


def is_public_header(name):
    return bool(re.match(r"libs/[\w/]+/include/.*\.h$", name))


def check_includes(tree):
    for name, text in tree.items():
        if not name.endswith((".h", ".cc")):
            continue
        room = layers.LIBRARY.match(name)[1] if name.startswith("libs/") else None
        for match in INCLUDE.finditer(text):
            included, line = match.group(1), line_of(text, match.start())
            ours = re.match(r"etcdpp/(\w+)/", included)
            if ours and room and ours.group(1) != room and ours.group(1) not in ROOMS.get(room, set()):
                yield f"{name}:{line}: room {room} may not include {included}; it may use {sorted(ROOMS.get(room, set()))}"
            for what, (pattern, folders) in FOREIGN.items():
                if not re.match(pattern, included) or ours:
                    continue
                if what == "protobuf" and re.match(FOREIGN["gRPC"][0], included):
                    continue
                # gRPC's own client is the judge of our server side, so unit tests may use it.
                judge = name.endswith("_test.cc") and re.match(FOREIGN["gRPC"][0], included)
                if not judge and not under(name, folders):
                    yield f"{name}:{line}: {what} ({included}) belongs to {', '.join(folders)}"
        if room and room not in ROOMS:
            yield f"{name}: room {room} is not in the list of rooms"


def check_layers(tree):
    yield from layers.cycles_of_libraries(ROOMS)
    yield from layers.problems(tree, OUT_OF_REACH)


def check_places(tree):
    homes = {library: home.split("/")[1:] for library, home in layers.libraries(tree).items()}
    single = ROOMS.keys() - {"server"}
    misplaced = [home for home in homes.values() if home[0] not in LAYERS or (len(home) > 1 and home[0] in single)]
    for home in misplaced:
        yield f"libs/{'/'.join(home)}: a library belongs directly into one of the groups of libs/README.md"
    rank = {library: LAYERS.index(home[0]) for library, home in homes.items() if home not in misplaced}
    for library in rank:
        for used in ROOMS.get(library, set()) & rank.keys():
            if rank[used] > rank[library]:
                yield f"{library} may use {used}, which is in a higher layer; move one of them"


def check_public(tree):
    """The headers that are promised to other projects exist, and libs/README.md names their libraries."""
    owners = {name.split("/include/", 1)[1]: layers.LIBRARY.match(name)[1] for name in tree if is_public_header(name)}
    listed = [line for line in tree[PUBLIC_HEADERS].splitlines() if not line.startswith("#")]
    for header in listed:
        if header not in owners:
            yield f"{PUBLIC_HEADERS}: the public header {header} is gone; leave a forward to its successor"
    sentence = tree["libs/README.md"].partition("The public libraries are")[2].partition(".")[0]
    for library in {owners[header] for header in listed if header in owners} ^ set(re.findall(r"`(\w+)`", sentence)):
        yield f"libs/README.md and {PUBLIC_HEADERS} disagree on whether {library} is public"


def check_pragma(tree):
    for name, text in tree.items():
        if name.endswith(".h") and not text.startswith("#pragma once\n"):
            yield f"{name}: the first line is not #pragma once"


def check_test_names(tree):
    for name, text in tree.items():
        if not name.endswith(".cc"):
            continue
        for match in TEST_NAME.finditer(text):
            if re.search(r"[;\[\\]", match.group(1)):
                yield f"{name}:{line_of(text, match.start())}: a test name with ; [ or \\ is lost on the way through ctest"


def check_registration(tree):
    for name in tree:
        if not name.endswith("_test.cc"):
            continue
        folder, base = os.path.split(name)
        while folder:
            lists = tree.get(f"{folder}/CMakeLists.txt")
            if lists is not None:
                if re.search(rf"(^|[\s/]){re.escape(base)}\b", lists):
                    break
                yield f"{name}: not in {folder}/CMakeLists.txt, so it never runs"
                break
            folder = os.path.dirname(folder)
        else:
            yield f"{name}: no CMakeLists.txt above it"


def check_links(tree):
    for name, text in tree.items():
        if not name.endswith(".md"):
            continue
        for match in LINK.finditer(text):
            target = match.group(1)
            if re.match(r"\w+:", target):
                continue
            path = os.path.normpath(os.path.join(os.path.dirname(name), target))
            if path not in tree and not any(other.startswith(path + "/") for other in tree):
                yield f"{name}:{line_of(text, match.start())}: {target} does not exist"


def check_named_files(tree):
    """What documents name in code spans as a file of this tree is there; so is every document that a source names."""
    for name, text in tree.items():
        if name.endswith(".md"):
            names = NAMED_FILE.finditer(text)
        elif name.endswith(SOURCE) and not name.startswith("tests/tidy/"):
            names = NAMED_DOCUMENT.finditer(text)
        else:
            continue
        for match in names:
            if match.group(1) not in tree:
                yield f"{name}:{line_of(text, match.start())}: names {match.group(1)}, which is gone"


def check_named_code(tree):
    """The classes and functions that documents name (`Class::function`, `function()`) are in the sources of this tree."""
    files_of = {}
    for name, text in tree.items():
        if name.endswith((".h", ".cc")):
            for word in set(IDENTIFIER.findall(text)):
                files_of.setdefault(word, set()).add(name)
    nowhere = set()
    for name, text in tree.items():
        if not name.endswith(".md"):
            continue
        for match in CODE_SPAN.finditer(text):
            owners, member, function = match.groups()
            # A member and its class, or a class and its namespace, occur in one file.
            words = [function] if function else [owners.split("::")[-2], member]
            if not set.intersection(*(files_of.get(word, nowhere) for word in words)):
                yield f"{name}:{line_of(text, match.start())}: names {match.group(0)}, which no source has"


def check_loops(tree):
    """Before GCC 15, the pointer in `for (x : f()->list())` is destroyed before the loop begins, and another thread may then free the list."""
    for name, text in tree.items():
        if name.endswith((".h", ".cc")) and under(name, ("libs", "tools")) and not name.endswith("_test.cc"):
            for match in LOOP_THROUGH_TEMPORARY.finditer(text):
                yield f"{name}:{line_of(text, match.start())}: the loop outlives a temporary pointer; keep the pointer in a variable"


def check_skips(tree):
    for name, text in tree.items():
        if "exit(77)" in text and re.search(r"^(from|import) member\b", text, re.M):
            yield f"{name}: exit code 77 would hide the checks that have failed; call skip() of member.py"


def check_markers(tree):
    for name, text in tree.items():
        for match in MARKERS.finditer(text):
            yield f"{name}:{line_of(text, match.start())}: leftover marker {match.group(1)}"


def check_paths(tree):
    for name, text in tree.items():
        for match in MACHINE_PATHS.finditer(text):
            yield f"{name}:{line_of(text, match.start())}: a path of one machine: {match.group(1)}"


def check_length(tree):
    for name, text in tree.items():
        if (name.endswith(SOURCE) or os.path.basename(name) == "CMakeLists.txt") and text.count("\n") > LONGEST:
            yield f"{name}: {text.count(chr(10))} lines; over {LONGEST} there is a second noun to be found in it"


RULES = [check_includes, check_layers, check_places, check_public, check_pragma, check_test_names, check_registration, check_links,
         check_named_files, check_named_code, check_loops, check_skips, check_markers, check_paths, check_length]


def all_problems(tree):
    for rule in RULES:
        yield from rule(tree)


def self_test():
    """Each planted offence is found by its rule, and a clean tree has none."""
    clean = {
        "libs/mvcc/include/etcdpp/mvcc/a.h": "#pragma once\n#include <etcdpp/backend/b.h>\n",
        "libs/mvcc/src/a_test.cc": 'TEST_CASE("a: plain") {}\n',
        "libs/mvcc/CMakeLists.txt": "SOURCES src/a_test.cc\n",
        "libs/storage/backend/src/x.cc": "#include <lmdb.h>\n",
        "docs/A.md": "[b](B.md#part) [web](https://example.org)\n",
        "docs/B.md": "`Wal::sync`, `step()`\n",
        "libs/mvcc/src/index/i.h": '#pragma once\n#include "watch/w.h"\n',
        "libs/mvcc/src/watch/w.h": "#pragma once\n",
        "libs/server/member/include/etcdpp/member/member.h": "#pragma once\n",
        "libs/server/peering/include/etcdpp/peering/p.h": "#pragma once\n#include <etcdpp/member/member.h>\n",
        "libs/wal/src/wal.cc": "void Wal::sync() { step(); }\n",
        PUBLIC_HEADERS: "# A comment.\netcdpp/mvcc/a.h\n",
        "libs/README.md": "The public libraries are `mvcc`. `member` is not.\n",
    }
    offences = {
        "libs/bolt: a library belongs": ("libs/bolt/src/a.cc", "\n"),
        "libs/wal/bolt: a library belongs": ("libs/wal/bolt/src/a.cc", "\n"),
        "which is in a higher layer": ("libs/storage/exchange/src/a.cc", "\n"),
        "etcdpp/mvcc/b.h is gone": (PUBLIC_HEADERS, "etcdpp/mvcc/a.h\netcdpp/mvcc/b.h\n"),
        "whether member is public": (PUBLIC_HEADERS, "etcdpp/mvcc/a.h\netcdpp/member/member.h\n"),
        "room raft may not include": ("libs/raft/src/a.cc", "#include <etcdpp/wal/wal.h>\n"),
        "may not include etcdpp/server": ("libs/mvcc/src/b.cc", "#include <etcdpp/server/s.h>\n"),
        "is not in the list of rooms": ("libs/misc/src/a.cc", "\n"),
        "include each other": ("libs/mvcc/src/watch/w.cc", '#include "index/i.h"\n'),
        "climbs out of its folder": ("libs/mvcc/src/index/j.cc", '#include "../watch/w.h"\n'),
        "not the member": ("libs/server/api/src/s.cc", "#include <etcdpp/peering/p.h>\n"),
        "does not link the server": ("tools/etcdppctl/c.cc", "#include <etcdpp/member/member.h>\n"),
        "LMDB": ("libs/mvcc/src/c.cc", "#include <lmdb.h>\n"),
        "w.h:2: protobuf": ("libs/wal/include/etcdpp/wal/w.h", "#pragma once\n#include <walpb/record.pb.h>\n"),
        "gRPC": ("libs/server/server/src/g.cc", "#include <grpcpp/grpcpp.h>\n"),
        "protobuf": ("libs/mvcc/src/p.cc", "#include <etcdserverpb/rpc.pb.h>\n"),
        "nghttp2": ("libs/server/server/src/n.cc", "#include <nghttp2/nghttp2.h>\n"),
        "#pragma once": ("libs/foundation/base/src/a.h", "int x;\n"),
        "lost on the way": ("libs/foundation/base/src/a.cc", 'TEST_CASE("a[0]") {}\n'),
        "never runs": ("libs/mvcc/src/b_test.cc", "\n"),
        "no CMakeLists.txt above": ("bench/b_test.cc", "\n"),
        "does not exist": ("docs/C.md", "[gone](D.md)\n"),
        "names libs/foundation/base/src/z.cc, which is gone": ("docs/C.md", "see `libs/foundation/base/src/z.cc`\n"),
        "names docs/Z.md, which is gone": ("libs/foundation/base/src/z.h", "#pragma once\n// docs/" "Z.md\n"),
        "names `Wal::flush`, which no source has": ("docs/C.md", "`Wal::flush` writes\n"),
        "names `leap()`, which no source has": ("docs/C.md", "`leap()` does\n"),
        "outlives a temporary": ("libs/foundation/base/src/l.cc", "for (auto& m : cluster.facts()->members()) use(m);\n"),
        "call skip()": ("tests/e2e/a.py", "import member\nsys.exit(77)\n"),
        "leftover marker": ("libs/foundation/base/src/m.cc", "// TO" "DO later\n"),
        "a path of one machine": ("scripts/x", "cd /ro" "ot/src\n"),
        "second noun": ("libs/foundation/base/src/long.cc", "\n" * (LONGEST + 1)),
    }
    failed = [f"clean tree: {problem}" for problem in all_problems(clean)]
    if not list(layers.cycles_of_libraries({"a": {"b"}, "b": {"c"}, "c": {"a"}})):
        failed.append("planted offence not found: a cycle of libraries")
    for words, (name, text) in offences.items():
        found = list(all_problems({**clean, name: text}))
        if not any(words in problem for problem in found):
            failed.append(f"planted offence not found: {words} in {name}; found {found}")
    return failed


def check_headers(root, compiler, units, folders):
    """Each public header alone, as a user would include it; those that open some source file were compiled so by the build."""
    tree = read_tree(root)
    opening = {match.group(1) for name, text in tree.items() if name.endswith(".cc") and (match := INCLUDE.search(text))}
    public = [name for name in tree if is_public_header(name)]
    headers = [name for name in public if name.split("/include/", 1)[1] not in opening]
    flags = ["-std=c++23", "-fsyntax-only", "-Wall", "-Wextra", "-Werror"]
    flags += [f"-I{root}/{home}/include" for home in layers.libraries(public).values()]
    flags += [argument for folder in folders for argument in ("-isystem", folder)]

    def compile_alone(name):
        # Twice, so that the guard is tried too.
        said = units.complaints(f"#include <{name.split('/include/', 1)[1]}>\n" * 2, [compiler, "{}"], flags)
        return said and f"{name} does not compile alone:\n{said}"

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        problems = [problem for problem in pool.map(compile_alone, headers) if problem]
    print(f"{len(headers)} of {len(public)} public headers compiled alone, the others open a source file")
    return problems


def main():
    root = os.path.abspath(sys.argv[1])
    if "--self-test" in sys.argv:
        problems = self_test()
    elif "--headers" in sys.argv:
        problems = check_headers(root, sys.argv[3], Units(sys.argv[4]), [folder for folder in sys.argv[5:] if folder])
    else:
        tree = read_tree(root)
        problems = list(all_problems(tree))
        print(f"{len(tree)} files read")
    for problem in problems:
        print(problem)
    print(f"{len(problems)} problems")
    sys.exit(1 if problems else 0)


main()
