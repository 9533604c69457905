#!/usr/bin/env python3
"""On a slow disk with an empty cache, every kind of list gives the same answer as from memory, and whole files are read
once and in large requests. It needs root for the disk.

usage: cold_lists.py <etcdppctl> <etcdppd>
"""

import contextlib
import json
import random
import tempfile
from pathlib import Path

from gateway import Gateway, send
from member import Member, check, encoded, end, read_options, skip
from sides import cloud_disk

OPTIONS = read_options()
KEYS = 3000
ALL = {"key": encoded("k"), "range_end": encoded("l")}
FEW = {"key": encoded("k0100"), "range_end": encoded("k0110")}
BY_AGE = {"sort_order": "DESCEND", "sort_target": "MOD"}
LISTS = {
    "a long list": ("range", ALL),
    "a page": ("range", ALL | {"limit": 500}),
    "a short list": ("range", FEW),
    "a long sorted list": ("range", ALL | BY_AGE),
    "a short sorted list": ("range", FEW | BY_AGE),
    "a transaction": ("txn", {"success": [{"request_range": ALL}, {"request_range": ALL | BY_AGE}]}),
}


def fill(folder):
    member = Member(OPTIONS.ctl, OPTIONS.server, f"{folder}/data").must_be_ready()
    gateway, seeded = Gateway(member), random.Random(1)
    numbers = seeded.sample(range(KEYS), KEYS)
    for first in range(0, KEYS, 50):
        sizes = {n: 30 if 100 <= n < 110 else seeded.choice((30, 900, 3500, 9000)) for n in numbers[first : first + 50]}
        puts = [{"key": encoded(f"k{n:04}"), "value": encoded(seeded.randbytes(size))} for n, size in sizes.items()]
        gateway.call("kv/txn", success=[{"request_put": put} for put in puts])
    member.end()
    return member.peer_port


def without_header(answer):
    return {name: value for name, value in answer.items() if name != "header"}


def check_cold_reads(member, disk):
    def cold(work):
        disk.empty_cache(member.process.pid)
        disk.meter.slow = True
        requests, size = disk.meter.reads, disk.meter.read_bytes
        result = work()
        disk.meter.slow = False
        return result, disk.meter.reads - requests, disk.meter.read_bytes - size

    file_bytes = int(member.call("/v3/maintenance/status", {})["dbSize"])
    for what, (method, request) in LISTS.items():
        answer, requests, _ = cold(lambda m=method, r=request: without_header(member.call(f"/v3/kv/{m}", r)))
        check(f"{what} comes from the disk", requests > 0 and ("kvs" in answer or "responses" in answer), answer.keys())
        check(f"{what} is the same from memory", answer == without_header(member.call(f"/v3/kv/{method}", request)))

    for method in ("hashkv", "hash", "snapshot"):
        _, requests, size = cold(lambda m=method: send(member, f"/v3/maintenance/{m}", {}).getresponse().read())
        check(f"{method} reads the file once", file_bytes / 2 < size < 1.5 * file_bytes, (size, file_bytes))
        check(f"{method} makes large requests", size / requests > 42_000, (size, requests))

    def stream():
        return member.ctl("get", "k", "--prefix", "--stream", "--print-value-only")

    code, values = cold(stream)[0]
    check("a stream is the same from memory", code == 0 and len(values) > KEYS and (code, values) == stream())

    def list_beside_compaction():
        connection = send(member, "/v3/kv/range", ALL)
        revision = member.call("/v3/kv/put", {"key": encoded("z")})["header"]["revision"]
        member.call("/v3/kv/compaction", {"revision": revision})
        return without_header(json.load(connection.getresponse()))

    answer = cold(list_beside_compaction)[0]
    same = answer == without_header(member.call("/v3/kv/range", ALL))
    check("a list goes on beside a compaction", same, answer.get("message"))


try:
    cloud_disk.keep_mounts_private()
except SystemExit as why:
    skip(why)
with tempfile.TemporaryDirectory(prefix="etcdpp-cold-") as work, contextlib.ExitStack() as undo:
    image, folder = Path(work, "image.ext4"), Path(work, "disk").resolve()
    folder.mkdir()
    with cloud_disk.new_image(image, 2 << 30, folder):
        peer_port = fill(folder)
    disk = cloud_disk.CloudDisk(image, folder, undo)
    member = Member(OPTIONS.ctl, OPTIONS.server, f"{folder}/data", peer_port=peer_port, log_folder=work)
    undo.callback(member.end, kill=True)
    check_cold_reads(member.must_be_ready(), disk)
end()
