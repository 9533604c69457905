"""The first session of README.md with programs that run somewhere else: in another root, or in an emulator.

usage: installed.py <folder of the programs>
"""

import contextlib
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field

import readme
from certificates import LOOPBACK, Authority
from member import ENV, START_SECONDS, check, end, free_port, read, wait_until

ROOT = os.path.normpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", ".."))
READY = "ready to serve client requests"


def run(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, **options)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))} failed:\n{done.stdout[-3000:]}{done.stderr[-3000:]}")
    return done.stdout


def tls_flags(server, peer, authority):
    flags = []
    for side, stem in (("", server), ("peer-", peer)):
        flags += [f"--{side}cert-file={stem}.pem", f"--{side}key-file={stem}-key.pem"]
        flags += [f"--{side}client-cert-auth=true", f"--{side}trusted-ca-file={authority}"]
    return flags


@dataclass
class Place:
    """Where programs run. `prefix` starts a command there. If `folder` is empty, the PATH of `variables` counts."""

    prefix: list
    folder: str
    variables: dict = field(default_factory=dict)

    def command(self, program, *words):
        variables = (f"{name}={value}" for name, value in self.variables.items())
        return ["env", *variables, *self.prefix, os.path.join(self.folder, program), *words]

    def run(self, program, *words):
        done = subprocess.run(self.command(program, *words), capture_output=True, text=True, env=ENV, timeout=120)
        return done.returncode, done.stdout + done.stderr

    def says(self, text, program, *words):
        code, output = self.run(program, *words)
        return check(f"{program} {' '.join(words)} says {text!r}", code == 0 and text in output, (code, output))

    @contextlib.contextmanager
    def serving(self, *command, wait=True):
        """Runs a member, and kills it at the end."""
        with tempfile.NamedTemporaryFile() as log:
            process = subprocess.Popen(self.command(*command), stdout=log, stderr=log, env=ENV)
            try:
                if wait:
                    wait_until("it starts", lambda: READY in read(log.name) or process.poll(), START_SECONDS)
                    if READY not in read(log.name):
                        sys.exit(f"{command[0]} did not start ({process.poll()}):\n{read(log.name)[-3000:]}")
                yield process
            finally:
                process.kill()
                process.wait()


def in_root(root, folder, *, directory="/", user=None, group=None, **variables):
    identity = [f"--setuid={user}", f"--setgid={group or user}"] if user else []
    return Place([shutil.which("unshare"), f"--root={root}", f"--wd={directory}", *identity], folder, variables)


def session(place, server, data, ctl="etcdppctl", while_serving=lambda process: None):
    """`server` is the command of a new member with the directory `data`. The variables of `place` lead to it."""
    with place.serving(*server) as process, tempfile.TemporaryDirectory() as folder:
        with open(f"{folder}/etcdctl", "w") as script:
            script.write(f'#!/bin/sh\nexec {shlex.join(place.command(ctl))} "$@"\n')
        os.chmod(script.name, 0o755)
        steps = readme.session(read(f"{ROOT}/README.md"), "A first session")
        check("README.md has its first session", len(steps) >= 5, steps)
        readme.play(steps, ENV | {"CTL": script.name})
        place.says("granted", ctl, "lease", "grant", "600")
        place.says("leader", "etcdppctl", "status")
        while_serving(process)
    with place.serving(*server) as process:
        place.says("hello again", ctl, "get", "greeting")
        process.terminate()
        process.wait(120)
    place.says("intact", "waldump", "--verify", data)
    place.says("hello again", "waldump", data)
    place.says("hello again", "mvccdump", "history", data, "greeting")
    place.says("", "mvccdump", "verify", data)


def session_on_this_machine(folder, tls=False):
    client, peer = (f"{'https' if tls else 'http'}://127.0.0.1:{free_port()}" for _ in range(2))
    place = Place([], folder, {"ETCDCTL_ENDPOINTS": client, "ETCDCTL_COMMAND_TIMEOUT": "60s"})
    place.variables["ETCDCTL_DIAL_TIMEOUT"] = "20s"
    with tempfile.TemporaryDirectory() as work:
        flags = [f"--data-dir={work}/data", f"--initial-cluster=default={peer}"]
        flags += [f"--{flag}-client-urls={client}" for flag in ("listen", "advertise")]
        flags += [f"--{flag}-peer-urls={peer}" for flag in ("listen", "initial-advertise")]
        if tls:
            authority = Authority(work, "ca")
            authority.issue("member", hosts=LOOPBACK)
            flags += tls_flags(f"{work}/member", f"{work}/member", authority.cert)
            files = {"CACERT": authority.cert, "CERT": f"{work}/member.pem", "KEY": f"{work}/member-key.pem"}
            place.variables |= {f"ETCDCTL_{name}": path for name, path in files.items()}
        session(place, ["etcdppd", *flags], f"{work}/data")


if __name__ == "__main__":
    session_on_this_machine(sys.argv[1])
    end()
