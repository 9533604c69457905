"""Troubles with processes, networks, names and addresses. No data are harmed."""

import signal

from network import OPERATOR
from of_access import BAD_GATEWAY, LoneProxy
from trouble import CUT_OFF, Trouble
from world import await_that

START = r"(?i)\bstart"
LOOK_AT_NETWORK = "(?i)firewall|network|the way from"


class AnyAbsence(Trouble):
    takes_voter = silences = mute = victim_may_be_etcd = True


class Stopped(AnyAbsence):
    causes = {"member-stopped": ""}
    advice = START

    def inflict(self):
        self.victim.stop(self.rng.choice([signal.SIGKILL, signal.SIGTERM]))

    def mend(self, operator):
        self.victim.start()


class MajorityStopped(AnyAbsence):
    least_members, has_victim, uses = 3, False, ("victims",)
    causes = {"member-stopped": ""}
    advice = START

    def inflict(self):
        self.stopped = self.rng.sample(self.world.members, self.count())
        self.subjects = {member.name for member in self.stopped}
        for member in self.stopped:
            member.stop()

    def count(self):
        return len(self.world.members) // 2 + 1

    def mend(self, operator):
        for member in self.stopped:
            member.start()


class OnlyOneCameBack(MajorityStopped):
    """All machines lost their power, and only one member was started again."""

    needs = {"etcd": False}

    def count(self):
        return len(self.world.members)

    def inflict(self):
        super().inflict()
        self.stopped.pop().start()
        self.subjects = {member.name for member in self.stopped}


class Frozen(AnyAbsence):
    causes = {"member-hangs": ""}
    advice = "(?i)restart|frozen|machine"

    def inflict(self):
        self.victim.process.send_signal(signal.SIGSTOP)

    def mend(self, operator):
        self.victim.restart()


class Unplugged(AnyAbsence):
    causes = {"member-unreachable": ""}
    advice = LOOK_AT_NETWORK

    def inflict(self):
        self.victim.machine.plug(False)

    def mend(self, operator):
        self.victim.machine.plug(True)


class AnyClosedClientPort(Trouble):
    """The victim works, and the others hear it."""

    least_members, uses, needs_others = 3, ("client port",), True
    silences = mute = victim_may_be_etcd = True
    causes = {"member-out-of-reach": ""}


class FirewallBeforeClients(AnyClosedClientPort):
    advice = LOOK_AT_NETWORK

    def inflict(self):
        self.victim.machine.drop(f"to {OPERATOR}")

    def mend(self, operator):
        self.victim.machine.let_pass(f"to {OPERATOR}")


class AnyFlag(Trouble):
    """The victim restarts with the flags of `wrong`."""

    def inflict(self):
        self.right = dict(self.victim.flags)
        self.victim.flags |= self.wrong()
        self.victim.restart()
        if not self.takes_voter:
            await_that(f"{self.victim.name} serves", self.victim.serves)

    def mend(self, operator):
        for flag in self.wrong():
            self.victim.flags[flag] = self.right[flag]
        self.victim.restart()


class ListensOnlyOnLoopback(AnyFlag, AnyClosedClientPort):
    advice = "listen-client-urls"

    def wrong(self):
        return {"listen-client-urls": "http://127.0.0.1:2379"}


class AdvertisesLoopback(AnyFlag):
    least_members, uses, needs_others = 3, ("client port",), True
    victim_may_be_etcd = True
    causes = {"wrong-client-url": "", "member-out-of-reach": ""}
    effects = ("certificate-unsuitable",)  # It does not name the host of that URL.
    advice = "advertise-client-urls"

    def wrong(self):
        return {"advertise-client-urls": self.victim.url(2379, "127.0.0.1")}


class AdvertisesOtherMember(AdvertisesLoopback):
    uses = ("client port", "victims")
    causes = {"wrong-client-url": "", "member-hidden": ""}

    def wrong(self):
        return {"advertise-client-urls": self.others()[0].client_url}


class ClientNameUnknown(Trouble):
    needs, uses = {"names": True}, ("client port",)
    silences = victim_may_be_etcd = True
    causes = {"name-not-found": ""}
    advice = "(?i)DNS|name"

    def inflict(self):
        self.world.network.name(self.victim.host, None)

    def mend(self, operator):
        self.world.network.name(self.victim.host, self.victim.machine.address)


class AnyPeerLink(Trouble):
    least_members, uses = 3, ("peer port",)
    takes_voter = needs_others = True
    effects = CUT_OFF


class Partitioned(AnyPeerLink):
    victim_may_be_etcd = True
    causes = {"peer-link": "", "member-cut-off": ""}
    advice = "(?i)firewall|network|reach each other"

    def lost(self):
        return [f"to {member.machine.address}" for member in self.others()]

    def inflict(self):
        self.victim.machine.drop(*self.lost())

    def mend(self, operator):
        self.victim.machine.let_pass(*self.lost())


class OneLinkCut(Partitioned):
    victim_may_be_etcd = False
    uses = ("peer port", "victims")

    def lost(self):
        other = self.others()[0]
        self.subjects.add(other.name)
        return [f"to {other.machine.address}"]


class PeerNameUnknown(AnyPeerLink):
    needs = {"names": True}
    causes = {"peer-link": "name"}
    advice = "(?i)DNS|name"

    def inflict(self):
        self.world.network.name(self.victim.peer_host, None)
        self.victim.restart()

    def mend(self, operator):
        self.world.network.name(self.victim.peer_host, self.victim.machine.address)


class ListensOnWrongPeerPort(AnyFlag, AnyPeerLink):
    causes = {"peer-link": "refuse|listens"}
    advice = "(?i)peer.url"

    def wrong(self):
        return {"listen-peer-urls": self.victim.url(2390)}


class PeerProxyWithoutBackend(ListensOnWrongPeerPort):
    needs = {"tls": False}
    causes = {"peer-link": "proxy"}
    advice = "(?i)peer.url|proxy"

    def inflict(self):
        super().inflict()
        self.proxy = LoneProxy(self.victim.machine.socket(), (self.victim.machine.address, 2380), BAD_GATEWAY)

    def mend(self, operator):
        self.proxy.close()
        super().mend(operator)
