#!/usr/bin/env python3
"""A member's metrics tell what only it knows: whom it hears, why it cannot reach the others, how their clocks differ,
what is wrong with its certificates, and the room on its disks. They do so before it serves, too.

usage: own_report.py <etcdppctl> <etcdppd>
"""

import contextlib
import datetime
import http.client
import http.server
import re
import select
import shutil
import signal
import socket
import ssl
import sys
import threading

from certificates import LOOPBACK, Authority, join, peer_flags
from member import check, check_equal, end, free_port, get, read, wait_until
from members import Members
from tls_members import TlsMembers

CTL, SERVER = sys.argv[1:3]
EARLY = "/metrics?early=true"


def samples(member, name, context=None):
    """The labels and the value of each series of this name."""
    with contextlib.suppress(ConnectionRefusedError):
        lines = re.findall(rf"^{name}(?:{{(.*)}})? (\S+)$", get(member.port, context, EARLY)[1], re.M)
        return [(dict(re.findall(r'(\w+)="(.*?)"', labels)), float(value)) for labels, value in lines]
    return []


def values(member, name):
    return [value for _, value in samples(member, name)]


def reasons(member):
    return sorted(labels["reason"] for labels, _ in samples(member, "etcdpp_peer_unreachable"))


def await_equal(what, ask, want):
    wait_until(what, lambda: ask() == want, detail=lambda: f"{ask()}, not {want}")


class Stranger(http.server.ThreadingHTTPServer):
    """It has the peer URL of a member. It answers probes with a clock that is `ahead`, and all else with `refusal`."""

    def __init__(self, refusal=(502, "", None), ahead=0, identity=None, trusted=None):
        super().__init__(("127.0.0.1", free_port()), StrangersAnswer)
        self.refusal, self.ahead, self.tls = refusal, ahead, None
        if identity:
            self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.tls.load_cert_chain(identity.cert, identity.key)
        if trusted:
            self.tls.load_verify_locations(trusted.cert)
            self.tls.verify_mode, self.tls.maximum_version = ssl.CERT_REQUIRED, ssl.TLSVersion.TLSv1_2
        self.url = f"http{'s' if identity else ''}://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, address):
        with contextlib.suppress(OSError):
            if not self.tls:
                return super().finish_request(request, address)
            with self.tls.wrap_socket(request.dup(), server_side=True, do_handshake_on_connect=False) as secure:
                with contextlib.suppress(ssl.SSLError):
                    secure.do_handshake()
                while request.recv(4096):  # closing with unread bytes could destroy the alert
                    pass


class StrangersAnswer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, text, cluster = self.server.refusal
        if self.path == "/raft/probing" and self.server.ahead:
            now = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=self.server.ahead)
            status, text = 200, f'{{"OK":true,"Now":"{now.isoformat()}"}}'
        if status is None:
            return
        self.send_response(status)
        if cluster:
            self.send_header("X-Etcd-Cluster-ID", self.headers["X-Etcd-Cluster-ID"] if cluster == "ours" else cluster)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


def among_strangers():
    with Members(CTL, SERVER, count=1, start=False) as cluster:
        ca, other = Authority(cluster.folder, "ca"), Authority(cluster.folder, "other")
        sound = ca.issue("sound", hosts=LOOPBACK)
        strangers = {
            "not_a_member": Stranger(ahead=600),
            "closed": Stranger((None, "", None)),
            "other_cluster": Stranger((412, "cluster ID mismatch", "1")),
            "other_member": Stranger((412, "to field mismatch", "ours")),
            "not_known_there": Stranger((404, "error sender not found", "ours")),
            "version": Stranger((412, "incompatible version", "ours")),
            "certificate_expired": Stranger(identity=ca.issue("old", hosts=LOOPBACK, valid=(-2, -1))),
            "certificate_unknown_authority": Stranger(identity=other.issue("foreign", hosts=LOOPBACK)),
            "certificate_wrong_name": Stranger(identity=ca.issue("misnamed", hosts=["elsewhere"])),
            "certificate_wrong_usage": Stranger(identity=ca.issue("client", hosts=LOOPBACK, usage="clientAuth")),
            "own_certificate_refused": Stranger(identity=sound, trusted=other),
        }
        urls = {reason: one.url for reason, one in strangers.items()} | {"refused": f"http://127.0.0.1:{free_port()}"}
        initial = ",".join([cluster.initial(), *(f"{name}={url}" for name, url in urls.items())])
        member = cluster.start("m1", {"--initial-cluster": initial} | peer_flags(sound, ca))
        seen = set()
        wait_until(
            "each obstacle is named", lambda: seen.update(reasons(member)) or seen >= set(urls), 90, lambda: seen
        )
        name = "etcdpp_peer_clock_difference_seconds"
        wait_until("the clock that is ahead shows", lambda: [540 < v <= 600.01 for v in values(member, name)] == [True])
        check_equal("it has heard nobody", values(member, "etcdpp_peer_silence_seconds"), [])
        member.end(kill=True)
        for stranger in strangers.values():
            threading.Thread(target=stranger.shutdown).start()


