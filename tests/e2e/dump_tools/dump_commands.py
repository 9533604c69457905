#!/usr/bin/env python3
"""Every command and flag of waldump and mvccdump, as their own --help lists them:

- no file that was there changes, also if the command fails or is killed;
- a write that fails is an error;
- each flag has an effect, or is refused.

usage: dump_commands.py <etcdppctl> <etcdppd>          (the dump tools are expected beside etcdppd)

A new flag or argument that takes a value fails this test until VALUES has one for it.
"""

import functools
import glob
import itertools
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile

from kubernetes_values import field
from member import Member, check, check_equal, end

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WALDUMP, MVCCDUMP = (os.path.join(os.path.dirname(SERVER), name) for name in ("waldump", "mvccdump"))
LONG_KEY, SECRET = "/a/b/" + "k" * 200, "/registry/secrets/shop/login"
# What is tried for each flag and argument, until something has an effect.
VALUES = {
    "PATH": ["member", "torn", "lost.db"],
    "KEY": [LONG_KEY, SECRET, "deleted"],
    "OTHER": ["other"],
    "OUT": ["out"],
    "SHELL": ["bash"],
    "--bbolt": ["out"],
    "--bucket": ["lease"],
    "--color": ["always"],
    "--depth": ["1"],
    "--diff": ["other"],
    "--from": ["4"],
    "--history": [LONG_KEY, SECRET],
    "--history-hex": [LONG_KEY.encode().hex(), SECRET.encode().hex()],
    "--identity": ["key"],
    "--index": ["3-5"],
    "--key": ["deleted"],
    "--key-hex": [b"deleted".hex()],
    "--kind": ["put"],
    "--last": ["2"],
    "--lease": ["1"],
    "--output": ["json", "table"],
    "--prefix": ["/a/"],
    "--prefix-hex": [b"/a/".hex()],
    "--rev": ["3"],
    "--salvage": ["out"],
    "--separator": ["k"],
    "--since": ["1h"],
    "--size": ["100-"],
    "--term": ["1"],
    "--timeline": ["1"],
    "--to": ["4"],
    "--top": ["1"],
    "--type": ["state"],
    "--until": ["1h"],
    "--user": ["nobody"],
    "--wal-dir": ["other/member/wal"],
}
# Other flags beside which a flag may have its effect.
COMPANY = [(), ("--output", "yaml"), ("--hex",)]
# The bar appears only after half a second; progress_bar_test.cc has it.
NEEDS_TIME = {"--progress"}
# In mvccdump, these need a log that is ahead of its database; killed_member.py has one.
NEEDS_A_CRASH = {"--wal-dir", "--database-only"}
# Flags that ask for what a command does anyway.
ALWAYS_SO = {("export", "--bbolt", "--show-secrets")}
# Names that an unfinished "out" has, or has had in some release.
NEIGHBOURS = ["out.part", "out.1.part", "out.part.rows", "out.tmp/file", "out.1.tmp/file", "out.tmp.tmp/file"]


def make_member(name, word):
    secret = field(1, field(1, b"login") + field(3, b"shop")) + field(2, field(1, b"word") + field(2, word))
    member = Member(CTL, SERVER, os.path.abspath(name), {"--snapshot-count": "5"}).must_be_ready()
    member.call("/v3/lease/grant", {"ID": 1, "TTL": 10_000})
    member.ctl("put", "deleted", "soon")
    member.ctl("put", "--lease", "1", LONG_KEY, stdin=word * 100)
    member.ctl("put", LONG_KEY + "/gone", stdin=word * 100)
    member.ctl("put", SECRET, stdin=b"k8s\0" + field(1, field(1, b"v1") + field(2, b"Secret")) + field(2, secret))
    member.ctl("del", "deleted")
    member.ctl("txn", stdin=b"\n" + b"".join(b"put fill/%d %s\n" % (n, b"v" * 200) for n in range(60)) + b"\n\n")
    member.end()
    for segment in glob.glob(f"{name}/member/wal/*.wal"):
        os.truncate(segment, 1 << 16)


