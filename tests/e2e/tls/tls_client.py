#!/usr/bin/env python3
"""etcdppctl with mutual TLS: its commands work, and each mistake gets an error that names the cause.

usage: tls_client.py <etcdppctl> <etcdppd>
"""

import os
import subprocess
import sys

from certificates import LOOPBACK, Authority, ctl_flags
from member import ENV, check, end
from tls_members import TlsMembers

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])


def ctl(endpoint, flags, line, env=()):
    command = [CTL, "--endpoints", endpoint, "--command-timeout", "30s", *flags, *line.split()]
    done = subprocess.run(command, capture_output=True, text=True, env=ENV | dict(env), timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


def commands(members, endpoint):
    good = ctl_flags(members.ca, members.client)
    for line, wanted in (
        ("put a b", "OK"),
        ("history a", "b"),
        ("lease grant 100", "granted"),
        ("endpoint health --cluster", "is healthy"),
        (f"snapshot save {members.folder}/saved.db", "Snapshot saved"),
        ("status", "m1"),
        ("top --once", "m1"),
        ("check datascale --load s --auto-compact --dial-timeout 60s", "PASS"),
    ):
        code, text = ctl(endpoint, good, line)
        check(f"{line} over TLS", code == 0 and wanted in text and "cannot be read" not in text, text)
    own = ["--cert", members.client.cert, "--key", members.client.key]
    code, text = ctl(endpoint, own, "get a", {"SSL_CERT_FILE": members.ca.cert})
    check("SSL_CERT_FILE names the system's authorities", code == 0, text)
    code, text = ctl(endpoint, [*own, "--insecure-skip-tls-verify"], "get a")
    check("verification can be skipped", code == 0, text)

    members.install(members.ca.issue("ending", hosts=LOOPBACK, valid=(-1, 20)))
    code, text = ctl(endpoint, good, "status")
    check("status warns of a certificate that expires in 20 days", "expire" in text and "live.pem" in text, text)


def mistakes(members, endpoint):
    ca, other, client = members.ca, Authority(members.folder, "other"), members.client
    for what, flags, *words in (
        ("no TLS", [], "speaks TLS", "--cacert"),
        ("another CA", ctl_flags(other, client), "unknown authority", "--cacert"),
        ("no certificate", ctl_flags(ca), "--cert"),
        ("a foreign certificate", ctl_flags(ca, other.issue("foreign")), "--cert"),
        ("an expired certificate", ctl_flags(ca, ca.issue("expired", valid=(-9, -1))), "expired", "--cert"),
        ("another key", [*ctl_flags(ca, client)[:-1], ca.key], "does not match", "--key"),
        ("a missing file", ["--cacert", "nowhere.pem"], "nowhere.pem", "--cacert"),
    ):
        for line in "get a", "watch a", "status":
            code, text = ctl(endpoint, flags, line)
            check(f"{line} with {what}", code != 0 and all(word in text for word in words), text)
    members.install(ca.issue("elsewhere", hosts=["10.9.8.7"]))
    code, text = ctl(endpoint, ctl_flags(ca, client), "get a")
    check("a certificate for another host", code != 0 and "10.9.8.7" in text, text)


def main():
    with TlsMembers(CTL, SERVER, 1) as members:
        endpoint = f"127.0.0.1:{members.all['m1'].port}"
        commands(members, endpoint)
        mistakes(members, endpoint)
    end()


main()
