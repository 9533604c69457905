#!/usr/bin/env python3
"""etcdppctl make-mirror between two members: present keys, later changes, and the prefixes at the destination.

usage: make_mirror.py <etcdppctl> <etcdppd>

With the real etcdctl, its mirror of the same keys is compared with ours.
"""

import base64
import json
import os
import subprocess
import sys

from etcd_tools import etcd_tools
from folders import work_folder
from member import ENV, Member, check, check_equal, end, wait_until

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WORK = work_folder()
KEYS = 2300  # three pages


def pairs(member, prefix, cut=0):
    """The keys that begin with the prefix, and their values. `cut` characters of each key are left out."""
    code, text = member.ctl("get", "--prefix", prefix, "-w", "json")
    if not check(f"get {prefix}", code == 0, text):
        return None
    plain = [[base64.b64decode(kv.get(part, "")).decode() for part in ("key", "value")] for kv in json.loads(text).get("kvs", [])]
    return {key[cut:]: value for key, value in plain}


def txn(member, lines):
    code, text = member.ctl("txn", stdin=("\n" + "\n".join(lines) + "\n\n\n").encode())
    check(f"a transaction of {len(lines)} changes", code == 0 and text.startswith("SUCCESS"), text)


class Mirror:
    """A running make-mirror. Use it in a `with`."""

    def __init__(self, program, source, destination, *flags):
        self.process = subprocess.Popen([program, "--endpoints", f"127.0.0.1:{source.port}", "make-mirror", *flags, f"127.0.0.1:{destination.port}"],
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=ENV)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        check("the mirror still runs", self.process.poll() is None, self.process.returncode)
        self.process.kill()
        self.process.wait()


def wait_equal(what, source, source_prefix, destination, prefix):
    wait_until(what, lambda: pairs(source, source_prefix, len(source_prefix)) == pairs(destination, prefix, len(prefix)), 60)


def follows_changes(source, destination):
    """Everything is copied, with its own names, and the changes of one revision stay together."""
    with Mirror(CTL, source, destination):
        wait_equal("all keys are there", source, "", destination, "")
        code, text = destination.ctl("get", "a/00000", "-w", "json")
        before = json.loads(text)["header"]["revision"]
        txn(source, ["put one 1", "put two 2", "del a/00001"])
        wait_equal("put and deletion arrive", source, "", destination, "")
        after = json.loads(destination.ctl("get", "one", "-w", "json")[1])
        check_equal("they are one transaction", (after["header"]["revision"], after["kvs"][0]["mod_revision"]), (before + 1, before + 1))


def main():
    members = [Member(CTL, SERVER, os.path.join(WORK, name)).must_be_ready() for name in ("source.etcd", "destination.etcd")]
    source, destination = members
    try:
        for first in range(0, KEYS, 100):
            txn(source, [f"put a/{n:05} value{n}" for n in range(first, first + 100)])
        source.ctl("put", "b/other", "x")
        follows_changes(source, destination)

        tools = etcd_tools()
        for program in [CTL, os.path.join(tools, "etcdctl")] if tools else [CTL]:
            name = os.path.basename(program)
            with Mirror(program, source, destination, "--prefix", "a/", "--dest-prefix", f"{name}/"):
                wait_equal(f"{name} --dest-prefix", source, "a/", destination, f"{name}/")
                source.ctl("put", "a/later", name)
                source.ctl("del", "a/00002")
                wait_equal(f"{name} --dest-prefix: changes", source, "a/", destination, f"{name}/")
        if not tools:
            print("SKIPPED: the comparison with etcdctl, because it cannot be built without Go", flush=True)

        with Mirror(CTL, source, destination, "--prefix", "b/", "--no-dest-prefix"):
            wait_until("--no-dest-prefix", lambda: pairs(destination, "other") == {"other": "x"})
        revision = json.loads(source.ctl("put", "c/1", "old", "-w", "json")[1])["header"]["revision"]
        source.ctl("put", "c/2", "new")
        with Mirror(CTL, source, destination, "--prefix", "c/", "--dest-prefix", "from/", "--rev", str(revision + 1), "--max-txn-ops", "1"):
            wait_until("--rev", lambda: pairs(destination, "from/") == {"from/2": "new"})
        for key, size in (("large/1", 900_000), ("large/2", 900_000), ("large/3", 1_572_000), ("large/4", 1)):
            source.ctl("put", key, stdin=b"v" * size)
        with Mirror(CTL, source, destination, "--prefix", "large/"):
            wait_equal("large values", source, "large/", destination, "large/")
        strict = Member(CTL, SERVER, os.path.join(WORK, "strict.etcd"), {"--max-txn-ops": "10"}).must_be_ready()
        members.append(strict)
        with Mirror(CTL, source, strict, "--prefix", "a/000"):
            wait_equal("a destination with lower limits", source, "a/000", strict, "a/000")
        source.ctl("compaction", str(revision + 1))
        code, text = source.ctl("make-mirror", "--rev", str(revision), f"127.0.0.1:{destination.port}")
        check("a compacted revision ends it", code == 1 and "required revision has been compacted" in text, (code, text))
        code, text = source.ctl("make-mirror", "--dest-prefix", "x", "--no-dest-prefix", f"127.0.0.1:{destination.port}")
        check("prefixes that contradict each other", code == 128 and "choose one" in text, (code, text))
        check_equal("without a destination", source.ctl("make-mirror")[0], 128)
    finally:
        for member in members:
            member.end(kill=True)
    end()


main()
