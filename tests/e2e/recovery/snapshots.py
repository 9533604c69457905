#!/usr/bin/env python3
"""Snapshots of etcdppd and of a real etcd, saved, checked, restored and served by either.

usage: snapshots.py <etcdppctl> <etcdppd> [--kills N]          (mvccdump is expected beside etcdppd)

The real etcd, etcdctl and etcdutl are those that `tests/interop/run tools` builds, or those in the folder ETCD_TOOLS. Without
Go, their part is left out.
"""

import json
import os
import random
import shutil
import signal
import subprocess
import time

from etcd_tools import etcd_tools
from folders import work_folder
from member import ENV, Member, check, check_equal, end, read_options, wait_until

OPTIONS = read_options(kills=16, seed=1)
CTL, SERVER = OPTIONS.ctl, OPTIONS.server
MVCCDUMP = os.path.join(os.path.dirname(SERVER), "mvccdump")
WORK = work_folder()
RANDOM = random.Random(OPTIONS.seed)


def at(name):
    return os.path.join(WORK, name)


def run(*command, **how):
    done = subprocess.run(command, capture_output=True, env=ENV, timeout=120, check=False, **how)
    return done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace")


def succeeds(what, *command):
    code, out, err = run(*command)
    check(what, code == 0, f"exit code {code}\n{out}{err}")
    return out, err


def txn(member, operations):
    code, text = member.ctl("txn", stdin=("\n" + "\n".join(operations) + "\n\n\n").encode())
    check(f"a transaction of {len(operations)} operations", code == 0 and text.startswith("SUCCESS"), text)


def fill(member):
    """Keys with a history, a compaction, a lease and deleted keys."""
    lease = member.ctl("lease", "grant", "3600")[1].split()[1]
    txn(member, [f"put key{i:03} first" for i in range(100)])
    txn(member, [f"put --lease {lease} leased{i} v" for i in range(10)])
    for i in range(0, 30, 3):
        member.ctl("put", f"key{i:03}", "second")
        member.ctl("del", f"key{i + 1:03}")
    check("a compaction", member.ctl("compaction", "15")[0] == 0)
    member.ctl("del", "key050")


def hash_of(member):
    code, text = member.ctl("endpoint", "hashkv", "-w", "json")
    answer = json.loads(text)[0]["HashKV"] if code == 0 else text
    return answer and (answer["hash"], answer["hash_revision"], answer.get("compact_revision"))


def contents(member):
    return member.ctl("get", "", "--prefix")


def serve(server, directory, what):
    member = Member(CTL, server, directory, log_folder=WORK)
    check(f"{what}: it starts", member.ready, member.log()[-2000:])
    return member


def compare_facts(snapshot, etcdutl):
    for output in ("simple", "json", "fields", "table", "protobuf", "wrong"):
        arguments = ("snapshot", "status", snapshot, "-w", output)
        check_equal(f"status -w {output} of {os.path.basename(snapshot)} is that of etcdutl", run(CTL, *arguments), run(etcdutl, *arguments))


def every_direction(tools):
    """What either server has saved is restored for either server, and has the same hash."""
    etcd, etcdctl, etcdutl = (os.path.join(tools, name) for name in ("etcd", "etcdctl", "etcdutl"))
    for source in (SERVER, etcd):
        name = os.path.basename(source)
        member = serve(source, at(f"{name}.source"), f"a new {name}")
        fill(member)
        # etcd sets it some seconds after its first start.
        wait_until(f"{name} has a storage version", lambda: "storageVersion" in member.ctl("endpoint", "status", "-w", "json")[1], 60)
        before, rows = hash_of(member), contents(member)
        by = {"etcdppctl": CTL, "etcdctl": etcdctl}
        for tool, program in by.items():
            out, _ = succeeds(f"{tool} saves a snapshot of {name}", program, "--endpoints", f"127.0.0.1:{member.port}", "snapshot", "save", at(f"{name}.{tool}"))
            check_equal(f"{tool} says so", out, f"Snapshot saved at {at(name + '.' + tool)}\nServer version 3.7.0\n")
        member.end()
        snapshot = at(f"{name}.etcdppctl")
        check_equal("only the owner may read it", oct(os.stat(snapshot).st_mode & 0o777), "0o600")
        compare_facts(snapshot, etcdutl)
        compare_facts(at(f"{name}.etcdctl"), etcdutl)
        for target, arguments in ((SERVER, ()), (etcd, ("--format", "etcd"))):
            to = os.path.basename(target)
            what = f"a snapshot of {name}, restored for {to}"
            _, said = succeeds(what, CTL, "snapshot", "restore", snapshot, "--data-dir", at(f"{name}.{to}"), *arguments)
            check(f"{what}: it says what to start", f"Start {to} with --name default --data-dir {at(name + '.' + to)}." in said, said)
            restored = serve(target, at(f"{name}.{to}"), what)
            check_equal(f"{what}: HashKV", hash_of(restored), before)
            check_equal(f"{what}: keys", contents(restored), rows)
            check(f"{what}: it accepts writes", restored.ctl("put", "new", "1")[0] == 0)
            restored.end()
    bumped(at("etcdppd.etcdppctl"), etcd, etcdutl)
    same_files(at("etcdppd.etcdppctl"), etcdutl)
    same_verdicts(at("etcdppd.etcdppctl"), etcdutl)


