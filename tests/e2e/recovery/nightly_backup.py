#!/usr/bin/env python3
"""dist/backup/etcdpp-backup succeeds or fails, and never waits for ever. It gets the settings of backup.md.

usage: nightly_backup.py <etcdppctl> <etcdppd>
"""

import base64
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import ExitStack, suppress
from itertools import pairwise

from certificates import LOOPBACK, Authority, client_flags, ctl_flags
from member import ENV, Member, check, check_equal, end, free_port, read

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")
SCRIPT = os.path.join(ROOT, "dist", "backup", "etcdpp-backup")
OLD = "etcd-2020-01-01T000000Z.db"
# These only make the failures come sooner.
IMPATIENT = {"ETCDCTL_DIAL_TIMEOUT": "500ms"}
STALL_SECONDS = 2


class Throttle:
    """Passes connections on to a member. Its answers flow slowly, and stop for good after `limit` bytes."""

    def __init__(self, member, pause=0.0, limit=1 << 40):
        self.port, self.target, self.pause, self.limit = free_port(), member.port, pause, limit
        self.passed, self.times = 0, []
        self.listener = cleanup.enter_context(socket.create_server(("127.0.0.1", self.port)))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with suppress(OSError):
            while True:
                client = cleanup.enter_context(self.listener.accept()[0])
                member = cleanup.enter_context(socket.create_connection(("127.0.0.1", self.target)))
                threading.Thread(target=self.ask, args=(client, member), daemon=True).start()
                threading.Thread(target=self.answer, args=(member, client), daemon=True).start()

    def ask(self, client, member):
        with suppress(OSError):
            while data := client.recv(1 << 16):
                member.sendall(data)

    def answer(self, member, client):
        with suppress(OSError):
            while self.passed < self.limit and (data := member.recv(1 << 15)):
                client.sendall(data)
                self.passed += len(data)
                self.times.append(time.monotonic())
                time.sleep(self.pause)


def backup(settings):
    """Runs the script beside an old snapshot, with an input that never ends. Returns the exit code and the output."""
    directory = tempfile.mkdtemp(dir=work)
    with open(os.path.join(directory, OLD), "w"):
        os.utime(os.path.join(directory, OLD), (0, 0))
    reading, writing = os.pipe()
    environment = ENV | {"PATH": os.path.dirname(CTL) + os.pathsep + ENV["PATH"]} | settings
    with open(reading) as silent, open(writing, "w"):
        done = subprocess.run([SCRIPT, directory], env=environment, stdin=silent, capture_output=True, timeout=300)
    return done.returncode, (done.stdout + done.stderr).decode(), os.listdir(directory)


def succeeds(what, settings):
    code, text, names = backup(settings)
    check(f"{what}: a new snapshot replaces the old one", code == 0 and len(names) == 1 and names != [OLD], text)
    return text


def fails(what, settings, *causes):
    code, text, names = backup(settings)
    check(f"{what}: the script fails", code != 0 and "no backup was made" in text, text)
    check(f"{what}: it says why", any(cause in text for cause in causes), text)
    check_equal(f"{what}: only the old snapshot is there", names, [OLD])


def at(*ports):
    return {"ETCDCTL_ENDPOINTS": ",".join(f"127.0.0.1:{port}" for port in ports)}


def start(name, flags=(), port=None):
    member = Member(CTL, SERVER, os.path.join(work, name), flags, port=port).must_be_ready()
    cleanup.callback(member.end, kill=True)
    return member


