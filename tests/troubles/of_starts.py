"""Troubles with files and flags that keep a member from starting."""

import re
import shutil
import signal
import subprocess

from of_access import LoneProxy
from of_networks import START
from trouble import Trouble
from world import Wrong, await_that, encoded, eventually


def spoil(files):
    """Changes a letter in each acknowledged key and value."""
    spoiled = False
    for path in files:
        with open(path, "r+b") as file:
            for found in re.finditer(b"/told/", file.read(4 << 20)):
                file.seek(found.start())
                spoiled = file.write(b"/sold/")
    if not spoiled:
        raise Wrong("the generator waited in vain", "no file has the keys")


class AnyRefusal(Trouble):
    """`status` can only tell that the victim is stopped. Its start then has to name the cause and the next step."""

    takes_voter = silences = mute = True
    causes = {"member-stopped": ""}
    # Without a login, the victim's endpoint is unknown, and a member of etcd does not tell why it misses a peer.
    effects = ("member-unreachable",)
    advice = START
    # The words of the refusal for the cause, and for the step that `correct` takes.
    cause = step = None
    # It is also right if the member comes back by itself.
    may_start = False

    def inflict(self):
        await_that(f"{self.victim.name} has all writes", lambda: not self.victim.missing_writes())
        self.victim.stop(signal.SIGTERM)
        self.harm()

    def mend(self, operator):
        victim = self.victim
        victim.start()
        if not eventually(lambda: not victim.runs() or victim.serves()):
            raise Wrong("a start neither serves nor ends", victim.last_words())
        if victim.runs() and self.may_start:
            return None
        if victim.runs():
            raise Wrong("a start ignores its trouble", self)
        said = victim.last_words()
        self.world.note(f"{victim.name} does not start: {said}")
        if not re.search(self.cause, said):
            raise Wrong("a refusal does not name the cause", said)
        if not re.search(self.step, said):
            raise Wrong("a refusal names no next step", said)
        return self.correct(operator, said)


class AnyLoss(AnyRefusal):
    """The next step is a command that replaces the member."""

    least_members, uses = 3, ("members",)
    needs_others = costs_victim = True
    step = r"etcdppctl[^`\n]* member replace [\w-]+"

    def prepare(self):
        self.victim.variables["ETCD_SELF_REPAIR"] = "off"

    def correct(self, operator, said):
        # The cluster refuses changes of its members for the first seconds of a connection.
        return None if operator.paste(re.search(self.step, said)[0], with_settings=True) else self


class DamagedDatabase(AnyLoss):
    cause = "(?i)damaged|corrupt|checksum"

    def harm(self):
        spoil([self.victim.directory / "member/etcdpp/data.lmdb"])


class DamagedLog(AnyLoss):
    cause = "(?i)damaged|corrupt|checksum|crc"

    def harm(self):
        spoil(self.victim.directory.glob("member/wal/0*.wal"))


class EmptiedDirectory(AnyLoss):
    cause = "(?i)empty|lost|no data"

    def harm(self):
        self.victim.empty()


class MachinesRolledBack(AnyLoss):
    """All machines went back to snapshots, the victim to a later one. The others have gone on without it."""

    needs, uses = {"etcd": False}, ("members", "space", "victims")
    cause = "contradicts"

    def prepare(self):
        """No member may repair this by itself."""

    def inflict(self):
        world = self.world
        for member in self.others():
            self.copy(member)
        told = list(world.told)
        world.write(15)
        self.copy(self.victim)
        world.told = told  # The later writes are lost by the trouble, not by the advice.
        last_term = self.term()
        for member in world.members:
            member.stop()
        for member in world.members:
            member.empty()
            member.directory.with_name("copy").rename(member.directory)
        # Raft cannot tell two histories apart whose entries have the same terms.
        while not self.others()[0].runs() or self.term() <= last_term:
            for member in self.others():
                member.restart()
        world.write(25)

    def term(self):
        return int(self.world.insist("kv/range", key=encoded("any"))["header"]["raft_term"])

    def copy(self, member):
        await_that(f"{member.name} has all writes", lambda: not member.missing_writes())
        member.stop(signal.SIGTERM)
        shutil.copytree(member.directory, member.directory.with_name("copy"))
        member.start()
        await_that(f"{member.name} serves", member.serves)


class ReplacedWithStateNew(AnyRefusal):
    """The member was replaced and emptied, but still has the settings of its first start."""

    least_members, uses = 3, ("members",)
    needs_others = may_start = True
    causes = {"member-never-started": "", "member-stopped": ""}
    cause, step = "(?i)initial.cluster.state", "existing"

    def harm(self):
        world, victim = self.world, self.victim
        world.insist("cluster/member/remove", "not found", ID=world.ids[victim.name])
        world.insist("cluster/member/add", "already exists", peerURLs=[victim.peer_url])
        listed = world.insist("cluster/member/list", linearizable=True)["members"]
        world.ids[victim.name] = next(int(member["ID"]) for member in listed if "name" not in member)
        victim.empty()

    def correct(self, operator, said):
        self.victim.flags["initial-cluster-state"] = "existing"
        self.victim.start()


class AnyLocalRefusal(AnyRefusal):
    def correct(self, operator, said):
        self.undo()
        self.victim.start()


class ReadOnlyDirectory(AnyLocalRefusal):
    """This is what a service sees whose unit lacks ReadWritePaths."""

    uses = ("space",)
    cause, step = "(?i)read-only", "ReadWritePaths"

    def harm(self):
        subprocess.run(["mount", "-o", "remount,ro", self.victim.disk.path], check=True)

    def undo(self):
        subprocess.run(["mount", "-o", "remount,rw", self.victim.disk.path], check=True)


class MetricsUrlWithoutCertificate(AnyLocalRefusal):
    needs = {"tls": False}
    cause, step = "metrics|:2381", "--cert-file"

    def harm(self):
        self.victim.flags["listen-metrics-urls"] = "https://127.0.0.1:2381"

    def undo(self):
        self.victim.flags["listen-metrics-urls"] = "http://127.0.0.1:2381"


class MissingKeyFile(AnyLocalRefusal):
    needs = {"tls": True}
    cause, step = "(?i)lost.key.*no such file", "key-file"

    def harm(self):
        self.victim.flags["key-file"] = self.world.folder / "lost.key"

    def undo(self):
        self.victim.flags["key-file"] = self.victim.flags["cert-file"]


class PeerPortTaken(AnyLocalRefusal):
    uses = ("peer port",)
    cause, step = "(?i)(?=.*:2380).*in use", "listen-peer-urls|ss -|[Ss]top"

    def harm(self):
        self.squatter = LoneProxy(self.victim.machine.socket(), (self.victim.machine.address, 2380), b"")

    def undo(self):
        self.squatter.close()
