#!/usr/bin/env python3
"""Three members run with the command line of dist/kubernetes, and lose what pods lose: addresses, names and volumes.

usage: stateful_set_flags.py <etcdppctl> <etcdppd>
"""

import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

from certificates import Authority, ctl_flags
from member import ENV, check, check_equal, end, read, wait_until
from own_network import enter_own_network

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
MANIFEST = Path(__file__).resolve().parents[3] / "dist/kubernetes/statefulset.yaml"
DOMAIN = "etcdpp.store.svc"
ADDRESSES = (f"127.0.1.{number}" for number in itertools.count(1))
WITHOUT_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Pod:
    def __init__(self, folder, name):
        self.folder, self.name, self.volume, self.log = folder, name, folder / name, folder / f"{name}.log"
        self.process = None

    def create(self, state):
        self.address = next(ADDRESSES)
        text = read(MANIFEST).replace("$(POD)", self.name).replace("$(DOMAIN)", DOMAIN)
        text = text.replace("/var/lib/etcd", str(self.volume)).replace("/etc/etcd/tls", str(self.folder))
        text = text.replace("0.0.0.0", self.address).replace("state=new", f"state={state}")
        self.flags = re.findall(r"^ +- (--.*)$", text, re.M)
        self.log.write_text("")
        self.restarts = 0
        self.start()

    def start(self):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([SERVER, *self.flags], env=ENV, stderr=log)

    def delete(self, with_volume=False):
        if self.process:
            self.process.kill()
            self.process.wait()
        if with_volume:
            shutil.rmtree(self.volume)

    def has_ended(self):
        return self.process.poll() is not None

    def is_ready(self):
        """Like a kubelet, this restarts a member that has ended."""
        if self.has_ended():
            self.restarts += 1
            if not check(f"{self.name} does not end again and again", self.restarts < 10, read(self.log)):
                end()
            self.start()
        try:
            for path in re.findall(r"httpGet: {path: (/\w+)", read(MANIFEST)):
                WITHOUT_PROXY.open(f"http://{self.address}:2381{path}", timeout=15).close()
        except OSError:
            return False
        return True


def publish_names(pods):
    Path("/etc/hosts").write_text("".join(f"{pod.address} {pod.name}.{DOMAIN}\n" for pod in pods))


def lose_things(pods, credentials):
    def ctl(*words):
        command = [CTL, f"--endpoints=https://{pods[0].name}.{DOMAIN}:2379", *credentials, *words, "-w", "json"]
        runs = []

        def succeeds():
            runs.append(subprocess.run(command, env=ENV, capture_output=True, text=True, check=False))
            return runs[-1].returncode == 0

        return json.loads(runs[-1].stdout) if wait_until(" ".join(words), succeeds, detail=lambda: runs[-1]) else end()

    def hashes():
        return {it["HashKV"]["hash"] for it in ctl("endpoint", "hashkv", "--cluster")}

    def ids_when_well(event):
        print(event, flush=True)
        publish_names(pods)
        if not wait_until(
            f"{event}: all are ready", lambda: all([pod.is_ready() for pod in pods]), 120, lambda: read(pods[-1].log)
        ):
            end()
        ctl("put", event, "value")
        wait_until(f"{event}: the hashes are equal", lambda: len(hashes()) == 1)
        voters = {it["ID"] for it in ctl("member", "list")["members"] if not it.get("isLearner")}
        check_equal(f"{event}: the number of voters", len(voters), 3)
        return voters

    for pod in pods:
        pod.create("new")
    ids, last = ids_when_well("the first start"), pods[-1]
    last.delete()
    last.create("new")
    check_equal("a deleted pod keeps its id", ids_when_well("a deleted pod"), ids)

    # The second round finds that the id which the flags give has been removed.
    for state, sees_others in (("new", True), ("new", False), ("existing", False)):
        last.delete(with_volume=True)
        publish_names(pods if sees_others else [])
        last.create(state)
        wait_until(
            "it gets as far as it can without its name",
            lambda: re.search("waits for its new id|serving peer traffic", read(last.log)) or last.has_ended(),
            detail=lambda: read(last.log),
        )
        before, ids = ids, ids_when_well(f"an empty volume, state {state}, {'old' if sees_others else 'no'} names")
        check_equal("one id is new", len(ids - before), 1)

    named = {it["name"]: it["ID"] for it in ctl("member", "list")["members"]}
    last.delete(with_volume=True)
    ctl("member", "remove", f"{named[last.name]:x}")
    last.create("new")
    publish_names(pods)
    wait_until("a member that the operator has removed ends", last.has_ended, detail=lambda: read(last.log))
    check("it says why", "permanently removed from the cluster" in read(last.log), read(last.log))
    check_equal("it stays removed", len(ctl("member", "list")["members"]), 2)

    for pod in pods:
        pod.delete(with_volume=True)
    for pod in pods:
        pod.create("existing")
    publish_names(pods)
    for pod in pods:
        wait_until("without any data, a member ends", pod.has_ended)
        check("it has begun no empty cluster", "cannot fetch cluster info" in read(pod.log), read(pod.log))


def main():
    enter_own_network()
    with tempfile.TemporaryDirectory(prefix="etcdpp-pods-") as folder:
        ca = Authority(folder, "ca")
        shared = ca.issue("etcdpp", hosts=[f"*.{DOMAIN}"])
        for name, file in {"ca.crt": ca.cert, "tls.crt": shared.cert, "tls.key": shared.key}.items():
            shutil.copy(file, Path(folder, name))
        pods = [Pod(Path(folder), f"etcdpp-{number}") for number in range(3)]
        try:
            lose_things(pods, ctl_flags(ca, ca.issue("client")))
        finally:
            for pod in pods:
                pod.delete()
    end()


main()
