"""Purges the beginning of a small WAL, without the 64 MB of writes that a member needs for that."""

import os
import struct

from raw_calls import first, number, part
from segments import crc32c


def read_records(path):
    """The type and the data of each record of a segment."""
    with open(path, "rb") as segment:
        while length := (word := struct.unpack("<Q", segment.read(8))[0]) & 0xFFFFFFFF:
            record = segment.read(length + (word >> 56 & 7))[:length]
            kind = first(record, 1)
            yield kind, b"" if kind == 4 else bytes(first(record, 3) or b"")  # without the data of seals


def write_cut_log(records, index, directory):
    """Writes the log as it would be if a segment had begun with this entry, and the earlier ones were purged."""
    at = next(i for i, (kind, data) in enumerate(records) if kind == 2 and first(data, 3) == index)
    marker = (5, number(1, index) + number(2, first(records[at][1], 2)))
    os.makedirs(directory)
    with open(os.path.join(directory, f"{1:016x}-{index:016x}.wal"), "wb") as segment:
        crc = 0
        for kind, data in [*records[:2], records[at], marker, *records[at + 1 :]]:
            crc = crc32c(crc, data)
            record = number(1, kind) + (number(2, crc) or b"\x10\0") + (part(3, data) if data else b"")
            padding = -len(record) % 8
            segment.write(struct.pack("<Q", len(record) | (0x80 | padding if padding else 0) << 56))
            segment.write(record + bytes(padding))
