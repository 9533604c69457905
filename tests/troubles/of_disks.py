"""Disks that hang. strace holds back each fsync of the WAL."""

import contextlib
import shutil

from tracer import SEGMENT
from trouble import CUT_OFF, Trouble
from world import Refused, await_that

STRACE = shutil.which("strace")


class HungDisk(Trouble):
    takes_voter = silences = mute = never_well = True
    # The first fsync that hangs may block the thread that accepts clients. The disk can then only be suspected.
    causes = dict.fromkeys(("disk-stalls", "member-hangs", "member-out-of-reach", "member-not-serving"), "disk")
    effects = ("writes-stalled", *CUT_OFF)
    advice = "disk"

    def hung(self):
        return [self.victim]

    def hang(self, member):
        path = self.world.folder / f"{member.name}-strace.log"
        words = [STRACE, "-f", "-p", str(member.process.pid), "-P", member.directory / "member/wal" / SEGMENT]
        with open(path, "wb") as log:
            tracer = self.world.spawn([*words, "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=900s"], log)
        await_that(f"strace is attached to {member.name}", lambda: "attached" in path.read_text())
        return tracer

    def inflict(self):
        self.tracers = [self.hang(member) for member in self.hung()]
        # A disk is noticed only when something is written.
        with contextlib.suppress(Refused):
            self.world.write(1, self.hung()[0])

    def mend(self, operator):
        for tracer in self.tracers:
            tracer.kill()


class HungDisksOfQuorum(HungDisk):
    needs, least_members = {"etcd": False}, 3
    has_victim, uses = False, ("victims",)
    causes = HungDisk.causes | {"writes-stalled": ""}

    def hung(self):
        return self.world.members[1:]