def bumped(snapshot, etcd, etcdutl):
    flags = ("--bump-revision", "100000", "--mark-compacted")
    succeeds("etcdutl raises the revision", etcdutl, "snapshot", "restore", snapshot, "--data-dir", at("bumped.etcdutl"), *flags)
    answers = []
    for server, directory, arguments in ((etcd, at("bumped.etcdutl"), None), (SERVER, at("bumped.etcdpp"), ()), (etcd, at("bumped.etcd"), ("--format", "etcd"))):
        if arguments is not None:
            succeeds("etcdppctl raises the revision", CTL, "snapshot", "restore", snapshot, "--data-dir", directory, *flags, *arguments)
        member = serve(server, directory, f"a raised revision in {os.path.basename(directory)}")
        old = member.ctl("get", "key000", "--rev", "20")
        answers.append((old[0], old[1].splitlines()[-1], member.ctl("put", "a", "b", "-w", "fields")[1].splitlines()[2], contents(member)))
        member.end()
    check("the old revisions are compacted", "compacted" in answers[0][1], answers[0])
    check("the revision is raised, and everything is as etcd has it", answers[0] == answers[1] == answers[2], [a[:3] for a in answers])


def same_files(snapshot, etcdutl):
    """The ids and the log of each member of a new cluster are those of etcdutl."""
    cluster = ",".join(f"m{i}=http://10.0.0.{i}:2380" for i in (1, 2, 3))
    for i in (1, 2, 3):
        flags = ("--name", f"m{i}", "--initial-cluster", cluster, "--initial-cluster-token", "t", "--initial-advertise-peer-urls", f"http://10.0.0.{i}:2380")
        succeeds("etcdutl restores a member", etcdutl, "snapshot", "restore", snapshot, "--data-dir", at(f"u{i}"), *flags)
        for format in ("etcd", "etcdpp"):
            ours = at(f"{format}{i}")
            _, said = succeeds(f"a member in the format {format}", CTL, "snapshot", "restore", snapshot, "--data-dir", ours, "--format", format, *flags)
            check("it says how to start the member", f"Start {dict(etcd='etcd', etcdpp='etcdppd')[format]} with" in said and "for each other member" in said, said)
            waldump = os.path.join(os.path.dirname(SERVER), "waldump")
            logs = [run(waldump, "-o", "json", os.path.join(directory, "member", "wal"))[1] for directory in (ours, at(f"u{i}"))]
            # etcdutl leaves out a field of the conf state that is false, so the checksums differ. It writes no seals.
            facts = [[(frame["type"], frame.get("payload")) for frame in map(json.loads, log.replace(',"auto_leave":false', "").splitlines())
                      if frame.get("type", "crc") != "crc"] for log in logs]
            check(f"the log of member {i} is that of etcdutl", facts[0] == facts[1] and len(facts[0]) > 5, facts)
            members = [run(MVCCDUMP, "buckets", "--bucket", "members", "-o", "json", directory)[1] for directory in (ours, at(f"u{i}"))]
            check("the members are those of etcdutl", members[0] == members[1] and members[0].count("\n") == 3, members)


