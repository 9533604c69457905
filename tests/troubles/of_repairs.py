"""Damage that the member repairs by itself. The operator does nothing."""

import signal

from of_starts import spoil
from trouble import Trouble
from world import Wrong, await_that, eventually


class AnyRepair(Trouble):
    least_members, uses = 3, ("members", "space")
    needs_others = True
    effects = ("repair-running",)

    def inflict(self):
        victim = self.victim
        await_that(f"{victim.name} has all writes", lambda: not victim.missing_writes())
        victim.stop(signal.SIGTERM)
        self.harm()
        victim.start()
        if not eventually(lambda: not victim.runs() or victim.serves()) or not victim.runs():
            raise Wrong("a member does not repair itself", victim.last_words())

    def is_over(self):
        return True


class RepairedDatabase(AnyRepair):
    def harm(self):
        spoil([self.victim.directory / "member/etcdpp/data.lmdb"])


class RepairedLog(AnyRepair):
    def harm(self):
        spoil(self.victim.directory.glob("member/wal/0*.wal"))
