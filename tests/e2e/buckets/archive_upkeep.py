#!/usr/bin/env python3
"""Members keep their archive restorable despite deleted objects, new keys, wrong clocks, outages and locked buckets.

usage: archive_upkeep.py <etcdppctl> <etcdppd>
"""

import json
import shutil
import struct
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from buckets import Exchange, Minio, Proxy
from member import check, check_equal, wait_until
from members import Members, metric
from moments import await_archived, clock_from, databases, now
from restoring import CTL, PATIENCE, SERVER, SHELL_ENV, WORK, at, keys_in, run, run_parts, start, succeeds, write

QUICK = {"--wal-archive-interval": "50ms"}


def archiving(name, archive, retention=None, env=()):
    flags = QUICK | {"--wal-archive": archive, "--wal-archive-retention": retention}
    return start(at(name), flags, env=SHELL_ENV | dict(env)).must_be_ready()


def put(member, key):
    check_equal("a put", member.ctl("put", key, "value", "--command-timeout=1m"), (0, "OK\n"))


def put_and_archive(member, key):
    put(member, key)
    await_archived(member)


def restored(archive, *flags):
    """The keys, or the refusal."""
    directory = tempfile.mkdtemp(dir=WORK)
    code, text = run(CTL, "restore", archive, *flags, "--data-dir", directory)
    found = [key for key in keys_in(directory) if key] if code == 0 else text
    shutil.rmtree(directory)
    return found


def findings(member):
    report = json.JSONDecoder().raw_decode(member.ctl("status", "-w", "json")[1])[0]
    return [it["id"] for it in report["problems"] if it["id"].startswith("archive-")]


def await_metric(member, name, value):
    wait_until(
        f"{name} reaches {value}", lambda: metric(member, f"etcdpp_archive_{name}") >= value, PATIENCE, member.log
    )


def refusing(method):
    return lambda exchange: exchange.refuse(403, "AccessDenied") if exchange.command == method else exchange.pass_on()


def emptied_bucket():
    archive = f"{minio.address}/emptied"
    with Proxy(minio) as proxy:
        member = archiving("emptied", archive, env=proxy.env)
        put_and_archive(member, "a")
        proxy.rule = refusing("PUT")
        for key in minio.keys("emptied/"):
            minio.delete(key)
        await_metric(member, "unrestorable", 1)
        check_equal("status reports the loss", findings(member), ["archive-unrestorable"])
        check_equal("nothing counts as archived", metric(member, "etcdpp_archive_index"), 0)
        proxy.rule = Exchange.pass_on
        await_archived(member)
        check_equal("the idle member has made a new backup", restored(archive, "--latest"), ["a"])
        check_equal("status is content again", findings(member), [])
        member.end()


def locked_bucket():
    with Proxy(minio, refusing("DELETE")) as proxy:
        member = archiving("locked", f"{minio.address}/locked", "1s", proxy.env)
        for key in "ab":
            put_and_archive(member, key)
        oldest = minio.keys("locked/")[0]
        await_metric(member, "cleanup_failures_total", 2)
        check_equal("the refusal is logged once", member.log().count("could not be deleted"), 1)
        check_equal("it is not a failed backup", metric(member, "etcdpp_archive_failures_total"), 0)
        proxy.rule = Exchange.pass_on
        wait_until("the cleanup resumes", lambda: minio.get(oldest) is None, PATIENCE, member.log)
        member.end()


