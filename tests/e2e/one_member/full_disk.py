#!/usr/bin/env python3
"""etcdppd on a full disk, which a limit on the size of files stands for.

usage: full_disk.py <etcdppctl> <etcdppd> [part ...]
"""

import os
import random
import resource
import signal

from member import check
from robustness import WORK, Server, refused, run


def largest_file(megabytes):
    return lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (megabytes << 20, megabytes << 20))


def no_room_to_start():
    refused("no room for the first segment", os.path.join(WORK, "tiny"), [".wal", "large"], preexec=largest_file(8))


def full_while_it_runs():
    # There is room for segments of 64 MB, but not for a database of 80 MB.
    server = Server(os.path.join(WORK, "full"), preexec=largest_file(72))
    value = random.randbytes(350_000).hex().encode()
    code, out, puts = 0, "", 0
    while code == 0 and puts < 200:
        code, out = server.ctl("put", f"k{puts}", stdin=value)
        puts += code == 0
    check("full disk: the client is told", "database space exceeded" in out, f"{puts} puts, exit {code}: {out[-300:]}")
    check("full disk: after many puts", puts > 20, puts)
    server.alive("full disk")
    check("full disk: its status says so", "disk of this member is full" in server.ctl("endpoint", "status")[1], server.log()[-1000:])
    check("full disk: no alarm has to be cleared", server.ctl("alarm", "list") == (0, ""))
    check("full disk: reads go on", server.get(f"k{puts - 1}") == value.decode())
    check("full disk: ends in time", server.end() == -signal.SIGTERM)


run(no_room_to_start, full_while_it_runs)
