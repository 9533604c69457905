#!/usr/bin/env python3
"""etcdppd with --self-repair=off on a damaged database or log: it repairs what a crash can leave behind, and refuses all else by the name of the file.

usage: damaged_files.py <etcdppctl> <etcdppd> [part ...]

`wal_damage.py` does this to a log byte by byte, with waldump beside it.
"""

import os
import random
import struct
import tarfile

from folders import patch
from member import check
from robustness import Server, copy, database_of, filled, fresh, judge_refusal, refused, run, wal_of
from segments import frames

SAMPLES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "samples", "etcd", "wal-damage")
OFF = ("--self-repair", "off")


def used_bytes(path):
    with open(path, "rb") as f:
        return len(f.read().rstrip(b"\0"))


def all_is_there(server):
    return server.get("k19") == "v19" and server.get("k0") == "v0"


def refused_or_served(what, directory, words, whole=all_is_there):
    """Either a clear refusal, or, where the damage hit nothing that is in use, a server that passes `whole`."""
    server = Server(directory, *OFF, wait=False)
    if server.await_ready():
        check(f"{what}: all is there", whole(server), server.log()[-1000:])
        server.end()
    else:
        judge_refusal(what, server, words)


def database():
    source = filled("database")
    Server(source).end()  # so that the database has applied the whole log
    for name, change in [("random bytes", lambda p: open(p, "wb").write(random.randbytes(100_000))),
                         ("nothing", lambda p: os.truncate(p, 0)),
                         ("a text", lambda p: open(p, "w").write("this is no database\n")),
                         ("one page", lambda p: os.truncate(p, 4096)),
                         ("half its length", lambda p: os.truncate(p, max(4096, used_bytes(p) // 2)))]:
        garbage = copy(source, "garbage-" + name.replace(" ", "-"))
        change(database_of(garbage))
        refused_or_served(f"database of {name}", garbage, ["data.lmdb"])
    directory = copy(source, "a-directory")
    os.remove(database_of(directory))
    os.makedirs(database_of(directory))
    refused("a directory for a database", directory, ["data.lmdb"])

    for place in range(12):
        flipped = copy(source, f"flipped-{place}")
        path = database_of(flipped)
        with open(path, "rb") as f:
            data = f.read()
        used = [i for i in range(0, len(data), 64) if data[i:i + 64] != bytes(64)]
        at = random.choice(used) + random.randrange(64)
        patch(path, at, bytes([data[at] ^ (1 << random.randrange(8))]))
        refused_or_served(f"bit flipped at {at} of the database", flipped, ["data.lmdb"])


def log():
    source = filled("log", 40)
    with open(wal_of(source), "rb") as f:
        data = f.read(1 << 20)
    found = [frame for frame in frames(wal_of(source))[0] if data[frame[0] + 9] != 4]  # a changed seal is no damage
    check("the log has a record for each put", len(found) > 40, len(found))
    for position in (0, len(found) // 3, len(found) // 2, len(found) - 15):
        offset, size, _ = found[position]
        directory = copy(source, f"flip-{position}")
        path = wal_of(directory)
        with open(path, "rb") as f:
            f.seek(offset + 8 + size // 2)
            byte = f.read(1)[0]
        patch(path, offset + 8 + size // 2, bytes([byte ^ 0x10]))
        refused(f"bit flipped in record {position} of the log", directory, [os.path.basename(path), str(offset)], *OFF)

    truncated = copy(source, "truncated")
    Server(truncated).end()  # so that the database has applied the whole log
    offset, _, _ = found[len(found) - 15]
    os.truncate(wal_of(truncated), offset + 5)
    refused("log cut below what the database has", truncated, [".wal"])


def torn_tails():
    """What a crash can leave behind the last record: a length, part of a record, some sectors of it."""
    source = filled("torn", 40)
    _, end = frames(wal_of(source))
    body = random.randbytes(1000)
    for name, tail in [("length", struct.pack("<q", 1000)), ("part", struct.pack("<q", 1000) + body[:300]),
                       ("sectors", struct.pack("<q", 1000) + body[:512 - (end + 8) % 512] + bytes(1000)),
                       ("beyond", struct.pack("<q", 60 << 20) + body[:100])]:
        directory = copy(source, "torn-" + name)
        patch(wal_of(directory), end, tail)
        server = Server(directory, wait=False)
        if check(f"torn tail ({name}): repaired", server.await_ready(), server.log()[-1500:]):
            check(f"torn tail ({name}): all is there", server.get("k39") == "v39")
            check(f"torn tail ({name}): said so", "repair" in server.log(), server.log()[-1500:])
            server.put("k40", "v40")
            server.crash()
            server = Server(directory)
            check(f"torn tail ({name}): writable afterwards", server.get("k40") == "v40", server.log()[-1000:])
            server.end()


def log_of_etcd():
    for sample in sorted(os.listdir(SAMPLES)):
        if sample.endswith(".tar.gz"):
            damaged = fresh("sample-" + sample)
            with tarfile.open(os.path.join(SAMPLES, sample)) as tar:
                tar.extractall(damaged)
            refused_or_served(f"etcd's log, {sample}", damaged, [".wal"], whole=lambda server: server.alive(sample))


run(database, log, torn_tails, log_of_etcd)
