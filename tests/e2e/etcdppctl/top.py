#!/usr/bin/env python3
"""etcdppctl top: the view in a terminal, and one reading in a pipe. The terminal is as before afterwards, however the command ends.

usage: top.py <etcdppctl> <etcdppd>
"""

import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading

from member import ENV, check, check_equal, end, read, wait_until
from members import Members
from terminal import Terminal

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
LEAVE = b"\x1b[?25h\x1b[?1049l"


def finish(terminal, what, code):
    check(f"{what}: the other screen is left", terminal.read_until(LEAVE), terminal.seen[-500:])
    terminal.finish(what, code)


class Writer:
    """Writes two keys out of three below /busy/ while it exists."""

    def __init__(self, members):
        self.members, self.going = members, True
        self.thread = threading.Thread(target=self.write)
        self.thread.start()

    def write(self):
        n = 0
        while self.going:
            n += 1
            self.members.run(CTL, "put", f"/{'busy' if n % 3 else 'quiet'}/{n}", "v" * 100)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.going = False
        self.thread.join()


def interrupted_before_reading_a_key():
    """Ctrl-C comes when the command knows of a key and has not read it yet. strace holds the command at this point for a second."""
    if subprocess.run("strace -DD -o /dev/null true", shell=True, capture_output=True, check=False).stderr:
        print("SKIPPED: Ctrl-C after another key, because strace is missing or may not attach", flush=True)
        return
    with tempfile.NamedTemporaryFile() as trace:
        live = Terminal("strace", "-DD", "-o", trace.name, "-e", "trace=?poll,ppoll", "-e", "inject=?poll,ppoll:delay_exit=1000000", CTL, "--endpoints", "127.0.0.1:1", "top")
        check("under strace: the live view", live.read_until(b"q: quit"), live.seen)
        live.press(b"x")
        wait_until("poll() announces the key", lambda: "revents=POLLIN" in read(trace.name))
        live.press(b"\x03")
        finish(live, "Ctrl-C after another key", -signal.SIGINT)


def main():
    with Members(CTL, SERVER) as members:
        endpoints = ",".join(members.endpoints)
        top = (CTL, "--endpoints", endpoints, "top")
        with Writer(members):
            code, out, err = members.run(CTL, "top", "-w", "json", "--interval", "2s")
            check_equal("top -w json: exit code", (code, err), (0, ""))
            reading = json.loads(out)
            check_equal("one leader", sorted(member["role"] for member in reading["members"]), ["follower", "follower", "leader"])
            check("the members have a load", all(member["requestsPerSecond"] > 0 and member["dbSize"] > 0 for member in reading["members"]), out)
            check("puts are among the slowest requests", any(slow["kind"] == "Put" and slow["meanMilliseconds"] > 0 for slow in reading["slowestRequests"]), out)
            check("there are new revisions", reading["revisionsPerSecond"] > 0, out)
            check_equal("the busiest prefix comes first", [prefix["prefix"] for prefix in reading["prefixes"]], ["/busy/", "/quiet/"])
            code, out, err = members.run(CTL, "top", "--interval", "500ms", "--prefixes", "0")
            check("one reading in a pipe", code == 0 and "REQUESTS/S" in out and "PREFIX" not in out and "\x1b" not in out, out + err)

            live = Terminal(*top, "--interval", "500ms")
            check("the live view", live.read_until(b"/busy/"), live.seen)
            live.press(b"q")
            finish(live, "q", 0)

        for what, how, code in (("Ctrl-C", lambda t: t.press(b"\x03"), -signal.SIGINT), ("SIGTERM", lambda t: t.process.terminate(), -signal.SIGTERM),
                                ("a crash", lambda t: t.process.send_signal(signal.SIGSEGV), -signal.SIGSEGV)):
            live = Terminal(*top, "--interval", "500ms", rows=3, columns=20)
            check(f"{what}: the live view", live.read_until(b"Cluster "), live.seen)
            shown = live.seen.split(b"\x1b[H")[-2]
            widths = [len(re.sub(rb"\x1b\[\??\d*\w", b"", line)) for line in re.split(rb"\r+\n", shown)]
            check(f"{what}: the text fits", len(widths) <= 3 and max(widths) <= 20, shown)
            # If the terminal saw Ctrl-Z only after its settings were restored, it would discard the command's last output.
            live.press(b"\x1a")
            live.read_while(lambda: False)
            frames = live.seen.count(b"\x1b[H") + 3
            live.read_while(lambda: live.seen.count(b"\x1b[H") < frames)
            check(f"{what}: Ctrl-Z does nothing", live.seen.count(b"\x1b[H") >= frames, live.seen)
            how(live)
            finish(live, what, code)

        plain = Terminal(*top, "--interval", "200ms", term="dumb")
        check("a simple terminal gets one reading", plain.read_until(b"REQUESTS/S") and plain.process.wait(timeout=30) == 0 and b"\x1b" not in plain.seen, plain.seen)

        members.all["m3"].end(kill=True)
        wait_until("a silent member is named", lambda: (ran := members.run(CTL, "top", "--interval", "300ms"))[0] == 0 and "m3 does not answer" in ran[1])

    live = Terminal(CTL, "--endpoints", "127.0.0.1:1", "top", "--interval", "200ms")
    check("nobody answers", live.read_until(b"No member answers"), live.seen)
    live.press(b"q")
    finish(live, "q without members", 0)
    interrupted_before_reading_a_key()
    for arguments, want in ((("--interval", "1ms"), "--interval must be between"), (("--prefixes", "-1"), "--prefixes must be between"), (("x",), "top takes no arguments")):
        done = subprocess.run([CTL, "top", *arguments], capture_output=True, env=ENV, text=True, timeout=30, check=False)
        check(f"top {' '.join(arguments)}", done.returncode == 128 and want in done.stderr, done.stderr)
    end()


main()