def members_in_trouble():
    member, nobody = start("plain"), free_port()
    for key in "abc":
        member.call("/v3/kv/put", {"key": key * 4, "value": base64.b64encode(bytes(1_000_000)).decode()})
    fails("nothing listens", at(nobody) | IMPATIENT, "no endpoint could be connected")
    member.process.send_signal(signal.SIGSTOP)
    fails("the member is frozen", at(member.port) | IMPATIENT, "no endpoint could be connected")
    fails("no endpoint answers", at(nobody, member.port) | IMPATIENT, f"no snapshot of 127.0.0.1:{member.port}")
    member.process.send_signal(signal.SIGCONT)

    # Without pings, only the lack of data can end these calls.
    stalling = {"ETCDPP_BACKUP_STALL_TIMEOUT": f"{STALL_SECONDS}s", "ETCDCTL_KEEPALIVE_TIME": "0s"}
    fails("the snapshot stalls", at(Throttle(member, limit=500_000).port) | stalling, "the snapshot has stalled")
    sooner = {"ETCDPP_BACKUP_STALL_TIMEOUT": "100ms"}
    fails("it never begins", at(Throttle(member, limit=1).port) | stalling | sooner, "the snapshot has stalled")
    text = succeeds("the second endpoint", at("no port", member.port))
    check("the first one is named", "no snapshot of 127.0.0.1:no port" in text, text)

    slow = Throttle(member, pause=0.04)
    code, text, _ = backup(at(slow.port) | stalling)
    longest = max(later - earlier for earlier, later in pairwise([*slow.times, time.monotonic()]))
    # A machine that pauses for so long makes a real stall.
    if code == 0 or longest < STALL_SECONDS / 2:
        check("a slow snapshot is not cut off", code == 0 and slow.times[-1] - slow.times[0] > STALL_SECONDS, text)


def settings_of_the_manual(port):
    page = read(os.path.join(ROOT, "docs", "operations", "backup.md"))
    found = re.findall(r"^(ETCDCTL_\w+)=(.*)$", page, re.MULTILINE)
    return {name: value.replace("/etc/etcd/pki", work).replace(":2379", f":{port}") for name, value in found}


def tls_and_users():
    ca, stranger = Authority(work, "ca"), Authority(work, "stranger")
    identity, port = ca.issue("backup"), free_port()
    url = f"https://127.0.0.1:{port}"
    urls = {"--listen-client-urls": url, "--advertise-client-urls": url}
    start("secure", urls | client_flags(ca.issue("m1", hosts=LOOPBACK), ca), port)
    settings = settings_of_the_manual(port)
    user, password = settings["ETCDCTL_USER"], settings["ETCDCTL_PASSWORD"]
    for words in (
        "user add root:secret",
        "user grant-role root root",
        f"user add {user}:{password}",
        f"user grant-role {user} root",
        "user add reader:secret",
        "auth enable",
    ):
        command = [CTL, "--endpoints", url, *ctl_flags(ca, identity), "--command-timeout=60s", *words.split()]
        subprocess.run(command, env=ENV, check=True, capture_output=True)

    def without(*names):
        return {name: value for name, value in settings.items() if name.removeprefix("ETCDCTL_") not in names}

    succeeds("the settings of the manual", settings)
    succeeds("the name in the certificate as the user", without("USER", "PASSWORD"))
    fails("a wrong password", settings | {"ETCDCTL_PASSWORD": "wrong"}, "authentication failed")
    fails("no password", without("PASSWORD"), "authentication failed")
    fails("no role", settings | {"ETCDCTL_USER": "reader", "ETCDCTL_PASSWORD": "secret"}, "permission denied")
    fails("no TLS", at(port), "the member speaks TLS")
    fails("another CA", settings | {"ETCDCTL_CACERT": stranger.cert}, "unknown authority")
    fails("no certificate", without("CERT", "KEY"), "certificate")
    fails("a missing key", settings | {"ETCDCTL_KEY": f"{work}/absent.pem"}, "absent.pem")


def the_package_makes_the_directory():
    directory = re.search(r"^ReadWritePaths=(.*)$", read(f"{ROOT}/dist/systemd/etcdpp-backup.service"), re.MULTILINE)[1]
    made = f"install -d -m 700 -o etcd -g etcd {directory}\n"
    check("systemd starts the unit only if its directory exists", made in read(f"{ROOT}/package/deb/postinst"))


with ExitStack() as cleanup:
    work = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="etcdpp-nightly-backup-"))
    members_in_trouble()
    tls_and_users()
    the_package_makes_the_directory()
end()