def make_inputs():
    make_member("member", b"first")
    make_member("other", b"second")
    shutil.copytree("member", "torn")
    with open(glob.glob("torn/member/wal/*.wal")[0], "r+b") as segment:
        segment.seek(segment.read().index(b"soon"))
        segment.write(b"m")
    subprocess.run([MVCCDUMP, "export", "--bbolt", "whole.db", "member"], check=True, capture_output=True)
    with open("whole.db", "rb") as file:
        pages = list(iter(lambda: file.read(4096), b""))
    with open("lost.db", "wb") as file:  # without its branch pages
        file.writelines(bytes(4096) if page[8:10] == b"\1\0" else page for page in pages)
    for path in NEIGHBOURS:
        os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
        shutil.copy("whole.db", path)


def files():
    """No write leaves a file's time of change as it was."""
    paths = (os.path.join(top, name) for top, folders, names in os.walk(".") for name in folders + names)
    return {path: os.path.isdir(path) or (os.stat(path).st_ino, os.stat(path).st_ctime_ns) for path in paths}


def run(command, **how):
    """The exit code, both outputs, and the sizes of the new files, which are then removed."""
    before = files()
    how.setdefault("stdout", subprocess.PIPE)
    try:
        done = subprocess.run(command, stderr=subprocess.PIPE, timeout=1 if "--follow" in command else 120, **how)
        result = done.returncode, done.stdout, done.stderr
    except subprocess.TimeoutExpired:
        result = "runs on", b"", b""
    after = files()
    check_equal(f"{command} leaves all files alone", [path for path in before if after.get(path) != before[path]], [])
    made = {}
    for path in sorted(after.keys() - before.keys(), reverse=True):
        if os.path.isdir(path):
            os.rmdir(path)
            continue
        with open(path, "rb") as file:
            made[path] = file.read(1 << 20)
        os.remove(path)
    return (*result, made)


@functools.cache
def outcome(*command):
    return run(command)


def help_of(*command):
    """{heading: [(the name of a flag, argument or command; whether it takes a value)]}"""
    text = subprocess.run([*command, "--help"], capture_output=True, text=True, check=True).stdout
    sections = {}
    for line in re.split(r"^(?:PATH is|Exit codes:)", text, flags=re.M)[0].splitlines():
        if heading := re.fullmatch(r"(\w+).*:", line):
            items = sections[heading[1]] = []
        elif item := re.match(r"  (?:-\w,)?([\w-]+)(?:\{\w+\})?( (?!Excludes)[A-Z])?", line):
            items += [] if item[1] in ("--help", "--version") else [(item[1], bool(item[2]))]
    return sections


def forms(name, takes_value):
    if takes_value and name not in VALUES:
        sys.exit(f"{name} is new: add a value for it to VALUES")
    return [(name, value) if name.startswith("-") else (value,) for value in VALUES[name]] if takes_value else [(name,)]


def modes():
    """For each thing that a tool can be asked: its name, the command lines that ask for it, and its other flags."""
    sections = help_of(WALDUMP)
    flags = [flag for heading, items in sections.items() if heading != "Positionals" for flag in items]
    for question in [None, ("--frames", False), *sections["Questions"]]:
        asking = forms(*question) if question else [()]
        lines = [(WALDUMP, path, *words) for path in VALUES["PATH"][:2] for words in asking]
        yield ("waldump", *asking[0][:1]), lines, [flag for flag in flags if flag != question]
    for name, _ in help_of(MVCCDUMP)["Subcommands"]:
        sections = help_of(MVCCDUMP, name)
        arguments = itertools.product(*(forms(*argument) for argument in sections["Positionals"]))
        lines, flags = [(MVCCDUMP, name, *itertools.chain(*words)) for words in arguments], sections["Options"]
        yield (name,), lines, flags
        if (writing := ("--bbolt", True)) in flags:
            yield (name, "--bbolt"), [(*line, "--bbolt", "out") for line in lines], [f for f in flags if f != writing]