def same_verdicts(snapshot, etcdutl):
    """What etcdutl refuses is refused with the same exit code, and with a sentence that names the file."""
    with open(snapshot, "rb") as file:
        good = file.read()
    files = {"empty": b"", "text": b"a letter to a friend", "without-hash": good[:-32], "cut": good[:-4096], "changed": good[:9000] + bytes([good[9000] ^ 1]) + good[9001:]}
    for name, data in files.items():
        with open(at(name), "wb") as file:
            file.write(data)
    cases = [(name, ()) for name in (*files, "nothing")] + [("good", ("--name", "x")), ("good", ("--bump-revision", "3")), ("good", ("--initial-cluster", "x"))]
    shutil.copy(snapshot, at("good"))
    for name, flags in cases:
        arguments = ("snapshot", "restore", at(name), "--data-dir", at("refused"), *flags)
        theirs = run(etcdutl, *arguments)[0]
        shutil.rmtree(at("refused"), ignore_errors=True)
        ours, _, said = run(CTL, *arguments)
        check_equal(f"restore of {name} {' '.join(flags)}: exit code", ours, theirs)
        check(f"restore of {name}: one line, and nothing is left", said.count("\n") == 1 and not os.path.exists(at("refused")), said)
    succeeds("a snapshot without a hash can be accepted", CTL, "snapshot", "restore", at("without-hash"), "--data-dir", at("accepted"), "--skip-hash-check")


def interrupted(snapshot, member):
    """kill -9 at any moment of a restore leaves a complete directory or none, and the next restore cleans up."""
    began = time.monotonic()
    succeeds("a restore without a kill", CTL, "snapshot", "restore", snapshot, "--data-dir", at("whole"))
    took = time.monotonic() - began
    halves = 0
    for n in range(OPTIONS.kills):
        directory, arguments = at(f"killed{n}"), [] if n % 4 else ["--wal-dir", at(f"killed{n}.log")]
        command = [CTL, "snapshot", "restore", snapshot, "--data-dir", directory, *arguments]
        process = subprocess.Popen(command, stderr=subprocess.DEVNULL, env=ENV)
        delay = RANDOM.uniform(0, took * 1.1)
        time.sleep(delay)
        process.send_signal(signal.SIGKILL if n % 5 else signal.SIGINT)
        process.wait(60)
        if n % 5 == 0:
            check("SIGINT leaves everything or nothing", not os.path.exists(directory + ".restoring") and not os.path.exists(os.path.join(directory, "restoring")))
        if os.path.exists(os.path.join(directory, "member")):
            code, out, err = run(MVCCDUMP, "verify", directory)
            check("what has its name is complete", code == 0, out + err)
            took = min(took, delay)  # the machine may have been busier during the first restore
        else:
            halves += 1
            succeeds("the next restore succeeds", *command)
            check("it leaves nothing else", os.listdir(directory) == ["member"] and not os.path.exists(directory + ".restoring"), os.listdir(directory))
        shutil.rmtree(directory)
    check("some kills came in the middle", halves > OPTIONS.kills // 4, halves)
    restored = serve(SERVER, at("whole"), "the whole directory")
    check_equal("HashKV after the restore", hash_of(restored), hash_of(member))
    restored.end()
    for n in range(max(OPTIONS.kills // 3, 1)):
        target = at(f"saved{n}")
        process = subprocess.Popen([CTL, "--endpoints", f"127.0.0.1:{member.port}", "snapshot", "save", target], stdout=subprocess.DEVNULL, env=ENV)
        time.sleep(RANDOM.uniform(0, took))
        process.send_signal(signal.SIGINT)
        process.wait(60)
        check("an interrupted save leaves no part of a file", not os.path.exists(target + ".part"))
        if os.path.exists(target):
            check_equal("what has its name is complete", os.path.getsize(target) % 512, 32)
            os.remove(target)


def main():
    print(f"seed {OPTIONS.seed}", flush=True)
    if tools := etcd_tools():
        every_direction(tools)
    member = serve(SERVER, at("large"), "a new member")
    for n in range(60):
        txn(member, [f"put large/{n}/{i} {RANDOM.randbytes(4000).hex()}" for i in range(100)])
    succeeds("a larger snapshot", CTL, "--endpoints", f"127.0.0.1:{member.port}", "snapshot", "save", at("large.db"))
    interrupted(at("large.db"), member)
    member.end()
    end()


main()
