#!/usr/bin/env python3
"""A start drops the database from the page cache, unless the member has stopped cleanly.

usage: warm_restart.py <etcdppctl> <etcdppd>
"""

import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from member import Member, check_equal, end, skip

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
if not shutil.which("strace") or subprocess.run(["strace", "true"], capture_output=True, check=False).returncode:
    skip("strace is missing, or may not trace")

with tempfile.TemporaryDirectory(prefix="etcdpp-warm-") as work:
    traced = Path(work, "traced")
    member = Member(CTL, SERVER, f"{work}/data").must_be_ready()
    for life, killed in enumerate((False, True, False, False, True)):
        member.ctl("put", "life", str(life))
        member.end(kill=killed)
        calls = Path(work, f"calls-{life}")
        strace = shlex.join(["strace", "-Dfy", "-e", "trace=/fadvise", "-o", str(calls), SERVER])
        traced.write_text(f'#!/bin/sh\nexec {strace} "$@"\n')
        traced.chmod(0o700)
        member = Member(CTL, str(traced), member.directory, peer_port=member.peer_port).must_be_ready()
        dropped = "data.lmdb>, 0, 0, POSIX_FADV_DONTNEED" in calls.read_text()
        check_equal(f"start {life} drops the cache only after a kill", dropped, killed)
        check_equal("it has the last write", member.ctl("get", "life"), (0, f"life\n{life}\n"))
    member.end(kill=True)
end()
