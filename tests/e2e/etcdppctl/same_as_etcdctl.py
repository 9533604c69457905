#!/usr/bin/env python3
"""etcdppctl is etcdctl 3.7.5: each line of etcdctl_lines.py has the same standard output, exit code and shape of standard error.

usage: same_as_etcdctl.py <etcdppctl> <etcdppd> [--show] [--only <group>]

Four pairs run each line side by side: the real etcdctl and ours, called etcdctl, with a real etcd and with etcdppd. All must answer
what the real pair answers. The flags of TLS are left out (tls_client.py has them).
--show prints the standard errors that differ in their wording.
"""

import concurrent.futures
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from answers import Answer, is_help, same, same_output
from etcd_tools import etcd_tools
from etcdctl_lines import GROUPS
from frames import varint
from member import ENV, Member, check, end, free_port, skip
from ports import replace_ports

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
SHOW = "--show" in sys.argv
ONLY = sys.argv[sys.argv.index("--only") + 1] if "--only" in sys.argv else None
DEAD = free_port()
LARGE = "v" * 1_400_000
LIMIT_SECONDS = 30
FIRST_INDEX = 6

# Lines on whose standard error we differ on purpose, and why.
MEANT = {
    "ETCDCTL_HEX=maybe get k1": "etcdctl ignores the variable, and does not say so",
    "ETCDCTL_COMMAND_TIMEOUT=soon get k1": "as above",
    "lock l --ttl 0 -- sh -c 'echo $ETCD_LOCK_KEY $ETCD_LOCK_REV; exit 7'": "etcdctl logs that it takes 60 s instead",
    "get /shop/a --user root:wrong": "etcdctl logs that authentication is off",
    r"user add dora < pw \npw\n": "etcdctl runs stty, which complains that there is no terminal",
    r"user add emil < one\ntwo\n": "as above",
    r"user add emil < \n": "as above",
}


