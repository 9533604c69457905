"""Values as the API server of Kubernetes stores them, and damage for the databases that have them."""

import struct

from frames import varint
from member import check

PAGE_SIZE = 4096


def field(number, value):
    """A field of a protobuf message: a number, or the bytes of a text or a message."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    value = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(value)) + value


def stored(version, kind, message):
    return b"k8s\0" + field(1, field(1, version) + field(2, kind)) + field(2, message)


def namespace(terminating=False):
    deletion_timestamp = field(9, field(1, 1_772_366_400)) if terminating else b""
    return stored("v1", "Namespace", field(1, field(1, "shop") + deletion_timestamp))


def deployment(replicas):
    container = field(1, "web") + field(2, "example/web:1.2")
    template = field(1, field(11, field(1, "app") + field(2, "web"))) + field(2, field(2, container))
    selector = field(1, field(1, "app") + field(2, "web"))
    spec = field(1, replicas) + field(2, selector) + field(3, template)
    return stored("apps/v1", "Deployment", field(1, field(1, "web") + field(3, "shop")) + field(2, spec))


def damage(source, target):
    """Empties the branch pages of LMDB or bbolt, so that no row can be found in its place."""
    with open(source, "rb") as file:
        pages = bytearray(file.read())
    flags_at = 10 if source.endswith(".lmdb") else 8
    emptied = 0
    for at in range(2 * PAGE_SIZE, len(pages), PAGE_SIZE):
        (number,) = struct.unpack_from("<Q", pages, at)
        (flags,) = struct.unpack_from("<H", pages, at + flags_at)
        if number == at // PAGE_SIZE and flags & 0x0F == 1:
            pages[at : at + PAGE_SIZE] = bytes(PAGE_SIZE)
            emptied += 1
    check(f"{source} has pages that lead to others", emptied > 0)
    with open(target, "wb") as file:
        file.write(pages)
