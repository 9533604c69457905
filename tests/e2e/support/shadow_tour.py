"""Follows docs/operations/shadow.md beside three running voters of etcd with TLS."""

import json
import math
import re
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path

from member import ENV, check, check_equal, wait_until
from page import pattern, steps
from shadows import shadow_peer_port

PAGE = Path(__file__).resolve().parents[3] / "docs/operations/shadow.md"
PREFIX = "/registry/configmaps/shop/"
ARCHIVE = "/var/backups/etcd-archive"
TIMESTAMP = r"\d{4}-\d\d-\d\dT[\d:]+Z"


class ShadowTour:
    """Runs the page's commands, changing only paths, addresses, names and the time. Use it in a `with`.

    `ca` has the paths of the CA's certificate and key, and `voters` maps each name to its client and peer URL."""

    def __init__(self, programs, folder, ca, voters):
        self.pki, self.home = Path(folder, "shadow-pki"), Path(folder, "shadow")
        self.pki.mkdir()
        for source, name in zip(ca, ("ca.crt", "ca.key"), strict=True):
            shutil.copy(source, self.pki / name)
        self.changes = {"/etc/kubernetes/pki/etcd": self.pki, "/var/lib/etcd-shadow": self.home}
        self.changes |= {ARCHIVE: f"{folder}/archive", "IP:10.0.0.9": "IP:127.0.0.1"}
        port = shadow_peer_port()
        self.changes |= {"10.0.0.9:2379": f"127.0.0.1:{port - 1}", "10.0.0.9:2380": f"127.0.0.1:{port}"}
        for n, (name, (client, peer)) in enumerate(voters.items(), 1):
            self.changes |= {f"https://10.0.0.{n}:2379": client, f"https://10.0.0.{n}:2380": peer, rf"\bm{n}\b": name}
        self.env = ENV | {"PATH": f"{programs}:{ENV['PATH']}", "ETCDCTL_COMMAND_TIMEOUT": "60s"}
        self.names, self.cwd, self.shadow = list(voters), folder, None
        self.sections = {part.split("\n")[0]: steps(part) for part in PAGE.read_text().split("\n## ")}
        self.unused = {command for section in self.sections.values() for command, _ in section}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill_shadow()

    def kill_shadow(self):
        if self.shadow:
            self.shadow.kill()
            self.shadow.wait()

    def localized(self, command):
        for there, here in self.changes.items():
            command = re.sub(there, str(here), command)
        assert "10.0.0." not in command, f"the page has an address that this test does not replace: {command}"
        return command

    def shell(self, command):
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        return subprocess.run(["sh", "-c", command], cwd=self.cwd, env=self.env, timeout=300, check=False, **output)

    def run(self, command):
        done = self.shell(command)
        if done.returncode != 0:
            sys.exit(f"FAILED: {command}\n{done.stdout}\n{self.log()[-3000:]}")
        return done.stdout

    def log(self):
        return "".join(path.read_text() for path in self.home.glob("shadow.log"))

    def step(self, original, lines):
        self.unused.discard(original)
        command = self.localized(original)
        verb, *words = shlex.split(command)
        if verb == "cd":
            self.cwd = words[0]
        elif verb == "export":
            self.env |= dict(word.split("=", 1) for word in words)
        elif verb == "nohup":
            # With `exec`, the shadow is this test's own child, which it can kill and wait for.
            script = command.removesuffix("&").replace("sh start.sh", 'sh -c "exec $(cat start.sh)"')
            self.shadow = subprocess.Popen(["sh", "-c", f"exec {script}"], cwd=self.cwd, env=self.env)
        else:
            output = self.run(command)
            check(f"{original} prints what the page shows", re.fullmatch(pattern(lines), output), output)
            return output
        return ""

    def section(self, title):
        for step in self.sections[title]:
            self.step(*step)

    def await_output(self, what, command, is_wanted):
        outputs = []

        def arrived():
            time.sleep(0.3)
            outputs.append(self.shell(self.localized(command)).stdout)
            return is_wanted(outputs[-1])

        if not wait_until(what, arrived, 180, lambda: self.log()[-1000:] + outputs[-1]):
            sys.exit(1)

    def read_prefix(self):
        return json.loads(self.run(f"etcdppctl get --prefix {PREFIX} -w json"))

    def values(self):
        return {row["key"]: row["value"] for row in self.read_prefix().get("kvs", [])}

    def await_archive(self):
        revision = self.read_prefix()["header"]["revision"]
        self.await_output(
            f"the archive has revision {revision}",
            f"etcdppctl archive verify --offline {ARCHIVE}",
            lambda output: any(int(n) >= revision for n in re.findall(r"Restored revision (\d+)", output)),
        )

    def add_and_compare(self):
        self.section("Add the shadow")
        self.await_output("a comparison", "etcdppctl shadow report", lambda output: "keys matched" in output)
        self.section("Compare it with etcd")

    def follow(self, fill, delete, restart_from):
        """`fill()` and `delete()` write and delete the keys under PREFIX. `restart_from(directories)` stops the
        voters, and starts each with the data directory that is given under its name."""
        self.add_and_compare()
        fill()
        rows, before = self.read_prefix()["kvs"], self.values()
        self.await_archive()
        self.section("Verify the backup")

        moment = math.ceil(time.time())
        self.changes[TIMESTAMP] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(moment))
        wait_until("that second is over", lambda: time.time() > moment + 1)
        delete()
        check_equal("the prefix is deleted", self.values(), {})
        self.await_archive()
        undelete, restore = self.sections["Undo a mistake"]
        self.step(*undelete)
        check_equal("undelete brings the values back", self.values(), before)

        delete()
        others = re.findall(r"^\W*(etcdppctl restore .*)$", self.step(*restore), re.M)
        directories = {self.names[0]: self.home / f"{self.names[0]}.etcd"}
        for name, command in zip(self.names[1:], others, strict=True):
            # Each of these commands is meant for another machine.
            (self.home / name).mkdir()
            self.run(f"cd {name} && {command}")
            (directories[name],) = (self.home / name).iterdir()
        self.kill_shadow()
        restart_from(directories)
        check_equal("the restored etcd has the keys with their original revisions", self.read_prefix().get("kvs"), rows)

        voters = self.run("etcdppctl member list")
        shutil.rmtree(self.home / "data")
        self.add_and_compare()
        self.section("Migrate, or remove the shadow")
        wait_until("the shadow exits", lambda: self.shadow.poll() is not None, detail=self.log)
        check_equal("the members are as before", self.run("etcdppctl member list"), voters)
        check_equal("every command of the page was run", self.unused, set())
