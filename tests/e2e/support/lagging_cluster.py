"""Three members, of which only two have the last key: the vote of a member that loses it decides its fate."""

import pathlib

from members import Members
from repairing import has_keys, put

KEYS = [f"key{n:02}" for n in range(8)]
ALL = ("m1", "m2", "m3")
FENCE = "ffffffffffffffff-ffffffffffffffff.wal"


class LaggingCluster(Members):
    def __init__(self, ctl, server, count=3):
        super().__init__(ctl, server, count, start=False)

    def path(self, name, below=""):
        return pathlib.Path(self.directory(name) if name in self.ports else f"{self.folder}/{name}", below)

    def fill(self, flags=()):
        """Starts all members, and writes all keys but the last."""
        self.serve(*ALL, flags=flags)
        put(self.all["m1"], *KEYS[:-1])
        self.have("at first", KEYS[:-1])

    def write_without_m3(self):
        self.stop("m3")
        put(self.all["m2"], KEYS[-1])

    def have(self, what, keys, names=ALL):
        for name in names:
            has_keys(f"{what}: {name}", self.all[name], keys)
