#!/usr/bin/env python3
"""The server of `etcdppctl ui` answers only its own page, and with the numbers of mvccdump and waldump.

usage: ui_answers.py <etcdppctl> <etcdppd>
"""

import http.client
import json
import os
import random
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import certificates
import kubernetes_values
import page
from etcd_tools import etcd_tools
from kubernetes_values import field
from member import ENV, Member, check, check_equal, encoded, end, free_port, wait_until
from ui_page import Ui, dump

CTL, SERVER = sys.argv[1:3]
DOCUMENT = Path(__file__).parents[3] / "docs/operations/ui.md"
SECRET_KEY = "/registry/secrets/shop/database"


def run(*arguments, program=CTL, **options):
    command = [program, *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, env=ENV, timeout=120, check=False, **options)


def write_history(member, seed):
    """Returns a revision after the compaction."""
    chance = random.Random(seed)
    for number in range(40):
        steps = []
        for name in chance.sample(range(300), 20):
            key = encoded(f"/app/{name % 3}/{name}" if name < 60 else f"/flat/{name}")
            put = {"request_put": {"key": key, "value": encoded("v" * chance.randrange(400))}}
            steps.append(put if chance.random() < 0.85 else {"request_delete_range": {"key": key}})
        revision = int(member.call("/v3/kv/txn", {"success": steps})["header"]["revision"])
        if number == 10:
            member.ctl("compaction", "--physical", str(revision))
    for password in ("hunter2", "hunter3"):
        secret = kubernetes_values.stored("v1", "Secret", field(2, field(1, "password") + field(2, password)))
        member.call("/v3/kv/put", {"key": encoded(SECRET_KEY), "value": encoded(secret)})
    return revision - 7


def all_rows(ui, **question):
    rows = []
    while found := ui.ask("keys", skip=len(rows), **question)["rows"]:
        rows += found
    return [(row["name"], row["revision"]) for row in rows]


def check_numbers(what, ui, database, revision):
    stats = dump(CTL, "mvccdump", "stats", "--depth", 1, database)[0]
    wanted = stats["prefixes"]
    whole = ui.ask("space", by="prefix", prefix="/")["whole"]
    got = [[part[name] for name in ("bytes", "live", "keys", "deleted", "revisions")] for part in whole["parts"]]
    names = ("bytes", "live_bytes", "keys", "deleted_keys", "revisions")
    check_equal(f"{what}: the space is that of mvccdump", got, [[it[name] for name in names] for it in wanted])
    for at in (0, revision):
        listed = dump(CTL, "mvccdump", "ls", "--rev", at, database)
        keys = [(it["key"], it["mod_revision"]) for it in listed]
        check_equal(f"{what}: the keys at {at}", all_rows(ui, search="/", rev=at), keys)
        check_equal(f"{what}: the tree has as many", ui.ask("keys", rev=at)["keys"], len(keys))
    listed = dump(CTL, "mvccdump", "ls", "--deleted", database)
    deleted = [(it["key"], it["delete_revision"]) for it in listed]
    check_equal(f"{what}: the deleted keys", all_rows(ui, list="deleted"), deleted)
    history = dump(CTL, "mvccdump", "history", database, deleted[0][0])
    changes = [(int(float(it["revision"])), it["generation"]) for it in history]
    story = ui.ask("key", key=deleted[0][0])
    check_equal(f"{what}: a history", [(it["revision"], it["generation"]) for it in story["changes"]], changes)
    check_equal(f"{what}: its last value", story["value"]["text"], history[-2].get("value", ""))
    revisions = [at for _, at in all_rows(ui, list="changes", rev=revision)]
    check(f"{what}: the newest change comes first", revisions == sorted(revisions)[::-1] and revisions[0] == revision)
    check(f"{what}: a compacted revision is refused", "below the compaction" in ui.ask("keys", rev=2)["error"])


def check_secret(ui):
    story = ui.ask("key", key=SECRET_KEY)
    check_equal(
        "a changed Secret shows where", [it["field"] for it in story["difference"]["fields"]], ["data.password"]
    )
    said = json.dumps([story, ui.ask("frames", index=10**9)])
    check("the frame of the Secret is shown", SECRET_KEY.encode().hex() in said, said)
    check("but never its contents", not any(it in said for it in ("hunter", encoded("hunter"), b"hunter".hex())), said)


