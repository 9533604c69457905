"""Troubles on the operator's side: credentials, certificates, endpoints and proxies. The cluster is sound."""

import contextlib
import socket
import threading

from findings import given_subjects
from network import OPERATOR
from trouble import Trouble
from world import Member, await_that

BAD_GATEWAY = b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"


class LoneProxy:
    """A proxy without a backend. It gives each connection this answer, and closes it."""

    def __init__(self, listener, address, answer):
        self.listener, self.answer = listener, answer
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind(address)
        listener.listen()
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self.listener.accept()
                with contextlib.suppress(OSError), connection:
                    connection.settimeout(1)
                    connection.recv(65536)
                    connection.sendall(self.answer)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.listener.close()


class AnySetting(Trouble):
    """The operator's settings are those of `wrong`, in which None leaves one out."""

    has_victim = False

    def inflict(self):
        self.subjects = {member.name for member in self.world.members} | given_subjects(self.world)
        wrong = self.wrong()
        self.right = {name: self.world.settings[name] for name in wrong}
        self.world.settings |= wrong

    def mend(self, operator):
        self.world.settings |= self.right


class AnyLogin(AnySetting):
    needs, uses = {"users": "simple"}, ("login",)
    advice = "--user|password"


class NoLogin(AnyLogin):
    # As in etcd, a client with a certificate may ask for the status without a login.
    needs = {"users": "simple", "tls": False}
    causes = {"login-needed": ""}

    def wrong(self):
        return {"user": None, "password": None}


class WrongPassword(AnyLogin):
    causes = {"login-refused": ""}

    def wrong(self):
        return {"password": "open-barley"}


class UnknownUser(AnyLogin):
    needs = {"users": "jwt"}
    causes = {"login-refused": ""}

    def wrong(self):
        return {"user": "toor"}


class AnyOwnCertificate(AnySetting):
    needs, uses = {"tls": True}, ("operator's TLS",)
    causes = {"client-certificate-refused": ""}
    advice = "--cert"

    def wrong(self):
        return dict.fromkeys(("cert", "key"), self.certificate())


class NoClientCertificate(AnyOwnCertificate):
    causes = {"client-certificate-missing": ""}

    def certificate(self):
        return None


class ExpiredClientCertificate(AnyOwnCertificate):
    def certificate(self):
        return self.world.issue_to_operator(valid=(-30, -1))


class ForeignClientCertificate(AnyOwnCertificate):
    def certificate(self):
        return self.world.issue_to_operator(self.world.other_authority())


class WrongAuthority(AnySetting):
    needs, uses = {"tls": True}, ("operator's TLS",)
    causes = {"certificate-untrusted": ""}
    advice = "--cacert"

    def wrong(self):
        return {"cacert": self.world.other_authority().cert}


class PlainToTls(AnySetting):
    needs, uses = {"tls": True}, ("operator's TLS", "endpoints")
    causes = {"tls-needed": ""}
    advice = "https|--cacert"

    def wrong(self):
        endpoints = self.world.settings["endpoints"].replace("https:", "http:")
        return {"endpoints": endpoints, "cacert": None, "cert": None, "key": None}


class TlsToPlain(AnySetting):
    needs, uses = {"tls": False}, ("operator's TLS", "endpoints")
    causes = {"tls-not-offered": ""}
    advice = "http:"

    def wrong(self):
        return {"endpoints": self.world.settings["endpoints"].replace("http:", "https:")}


class AnyEndpoint(AnySetting):
    """A wrong endpoint stands before the right ones, behind them, or in their place."""

    uses = ("endpoints",)
    silences = True
    advice = "(?i)endpoint"
    places = ("{wrong},{right}", "{right},{wrong}", "{wrong}")

    def wrong(self):
        endpoint = self.endpoint(self.world.members[0])
        self.subjects = {endpoint}
        place = self.rng.choice(self.places)
        return {"endpoints": place.format(wrong=endpoint, right=self.world.settings["endpoints"])}


class MistypedName(AnyEndpoint):
    causes = {"name-not-found": ""}
    advice = "spelling|endpoints"

    def endpoint(self, member):
        return member.url(2379, "n1.test")


class MistypedPort(AnyEndpoint):
    causes = {"endpoint-silent": ""}
    mute = True

    def endpoint(self, member):
        return member.url(2397, member.host)


class PeerPortAsEndpoint(AnyEndpoint):
    needs_others, uses = True, ("endpoints", "operator's TLS", "peer port", "certificates")
    causes = {"not-a-member": ""}
    advice = "peer URL"

    def endpoint(self, member):
        return member.peer_url


class HttpProxyWithoutBackend(AnyEndpoint):
    needs = {"tls": False}
    causes = {"not-a-member": ""}
    advice = "(?i)endpoint|proxy"
    answer = BAD_GATEWAY

    def endpoint(self, member):
        self.world.callback(LoneProxy(socket.socket(), (OPERATOR, 8080), self.answer).close)
        return member.url(8080, OPERATOR)


class BalancerWithoutBackend(HttpProxyWithoutBackend):
    needs = {}
    causes = {"not-a-member": "", "endpoint-silent": "close", "tls-fails": "proxy"}
    mute = True
    answer = b""


class GrpcProxyAsEndpoint(AnyEndpoint):
    needs, needs_others = {"tls": False}, True
    uses = ("endpoints", "client port")
    causes = {"endpoint-is-proxy": ""}
    places = ("{wrong}",)

    def endpoint(self, member):
        address = f"{OPERATOR}:23790"
        words = ["grpc-proxy", "start", f"--endpoints={member.client_url}", f"--listen-addr={address}"]
        words += [f"--advertise-client-url={address}", f"--data-dir={self.world.folder}/proxy"]
        path = self.world.folder / "proxy.log"
        with open(path, "wb") as log:
            self.world.spawn(["etcdppd", *words], log)
        await_that("the proxy listens", lambda: "started gRPC proxy" in path.read_text())
        return f"http://{address}"


class EndpointOfOtherCluster(AnyEndpoint):
    needs, needs_others = {"users": ""}, True
    uses = ("endpoints", "operator's TLS", "client port", "certificates")
    causes = {"other-cluster": ""}
    silences = False
    places = ("{right},{wrong}",)

    def endpoint(self, member):
        stranger = Member(self.world, 9, self.world.programs / "etcdppd")
        stranger.flags["initial-cluster"] = f"{stranger.name}={stranger.peer_url}"
        stranger.start()
        await_that("the other cluster serves", stranger.serves)
        return stranger.client_url
