#!/usr/bin/env python3
"""The disk of `bench/large --cloud-disk` keeps its data, is never faster than its limits, and begins each copy anew."""

import contextlib
import mmap
import os
import random
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from sides import cloud_disk
from sides.slow_image import Schedule

DATA = random.Random(1).randbytes(16 << 20)


def check_schedule() -> None:
    def last_due(count: int, size: int) -> float:
        schedule = Schedule()
        return max(schedule.due(10, size) for _ in range(count)) - 10

    assert 0.001 <= last_due(1, 4096) < 0.0011
    assert 1 <= last_due(3000, 4096) < 1.002, "the latencies of outstanding requests overlap"
    assert 1 <= last_due(500, 250_000) < 1.002


@contextlib.contextmanager
def at_least(seconds: float) -> Iterator[None]:
    began = time.monotonic()
    yield
    assert time.monotonic() - began >= seconds


def check_copy(disk: cloud_disk.CloudDisk) -> None:
    meter, path = disk.meter, disk.folder / "file"
    with path.open("r+b", buffering=0) as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as mapped:
        assert mapped[:] == DATA
        meter.slow = True
        disk.empty_cache(os.getpid())
        before = meter.read_bytes
        with at_least(len(DATA) / 125e6):
            assert mapped[:] == DATA
        assert meter.read_bytes - before >= len(DATA) - (1 << 20), "mapped pages were evicted too"

        before = meter.written_bytes
        with at_least(len(DATA) / 125e6):
            assert file.write(DATA[::-1]) == len(DATA)
            os.fsync(file.fileno())
        assert meter.written_bytes - before >= len(DATA)
        disk.empty_cache(os.getpid())
        assert path.read_bytes() == DATA[::-1]


def main() -> None:
    check_schedule()
    try:
        cloud_disk.keep_mounts_private()
    except SystemExit as why:
        print(f"SKIPPED: {why}")
        sys.exit(77)
    with tempfile.TemporaryDirectory(prefix="cloud_disk_test.") as scratch:
        image, folder = Path(scratch, "image.ext4"), Path(scratch, "disk").resolve()
        folder.mkdir()
        with cloud_disk.new_image(image, 64 << 20, folder):
            (folder / "file").write_bytes(DATA)
        for _ in range(2):
            with contextlib.ExitStack() as undo:
                check_copy(cloud_disk.CloudDisk(image, folder, undo))


main()