def check_guard(ui):
    def get(target, host="localhost:1", method="GET"):
        connection = http.client.HTTPConnection(ui.origin.removeprefix("http://"), timeout=60)
        connection.request(method, target, headers={"Host": host})
        response = connection.getresponse()
        return response.status, response.read(), response.getheader("Content-Security-Policy")

    status, _, policy = get(f"/?token={ui.token}")
    strict = policy.startswith("default-src 'none'") and "unsafe" not in policy and "*" not in policy
    check("the page has a strict policy", status == 200 and strict, policy)
    refused = [get(path) for path in ("/", "/api/about", "/other", "/?token=", f"/?token={ui.token[:-1]}x")]
    for host in ("example.com", "127.0.0.1.example.com", "localhost.example.com:80", "example.com:1"):
        refused += [get(f"{path}?token={ui.token}", host) for path in ("/", "/api/keys")]
    refused.append(get(f"/api/keys?token={ui.token}", method="POST"))
    nothing = (403, b"Open the whole address that `etcdppctl ui` has printed.\n")
    check_equal("other requests get nothing", {answer[:2] for answer in refused}, {nothing})
    for what, question in (("x", {}), ("keys", {"rev": "-1"}), ("key", {"key": "\\"}), ("log", {"source": 9})):
        check(f"{what} {question} is refused", "error" in ui.ask(what, **question))


def check_frames(what, directory):
    """Goes through all pages of frames."""
    *frames, verdict = dump(CTL, "waldump", "--hex", "--show-damaged", directory)
    with Ui(CTL, directory / "member/wal") as ui:
        log = ui.ask("log")
        check_equal(f"{what}: the verdict", (log["verdict"], log["frames"]), (verdict["verdict"], verdict["frames"]))
        lines, place = [], {}
        while place is not None:
            found = ui.ask("frames", **place)
            lines, place = lines + found["lines"], found["after"]
        got = [(it["offset"], it["verdict"]) for it in lines]
        check_equal(f"{what}: the frames", got, [(it["offset"], it["verdict"]) for it in frames])
        for frame in [it for it in frames if it["verdict"] != "ok"][:3] + [frames[60]]:
            check_equal(f"{what}: a frame", ui.ask("frames", offset=frame["offset"] + 3)["frame"], frame)


def check_damage(directory, folder):
    check_frames("intact", directory)
    offset = dump(CTL, "waldump", "--frames", directory)[48]["offset"]
    for what, patch in (("length", b"\xff" * 6), ("zeros", bytes(5000)), ("noise", b"\x55" * 5000)):
        damaged = folder / what
        subprocess.run(["cp", "-r", "--sparse=always", directory, damaged], check=True)
        with open(next(damaged.glob("member/wal/*.wal")), "r+b") as file:
            file.seek(offset)
            file.write(patch)
        check_frames(what, damaged)
        shutil.rmtree(damaged)

    database, lost, scratch = directory / "member/etcdpp/data.lmdb", folder / "lost.lmdb", folder / "scratch"
    kubernetes_values.damage(str(database), lost)
    scratch.mkdir()
    with Ui(CTL, lost, env=ENV | {"TMPDIR": str(scratch)}) as ui:
        check_equal("a damaged database is called so", ui.ask("check")["verdict"], "damaged")
        check("its keys are rescued", "rescued" in ui.ask("keys")["caveats"][0]["what"], ui.ask("keys"))
        check("with their values", "Secret" in ui.ask("key", key=SECRET_KEY)["value"]["text"])
        check_equal("no copy is left", os.listdir(scratch), [])


def check_parting(one, other):
    parts = next(it for it in dump(CTL, "waldump", "--diff", one, other) if it["diff"] == "parts")
    with Ui(CTL, one, other) as ui:
        check_equal("two logs part where waldump says", ui.ask("partings")["pairs"][0]["parts"], parts["first-index"])


def check_refusals(folder):
    (folder / "empty").mkdir()
    (folder / "notes.txt").write_text("mine")
    for arguments, words in (
        (["absent"], "absent"),
        (["empty"], "contains no database"),
        (["notes.txt"], "neither a database nor a snapshot"),
        (["--port", 70000], "between 0 and 65535"),
        (["backup.db", "--report", "notes.txt"], "exists already"),
        (["backup.db", "--report", "absent/report.html"], "absent/report.html"),
    ):
        done = run("ui", *arguments, cwd=folder)
        check(f"ui {arguments} is refused", done.returncode != 0 and words in done.stderr and not done.stdout, done)
    check_equal("the file is kept", (folder / "notes.txt").read_text(), "mine")


