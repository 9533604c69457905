#!/usr/bin/env python3
"""Certificates get the verdict of a real etcd, on each kind of listener and when a member or etcdppctl dials.

usage: tls_verdicts.py <etcdppctl> <etcdppd>

Each case also names the verdict that both must have, so that a mistake in the set-up cannot make them agree.
"""

import contextlib
import os
import socket
import ssl
import subprocess
import sys
import tempfile
import threading

from certificates import (
    LOOPBACK,
    NO_KEY_IDENTIFIERS,
    Authority,
    Identity,
    client_context,
    client_flags,
    ctl_flags,
    join,
    openssl,
    peer_flags,
)
from etcd_tools import etcd_tools
from frames import PREFACE, SETTINGS
from member import ENV, Member, check_equal, end, free_port, url_flags, wait_until

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)


class Pki:
    """`cases` maps a name to a certificate, and to whether it is accepted by one who trusts `bundle`."""

    def __init__(self, work):
        self.work, self.cases = work, {}
        ca = self.ca = Authority(work, "ca")
        stranger = Authority(work, "stranger")
        trusted_middle = Authority(work, "trusted-middle", parent=stranger)
        middle = Authority(work, "middle", parent=ca)
        narrow = Authority(work, "narrow", parent=ca, extensions={"extendedKeyUsage": "emailProtection"})
        twins = [Authority(work, f"twin{n}", subject="/CN=twin", extensions=NO_KEY_IDENTIFIERS) for n in (1, 2)]
        weak = Authority(work, "weak", key="RSA-1024", digest="sha1")
        old = Authority(work, "old", valid=(-9, -1))

        self.own = self.add("plain", True, ca)
        pinned = self.add("trusted-leaf", True, stranger)
        self.add("below-trusted-intermediate", True, trusted_middle)
        self.add("with-its-intermediate", True, middle, chain=True)
        self.add("without-its-intermediate", False, middle)
        self.add("intermediate-of-other-usage", False, narrow, chain=True)
        self.add("rsa-1024", True, ca, key="RSA-1024")
        self.add("ed25519", True, ca, key="Ed25519")
        self.add("p-384", True, ca, key="P-384")
        self.add("root-with-sha1", True, weak)
        self.add("signed-with-sha1", False, weak, digest="sha1")
        self.add("no-digital-signature", True, ca, extensions={"keyUsage": "critical,keyEncipherment"})
        self.add("any-usage", True, ca, usage="anyExtendedKeyUsage")
        self.add("no-usage", True, ca, usage=None)
        self.add("other-usage", False, ca, usage="codeSigning")
        self.add("netscape-server", True, ca, extensions={"nsCertType": "server"})
        self.add("unknown-critical", False, ca, extensions={"1.2.3.4": "critical,ASN1:NULL"})
        for n, twin in enumerate(twins):
            self.add(f"of-twin{n}", True, twin, extensions=NO_KEY_IDENTIFIERS)
        self.add("subject-of-its-ca", True, twins[1], subject="/CN=twin", extensions=NO_KEY_IDENTIFIERS)
        self.add("expired", False, ca, valid=(-9, -1))
        self.add("not-yet-valid", False, ca, valid=(1, 9))
        self.add("of-expired-ca", False, old)
        self.add("foreign", False, stranger)
        trusted = [ca, trusted_middle, *twins, weak, old, pinned]
        self.bundle = join(self.path("bundle.pem"), *(each.cert for each in trusted))

    def path(self, name):
        return os.path.join(self.work, name)

    def add(self, name, accepted, issuer, chain=False, **how):
        identity = issuer.issue(name, hosts=LOOPBACK, **how)
        if chain:
            join(identity.cert, identity.cert, issuer.cert)
        self.cases[name] = (identity, accepted)
        return identity

    def flags(self):
        return client_flags(self.own, self.bundle) | peer_flags(self.own, self.bundle)


def running(program, pki, flags, others="", wait=True):
    port, peer_port = free_port(), free_port()
    usual = (
        url_flags(port, peer_port) | pki.flags() | {"--initial-cluster": f"m1=https://127.0.0.1:{peer_port}{others}"}
    )
    flags = {flag: value.replace("{port}", str(port)) for flag, value in flags.items()}
    return Member(CTL, program, pki.path(f"m{port}.etcd"), usual | flags, port=port, peer_port=peer_port, wait=wait)