class Pair:
    """A client with a server of its own."""

    def __init__(self, client, server, folder, flags):
        self.client, self.folder, self.leases = client, folder, []
        os.makedirs(folder)
        # All members have the same name and peer URL, so they have the same ids.
        self.member = Member(CTL, server, os.path.join(folder, "m1.etcd"), flags).must_be_ready()
        # A slow start may propose the cluster's version twice. `alarm list` adds entries until all logs are equally long.
        for _ in range(FIRST_INDEX):
            if int(re.search(r'"raftIndex":(\d+)', self.member.ctl("endpoint", "status", "-w", "json")[1])[1]) >= FIRST_INDEX:
                break
            self.member.ctl("alarm", "list")

    def start(self, line):
        words, _, stdin = line.removesuffix(" ^C").partition(" <")
        values = {"LIVE": self.member.port, "DEAD": DEAD, "FOLDER": self.folder, "LEASE": f"{self.leases[-1]:x}" if self.leases else "1"}
        arguments = shlex.split(re.sub("|".join(values), lambda word: str(values[word[0]]), words))
        env = dict(ENV)
        while arguments and re.match(r"ETCDCTL_\w+=", arguments[0]):
            name, _, value = arguments.pop(0).partition("=")
            env[name] = value
        if "--endpoints" not in words and "ETCDCTL_ENDPOINTS" not in env:
            arguments = ["--endpoints", f"127.0.0.1:{self.member.port}", *arguments]
        self.files = [tempfile.TemporaryFile(dir=self.folder) for _ in range(3)]
        self.files[0].write(stdin.strip(" ").replace("\\n", "\n").replace("LARGE", LARGE).encode())
        self.files[0].seek(0)
        self.process = subprocess.Popen([self.client, *arguments], stdin=self.files[0], stdout=self.files[1], stderr=self.files[2], env=env, cwd=self.folder,
                                        preexec_fn=(lambda: os.close(0)) if stdin == "closed" else None)

    def output(self, which=1):
        return os.pread(self.files[which].fileno(), 1 << 24, 0)

    def answer(self, line):
        try:
            code = self.process.wait(LIMIT_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            code = "hangs"
        if "lease grant" in line:
            self.remember_leases()
        answer = Answer(code, self.plain(self.output()), self.plain(self.output(2)))
        for file in self.files:
            file.close()
        return answer

    def remember_leases(self):
        """All that the server has granted."""
        self.leases += [lease for lease in (int(text, 16) for text in re.findall(r"^([0-9a-f]{16})$", self.member.ctl("lease", "list")[1], re.M)) if lease not in self.leases]

    def plain(self, output):
        """Without what differs from run to run."""
        for lease in self.leases:
            output = output.replace(varint(lease), b"LEASE")
        text = output.decode(errors="backslashreplace")
        for lease in self.leases:
            text = text.replace(f"{lease:x}", "LEASE").replace(str(lease), "LEASE")
        text = text.replace(self.folder, "FOLDER")
        if is_help(text):
            return text
        for pattern, word in CHANGING:
            text = re.sub(pattern, word, text)
        # Ports are replaced last, because a size such as "dbSize":20480 looks like a port.
        text = replace_ports(text, {self.member.port: "LIVE", DEAD: "DEAD"})
        # etcd lists the keys of a lease in any order.
        return re.sub(KEYS_OF_LEASE, lambda keys: " ".join(sorted(re.split("[ ,\n*]", keys[0]))), text)


# In JSON, in a sentence, as fields, and in protobuf.
KEYS_OF_LEASE = r'(?<="keys":\[)[^]]+|(?<=keys\(\[)[^]]+|("Key" : "[^"]*"\n){2,}|(\*\x02[a-z]\d){2,}'

# Times, and the sizes of databases. Widths of columns depend on them. Go writes one or two spaces between the fields of an alarm.
CHANGING = [
    # The leases of lock and elect: in a key, in the base64 of a key in queue/, and as a number.
    (r'(?<=/)[0-9a-f]{13,16}\b|(?<="cXVldWUv)[\w=]{16,}|(?:(?<="lease":)|(?<="Lease" : ))\d{15,}', "LEASE"),
    (r"\b\d+(\.\d+)?(ms|µs|ns|s)\b", "TIME"),
    (r'("ttl":|"TTL" : )\d+', r"\1TTL"),
    (r"(?i)(db_?size(?:inuse)?\"(?: :|:) ?)\d+", r"\1SIZE"),
    (r"\b\d+(\.\d+)? [kM]?B(,| │) +\d+(\.\d+)? [kM]?B(,| │) +\d+%", "SIZES"),
    ("─+", "─"),
    (" +", " "),
]


def interrupt(pairs):
    """When all have printed the same, and nothing for a while."""
    deadline, quiet_since, before = time.monotonic() + 5, time.monotonic(), None
    while time.monotonic() < deadline and any(pair.process.poll() is None for pair in pairs):
        now = [pair.output() for pair in pairs]
        if any(now) and not any(before or ()):
            deadline += LIMIT_SECONDS  # The line has an answer, so the slower ones get time for theirs.
        if now != before:
            before, quiet_since = now, time.monotonic()
        elif time.monotonic() > quiet_since + 0.2 and all(now) and len({pair.plain(output) for pair, output in zip(pairs, now)}) == 1:
            break
        time.sleep(0.05)
    for pair in pairs:
        pair.process.send_signal(signal.SIGINT)


def compare(name, lines, clients, servers, folder):
    flags = {"--quota-backend-bytes": "1000000"} if name == "full" else {"--bcrypt-cost": "4"}
    pairs = {}
    try:
        for server in servers:
            for client in clients:
                pairs[f"{client} with {server}"] = Pair(clients[client], servers[server], os.path.join(folder, f"{name}-{client}-{server}".replace(" ", "-")), flags)
        for line in lines:
            for pair in pairs.values():
                pair.start(line)
            if line.endswith("^C"):
                interrupt(pairs.values())
            answers = {who: pair.answer(line) for who, pair in pairs.items()}
            expected = answers.pop("etcdctl with etcd")
            for who, got in answers.items():
                meant = line in MEANT and (got.code, same_output(got.out, expected.out)) == (expected.code, True)
                check(f"{line}: {who}", meant or same(got, expected), f"got:  {got}\n  want: {expected}")
                if SHOW and got.err != expected.err:
                    print(f"{line}: {who}\n  got:  {got.err!r}\n  want: {expected.err!r}", flush=True)
    finally:
        for pair in pairs.values():
            pair.member.end(kill=True)


def main():
    tools = etcd_tools()
    if not tools:
        skip("the comparison with etcdctl, because it cannot be built without Go")
    folder = tempfile.mkdtemp(prefix="same-as-etcdctl-")
    ours = os.path.join(folder, "etcdctl")
    clients = {"etcdctl": os.path.join(tools, "etcdctl"), "etcdppctl": ours}
    servers = {"etcd": os.path.join(tools, "etcd"), "etcdppd": SERVER}
    groups = {name: lines for name, lines in GROUPS.items() if ONLY in (None, name)}
    try:
        os.symlink(CTL, ours)
        with concurrent.futures.ThreadPoolExecutor(len(groups)) as pool:
            for done in [pool.submit(compare, name, lines, clients, servers, folder) for name, lines in groups.items()]:
                done.result()
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    print(f"{len({line for lines in groups.values() for line in lines})} different command lines", flush=True)


main()
end()
