#!/usr/bin/env python3
"""In an idle cluster, periodic work shares the wake-ups of two threads, and all other threads sleep.

usage: idle_threads.py <etcdppctl> <etcdppd>
"""

import contextlib
import re
import sys
import time
from collections import Counter
from pathlib import Path

from member import check_equal, end, wait_until
from members import Members

PERIODIC = {"core-0", "wal-prealloc"}
QUIET_SECONDS = 2


def wake_ups(pid):
    """Counts by thread name. A sanitizer's background thread has the name of the process, and is left out."""
    counts = Counter()
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):
            sleeps = re.search(r"^voluntary_ctxt_switches:\s*(\d+)", (thread / "status").read_text(), re.M)
            counts[(thread / "comm").read_text().strip()] += int(sleeps[1])
    del counts[Path(f"/proc/{pid}/comm").read_text().strip()]
    return counts


def main():
    with Members(*sys.argv[1:3]) as cluster:
        restless = {member.process.pid: None for member in cluster.all.values()}

        # Rare chores wake other threads too, so each member needs only one quiet period.
        def all_were_quiet():
            before = {pid: wake_ups(pid) for pid in restless}
            time.sleep(QUIET_SECONDS)
            for pid, counts in before.items():
                restless[pid] = wake_ups(pid) - counts
                if set(restless[pid]) == PERIODIC:
                    del restless[pid]
            return not restless

        wait_until(f"only {sorted(PERIODIC)} wake for {QUIET_SECONDS} s", all_were_quiet, detail=lambda: restless)
        check_equal("all members still run", cluster.alive(), list(cluster.all))
    end()


main()