def check_document(folder):
    for name in ("m1.etcd", "m2.etcd", "m3.etcd"):
        (folder / name).symlink_to("etcdpp")
    for command, lines in page.steps(DOCUMENT.read_text()):
        arguments = shlex.split(command)[2:]
        if "--report" in arguments:
            printed = run("ui", *arguments, cwd=folder).stdout
        else:
            with Ui(CTL, *(folder / it for it in arguments)) as ui:
                printed = ui.url + "\n"
        check(f"the page: {command}", re.fullmatch(page.pattern(lines), printed), printed)


def check_users_and_tls(folder, etcd, revision):
    """A user who may not save a snapshot sees the keys of a prefix."""
    authority, url = certificates.Authority(str(folder), "ca"), f"https://127.0.0.1:{free_port()}"
    flags = certificates.client_flags(authority.issue("server", hosts=["127.0.0.1"]))
    flags |= {"--listen-client-urls": url, "--advertise-client-urls": url, "--bcrypt-cost": 4}
    member = Member(CTL, f"{etcd}/etcd", str(folder / "etcd"), flags).must_be_ready()
    try:
        connect = ["--endpoints", url, *certificates.ctl_flags(authority)]
        for words in ("user add root:top", "user add ann:low", "role add app", "user grant-role ann app"):
            run(*connect, *words.split(), program=f"{etcd}/etcdctl")
        for words in ("role grant-permission app read /app/ --prefix", "auth enable"):
            run(*connect, *words.split(), program=f"{etcd}/etcdctl")
        with Ui(CTL, *connect, "--user", "root:top") as ui:
            check_numbers("root", ui, folder / "etcd.db", revision)
            check_equal("the member leads", ui.ask("cluster")["status"]["members"][0]["role"], "leader")
            command = ui.ask("keys", list="deleted")["rows"][0]["command"]
            check("a command has the flags, but no password", "--cacert" in command and ":top" not in command, command)
        with Ui(CTL, *connect, "--user", "ann:low") as ui:
            check("another user is told of --prefix", "--prefix" in ui.ask("keys")["error"], ui.ask("keys"))
        with Ui(CTL, *connect, "--user", "ann:low", "--prefix", "/app/") as ui:
            rows = dump(CTL, "mvccdump", "ls", "--prefix", "/app/", folder / "etcd.db")
            check_equal("and sees these", all_rows(ui, search="/"), [(it["key"], it["mod_revision"]) for it in rows])
    finally:
        member.end()


def check_member(folder, name, server):
    member = Member(CTL, server, str(folder / name)).must_be_ready()
    try:
        revision = write_history(member, seed=1)
        member.ctl("snapshot", "save", str(folder / f"{name}.db"))
        with Ui(CTL, "--endpoints", f"127.0.0.1:{member.port}") as ui:
            check_numbers(f"{name}, running", ui, folder / f"{name}.db", revision)
            wait_until("there are rates", lambda: "syncMilliseconds" in json.dumps(ui.ask("cluster")), seconds=120)
        with Ui(CTL, "--endpoints", f"127.0.0.1:{member.port}", "--prefix", "/") as ui:
            key = dump(CTL, "mvccdump", "ls", folder / f"{name}.db")[0]
            check_equal(f"{name}: a watch has the same", ui.ask("key", key=key["key"])["chosen"], key["mod_revision"])
            live = dump(CTL, "mvccdump", "stats", folder / f"{name}.db")[0]["live_bytes"]
            check_equal(f"{name}: and the same live bytes", ui.ask("space")["whole"]["live"], live)
    finally:
        member.end()
    with Ui(CTL, folder / name) as ui:
        check_numbers(f"{name}, stopped", ui, folder / name, revision)
        check_secret(ui)
        check_guard(ui)
    return revision


def main():
    with tempfile.TemporaryDirectory(prefix="etcdpp.ui.") as temporary:
        folder = Path(temporary)
        check_member(folder, "etcdpp", SERVER)
        shutil.copy(folder / "etcdpp.db", folder / "backup.db")
        check_damage(folder / "etcdpp", folder)
        check_refusals(folder)
        check_document(folder)
        if etcd := etcd_tools():
            revision = check_member(folder, "etcd", f"{etcd}/etcd")
            check_parting(folder / "etcdpp", folder / "etcd")
            check_users_and_tls(folder, etcd, revision)
        else:
            print("SKIPPED: the parts with a real etcd, because there is no Go to build it")
    end()


main()