def waiting_for_a_majority():
    with Members(CTL, SERVER, start=False) as cluster:
        first = cluster.start("m1")
        await_equal("a member without a majority says so", lambda: values(first, "etcdpp_serving"), [0])
        await_equal("it finds nobody listening", lambda: reasons(first), ["refused"] * 2)
        sizes = {labels["directory"]: size for labels, size in samples(first, "etcdpp_disk_size_bytes")}
        check_equal("it names both disks", set(sizes), {"data", "wal"})
        check(
            "their free space is a part", all(0 < v <= sizes["data"] for v in values(first, "etcdpp_disk_free_bytes"))
        )

        held = [http.client.HTTPConnection("127.0.0.1", first.port, timeout=120) for _ in range(2)]
        held[0].request("GET", "/metrics")
        held[1].request("POST", "/v3/maintenance/status", "{}")
        grpc = socket.create_connection(("127.0.0.1", first.port), timeout=120)
        grpc.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0]))
        with socket.create_connection(("127.0.0.1", first.port), timeout=120) as both:
            both.sendall(b"".join(b"GET %s HTTP/1.1\r\nHost: a\r\n\r\n" % p for p in (EARLY.encode(), b"/version")))
            check_equal(
                "no request slips in behind the early one", both.makefile("rb").read().count(b"HTTP/1.1 200"), 1
            )
        check_equal("other clients wait", select.select([grpc, *(one.sock for one in held)], [], [], 0.1)[0], [])

        second = cluster.start("m2")
        check_equal("they are served with the majority", [one.getresponse().status for one in held], [200, 200])
        check_equal("gRPC gets its SETTINGS", grpc.recv(9, socket.MSG_WAITALL)[3], 4)
        check_equal("it serves now", values(first, "etcdpp_serving"), [1])
        await_equal("one member is still missing", lambda: reasons(first), ["refused"])
        silences = lambda: [v < 5 for v in values(first, "etcdpp_peer_silence_seconds")]  # noqa: E731
        await_equal("it hears the other", silences, [True])
        await_equal(
            "the clocks agree",
            lambda: [abs(v) < 1 for v in values(first, "etcdpp_peer_clock_difference_seconds")],
            [True],
        )
        second.process.send_signal(signal.SIGSTOP)
        await_equal("it does not hear a frozen member", silences, [False])
        await_equal("that one is silent", lambda: reasons(first), ["refused", "silent"])


def bad_renewals():
    with TlsMembers(CTL, SERVER, count=1, flags={"--peer-cert-allowed-cn": "member"}) as cluster:
        member, ca, other = cluster.all["m1"], cluster.ca, Authority(cluster.folder, "other")
        cluster.context.check_hostname, cluster.context.verify_mode = False, ssl.CERT_NONE
        for issuer, change, on_server, on_peer in (
            (ca, {"usage": "serverAuth"}, [], ["no_client_auth"]),
            (ca, {"usage": "clientAuth"}, ["no_server_auth"], ["no_server_auth"]),
            (ca, {"valid": (-2, -1)}, ["expired"], ["expired"]),
            (ca, {"valid": (1, 2), "hosts": ["a"]}, ["not_yet_valid", "wrong_name"], ["not_yet_valid", "wrong_name"]),
            (ca, {"subject": "/CN=stranger"}, [], ["not_allowed"]),
            (other, {}, [], ["unknown_authority"]),
            (ca, {}, [], []),
        ):
            cluster.install(issuer.issue("member", **{"hosts": LOOPBACK} | change))
            found = [labels for labels, _ in samples(member, "etcdpp_certificate_unsuitable", cluster.context)]
            check_equal(
                f"a certificate of {issuer.name} with {change}",
                sorted((labels["use"], labels["problem"]) for labels in found),
                [("peer", problem) for problem in on_peer] + [("server", problem) for problem in on_server],
            )


def self_signed():
    flags = {"--auto-tls": "true", "--peer-auto-tls": "true"}
    with TlsMembers(CTL, SERVER, count=1, flags=flags, own_files=False) as cluster:
        member = cluster.all["m1"]

        def plant(side, **certificate):
            made, folder = Authority(cluster.folder, side, **certificate), f"{member.directory}/fixtures/{side}"
            shutil.copy(made.key, f"{folder}/key.pem")
            path = join(f"{folder}/cert.pem", made.cert)
            return lambda: read(path) == read(made.cert)

        for subject, valid, stays in (
            ("/O=etcd", (-2, -1), [False, False]),
            ("/O=etcd", (1, 365), [False, False]),
            ("/O=etcd", (-1, 9), [True, False]),
            ("/CN=operator", (-2, -1), [True, True]),
        ):
            member.end(kill=True)
            kept = [plant(side, subject=subject, valid=valid) for side in ("client", "peer")]
            member = cluster.start("m1")
            check("it starts", member.await_ready(), member.log())
            check_equal(f"a start keeps the certificates of {subject} for {valid}", [one() for one in kept], stays)
        check_equal(
            "both renew themselves", len(samples(member, "etcdpp_certificate_self_renewing", cluster.context)), 2
        )
        plant("client", subject="/O=etcd", valid=(-2, -1))
        wait_until("a running member renews it", lambda: "renewed a self-signed" in member.log(), 120)
        problems = samples(member, "etcdpp_certificate_unsuitable", cluster.context)
        check_equal("the new one is in use", [labels["use"] for labels, _ in problems], ["peer"])


among_strangers()
waiting_for_a_majority()
bad_renewals()
self_signed()
end()
