#!/usr/bin/env python3
"""A member whose disk fails or hangs: strace lets one call on its log fail, or come back late.

usage: failing_disk.py <etcdppctl> <etcdppd>

A failed write or fdatasync of the log ends the member, at once and with a message that names the file; it is not tried again, and
everything that was acknowledged is there at the next start. A slow one is logged, and nothing is acknowledged before it returns.
"""

import json
import os
import re
import signal
import subprocess
import sys
import time

from folders import work_folder
from member import ENV, Member, check, end, read, wait_until
from tracer import SEGMENT, Tracer

CTL, SERVER = sys.argv[1], sys.argv[2]
WORK = work_folder()
SECONDS = 60


def start(name, flags=()):
    return Member(CTL, SERVER, os.path.join(WORK, name), flags).must_be_ready()


def fails(name, inject, words):
    member = start(name)
    check(f"{name}: a first put", member.ctl("put", "before", "x") == (0, "OK\n"))
    tracer = Tracer(member, inject)
    acknowledged, asked = [], 0
    while asked < 200 and member.process.poll() is None:
        code, out = member.ctl("--command-timeout=3s", "put", f"k{asked}", "v")
        if code != 0:
            break
        acknowledged.append(f"k{asked}")
        asked += 1
    check(f"{name}: it struck, and some were acknowledged before", 0 < len(acknowledged) < 200, (acknowledged, out))
    try:
        member.process.wait(SECONDS)
    except subprocess.TimeoutExpired:
        check(f"{name}: the member ends", False, read(member.log_path)[-2000:])
        member.process.kill()
    calls = tracer.end().splitlines()
    check(f"{name}: with an exit code of its own", (member.process.returncode or 0) > 0, member.process.returncode)
    log = read(member.log_path)
    entries = [json.loads(line) for line in log.splitlines() if line.startswith("{")]
    fatal = [json.dumps(entry) for entry in entries if entry.get("level") == "fatal"]
    check(f"{name}: says which file, and why", len(fatal) == 1 and all(word in fatal[0] for word in [SEGMENT, *words]), log[-2000:])
    struck = [i for i, call in enumerate(calls) if "(INJECTED)" in call]
    check(f"{name}: once", len(struck) == 1, calls[-10:])
    after = [call for call in calls[struck[0] + 1:] if re.search(r"\b(fdatasync|fsync)\(", call)] if struck else []
    check(f"{name}: no sync of that file is believed afterwards", not after, after)
    member = start(name)
    for key in ["before", *acknowledged]:
        code, out = member.ctl("get", key, "--print-value-only")
        if not check(f"{name}: {key}, acknowledged, is there", code == 0 and out.strip() != "", out):
            break
    check(f"{name}: it is written to again", member.ctl("put", "after", "x") == (0, "OK\n"))
    member.end()
    print(f"{name}: {len(acknowledged)} acknowledged before", flush=True)


def run_while_the_disk_hangs(what, member, seconds, command):
    """One sync of the log hangs for that long. strace cannot limit it to one, because it counts the calls of each thread by themselves."""
    tracer = Tracer(member, "fdatasync:delay_enter=600000000")
    # A client that is still building its requests sends nothing more, and the member would drop those that it has begun.
    member.process.send_signal(signal.SIGSTOP)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=ENV) as client:
        wait_until(f"{what}: the client waits", lambda: read(f"/proc/{client.pid}/stat").split()[2] == "S")
        member.process.send_signal(signal.SIGCONT)
        wait_until(f"{what}: a sync hangs", lambda: "fdatasync(" in read(tracer.path))
        time.sleep(seconds)
        check(f"{what}: no answer before the disk's", client.poll() is None)
        tracer.end()
        out, err = client.communicate(timeout=4 * SECONDS)
    return subprocess.CompletedProcess(command, client.returncode, out, err)


def hangs():
    member = start("slow")
    put = [CTL, "--endpoints", f"127.0.0.1:{member.port}", "put", "slow", "x"]
    done = run_while_the_disk_hangs("slow", member, 2.5, put)
    check("slow: answered", (done.returncode, done.stdout) == (0, "OK\n"), done)
    check("slow: says so", "slow fdatasync" in read(member.log_path), read(member.log_path)[-1500:])
    member.end()


def floods():
    """More than the admission queue holds, while the disk hangs: flow control holds the puts back, and nobody is refused."""
    generator = os.path.join(os.path.dirname(SERVER), "put_generator")
    if not os.access(generator, os.X_OK):
        print(f"SKIPPED: puts while the disk hangs: there is no {generator}")
        return
    member = start("flood", {"--election-timeout": "30000"})  # the puts may then wait for 65 s
    done = run_while_the_disk_hangs("flood", member, 3, [generator, "--connect", f"127.0.0.1:{member.port}", "--connections", "60", "--streams", "300",
                                                         "--calls", "300", "--value-bytes", "1000000"])
    answer = json.loads(done.stdout) if done.stdout.startswith("{") else {}
    check("flood: every put is answered in the end", done.returncode == 0 and answer.get("errors") == 0, done.stdout + done.stderr)
    check("flood: the disk did hang", "slow fdatasync" in read(member.log_path), read(member.log_path)[-1500:])
    member.end()


def main():
    fails("fdatasync-EIO", "fdatasync:error=EIO:when=3", ["Input/output error"])
    fails("write-EIO", "pwrite64:error=EIO:when=6", ["Input/output error"])
    fails("write-ENOSPC", "pwrite64:error=ENOSPC:when=6", ["No space left on device"])
    hangs()
    floods()


main()
end()
