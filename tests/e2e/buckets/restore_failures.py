#!/usr/bin/env python3
"""A restore gets through unreadable and deleted objects, an outage and a wrong clock. Keys may come from pipes.

usage: restore_failures.py <etcdppctl> <etcdppd>     (OUTAGE_SECONDS sets the min length of each outage)
"""

import base64
import os
import shutil
import subprocess
import threading
import time
from pathlib import Path

from buckets import Exchange, Minio, Proxy
from member import check, check_equal, free_port, read, wait_until
from members import Members
from moments import await_archived, clock_from, moment_of, now
from restoring import CTL, MVCCDUMP, SERVER, SHELL_ENV, WORK, at, keys_in, run, run_parts, start, succeeds

ARCHIVE = "s3://tests/three"
QUICK = {"--wal-archive-interval": "50ms"}
KEYS = ["a", "b", "c"]


def restore_command(*arguments, env=()):
    shutil.rmtree(at("found"), ignore_errors=True)
    variables = (f"{name}={value}" for name, value in ({"AWS_MAX_ATTEMPTS": 2} | dict(env)).items())
    return ["env", *variables, CTL, "restore", *arguments, "--data-dir", at("found")]


def restores(what, *arguments, env=(), keys=KEYS):
    code, text = run(*restore_command(*arguments, env=env))
    check(what, code == 0 and [key for key in keys_in(at("found")) if key] == keys, text)
    return text


def fails(what, words, *flags, env=()):
    code, text = run(*restore_command(ARCHIVE, "--latest", *flags, env=env))
    check(what, code != 0 and words in text, text)
    return text


def is_download(exchange):
    return "prefix=" not in exchange.path


def slow_clock():
    """It also leaves the archive for the later parts."""
    versioning = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
    assert minio.request("PUT", "", versioning, {"versioning": ""})[0] == 200
    Path(at("offset")).write_text("-600")
    with Members(CTL, SERVER, flags=QUICK | {"--wal-archive": ARCHIVE}, start=False) as members:
        for name in members.ports:
            members.start(name, env=SHELL_ENV | (clock_from(at("offset")) if name == "m3" else {}))
        members.await_serving(*members.all)
        for key in KEYS:
            before_last = now()
            check_equal("a put", members.run(CTL, "put", key, "v", "--command-timeout=1m")[0], 0)
            for member in members.all.values():
                member.ctl("get", key, "--command-timeout=1m")
                await_archived(member)
    text = restores("a slow clock adds no later write", ARCHIVE, "--to-time", before_last, keys=KEYS[:-1])
    check("the uncertainty is reported", "clocks differ" in text and "between 3 and 4" in text, text)


def unreadable_objects():
    copies = [key for key in minio.keys("three/") if ".wal" in key and moment_of(key)[2] == 3]

    def failing(keys, how):
        return lambda it: how(it) if it.path.endswith(tuple(keys)) else it.pass_on()

    def rotten(exchange):
        exchange.refuse(503, "SlowDownRead")

    for how in (rotten, lambda it: it.refuse(403, "InvalidObjectState"), Exchange.hang_up):
        with Proxy(minio, failing(copies[1:], how)) as proxy:
            text = restores("the last readable copy is used", ARCHIVE, "--latest", env=proxy.env)
            check("the others are named", "cannot be used" in text, text)
    with Proxy(minio, failing(copies, rotten)) as proxy:
        fails("without a copy, the gap is reported", "--to-revision 2", env=proxy.env)


def parallel_downloads():
    seen, overlap = [], threading.Event()

    def hold_first(exchange):
        if is_download(exchange):
            seen.append(exchange)
            if exchange is seen[0]:
                check("a second download starts during the first", overlap.wait(100))
            overlap.set()
        exchange.pass_on()

    with Proxy(minio, hold_first) as proxy:
        restores("objects may arrive out of order", ARCHIVE, "--latest", env=proxy.env)


def outlasts(what, rule, *flags):
    with Proxy(minio, rule) as proxy, open(at("said"), "w") as said:
        command = restore_command(ARCHIVE, "--latest", *flags, env=proxy.env)
        with subprocess.Popen(command, env=SHELL_ENV, stdout=said, stderr=said) as process:
            wait_until(f"{what} is reported", lambda: "retrying for another" in read(said.name), 120)
            time.sleep(float(os.environ.get("OUTAGE_SECONDS", "0")))
            proxy.rule = Exchange.pass_on
    check(f"the restore outlasts {what}", process.returncode == 0 and "c" in keys_in(at("found")), read(said.name))
    check("no object is blamed", "cannot be used" not in read(said.name), read(said.name))


