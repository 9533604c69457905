#!/usr/bin/env python3
"""etcdppctl check perf and check datascale against a member: what they print, and that they leave nothing behind.

usage: checks.py <etcdppctl> <etcdppd> [--whole]

`check perf` takes a minute, so it is interrupted after its first hundred keys, and must clean up then, too. With --whole it goes on.
"""

import os
import re
import signal
import subprocess
import sys

from folders import work_folder
from member import ENV, Member, check, check_equal, end, wait_until

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WHOLE = "--whole" in sys.argv
WORK = work_folder()


def count_keys(member):
    return member.ctl("get", "--prefix", "/etcdctl-check", "--count-only", "-w", "fields")


def no_keys(member, what):
    code, text = count_keys(member)
    check(f"{what}: its keys are gone", code == 0 and '"Count" : 0' in text, text)


def main():
    member = Member(CTL, SERVER, os.path.join(WORK, "m1.etcd")).must_be_ready()
    try:
        perf = subprocess.Popen([CTL, "--endpoints", f"127.0.0.1:{member.port}", "check", "perf", "--auto-compact"], stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE, env=ENV, text=True)
        if not WHOLE:
            wait_until("check perf writes", lambda: re.search(r'"Count" : \d{3}', count_keys(member)[1]))
            perf.send_signal(signal.SIGINT)
        out, err = perf.communicate(timeout=120)
        lines = r"Compacting with revision (\d+)\nCompacted with revision \1\n(PASS: Throughput is|FAIL: Throughput too low:) \d+ writes/s\n" \
                r"(PASS: Slowest request took|Slowest request took too long:) \d+\.\d{6}s\n(PASS: Stddev is|Stddev too high:) \d+\.\d{6}s\n(PASS|FAIL)\n"
        found = re.fullmatch(lines, out)
        if check("check perf: its lines", found, out + err):
            passed = all(found[n].startswith("PASS") for n in (2, 3, 4))
            check_equal("check perf: verdict and exit code", (found[5], perf.returncode), ("PASS", 0) if passed else ("FAIL", 1))
            print(out, flush=True)
        no_keys(member, "check perf")

        code, text = member.ctl("check", "datascale", "--auto-compact", "--auto-defrag", seconds=200)
        check("check datascale", code == 0 and re.fullmatch(
            r"Start data scale check for work load \[10000 key-value pairs, 1024 bytes per key-value, 50 concurrent clients\]\.\n"
            r'Compacting with revision \d+\nCompacted with revision \d+\nDefragmenting "[^"]+"\nDefragmented "[^"]+"\n'
            r"PASS: Approximate system memory used : -?\d+\.\d\d MB\.\n", text), (code, text))
        print(text, flush=True)
        no_keys(member, "check datascale")

        member.ctl("put", "/etcdctl-check-perf/a", "b")
        for what in ("perf", "datascale"):
            code, text = member.ctl("check", what, "--prefix", "/etcdctl-check-perf/")
            check(f"check {what} keeps foreign keys", code == 3 and 'Error: prefix "/etcdctl-check-perf/" has keys. Delete with' in text, (code, text))
            code, text = member.ctl("check", what, "--load", "huge")
            check_equal(f"check {what} --load huge", (code, text), (4, "Error: unknown load option huge\n"))
        check_equal("the foreign key", member.ctl("get", "/etcdctl-check-perf/a")[1], "/etcdctl-check-perf/a\nb\n")
    finally:
        member.end(kill=True)
    end()


main()
