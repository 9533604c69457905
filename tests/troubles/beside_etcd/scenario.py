"""The choices that make a scenario, and how they are dealt to the seeds."""

import dataclasses
import functools
import random

BLOCK = 100


def choice(shares):
    """A field with these values, each of which gets its share of the seeds. The first is the default."""
    return dataclasses.field(default=next(iter(shares)), metadata=shares)


@dataclasses.dataclass(frozen=True)
class Scenario:
    """README.md explains the choices. Those that end in `_at` name members by their roles when the clients begin."""

    size: int = choice({3: 7, 1: 2, 5: 1})
    tls: str = choice({"no": 3, "yes": 1})
    users: str = choice({"no": 6, "simple": 1, "jwt": 1})
    old: str = choice({"no": 12, "3.5": 1, "3.5-v2": 1, "3.6": 2})
    old_at: str = choice({"last": 1, "leader": 1})
    election_ms: int = choice({1000: 4, 2500: 1})
    log: str = choice({"long": 3, "short": 1})

    disk: str = choice({"fast": 6, "100ms": 1, "450ms": 3, "700ms": 3, "2000ms": 1, "4MB/s": 4, "10MB/s+20ms": 2})
    disk_at: str = choice({"all": 6, "leader": 1, "follower": 1, "followers": 1, "last": 1})
    disk_time: str = choice({"later": 2, "start": 1, "while": 1})

    round_trip_ms: int = choice({0: 7, 50: 1, 250: 1, 400: 1})
    round_trip_at: str = choice({"all": 1, "follower": 1})
    network: str = choice({"whole": 10, "break": 4, "isolated": 1, "partial": 2, "one-way": 1, "no-dialing": 1})
    network_at: str = choice({"follower": 3, "leader": 2})

    load: str = choice({"small": 2, "shared": 1, "many": 1, "shared+many": 3, "burst": 3, "large": 2})
    load_at: str = choice({"follower": 3, "leader": 2, "all": 1})
    others: str = choice({"yes": 4, "no": 1})

    event: str = choice({"none": 8, "crash": 2, "kill": 2, "sigterm": 2, "pause": 2, "new-member": 2})
    event_at: str = choice({"leader": 2, "follower": 1, "all": 1})
    chore: str = choice({"none": 3, "compact": 1, "defragment": 1, "snapshot": 1})

    def __str__(self):
        chosen = [f"{f.name}={value}" for f in FIELDS.values() if (value := getattr(self, f.name)) != f.default]
        return ",".join(chosen) or f"size={self.size}"

    def disk_speed(self):
        """The seconds of a sync, and the bytes in a second or 0."""
        parts = self.disk.split("+")
        seconds = sum(int(part.removesuffix("ms")) / 1e3 for part in parts if part.endswith("ms"))
        return seconds, sum(int(part.removesuffix("MB/s")) * 1e6 for part in parts if part.endswith("MB/s"))


FIELDS = {field.name: field for field in dataclasses.fields(Scenario)}


def possible(chosen):
    """The scenario, with the defaults in place of choices that have no meaning beside the others."""

    def forget(*names):
        chosen.update({name: FIELDS[name].default for name in names})

    chosen = vars(Scenario()) | chosen
    if chosen["size"] == 1:
        forget("old", "round_trip_ms", "network", "disk_at", "load_at", "event_at")
    if chosen["event"] == "crash" and (chosen["size"] == 1 or chosen["event_at"] == "all"):
        chosen["event"] = "kill"
    if chosen["old"].startswith("3.5"):
        forget("log")  # It lacks the flag.
    # On such a disk, etcd would take most of the scenario's time to start.
    if chosen["disk"] == "2000ms" and chosen["disk_time"] == "start" and chosen["disk_at"] != "last":
        forget("disk_time")
    for name in ("old", "disk", "round_trip_ms", "network", "event"):
        if chosen[name] == FIELDS[name].default:
            forget(*(other for other in FIELDS if other != name and other.startswith(name.removesuffix("_ms") + "_")))
    return Scenario(**chosen)


def named(text):
    """The scenario that prints as `text`, such as "size=1,disk=700ms"."""
    chosen = {}
    for name, _, word in (pair.partition("=") for pair in text.split(",")):
        if name not in FIELDS:
            raise ValueError(f"there is no choice {name!r}; there are {', '.join(FIELDS)}")
        values = {str(value): value for value in FIELDS[name].metadata}
        if word not in values:
            raise ValueError(f"{name} cannot be {word!r}; it can be {', '.join(values)}")
        chosen[name] = values[word]
    return possible(chosen)


@functools.cache
def deal(block):
    """The scenarios of a hundred seeds. Each choice has a shuffled deck of its own, so every value gets its share."""
    hands = [{} for _ in range(BLOCK)]
    for name, field in FIELDS.items():
        cards = [value for value, share in field.metadata.items() for _ in range(share)]
        deck = [cards[place * len(cards) // BLOCK] for place in range(BLOCK)]
        random.Random(f"{name} {block}").shuffle(deck)
        for hand, card in zip(hands, deck, strict=True):
            hand[name] = card
    return [possible(hand) for hand in hands]


def scenario_of(seed):
    block, place = divmod(seed - 1, BLOCK)
    return deal(block)[place]
