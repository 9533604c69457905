"""The operator, who runs `etcdppctl status`, pastes commands into a shell, and does what their output says."""

import json
import re
import shlex
import subprocess

from findings import read_findings
from world import LIMIT_SECONDS, Refused, Wrong, encoded, eventually


class Operator:
    """`troubles` are those that last. They decide what a command may give up."""

    def __init__(self, world, troubles):
        self.world, self.troubles, self.pasted = world, troubles, 0
        self.home = world.folder / "operator"
        self.home.mkdir()

    def shell(self, line, with_settings):
        """Runs a line. A printed command has to bring the settings along that are not in the environment."""
        settings = {name: str(value) for name, value in self.world.settings.items() if value is not None}
        if with_settings:
            settings = {name: value for name, value in settings.items() if f"--{name}" not in line}
        env = dict(self.world.env)
        if self.world.shape.variables:
            env |= {f"ETCDCTL_{name.upper().replace('-', '_')}": value for name, value in settings.items()}
        elif with_settings:
            flags = shlex.join(f"--{name}={value}" for name, value in settings.items())
            line = line.replace("etcdppctl", f"etcdppctl {flags}", 1)
        typed = settings.get("password", "") + "\n"
        how = {"env": env, "cwd": self.home, "input": typed, "text": True, "timeout": LIMIT_SECONDS}
        try:
            return subprocess.run(["bash", "-c", line], capture_output=True, check=False, **how)
        except subprocess.TimeoutExpired as expired:
            raise Wrong("a command does not end", line) from expired

    def wait_longer(self):
        """On a busy machine, a sound member can miss the default time limits."""
        self.world.settings |= dict.fromkeys(("dial-timeout", "command-timeout"), "10s")

    def look(self):
        done = self.shell("etcdppctl status -w json", with_settings=True)
        try:
            findings = read_findings(self.world, json.loads(done.stdout))
        except ValueError as error:
            raise Wrong("status gives no report", done.stdout + done.stderr) from error
        if done.returncode != (1 if findings else 0):
            raise Wrong("the exit code contradicts the report", f"{done.returncode}: {done.stdout}")
        return findings

    def paste(self, line, with_settings=False):
        """Returns whether the command has succeeded. Raises Wrong if it has done harm."""
        done = self.shell(line, with_settings)
        self.pasted += 1
        self.world.note(f"$ {line}\n{done.stdout}{done.stderr}(exit code {done.returncode})")
        if re.search("unknown (flag|command)|command not found|syntax error", done.stderr):
            raise Wrong("a printed command is none", line)
        self.check_members(line)
        self.check_history(line)
        if settings := dict(re.findall(r'^ETCD_(\w+)="(.*)"$', done.stdout, re.MULTILINE)):
            self.start_anew(settings, int(re.search(r"Member +(\w+) added", done.stdout)[1], 16))
        return done.returncode == 0

    def check_members(self, line):
        listed = eventually(lambda: self.world.ask("cluster/member/list", linearizable=True), seconds=0)
        if not listed:
            return  # Without a majority, nothing was removed. The end of the seed looks again.
        present = {int(member["ID"]) for member in listed["members"]}
        unsound = {trouble.victim.name for trouble in self.troubles if trouble.costs_victim}
        for name, number in self.world.ids.items():
            if number not in present and name not in unsound:
                raise Wrong("a sound member was removed", f"{name}, by {line}")

    def check_history(self, line):
        try:
            if self.world.old_revision:
                self.world.ask("kv/range", key=encoded("/history"), revision=self.world.old_revision)
        except Refused as refusal:
            if "has been compacted" not in str(refusal):
                return
            if not any(trouble.costs_history for trouble in self.troubles):
                raise Wrong("history was deleted without need", f"by {line}") from refusal
            self.world.old_revision = None

    def start_anew(self, settings, new_id):
        """Does what `member replace` prints."""
        member = next(member for member in self.world.members if member.name == settings["NAME"])
        self.world.note(f"{member.name} is emptied, and started with these settings")
        self.world.ids[member.name] = new_id
        member.stop()
        member.empty()
        member.flags |= {name.lower().replace("_", "-"): value for name, value in settings.items()}
        member.join()