def connect(place, context, **how):
    plain = socket.socket(socket.AF_UNIX if isinstance(place, str) else socket.AF_INET)
    plain.settimeout(60)
    plain.connect(place if isinstance(place, str) else ("127.0.0.1", place))
    return context.wrap_socket(plain, **how)


def is_served(place, identity, version=VERSIONS[1], grpc=False):
    """Whether the server sends anything after the handshake."""
    context = client_context(None, identity, ["h2"] if grpc else [])
    context.minimum_version = context.maximum_version = version
    with contextlib.suppress(OSError), connect(place, context) as stream:
        stream.sendall(PREFACE + SETTINGS if grpc else b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n")
        return stream.recv(1) != b""
    return False


def listeners(program, pki):
    revoked, crl = pki.ca.issue("revoked", hosts=LOOPBACK), pki.path("revoked.der")
    pki.ca.revocation_list(crl, revoked, valid=(-9, -1))  # outdated, and of one CA among many
    http, metrics, path = free_port(), free_port(), pki.path("client.sock")
    flags = {"--listen-client-urls": "https://127.0.0.1:{port},unixs://" + path}
    flags |= {"--listen-metrics-urls": f"https://127.0.0.1:{metrics}", "--client-crl-file": crl, "--peer-crl-file": crl}
    cases = pki.cases | {"revoked": (revoked, False), "missing": (None, False)}
    elsewhere = pki.ca.issue("elsewhere", hosts=["10.9.8.7"])
    with running(program, pki, flags) as member:
        places = {"client": member.must_be_ready().port, "socket": path, "metrics": metrics, "peer": member.peer_port}
        for kind, place in places.items():
            for name, (identity, accepted) in cases.items():
                yield f"{name} at the {kind} port", [is_served(place, identity, v) for v in VERSIONS], [accepted] * 2
            if kind != "socket":
                yield f"another address at the {kind} port", is_served(place, elsewhere), kind == "client"
    with running(program, pki, flags | {"--listen-client-http-urls": f"https://127.0.0.1:{http}"}) as member:
        for name, (identity, accepted) in cases.items():
            yield f"{name} at the port for gRPC", is_served(member.must_be_ready().port, identity, grpc=True), accepted
            yield f"{name} at the port for HTTP", is_served(http, identity), accepted


def names(program, pki):
    flags = {"--client-cert-allowed-hostname": "ab.etcd.test,m1.etcd", "--peer-cert-allowed-cn": "last"}
    with running(program, pki, flags) as member:
        for name, how, accepted in (
            ("exact", {"hosts": ["AB.etcd.test"]}, True),
            ("wildcard", {"hosts": ["*.etcd.test"]}, True),
            ("short-wildcard", {"hosts": ["*.etcd"]}, True),
            ("partial-wildcard", {"hosts": ["a*.etcd.test"]}, False),
            ("wildcard-of-two-labels", {"hosts": ["*.test"]}, False),
            ("only-as-cn", {"subject": "/CN=ab.etcd.test"}, False),
        ):
            yield f"host name: {name}", is_served(member.must_be_ready().port, pki.ca.issue(name, **how)), accepted
        for subject, accepted in (("/CN=first/CN=last", True), ("/CN=last/CN=first", False)):
            yield subject, is_served(member.peer_port, pki.ca.issue("two", subject=subject)), accepted
    with running(program, pki, dict.fromkeys(flags, "")) as member:
        nameless = pki.ca.issue("nameless", subject="/O=etcd")
        yield "an empty host name", is_served(member.must_be_ready().port, pki.own), False
        yield "an empty common name", [is_served(member.peer_port, one) for one in (pki.own, nameless)], [False, True]


def has_started(member):
    """etcd says that it is ready before it reads the files of the client port."""

    def serves():
        return "serving client traffic" in member.log()

    wait_until("it serves or ends", lambda: serves() or member.process.poll() is not None, 60, member.log)
    return serves()


def starts(program, pki):
    own, locked, parameters = pki.own, pki.path("locked.pem"), pki.path("parameters.pem")
    openssl("pkey", "-in", own.key, "-aes128", "-passout", "pass:secret", "-out", locked)
    openssl("ecparam", "-name", "prime256v1", "-out", parameters)
    one, missing = join(pki.path("one.pem"), parameters, own.key, own.cert), pki.path("missing")
    lenient = client_flags(pki.cases["expired"][0]) | peer_flags(Identity(one, one, 0, 0))
    for name, flags, accepted in (
        ("an encrypted key", {"--key-file": locked}, False),
        ("an RSA key beside an EC certificate", {"--key-file": pki.cases["rsa-1024"][0].key}, False),
        ("a missing certificate", {"--peer-cert-file": missing}, False),
        ("an expired certificate, one file for all, a missing CRL", lenient | {"--peer-crl-file": missing}, True),
        (
            "a missing file for no URL",
            {"--listen-client-urls": "http://127.0.0.1:{port}", "--cert-file": missing},
            True,
        ),
    ):
        with running(program, pki, flags) as member:
            yield f"a start with {name}", has_started(member), accepted


def handshakes(program, pki):
    live = Identity(join(pki.path("live.pem"), pki.own.cert), join(pki.path("live.key"), pki.own.key), 0, 0)
    ends = ("ECDSA_WITH_CHACHA20_POLY1305", "ECDSA_WITH_RC4_128_SHA", "RSA_WITH_AES_128_GCM_SHA256")
    suites = {"--cipher-suites": ",".join(f"TLS_ECDHE_{suite}" for suite in ends)}
    with running(program, pki, peer_flags(live) | suites) as member:
        port, context = member.must_be_ready().peer_port, client_context(None, pki.own)
        with connect(port, context) as stream:
            yield "--cipher-suites does not restrict TLS 1.3", "CHACHA" in stream.cipher()[0], False
            before = stream.getpeercert(binary_form=True)
        renewed = pki.cases["no-usage"][0]
        join(live.cert, renewed.cert)
        join(live.key, renewed.key)
        context.maximum_version = VERSIONS[0]
        with connect(port, context) as stream:
            yield "the short name of a suite", stream.cipher()[0], "ECDHE-ECDSA-CHACHA20-POLY1305"
            yield "new files at the next handshake", stream.getpeercert(binary_form=True) != before, True


class Witness:
    """A server that presents a certificate, and notes whether its first client goes on after the handshake."""

    def __init__(self, identity):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.set_ciphers("DEFAULT:@SECLEVEL=0")
        self.context.load_cert_chain(identity.cert, identity.key)
        self.context.set_alpn_protocols(["http/1.1", "h2"])
        self.listener = socket.create_server(("127.0.0.1", free_port()))
        self.url, self.accepted = f"https://localhost:{self.listener.getsockname()[1]}", None
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with self.listener, self.listener.accept()[0] as plain:
            try:
                self.accepted = self.context.wrap_socket(plain, server_side=True).recv(1) != b""
            except OSError:
                self.accepted = False

    def verdict(self):
        wait_until("a client comes", lambda: self.accepted is not None, 60)
        return self.accepted


def servers(pki):
    return pki.cases | {
        "host only as CN": (pki.ca.issue("cn", subject="/CN=localhost"), False),
        "address for a name": (pki.ca.issue("address", hosts=["127.0.0.1"]), False),
        "only for clients": (pki.ca.issue("client", hosts=LOOPBACK, usage="clientAuth"), False),
    }


def dialling(program, pki):
    cases = servers(pki)
    witnesses = {name: Witness(identity) for name, (identity, _) in cases.items()}
    others = "".join(f",w{n}={witness.url}" for n, witness in enumerate(witnesses.values()))
    with running(program, pki, {}, others, wait=False):
        for name, witness in witnesses.items():
            yield f"dialling {name}", witness.verdict(), cases[name][1]


def command_line(program, pki):
    for name, (identity, accepted) in servers(pki).items():
        witness = Witness(identity)
        command = [program, "--endpoints", witness.url, *ctl_flags(pki.bundle), "--dial-timeout", "60s", "get", "a"]
        with subprocess.Popen(command, env=ENV, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            verdict = witness.verdict()
            process.kill()
        yield f"a client of {name}", verdict, accepted


def main():
    tools = etcd_tools()
    if not tools:
        print("SKIPPED: the comparison with etcd, because it cannot be built without Go")
    with tempfile.TemporaryDirectory(prefix="etcdpp-tls-") as work:
        pki = Pki(work)
        for part in listeners, names, starts, handshakes, dialling, command_line:
            ours, theirs = (CTL, "etcdctl") if part is command_line else (SERVER, "etcd")
            for program in [ours, os.path.join(tools, theirs)] if tools else [ours]:
                for what, got, wanted in part(program, pki):
                    check_equal(f"{os.path.basename(program)}: {what}", got, wanted)
    end()


main()
