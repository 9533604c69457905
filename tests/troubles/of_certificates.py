"""Troubles with the certificates and clocks of members."""

import glob

from certificates import replace
from trouble import CUT_OFF, Trouble
from world import await_that

FAKETIME = next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), None)


class AnyCertificate(Trouble):
    """The victim's files for `sides` get a certificate that is issued with `flaw`."""

    needs, uses = {"tls": True}, ("certificates",)
    advice = "(?i)renew|issue (it|a new)|--cert-file"
    flaw = {}

    def certificate(self):
        return self.victim.issue(**self.flaw)

    def inflict(self):
        certificate = self.certificate()
        for side in self.sides:
            self.victim.install(side, certificate)
        if self.takes_voter:
            self.victim.restart()

    def mend(self, operator):
        for side in self.sides:
            self.victim.install(side, self.victim.good_certificate)


class AnyServerCertificate(AnyCertificate):
    uses = ("certificates", "client port")
    sides = ("server",)
    victim_may_be_etcd = silences = True


class ExpiredCertificate(AnyServerCertificate):
    causes = {"certificate-expired": "expired"}
    flaw = {"valid": (-30, -1)}


class CertificateNotYetValid(AnyServerCertificate):
    causes = {"certificate-expired": "valid only from|begins in the future"}
    flaw = {"valid": (1, 30)}


class CertificateForOtherName(AnyServerCertificate):
    causes = {"certificate-wrong-name": "", "certificate-unsuitable": "name"}
    flaw = {"hosts": ["elsewhere.test"]}


class CertificateOfOtherAuthority(AnyServerCertificate):
    causes = {"certificate-untrusted": ""}

    def certificate(self):
        return self.victim.issue(self.world.other_authority())


class CertificateExpiresSoon(AnyCertificate):
    sides = ("server", "peer")
    causes = {"certificate-expires": ""}
    flaw = {"valid": (-30, 5)}


class GarbledCertificateFile(AnyCertificate):
    sides = ("server",)
    causes = {"certificate-unusable": ""}
    advice = "(?i)correct the file"

    def certificate(self):
        return replace(f"{self.world.folder}/garbled.pem", b"-----BEGIN CERTIFICATE-----\nMIIB")


class AnyPeerCertificate(AnyCertificate):
    """Connections that are open stay, so nothing fails yet, unless the victim restarts."""

    least_members, sides = 3, ("peer",)
    uses = ("certificates", "peer port")
    effects = CUT_OFF


class ExpiredPeerCertificate(AnyPeerCertificate):
    needs_others = True
    causes = {"certificate-expired": "expired"}
    flaw = {"valid": (-30, -1)}


class PeerCertificateOnlyForServers(AnyPeerCertificate):
    needs_others = True
    causes = {"certificate-unsuitable": "(?i)clientAuth|usage"}
    flaw = {"usage": "serverAuth"}


class RestartWithExpiredCertificates(AnyPeerCertificate):
    sides = ("server", "peer")
    uses = ("certificates", "peer port", "client port")
    takes_voter = silences = victim_may_be_etcd = True
    causes = {"certificate-expired": "expired"}
    flaw = {"valid": (-30, -1)}


class RestartWithForeignPeerCertificate(AnyPeerCertificate):
    takes_voter = silences = True
    causes = dict.fromkeys(("certificate-unsuitable", "peer-link", "member-not-serving"), "authority|CA|issuer")

    def certificate(self):
        return self.victim.issue(self.world.other_authority())


class TlsVersionsDiffer(Trouble):
    needs, least_members, uses = {"tls": True}, 3, ("peer port",)
    takes_voter = silences = True
    causes = dict.fromkeys(("peer-link", "member-not-serving"), "TLS")
    effects = CUT_OFF
    advice = "tls-m..-version"

    def prepare(self):
        for member in self.others():
            member.flags["tls-min-version"] = "TLS1.3"

    def inflict(self):
        self.victim.flags["tls-max-version"] = "TLS1.2"
        self.victim.restart()

    def mend(self, operator):
        del self.victim.flags["tls-max-version"]
        self.victim.restart()


class AnyClock(Trouble):
    """libfaketime shifts the time of the victim's process, and of nothing else."""

    least_members, uses, needs_others = 3, ("clocks",), True
    causes = {"clock-differs": ""}
    advice = "(?i)set it"

    def inflict(self):
        self.victim.variables |= {"LD_PRELOAD": FAKETIME, "FAKETIME": self.shift, "FAKETIME_DONT_FAKE_MONOTONIC": 1}
        self.victim.restart()
        await_that(f"{self.victim.name} has a leader", self.victim.knows_leader)

    def mend(self, operator):
        del self.victim.variables["LD_PRELOAD"]
        self.victim.restart()


class ClockAhead(AnyClock):
    causes = {"clock-differs": "ahead"}
    shift = "+10m"


class ClockBehind(AnyClock):
    causes = {"clock-differs": "behind"}
    shift = "-45"
