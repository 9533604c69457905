"""Encodes protobuf messages, either as a library does or in a random other legal way with the same meaning.

A message is a dict by field number. A value is bytes, an int, a bool, an Enum, a message, a OneOf, or a list of
messages. Fields with default values are listed too, so that they can be written out.
"""

import dataclasses

from frames import varint

# Only fields without an effect contain these bytes.
JUNK = b"junk-without-effect"
VARINT, FIXED64, BYTES, START_GROUP, END_GROUP, FIXED32 = range(6)


class Enum(int):
    """Decoders ignore all but its lowest 32 bits."""


@dataclasses.dataclass
class OneOf:
    """The chosen member of a oneof. `rival` is a message with another member, which this one overrides."""

    value: object
    rival: dict


def plain(message):
    out = b""
    for number, given in sorted(message.items()):
        for item in given if isinstance(given, list) else [given]:
            if item in (0, b""):
                continue
            value = item.value if isinstance(item, OneOf) else item
            if isinstance(value, int):
                out += varint(number << 3) + varint(value % 2**64)
            else:
                body = plain(value) if isinstance(value, dict) else value
                out += varint(number << 3 | BYTES) + varint(len(body)) + body
    return out


class OddEncoder:
    """Each instance uses only some kinds of oddities, so that one kind does not hide that another goes unnoticed."""

    KINDS = ("default", "repeat", "split", "rival", "order", "unknown", "wire type", "padding", "high bits")

    def __init__(self, random):
        self.random = random
        self.kinds = random.sample(self.KINDS, random.choice([1, 1, 3, len(self.KINDS)]))

    def uses(self, kind):
        return kind in self.kinds and self.random.random() < 0.6

    def varint(self, value):
        short = varint(value % 2**64)
        if len(short) == 10 or not self.uses("padding"):
            return short
        return short[:-1] + bytes([short[-1] | 0x80]) + b"\x80" * self.random.randrange(10 - len(short)) + b"\0"

    def tag(self, number, wire_type):
        return self.varint(number << 3 | wire_type)

    def field(self, number, value):
        if isinstance(value, bytes):
            return self.tag(number, BYTES) + self.varint(len(value)) + value
        if isinstance(value, bool) and self.uses("high bits"):
            value <<= self.random.randrange(64)
        elif isinstance(value, Enum) and self.uses("high bits"):
            value |= 1 << self.random.randrange(32, 64)
        return self.tag(number, VARINT) + self.varint(value)

    def ignored(self, number):
        """Fields of the wire types that no request uses."""
        group = self.tag(number, START_GROUP) + self.field(1, JUNK) + self.tag(number, END_GROUP)
        return [group, self.tag(number, FIXED32) + bytes(4), self.tag(number, FIXED64) + bytes(8)]

    def occurrences(self, number, value, required=False):
        """The encoded fields that together give one field its value. Their order matters."""
        if isinstance(value, list):
            return [self.field(number, self.encode(item)) for item in value]
        if isinstance(value, OneOf):
            rival = [plain(value.rival)] if self.uses("rival") else []
            return rival + self.occurrences(number, value.value, required=True)
        if isinstance(value, dict):
            inner = self.fields(value)
            cut = self.random.randint(0, len(inner))
            parts = [inner[:cut], inner[cut:]] if self.uses("split") else [inner]
            return [self.field(number, b"".join(part)) for part in parts]
        if self.uses("repeat"):
            return [self.field(number, JUNK if isinstance(value, bytes) else 1), self.field(number, value)]
        return [self.field(number, value)] if value or required or self.uses("default") else []

    def fields(self, message):
        queues = [self.occurrences(number, value) for number, value in sorted(message.items())]
        if self.uses("unknown"):
            number = self.random.choice([15, 99, 2**29 - 1])
            queues.append(
                self.random.sample([self.field(number, JUNK), self.field(number, 7), *self.ignored(number)], 2)
            )
        if message and self.uses("wire type"):
            queues.append([self.random.choice(self.ignored(self.random.choice(list(message))))])
        turns = [queue for queue in queues for _ in queue]
        if self.uses("order"):
            self.random.shuffle(turns)
        return [queue.pop(0) for queue in turns]

    def encode(self, message):
        return b"".join(self.fields(message))
