"""What the tests of restores have in common: a working directory, a saved member, and commands that run in a shell."""

import json
import os
import re
import subprocess
import sys

from folders import work_folder
from member import ENV, Member, check, end, run_timed

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
MVCCDUMP = os.path.join(os.path.dirname(SERVER), "mvccdump")
WORK = os.path.realpath(work_folder())
SHELL_ENV = ENV | {"PATH": ":".join([os.path.dirname(CTL), os.path.dirname(SERVER), os.environ["PATH"]])}
# In seconds. The machine may be busy.
PATIENCE = 120
processes = []


def at(*names):
    return os.path.join(WORK, *names)


def run(*command, cwd=WORK):
    """The exit code, and all that the command has printed."""
    done = subprocess.run(
        command, cwd=cwd, env=SHELL_ENV, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE, check=False
    )
    return done.returncode, done.stdout.decode(errors="replace")


def succeeds(what, *command, cwd=WORK):
    code, text = run(*command, cwd=cwd)
    check(what, code == 0, text)
    return text


def printed(text, program):
    """The commands that stand on lines of their own."""
    return re.findall(rf"^  ({program} .*)$", text, re.MULTILINE)


def start(directory, flags=(), server=SERVER, **options):
    member = Member(CTL, server, directory, flags, log_folder=WORK, **options)
    processes.append(member.process)
    return member


def save_member(name, keys=("a", "b"), flags=()):
    """Leaves the data directory `name` of a stopped member, and its snapshot `<name>.db`."""
    member = start(at(name), flags).must_be_ready()
    for key in keys:
        member.ctl("put", key, "value")
    check("a snapshot is saved", member.ctl("snapshot", "save", at(name + ".db"))[0] == 0)
    member.end()


def dump(command, path):
    return [
        json.loads(line) for line in succeeds(f"mvccdump {command}", MVCCDUMP, command, "-o", "json", path).splitlines()
    ]


def keys_in(path):
    return [row["key"] for row in dump("export", path)]


def serves_keys(what, directory, keys, flags=(), server=SERVER):
    member = start(directory, flags, server)
    got = member.ctl("get", "", "--prefix", "--keys-only")[1].split() if member.ready else member.log()
    check(f"{what}: the member serves its keys", got == list(keys), got)
    member.end()
    return member


def write(path, text="somebody else's"):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


def run_parts(*parts):
    try:
        run_timed(*parts)
    finally:
        for process in processes:
            process.kill()
            process.wait()
    end()
