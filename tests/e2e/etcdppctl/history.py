#!/usr/bin/env python3
"""etcdppctl history: all changes of a key, from a running member and from its data directory.

usage: history.py <etcdppctl> <etcdppd>
"""

import json
import os
import sys

from folders import work_folder
from member import Member, check, check_equal, end

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WORK = work_folder()


def lines(member, *arguments):
    """The records of `history -w json`."""
    code, text = member.ctl("history", "-w", "json", *arguments)
    check_equal(f"history {' '.join(arguments)}: exit code", code, 0)
    return [json.loads(line) for line in text.splitlines()]


def config_map(image, secret=False):
    kind, field = ("Secret", {"data": {"password": image}}) if secret else ("ConfigMap", {"data": {"image": image, "port": "80"}})
    return json.dumps({"apiVersion": "v1", "kind": kind, "metadata": {"name": "web", "namespace": "shop"}} | field)


def main():
    member = Member(CTL, SERVER, os.path.join(WORK, "m1.etcd")).must_be_ready()
    try:
        # Revisions 2 to 6.
        for command in (("put", "a", "one"), ("put", "a", "two"), ("put", "b/1", "x"), ("del", "a"), ("put", "a", "three")):
            check_equal(" ".join(command), member.ctl(*command)[0], 0)
        want = [("2", "created", "one"), ("3", "modified", "two"), ("5", "deleted", None), ("6", "created", "three")]
        check_equal("history", [(r["revision"], r["event"], r.get("value")) for r in lines(member, "a")], want)
        code, text = member.ctl("history", "a")
        check_equal("the columns", (code, text.splitlines()[0].split()), (0, ["REVISION", "EVENT", "CREATE", "REVISION", "VERSION", "LEASE", "SIZE", "VALUE"]))
        check("a deletion has no value", text.splitlines()[3].split() == ["5", "deleted", "-", "-", "-", "-", "-"], text)
        check_equal("all keys", [(r["key"], r["revision"]) for r in lines(member, "", "--prefix")], [("a", "2"), ("a", "3"), ("b/1", "4"), ("a", "5"), ("a", "6")])

        member.ctl("compaction", "4")
        check_equal("after a compaction", [(r["revision"], r["event"]) for r in lines(member, "a")], [("3", "modified"), ("5", "deleted"), ("6", "created")])
        check_equal("a compaction keeps one state of each key", [(r["key"], r["revision"], r["event"]) for r in lines(member, "--prefix", "")],
                    [("a", "3", "modified"), ("b/1", "4", "created"), ("a", "5", "deleted"), ("a", "6", "created")])
        for arguments, what in ((("nobody",), 'the key "nobody"'), (("--prefix", "no"), 'keys that begin with "no"')):
            code, text = member.ctl("history", *arguments)
            check(f"history {arguments}: there is none", code == 1 and f"Error: there is nothing about {what}" in text, text)

        # More than a page of states, and more than a batch of changes.
        for n in range(150):
            member.ctl("put", f"many/{n:03}", "1")
        revision = json.loads(member.ctl("get", "a", "-w", "json")[1])["header"]["revision"]
        member.ctl("compaction", str(revision))
        member.ctl("put", "many/149", "2")
        check_equal("pages of states", [r["key"] for r in lines(member, "--prefix", "many/")], [f"many/{n:03}" for n in range(150)] + ["many/149"])

        key = "/registry/configmaps/shop/web"
        for image in ("nginx:1", "nginx:2"):
            member.ctl("put", key, config_map(image))
        code, text = member.ctl("history", key, "-w", "yaml")
        check("the first value of an object, and then the changed fields", code == 0 and "kind: ConfigMap" in text.split("---")[0] and
              "field: data.image" in text.split("---")[1] and "after: nginx:2" in text and "port" not in text.split("---")[1], text)
        key = "/registry/secrets/shop/web"
        for word in ("aHVudGVyMQ==", "aHVudGVyMg=="):
            member.ctl("put", key, config_map(word, secret=True))
        code, text = member.ctl("history", key, "-w", "yaml")
        check("the contents of Secrets are starred", code == 0 and "aHVudGVy" not in text and "***" in text, text)
        for flags in (["--full"], ["--full", "--prefix"], []):
            code, text = member.ctl("history", key, *flags)
            check(f"a table stars them too, with {flags}", code == 0 and "aHVudGVy" not in text and "***" in text, text)
        check("a table shows them on request", "aHVudGVyMg==" in member.ctl("history", key, "--full", "--show-secrets")[1])
        check("unless somebody asks for them", "aHVudGVyMg==" in member.ctl("history", key, "-w", "yaml", "--show-secrets")[1])
        check_equal("a format that does not exist here", member.ctl("history", "a", "-w", "fields"), (4, "Error: fields not supported as output format\n"))
        check_equal("no key", member.ctl("history"), (128, "Error: history needs one argument, the key\n"))

        live = [(r["revision"], r["event"], r.get("value")) for r in lines(member, "a")]
        member.end()
        code, text = member.ctl("history", "a", "-w", "json", "--data-dir", member.directory)
        stored = [json.loads(line) for line in text.splitlines()] if code == 0 else text
        check_equal("the data directory has the same", [(r["revision"].split(".")[0], r["event"], r.get("value")) for r in stored], live)
        code, text = member.ctl("history", "a", "--command-timeout", "300ms")
        check("a member that does not answer", code == 1 and "context deadline exceeded" in text, text)
    finally:
        member.end(kill=True)
    end()


main()
