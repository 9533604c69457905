#!/usr/bin/env python3
"""Runs the sessions of README.md, command by command, and compares what they print.

usage: readme_session.py <etcdctl> <etcdppd>          (etcdppctl is expected beside etcdppd)

<etcdctl> is Debian's etcdctl or etcdppctl. In the expected output, "..." stands for any text, and a time for any time.
A watch is ended once it has printed what is expected. The ports of the page stand for free ones.
"""

import os
import re
import signal
import subprocess
import sys
import tempfile

import page
from member import ENV, Member, check, end, wait_until
from moments import await_archived
from readme import play, session

CTL, SERVER = sys.argv[1], sys.argv[2]
BIN = os.path.dirname(os.path.abspath(SERVER))
ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")


def play_in(work, steps, environment, typed=None, await_archive=None):
    """Plays a session that needs our own tools."""
    environment = environment | {"PATH": BIN + os.pathsep + ENV["PATH"], "ETCDCTL_DIAL_TIMEOUT": "60s", "ETCDCTL_COMMAND_TIMEOUT": "60s"}
    for command, expected in steps:
        runs, expected = [], [re.sub(r"^[\d-]+T[\d:.]+Z", "...Z", line) for line in expected]

        def prints_it():
            runs.append(subprocess.run(["bash", "-c", command], cwd=work, env=environment, capture_output=True, text=True, timeout=120))
            return runs[-1].returncode == 0 and re.fullmatch(page.pattern(expected), runs[-1].stdout)

        if "--from build/archive" in command:
            await_archive()
        if command.startswith("type "):
            typed(command[5:])
        elif command.startswith("export "):
            environment.update([command[7:].split("=")])
        elif command == "etcdppctl status":  # a member may still be starting
            wait_until(command, prints_it, detail=lambda: runs[-1])
        else:
            check(command, prints_it(), runs)


def one_member(text, work):
    first, second = session(text, "A first session"), session(text, "A deleted prefix comes back")
    check("README.md has the sessions with one member", len(first) >= 5 and len(second) >= 7, (first, second))
    flags = {"--wal-archive": os.path.join(work, re.search(r"^    scripts/run --wal-archive (\S+)$", text, re.M)[1])}
    with Member(CTL, SERVER, os.path.join(work, "default.etcd"), flags).must_be_ready() as member:
        environment = ENV | {"ETCDCTL_ENDPOINTS": f"http://127.0.0.1:{member.port}"}
        play(first, environment | {"ETCDCTL_API": "3", "CTL": CTL})
        play_in(work, second, environment, await_archive=lambda: await_archived(member))


def three_members(text, work):
    steps = session(text, "A corrupt member heals")
    check("README.md has the session with three members", len(steps) >= 8, steps)
    directory = re.search(r"`scripts/cluster --port 3379 --data-dir (\S+)`", text)[1]
    process = subprocess.Popen([os.path.join(ROOT, "scripts", "cluster"), "--bin", BIN, "--data-dir", directory], cwd=work, env=ENV, text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)

    def until(text):
        while (line := process.stdout.readline()) and text not in line:
            pass
        return check(f"scripts/cluster says: {text}", line) and line

    def typed(number):
        process.stdin.write(number + "\n")
        process.stdin.flush()
        until(f"m{number} ")

    try:
        ports = dict(zip(("3379", "3389", "3399"), re.findall(r"127\.0\.0\.1:(\d+)", until("Three members serve clients on"))))
        until("Ctrl-C ends all")
        play_in(work, [(re.sub(r"\b33[789]9\b", lambda port: ports[port.group()], command), expected) for command, expected in steps], ENV, typed)
    finally:
        os.killpg(process.pid, signal.SIGINT)
        process.wait(60)


def three_members_with_tls():
    """The commands that `scripts/cluster --tls` prints work as they are."""
    process = subprocess.Popen([os.path.join(ROOT, "scripts", "cluster"), "--tls", "--bin", BIN], env=ENV, text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
    try:
        commands, directory = [], ""
        while (line := process.stdout.readline()) and "Ctrl-C ends all" not in line:
            commands += [line] if line.startswith("  ") else []
            directory = line.split()[-1].rstrip(".") if "Their data and logs are in" in line else directory
        done = subprocess.run(["bash", "-ec", "".join(commands)], env=ENV, capture_output=True, text=True, timeout=60)
        check("the printed commands reach the members by TLS", "--cacert" in "".join(commands) and done.returncode == 0 and "greeting\nhello\n" in done.stdout, done)
    finally:
        os.killpg(process.pid, signal.SIGINT)
        process.wait(60)
    check("Ctrl-C removes temporary data", directory and not os.path.exists(directory), directory)


def main():
    with open(os.path.join(ROOT, "README.md"), encoding="utf-8") as file:
        text = file.read()
    with tempfile.TemporaryDirectory(prefix="readme-session-") as work:
        os.mkdir(os.path.join(work, "build"))
        one_member(text, work)
        three_members(text, work)
    three_members_with_tls()
    end()


main()
