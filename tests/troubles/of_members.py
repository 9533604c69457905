"""Troubles with the list of members, their versions and their keys."""

import signal

from trouble import CUT_OFF, Trouble
from world import Member, await_that


class AnyNewMember(Trouble):
    uses, has_victim, needs_others = ("members", "victims"), False, True

    def add(self, learner):
        world = self.world
        self.new = Member(world, len(world.members) + 1, world.programs / "etcdppd")
        world.insist("cluster/member/add", "already exists", peerURLs=[self.new.peer_url], isLearner=learner)
        self.subjects = {self.new.name}
        urls = f"{world.members[0].flags['initial-cluster']},{self.new.name}={self.new.peer_url}"
        self.new.flags |= {"initial-cluster": urls, "initial-cluster-state": "existing"}
        if quota := world.members[0].flags.get("quota-backend-bytes"):
            self.new.flags["quota-backend-bytes"] = quota
        world.members.append(self.new)
        world.ids[self.new.name] = int(await_that("the list has the new member", self.entry)["ID"])

    def entry(self):
        listed = self.world.ask("cluster/member/list", linearizable=True)["members"]
        return next((member for member in listed if member["peerURLs"] == [self.new.peer_url]), None)


class AddedButNeverStarted(AnyNewMember):
    least_members = 3
    causes = {"member-never-started": "", "member-stopped": ""}
    advice = "(?i)start it"

    def inflict(self):
        self.add(learner=False)

    def mend(self, operator):
        self.new.join()


class ForgottenLearner(AnyNewMember):
    causes = {"learner-ready": ""}

    def inflict(self):
        self.add(learner=True)
        self.new.join()

    def is_over(self):
        return not (self.entry() or {}).get("isLearner")


class ForgottenDowngrade(Trouble):
    uses, has_victim, needs_others = ("members", "victims", "space"), False, True
    causes = {"downgrade-enabled": ""}

    def inflict(self):
        self.world.insist("maintenance/downgrade", "in progress", action="ENABLE", version="3.6")
        await_that("the downgrade is enabled", lambda: not self.is_over())

    def is_over(self):
        return not self.world.ask("maintenance/status").get("downgradeInfo", {}).get("enabled")


class UnfinishedUpgrade(Trouble):
    """One member is still etcd 3.5."""

    needs, least_members = {"etcd": False}, 3
    uses, needs_others = ("members", "space"), True
    causes = {"versions-differ": ""}
    advice = "(?i)replace|upgrade"

    def prepare(self):
        self.victim.program = self.world.etcd_tools / "etcd-3.5"

    def inflict(self):
        self.subjects = {member.name for member in self.world.members}

    def mend(self, operator):
        self.victim.stop(signal.SIGTERM)
        self.victim.program = self.world.programs / "etcdppd"
        self.victim.start()


class RestoredFromOlderSnapshot(Trouble):
    """All members were restored, but the victim from another snapshot than the others."""

    needs, least_members = {"etcd": False}, 3
    uses = ("members", "space", "victims")
    takes_voter = needs_others = costs_victim = silences = True
    causes = {"keys-differ": ""}
    effects = ("member-damaged", "repair-running", *CUT_OFF)

    def inflict(self):
        world, source = self.world, self.victim
        for name in ("older.db", "newer.db"):
            world.write(2)
            await_that("the source has all writes", lambda: not source.missing_writes())
            await_that("a snapshot is saved", lambda n=name: world.run_on(source, "snapshot", "save", world.folder / n))
        for member in world.members:
            member.stop()
            member.empty()
            settings = ("name", "data-dir", "initial-cluster", "initial-advertise-peer-urls")
            file = world.folder / ("older.db" if member is self.victim else "newer.db")
            world.run_on(member, "snapshot", "restore", file, *(f"--{flag}={member.flags[flag]}" for flag in settings))
        for member in self.others():
            member.start()
        world.ids = await_that("the members have names", lambda: len(ids := world.member_ids()) > 1 and ids)
        self.victim.start()

    def is_over(self):
        return self.victim.runs() and not self.victim.missing_writes()