def is_obeyed_or_refused(lines, flag):
    for company, line, words in itertools.product(COMPANY, lines, forms(*flag)):
        without, (code, out, err, made) = outcome(*line, *company), outcome(*line, *company, *words)
        if code == 2 and not company and not out and not made and err:
            return True
        if 2 not in (code, without[0]) and (code, out, made) != (without[0], without[1], without[3]):
            return True
    return False


def limit_file_size():
    resource.setrlimit(resource.RLIMIT_FSIZE, (100, 100))


def failing_writes(line):
    with open("/dev/full", "wb") as full:
        code, _, err, _ = run(line, stdout=full)
    check(f"{line} on a full disk", code not in (0, "runs on") and b"cannot write to standard output" in err, err)
    if not outcome(*line)[3]:
        return
    code, _, err, made = run(line, preexec_fn=limit_file_size)
    check(f"{line} cannot write its file, says so, and leaves none", code > 0 and err and not made, (code, err, made))
    for taken in ("member", "whole.db", "out.tmp"):
        code, _, err, made = run([taken if word == "out" else word for word in line])
        check(f"{line} does not write over {taken}", code != 0 and err and not made, (code, err))


def kills(line):
    """Before the first few calls of each kind that changes a file."""
    if subprocess.run(["sh", "-c", "strace true"], capture_output=True, check=False).returncode != 0:
        print("SKIPPED: kills at each step, because strace is missing or may not attach")
        return
    killed = 0
    for call in "pwrite64", "fsync", "fdatasync", "rename", "renameat2", "unlink":
        for when in range(1, 4):
            trace = ["strace", "-f", "-e", f"trace=?{call}", "-e", f"inject=?{call}:signal=KILL:when={when}"]
            code, _, _, made = run([*trace, *line])
            if code == 0:
                break
            killed += 1
            result = {path: data for path, data in made.items() if path == "./out" or path.startswith("./out/")}
            check(
                f"{line}, killed at {call} {when}, leaves all or nothing",
                result in ({}, outcome(*line)[3]),
                made.keys(),
            )
    check(f"{line} was killed", killed >= 3, killed)


def inputs_with_the_names_of_unfinished_files():
    shutil.copytree("torn/member/wal", "log.tmp")
    for line in (
        [MVCCDUMP, "salvage", "out.part", "out"],
        [MVCCDUMP, "salvage", "out.part.rows", "out"],
        [MVCCDUMP, "export", "--bbolt", "out", "out.part"],
        [WALDUMP, "--salvage", "log", "log.tmp"],
    ):
        code, _, err, made = run(line)
        check(f"{line} succeeds", code == 0 and made, err)


def main():
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        make_inputs()
        count = 0
        for name, lines, flags in modes():
            check(f"{lines[0]} answers", outcome(*lines[0])[0] != 2, outcome(*lines[0])[2])
            failing_writes(lines[0])
            if outcome(*lines[0])[3]:
                kills(lines[0])
            for flag in flags:
                count += 1
                if flag[0] in NEEDS_A_CRASH and name[0] != "waldump":
                    accepted = outcome(*lines[0], *forms(*flag)[0])[0]
                    check_equal(f"{name} accepts {flag[0]}", accepted, outcome(*lines[0])[0])
                elif flag[0] in NEEDS_TIME or (*name, flag[0]) in ALWAYS_SO:
                    check_equal(f"{name} accepts {flag[0]}", outcome(*lines[0], flag[0])[0], outcome(*lines[0])[0])
                else:
                    check(f"{name} obeys or refuses {flag[0]}", is_obeyed_or_refused(lines, flag))
        check("the help was understood", count > 250, count)
        for tool in WALDUMP, MVCCDUMP:
            failing_writes((tool, "--help"))
            failing_writes((tool, "completion", "bash"))
        inputs_with_the_names_of_unfinished_files()
    end()


main()
