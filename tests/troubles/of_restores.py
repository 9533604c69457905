"""Mistakes that operators make during a restore or a recovery."""

from trouble import CUT_OFF, Trouble
from world import await_that


class AnyRestore(Trouble):
    needs = {"etcd": False, "one_endpoint": False}
    uses = ("members", "space", "victims")
    needs_others = never_well = True

    def save(self):
        world, source = self.world, self.world.members[0]
        self.snapshot = world.folder / "backup.db"
        await_that("the source has all writes", lambda: not source.missing_writes())
        await_that("a snapshot is saved", lambda: world.run_on(source, "snapshot", "save", self.snapshot))

    def restore(self, member, peer_urls):
        """`peer_urls` maps the names of the new cluster to URLs. If it is empty, the flags keep their defaults."""
        flags = [f"--data-dir={member.directory}"]
        if peer_urls:
            flags += [f"--name={member.name}", f"--initial-advertise-peer-urls={peer_urls[member.name]}"]
            flags += ["--initial-cluster=" + ",".join(f"{name}={url}" for name, url in peer_urls.items())]
        member.empty()
        self.world.run_on(member, "snapshot", "restore", self.snapshot, *flags)

    def restore_all(self, peer_urls):
        self.save()
        for member in self.world.members:
            member.stop()
        for member in self.world.members:
            self.restore(member, peer_urls)
            member.start()
        self.world.await_service()
        self.world.ids = self.world.member_ids()

    def right_urls(self):
        return {member.name: member.peer_url for member in self.world.members}


class RestoredWithWrongPeerUrl(AnyRestore):
    causes = {"wrong-peer-url": ":2390"}
    effects = CUT_OFF
    advice = "member update"

    def inflict(self):
        self.restore_all(self.right_urls() | {self.victim.name: self.victim.url(2390, self.victim.peer_host)})

    def mend(self, operator):
        self.world.insist("cluster/member/update", ID=self.world.ids[self.victim.name], peerURLs=[self.victim.peer_url])


class RestoredWithDefaultFlags(AnyRestore):
    """Each member becomes a cluster of its own, and all have the same IDs."""

    least_members, has_victim = 3, False
    causes = {"duplicate-member": ""}
    advice = "Save a snapshot"

    def inflict(self):
        self.restore_all({})

    def mend(self, operator):
        self.restore_all(self.right_urls())


class OneRestoredAlone(AnyRestore):
    """The steps for a single member were followed on one member of a larger cluster."""

    least_members = 3
    takes_voter = costs_victim = True
    causes = {"other-cluster": ""}
    effects = ("member-hidden", *CUT_OFF)
    advice = "data directory"

    def inflict(self):
        self.save()
        self.victim.stop()
        self.kept = self.victim.directory.rename(self.victim.directory.with_name("kept"))
        self.restore(self.victim, {self.victim.name: self.victim.peer_url})
        self.victim.start()
        self.world.await_service()
        # The generator asks the first member that answers, which must be one of the real cluster.
        self.world.members.sort(key=lambda member: member is self.victim)

    def mend(self, operator):
        self.victim.stop()
        self.victim.empty()
        self.kept.rename(self.victim.directory)
        self.victim.start()


class ForgottenOneTimeFlag(Trouble):
    needs_others = never_well = True
    causes = {"one-time-flag": "--force-"}
    advice = "Remove the setting"

    def inflict(self):
        self.flag = "force-truncate-wal" if self.others() else "force-new-cluster"
        self.victim.flags[self.flag] = "true"
        self.victim.restart()
        await_that(f"{self.victim.name} serves", self.victim.serves)

    def mend(self, operator):
        del self.victim.flags[self.flag]
        self.victim.restart()