def outages():
    def after_listing(exchange):
        return exchange.hang_up() if is_download(exchange) else exchange.pass_on()

    outlasts("an outage after the listing", after_listing)
    outlasts("status 503 from the start", lambda it: it.refuse(503, "ServiceUnavailable"))
    outlasts("silence from the start", Exchange.hang_up, "--store-timeout=10m")
    with Proxy(minio, after_listing) as proxy:
        fails("the wait is bounded", "gave up after waiting 1 s", "--store-timeout=1s", env=proxy.env)
    mistakes = {
        "connection refused": {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{free_port()}"},
        "SignatureDoesNotMatch": {"AWS_SECRET_ACCESS_KEY": "wrong"},
    }
    for words, env in mistakes.items():
        check("a mistake causes no wait", "retrying" not in fails("a mistake is named", words, env=env))


def chunk_replaced_since_listing():
    copies = [key for key in minio.keys("three/") if ".wal" in key and moment_of(key)[2] == 3]
    body, replaced = minio.get(copies[0]), threading.Lock()
    minio.delete(copies[0])

    def replace(exchange):
        if not exchange.path.endswith(tuple(copies[1:])):
            return exchange.pass_on()
        if replaced.acquire(blocking=False):
            minio.put(copies[0], body)
        return exchange.refuse(404, "NoSuchKey")

    with Proxy(minio, replace) as proxy:
        restores("a new listing finds the replacement", ARCHIVE, "--latest", env=proxy.env)


def deleted_versions():
    for key in minio.keys("three/"):
        minio.put(key, b"overwritten")
        minio.delete(key)
    fails("the error names the flag", "--include-deleted")
    two = "--initial-cluster=default=http://localhost:2380,other=http://localhost:2381"
    text = restores("the original versions are read", ARCHIVE, "--latest", "--include-deleted", two)
    check("the other member's command has the flag", "--include-deleted" in text, text)
    succeeds("verify reads them", CTL, "archive", "verify", ARCHIVE, "--offline", "--all", "--include-deleted")


def fifo(name, text):
    """A named pipe that yields the text once."""
    os.mkfifo(at(name))
    threading.Thread(target=Path(at(name)).write_text, args=(text,), daemon=True).start()
    return at(name)


def piped_keys():
    succeeds("a key", "age-keygen", "-o", "key")
    archive, public = "s3://tests/piped", succeeds("its recipient", "age-keygen", "-y", "key")
    env = dict(SHELL_ENV)
    profile = "".join(f"{name}={env.pop(name)}\n" for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"))
    flags = {
        "--wal-archive": archive,
        "--wal-archive-recipients-file": fifo("recipients", public),
        "--auth-token": f"jwt,sign-method=HS256,priv-key={fifo('jwt', 32 * 's')}",
    }
    env["AWS_SHARED_CREDENTIALS_FILE"] = fifo("aws", f"[default]\n{profile}")
    with Proxy(minio) as proxy:
        member = start(at("piped"), QUICK | flags, env=env).must_be_ready()
        member.ctl("put", "a", "v", "--command-timeout=1m")
        # The first listing is empty, so that `verify` must open the archive again.
        empty = [b"<ListBucketResult/>"] * 2
        proxy.rule = lambda it: it.answer(200, empty.pop()) if empty else it.pass_on()
        verify = (
            f"{CTL!r} archive verify {archive} --identity /dev/stdin --endpoints 127.0.0.1:{member.port} --wait 100s"
        )
        succeeds("verify with a pipe", "sh", "-c", f"cat key | AWS_ENDPOINT_URL={proxy.url} {verify}")
    member.ctl("snapshot", "save", at("saved.age"), "--recipients-file", fifo("again", public))
    member.end()
    identity = fifo("identity", read(at("key")))
    restores(
        "one pipe opens archive and snapshot", archive, "saved.age", "--latest", "--identity", identity, keys=["a"]
    )


def snapshot_in_place_of_lost_objects():
    archive = at("headless-archive")
    member = start(at("headless"), QUICK | {"--wal-archive": archive}).must_be_ready()
    for key in KEYS:
        member.ctl("put", key, "v", "--command-timeout=1m")
        await_archived(member)
        if key == KEYS[0]:
            member.ctl("snapshot", "save", at("nightly.db"))
            oldest = list(Path(archive).glob("*/*.zst"))
    member.end()
    for path in oldest:
        path.unlink()
    restores("the remaining WAL chunks continue a snapshot", archive, "nightly.db", "--latest")


def large_database():
    """From 32 MiB on, the working database becomes the member's. For etcd's format, it is always copied."""
    archive = at("large-archive")
    for half, flags in enumerate(({}, QUICK | {"--wal-archive": archive})):
        member = start(at("large"), flags).must_be_ready()
        lease = member.call("/v3/lease/grant", {"TTL": 3600})["ID"]
        for number in range(20):
            key, value = (base64.b64encode(it).decode() for it in (b"%d/%d" % (half, number), os.urandom(1_000_000)))
            check("a put", "header" in member.call("/v3/kv/put", {"key": key, "value": value, "lease": lease}))
        if flags:
            await_archived(member)
        member.end()
    states = []
    for form in ("etcdpp", "etcd"):
        succeeds("a restore", *restore_command(archive, "--latest", "--format", form, "--initial-cluster-token=new"))
        succeeds("the database is valid", MVCCDUMP, "verify", at("found"))
        member = start(at("found"), {"--name": "default"}).must_be_ready()
        check_equal("the old member is gone", len(member.call("/v3/cluster/member/list", {})["members"]), 1)
        state = member.call("/v3/kv/range", {"key": "AA==", "range_end": "AA=="})
        states.append((state["header"]["revision"], state["kvs"], len(member.call("/v3/lease/leases", {})["leases"])))
        check_equal("it accepts writes", member.ctl("put", "a", "v", "--command-timeout=1m")[0], 0)
        member.end()
    check("both have the same state", states[0] == states[1] and len(states[0][1]) == 40)


with Minio(WORK) as minio:
    path = SHELL_ENV["PATH"]
    SHELL_ENV.clear()
    SHELL_ENV.update(minio.env, PATH=path)
    run_parts(
        slow_clock,
        unreadable_objects,
        parallel_downloads,
        outages,
        chunk_replaced_since_listing,
        deleted_versions,
        piped_keys,
        snapshot_in_place_of_lost_objects,
        large_database,
    )
