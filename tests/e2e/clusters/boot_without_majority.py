#!/usr/bin/env python3
"""A member that waits for others tells systemd that its start is over, goes on waiting, and serves when they come.

usage: boot_without_majority.py <etcdppctl> <etcdppd>
"""

import socket
import sys

from member import ENV, check, end, free_port
from members import Members

CTL, SERVER = sys.argv[1:3]


def start_as_service(cluster, name, flags=()):
    """Returns the socket at which systemd would listen."""
    systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    systemd.bind(f"{cluster.folder}/{name}.notify")
    systemd.settimeout(90)
    cluster.start(name, flags, env=ENV | {"NOTIFY_SOCKET": systemd.getsockname(), "WATCHDOG_USEC": "2000000"})
    return systemd


def hear_until(systemd, words):
    heard = []
    while words not in "".join(heard) and sum("EXTEND" in message for message in heard) < 4:
        heard.append(systemd.recv(4096).decode())
    check(f"systemd hears {words}", words in heard[-1], heard)
    return "\n".join(heard)


with Members(CTL, SERVER, start=False) as three, Members(CTL, SERVER, count=1, start=False) as lonely:
    registry = {
        "--initial-cluster": None,
        "--discovery-token": "t",
        "--discovery-endpoints": f"127.0.0.1:{free_port()}",
    }
    waits = {
        "a majority": start_as_service(three, "m1"),
        "the other members": start_as_service(lonely, "m1", registry),
    }
    for what, systemd in waits.items():
        heard = hear_until(systemd, "READY=1")
        check(f"the status tells of the wait for {what}", f"STATUS=Not serving yet; waiting for {what}" in heard, heard)
        hear_until(systemd, "WATCHDOG=1")
    three.start("m2")
    three.await_serving("m1")
    hear_until(waits["a majority"], "STATUS=Serving clients")
end()
