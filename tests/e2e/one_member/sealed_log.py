#!/usr/bin/env python3
"""The seals of a killed member's log: all programs tell damage from a torn tail, and etcd starts on such a log.

usage: sealed_log.py <etcdppctl> <etcdppd>          (waldump is expected beside etcdppd)

etcd 3.5 is tried too if ETCD_35 names it, or if it lies beside the other etcd as etcd-3.5.
"""

import glob
import os
import struct
import time

from etcd_tools import etcd_tools
from member import check, check_equal, check_time, wait_until
from restoring import CTL, SERVER, at, run, run_parts, serves_keys, start, succeeds
from segments import frames

WALDUMP = os.path.join(os.path.dirname(SERVER), "waldump")
KEYS = [f"key{n:02}" for n in range(12)]
# Only the log knows of the puts, and no tick comes in time for their seal.
LATE = {"--backend-batch-interval": "1h", "--heartbeat-interval": 5000, "--election-timeout": 50000}


def segments(name):
    return sorted(glob.glob(at(name, "member/wal/*.wal")))


def beginning(name):
    with open(segments(name)[-1], "rb") as file:
        return file.read(1 << 16)


def is_sealed(name):
    """Whether the last seal follows the last key. All seals of a segment contain the secret of the first."""
    data = beginning(name)
    length = struct.unpack_from("<Q", data)[0] & 0xFF
    return data.rfind(data[8 + length - 20 :][:8]) > data.rindex(KEYS[-1].encode())


def killed_member(name, flags=LATE):
    member = start(at(name), flags).must_be_ready()
    for key in KEYS:
        member.ctl("put", key, "value")
    answered = time.monotonic()
    wait_until("an idle member seals its log", lambda: is_sealed(name))
    check_time("the seal", time.monotonic() - answered, 0.1)
    member.end(kill=True)


def copy_with(name, offset, data):
    succeeds("the member is copied", "cp", "-r", "--sparse=always", at("killed"), at(name))
    with open(segments(name)[-1], "r+b") as file:
        file.seek(offset)
        file.write(data)
    return at(name)


def damage():
    killed_member("killed")
    data = beginning("killed")
    offset = max(begin for begin, _, _ in frames(segments("killed")[-1])[0] if begin < data.index(KEYS[-1].encode()))
    for name, place, changed in (("flipped", offset + 2, bytes([data[offset + 2] ^ 1])), ("zeroed", offset, bytes(8))):
        directory = copy_with(name, place, changed)
        before = beginning(name)
        member = start(directory, {"--self-repair": "off"})
        check(f"{name}: the member refuses", not member.ready, member.log())
        wanted = (f"at position: {offset}", "a seal proves", "etcdppctl recover", "--force-truncate-wal", "--verify")
        check(f"{name}: it says where, why, and what to do", all(part in member.log() for part in wanted), member.log())
        check(f"{name}: the log is as it was", beginning(name) == before)

        code, text = run(WALDUMP, "--verify", directory)
        check(f"{name}: waldump agrees", code == 4 and f"at byte {offset} of" in text, text)
        text = succeeds("recover", CTL, "recover", directory, "--output", at(f"{name}.new"))
        check(f"{name}: recover agrees", "damaged log" in text and "a seal proves" in text, text)
        serves_keys(f"{name}, recovered", at(f"{name}.new", "default.etcd"), KEYS, {"--name": "default"})

        member = serves_keys(f"{name}, forced", directory, KEYS[:-1], {"--force-truncate-wal": "true"})
        check(f"{name}: it warns", "THE LOG IS DAMAGED" in member.log(), member.log())
        serves_keys(f"{name}, after that", directory, KEYS[:-1])


def torn_tail():
    end = frames(segments("killed")[-1])[1]
    directory = copy_with("torn", end, struct.pack("<Q", 4000) + bytes(1024) + beginning("killed")[:end])
    code, text = run(WALDUMP, "--verify", directory)
    check("a torn copy of the log within a value: waldump", code == 3, text)
    text = succeeds("recover", CTL, "recover", directory, "--dry-run")
    check("recover agrees", "torn tail" in text and "damaged" not in text, text)
    serves_keys("the member needs no operator", directory, KEYS)


def goes_to_etcd_and_back(version, etcd):
    name = f"for-{version}"
    flags = {"--hold-cluster-version": version} if version != "3.7" else {}
    killed_member(name, flags)
    serves_keys(f"before etcd {version}", at(name), KEYS, flags)
    succeeds(f"the member is converted for etcd {version}", CTL, "migrate", "--to-etcd", at(name))
    check(f"etcd {version} gets a sealed log", is_sealed(name))
    member = start(at(name), server=etcd).must_be_ready()
    check_equal(f"etcd {version} continues it", member.ctl("put", "theirs", "value"), (0, "OK\n"))
    member.end(kill=True)
    serves_keys(f"etcd {version}", at(name), [*KEYS, "theirs"], server=etcd)
    serves_keys(f"after etcd {version}", at(name), [*KEYS, "theirs"], flags)
    check_equal("the seals go on in the same segment", len(segments(name)), 1)
    check("they follow the last record", "after the last one: 0" in succeeds("waldump", WALDUMP, "--verify", at(name)))


def with_etcd():
    if not (tools := etcd_tools()):
        print("SKIPPED: there is no Go to build the real etcd")
        return
    goes_to_etcd_and_back("3.7", os.path.join(tools, "etcd"))
    # The long test `migration` builds etcd 3.5, and starts it on sealed logs.
    if os.path.exists(older := os.environ.get("ETCD_35", os.path.join(tools, "etcd-3.5"))):
        goes_to_etcd_and_back("3.5", older)

    start(at("theirs"), server=os.path.join(tools, "etcd")).must_be_ready().end()
    killed_member("theirs")
    check_equal("a log of etcd goes on in a new segment", len(segments("theirs")), 2)


run_parts(damage, torn_tail, with_etcd)
