#!/usr/bin/env python3
"""etcdppctl says for each endpoint why it cannot connect, so that a stopped member differs from a frozen one."""

import re
import socket
import subprocess
import sys
import tempfile

from member import ENV, end, free_port, read, wait_until

CTL = sys.argv[1]


def says(pattern, endpoints, *command):
    """Repeats the command, because a slow machine may reach the short timeout before the attempt has failed."""
    outputs = []

    def attempt():
        flags = ["--endpoints", endpoints, "--command-timeout=500ms", "--dial-timeout=500ms"]
        done = subprocess.run([CTL, *flags, *command], capture_output=True, text=True, env=ENV, timeout=60, check=False)
        outputs.append(done.stderr)
        return done.returncode != 0 and re.search(pattern, done.stderr)

    wait_until(f"{command} says {pattern!r}", attempt, detail=lambda: outputs[-1])


def main():
    stopped, port = f"127.0.0.1:{free_port()}", free_port()
    refused = f"{stopped}: connection refused"
    with tempfile.NamedTemporaryFile() as log, socket.create_server(("127.0.0.1", port)):
        watch = subprocess.Popen([CTL, "--endpoints", stopped, "watch", "a"], stderr=log, env=ENV)
        try:
            for command in ("put a b", "member list", "endpoint health", "--user a:b get a"):
                says(refused, stopped, *command.split())
            says(refused, f"https://{stopped}", "get", "a")
            says("no such file or directory", f"unix://{log.name}.absent", "get", "a")
            says(f"{refused}.*:{port}: the server .*did not respond", f"{stopped},127.0.0.1:{port}", "get", "a")
            wait_until("a watch says why it waits", lambda: refused in read(log.name) and watch.poll() is None)
        finally:
            watch.kill()
            watch.wait()
    end()


main()