def restart_in_outage():
    archive, released = f"{minio.address}/outage", threading.Event()

    def saved_revisions():
        saved = Path(at("outage/member/ARCHIVE-TIMES"))
        return [record[2] for record in struct.iter_unpack(">5Q", saved.read_bytes() if saved.exists() else b"")]

    with Proxy(minio) as proxy:
        member = archiving("outage", archive, env=proxy.env)
        put_and_archive(member, "a")
        proxy.rule = lambda exchange: released.wait(600) and exchange.hang_up()
        times = []
        for revision, key in ((3, "b"), (4, "c")):
            put(member, key)
            wait_until("the time is saved", lambda it=revision: it in saved_revisions(), PATIENCE)
            times.append(now())
            member.end(kill=True)
            member = archiving("outage", archive, env=proxy.env)
        put(member, "d")
        await_metric(member, "lag_seconds", 9)
        check_equal("status reports the lag", findings(member), ["archive-behind"])
        wait_until("the log mentions the hanging store", lambda: "does not respond" in member.log(), PATIENCE)
        proxy.rule = Exchange.pass_on
        released.set()
        await_archived(member)
        member.end()
    found = [restored(archive, "--to-time", moment) for moment in times]
    check_equal("the times have survived the restarts", found, [["a", "b"], ["a", "b", "c"]])


def fast_clock():
    archive = at("clock-archive")
    for offset, key in (("+0", "a"), ("+2d", "b"), ("+365d", "c")):
        write(at("offset"), offset)
        member = archiving("clock", archive, "7d", clock_from(at("offset")))
        put_and_archive(member, key)
        member.end()
    check("there is a snapshot that looks a year old", databases(archive))
    check_equal("the history before it is kept", restored(archive, "--to-revision", "2"), ["a"])
    old = set(databases(archive))
    member = archiving("clock", archive, "1s")
    put_and_archive(member, "d")
    wait_until("snapshots from the future expire", lambda: old.isdisjoint(databases(archive)), PATIENCE, member.log)
    member.end()
    check_equal("the newest state stays", restored(archive, "--latest"), ["a", "b", "c", "d"])


def key_rotation():
    archive = at("key-archive")
    succeeds("two keys", "sh", "-ec", "for k in old new; do age-keygen -o $k; age-keygen -y $k > $k.pub; done")
    flags = QUICK | {"--wal-archive": archive, "--wal-archive-recipients-file": at("old.pub")}
    with Members(CTL, SERVER, flags=flags) as members:
        keys = []
        for name, key in (("m1", "new"), ("m2", "old"), ("m1", "new"), ("m2", "new"), ("m3", "new")):
            members.stop(name)
            members.serve(name, flags={"--wal-archive-recipients-file": at(f"{key}.pub")})
            keys.append(str(len(keys)))
            for member in members.all.values():
                put_and_archive(member, keys[-1])
            for member in members.all.values():
                member.ctl("get", "any", "--command-timeout=1m")
                await_archived(member)
            differ = "archive-encryption-differs" in findings(members.all[name])
            check_equal("status reports different keys until the last restart", differ, name != "m3")
            for identity in ("new", "old") if differ else ("new",):
                check_equal(f"the {identity} key restores", restored(archive, "--latest", "--identity", identity), keys)
    snapshots = list(Path(archive).glob("*/*.db.zst.age"))
    check("the members have not sent snapshots in turn", len(snapshots) <= 1, snapshots)


def one_member_without_key():
    archive = at("half-archive")
    succeeds("a key", "sh", "-ec", "age-keygen -o half; age-keygen -y half > half.pub")
    flags = QUICK | {"--wal-archive": archive, "--wal-archive-recipients-file": at("half.pub")}
    with Members(CTL, SERVER, flags=flags) as members:
        members.stop("m1")
        members.serve("m1", flags={"--wal-archive-recipients-file": None})
        for key in "abcdef":
            put_and_archive(members.all["m1"], key)
        check_equal("the plain objects restore without a key", restored(archive, "--latest"), list("abcdef"))


def all_at_once():
    """The cases mostly wait for the members' timers."""
    cases = (emptied_bucket, locked_bucket, restart_in_outage, fast_clock, key_rotation, one_member_without_key)
    with ThreadPoolExecutor(len(cases)) as pool:
        for case in [pool.submit(case) for case in cases]:
            case.result()


with Minio(WORK) as minio:
    path = SHELL_ENV["PATH"]
    SHELL_ENV.clear()
    SHELL_ENV.update(minio.env, PATH=path)
    run_parts(all_at_once)
