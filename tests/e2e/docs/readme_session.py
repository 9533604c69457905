#!/usr/bin/env python3
"""Runs the sessions of README.md, command by command, and compares what they print.

usage: readme_session.py <etcdctl> <etcdppd>          (etcdppctl is expected beside etcdppd)

<etcdctl> is Debian's etcdctl or etcdppctl. In the expected output, a lease id stands for whatever id the grant gave, and a
line "..." for anything more; a watch is ended once it has printed what is expected. The ports of the page stand for free ones.
"""

import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile

import page
from member import ENV, Member, check, end
from readme import play, session

CTL, SERVER = sys.argv[1], sys.argv[2]
ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")


def forensic_session(steps, work, environment):
    check("README.md has the session with the forensic tools", len(steps) >= 6, steps)
    os.mkdir(os.path.join(work, "build"))
    path = os.path.dirname(os.path.abspath(SERVER)) + os.pathsep + environment["PATH"]
    for command, expected in steps:
        done = subprocess.run(["bash", "-c", command], cwd=work, env=environment | {"PATH": path}, capture_output=True, text=True, timeout=120)
        check(command, done.returncode == 0 and re.fullmatch(page.pattern(expected or ["..."]), done.stdout), done)


def sessions_in_order(text):
    """The member of the first session serves until the end. It has the default peer URL, from which its ids come."""
    steps = session(text, "A first session")
    check("README.md has its first session", len(steps) >= 6, steps)
    work = tempfile.mkdtemp(prefix="readme-session-")
    flags = {"--name": "default", "--initial-advertise-peer-urls": None, "--initial-cluster": None}
    server = Member(CTL, SERVER, os.path.join(work, "default.etcd"), flags).must_be_ready()
    environment = ENV | {"ETCDCTL_ENDPOINTS": f"http://127.0.0.1:{server.port}"}
    try:
        play(steps, environment | {"ETCDCTL_API": "3", "CTL": CTL})
        three_members(session(text, "Three members"))
        forensic_session(session(text, "When something has gone wrong"), work, environment)
    finally:
        server.end()
        shutil.rmtree(work)


def three_members(steps):
    check("README.md has the session with three members", len(steps) >= 5, steps)
    process = subprocess.Popen([os.path.join(ROOT, "scripts", "cluster"), "--bin", os.path.dirname(os.path.abspath(SERVER))], env=ENV, text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)

    def until(text):
        while (line := process.stdout.readline()) and text not in line:
            pass
        return check(f"scripts/cluster says: {text}", line) and line

    def typed(number):
        process.stdin.write(number + "\n")
        process.stdin.flush()
        until(f"m{number} has stopped")

    try:
        told = until("Three members serve clients on")
        directory = told.split()[-1].rstrip(".")
        ports = dict(zip(("3379", "3389", "3399"), re.findall(r"127\.0\.0\.1:(\d+)", told)))
        until("Ctrl-C ends all")
        play([(re.sub(r"\b33[789]9\b", lambda port: ports[port.group()], command), expected) for command, expected in steps], ENV | {"ETCDCTL_API": "3", "CTL": CTL}, typed)
    finally:
        os.killpg(process.pid, signal.SIGINT)
        process.wait(60)
    check("Ctrl-C removes the data", not os.path.exists(directory), directory)


def three_members_with_tls():
    """The commands that `scripts/cluster --tls` prints work as they are."""
    process = subprocess.Popen([os.path.join(ROOT, "scripts", "cluster"), "--tls", "--bin", os.path.dirname(os.path.abspath(SERVER))], env=ENV, text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
    try:
        commands = []
        while (line := process.stdout.readline()) and "Ctrl-C ends all" not in line:
            commands += [line] if line.startswith("  ") else []
        done = subprocess.run(["bash", "-ec", "".join(commands)], env=ENV, capture_output=True, text=True, timeout=60)
        check("the printed commands reach the members by TLS", "--cacert" in "".join(commands) and done.returncode == 0 and "greeting\nhello\n" in done.stdout, done)
    finally:
        os.killpg(process.pid, signal.SIGINT)
        process.wait(60)


def main():
    with open(os.path.join(ROOT, "README.md"), encoding="utf-8") as file:
        text = file.read()
    sessions_in_order(text)
    three_members_with_tls()
    end()


main()
