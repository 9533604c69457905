"""Where the records of a log's segment lie, and their checksum, for tests that damage it."""

import struct


def crc_of_byte(value):
    for _ in range(8):
        value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
    return value


CRC_TABLE = [crc_of_byte(value) for value in range(256)]


def crc32c(crc, data):
    crc ^= 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 0xFF] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def frames(path):
    """(offset, length, padding) of each frame of a segment, and the offset behind the last one."""
    with open(path, "rb") as f:
        data = f.read()
    found, at = [], 0
    while at + 8 <= len(data):
        field = struct.unpack_from("<q", data, at)[0]
        if field == 0:
            break
        size = field & 0x00FFFFFFFFFFFFFF
        pad = (field >> 56) & 0x7 if field < 0 else 0
        found.append((at, size, pad))
        at += 8 + size + pad
    return found, at
