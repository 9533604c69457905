#!/usr/bin/env python3
"""TLS on every kind of port, with each of its flags: who is served, who is refused, and what the log says about it.

usage: tls_ports.py <etcdppctl> <etcdppd>
"""

import json
import os
import socket
import ssl
import subprocess
import sys
import tempfile

from certificates import LOOPBACK, Authority, client_context, client_flags, ctl_flags, join, openssl, peer_flags
from frames import PREFACE, SETTINGS, frame, request_headers
from member import ENV, Member, check, check_equal, encoded, end, free_port, get, read, url_flags, wait_until
from tls_members import TlsMembers, is_served

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])


def running(work, flags, wait=True):
    """One member with https for clients and peers, unless `flags` say otherwise. Their values may name its {port}."""
    port, peer_port = free_port(), free_port()
    flags = {name: value.replace("{port}", str(port)) for name, value in flags.items()}
    flags = url_flags(port, peer_port) | {"--initial-cluster": f"m1=https://127.0.0.1:{peer_port}"} | flags
    return Member(CTL, SERVER, os.path.join(work, f"m{port}.etcd"), flags, port=port, peer_port=peer_port, wait=wait)


def ctl(endpoint, *arguments):
    done = subprocess.run([CTL, "--endpoints", endpoint, *arguments], capture_output=True, env=ENV, timeout=60)
    return done.returncode, (done.stdout + done.stderr).decode()


def connect(port, context):
    return context.wrap_socket(socket.create_connection(("127.0.0.1", port), timeout=60), server_hostname="localhost")


def is_logged(member, what, *words):
    def found():
        lines = [" ".join(map(str, json.loads(line).values())) for line in member.log().split("\n")[:-1]]
        return any(all(word in line for word in words) for line in lines)

    wait_until(f"{what}: the log has {words}", found, detail=member.log)


def every_listener(work, ca, own, alice):
    revoked, crl = ca.issue("revoked"), os.path.join(work, "revoked.der")
    ca.revocation_list(crl, revoked)
    http_port, metrics_port, path = free_port(), free_port(), os.path.join(work, "etcd.sock")
    flags = client_flags(own, ca) | peer_flags(own, ca) | {"--client-crl-file": crl, "--peer-crl-file": crl}
    flags |= {
        "--listen-client-urls": "https://127.0.0.1:{port},unixs://" + path,
        "--listen-client-http-urls": f"https://127.0.0.1:{http_port}",
        "--listen-metrics-urls": f"https://127.0.0.1:{metrics_port}",
    }
    refused = {
        "none": (None, "client didn't provide a certificate", "trusted-ca-file"),
        "expired": (ca.issue("expired", valid=(-9, -1)), "certificate has expired", '"CN=expired"'),
        "foreign": (Authority(work, "other").issue("foreign"), "unknown authority", "trusted-ca-file", '"CN=foreign"'),
        "revoked": (revoked, f"certificate serial {revoked.serial:x} revoked", "crl-file"),
        "only for servers": (ca.issue("server", usage="serverAuth"), "incompatible key usage", "clientAuth"),
    }
    with running(work, flags) as member:
        member.must_be_ready()
        is_logged(member, "the start", "serving client traffic securely")
        for endpoint in f"https://127.0.0.1:{member.port}", "unixs://" + path:
            check_equal(f"gRPC at {endpoint}", ctl(endpoint, *ctl_flags(ca, alice), "put", "a", "b"), (0, "OK\n"))
        ports = {"gRPC": member.port, "HTTP": http_port, "metrics": metrics_port, "peer": member.peer_port}
        for kind, port in ports.items():
            page = "/health" if kind == "metrics" else "/version"
            if kind != "gRPC":
                check(f"{kind}: a good certificate is served", is_served(port, client_context(ca, alice), page))
            side = f"rejected connection on {'peer' if kind == 'peer' else 'client'} endpoint"
            for what, (identity, *words) in refused.items():
                check(f"{kind}, {what}: refused", not is_served(port, client_context(ca, identity), page))
                is_logged(member, f"{kind}, {what}", side, f"127.0.0.1:{port}", *words)
            check(f"{kind}: no answer without TLS", not is_served(port, None, page))
            is_logged(member, f"{kind} without TLS", f"127.0.0.1:{port}", "does not look like a TLS handshake")

        elsewhere = client_context(ca, ca.issue("elsewhere", hosts=["10.9.8.7"]))
        served = [is_served(port, elsewhere, "/health") for port in (http_port, metrics_port)]
        served.append(is_served(member.peer_port, elsewhere))
        check_equal("the address counts for metrics and peers only", served, [True, False, False])
        is_logged(member, "another address", "valid for 10.9.8.7, not 127.0.0.1", "--peer-skip-client-san-verification")
        by_name = client_context(ca, ca.issue("by-name", hosts=["10.9.8.7", "localhost"]))
        check("a peer whose name resolves to its address", is_served(member.peer_port, by_name))

        check("a client that trusts another CA", not is_served(http_port, client_context(refused["foreign"][0], alice)))
        is_logged(member, "a client that trusts another CA", "the client refuses", "--cert-file", '"CN=member"')
        ca.revocation_list(crl, alice, form="PEM")
        check("a new revocation in PEM counts at once", not is_served(http_port, client_context(ca, alice)))

        page = get(metrics_port, client_context(ca, revoked), "/metrics")[1]
        for use, of in ("server", own), ("peer", own), ("client-ca", ca.identity), ("peer-ca", ca.identity):
            series = f'etcdpp_certificate_expiry_timestamp_seconds{{file="{of.cert}",use="{use}"}} '
            values = [float(line[len(series) :]) for line in page.splitlines() if line.startswith(series)]
            check_equal(f"the expiry for {use}", values, [of.not_after])


def one_port(work, ca, own, alice):
    both = "http://127.0.0.1:{port},https://127.0.0.1:{port}"
    flags = client_flags(own) | peer_flags(own) | {"--listen-client-urls": both, "--host-whitelist": "etcd.test"}
    with running(work, flags) as member:
        member.must_be_ready()
        for scheme in "http", "https":
            answer = ctl(f"{scheme}://127.0.0.1:{member.port}", *ctl_flags(ca), "put", "a", scheme)
            check_equal(f"gRPC over {scheme} on a port with both", answer, (0, "OK\n"))
        context = client_context(ca, protocols=["http/1.1"])
        status, body = get(member.port, context, "/v3/kv/range", {"key": encoded("a")})
        check("the gateway with TLS, whatever the host", status == 200 and encoded("https") in body, body)
        check_equal("--host-whitelist without TLS", get(member.port, None, "/version")[0], 421)
        with connect(member.port, client_context(ca, protocols=["http/1.1", "h2"])) as stream:
            check_equal("ALPN", stream.selected_alpn_protocol(), "h2")
            stream.sendall(PREFACE + SETTINGS + frame(1, 5, 1, request_headers("GET", "/version")))
            got = b""
            while b"etcdserver" not in got and (more := stream.recv(4096)):
                got += more
            check("a request over HTTP/2", b"etcdserver" in got, got)
            check("no ticket is issued", not stream.session.has_ticket)


def agreed(port, version, ciphers=None):
    context = client_context()
    context.minimum_version = context.maximum_version = version
    if ciphers:
        context.set_ciphers(ciphers)
    try:
        with connect(port, context) as stream:
            return stream.cipher()[0]
    except OSError:
        return None


def versions_and_suites(work, ca, own, alice):
    old, new = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
    files = client_flags(own) | peer_flags(own)
    suites = "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,TLS_ECDHE_ECDSA_WITH_RC4_128_SHA,TLS_AES_256_GCM_SHA384"
    with running(work, files | {"--cipher-suites": suites}) as member:
        for port in member.must_be_ready().port, member.peer_port:
            check_equal("the listed suite", agreed(port, old), "ECDHE-ECDSA-CHACHA20-POLY1305")
            check_equal("another suite", agreed(port, old, "ECDHE-ECDSA-AES128-GCM-SHA256"), None)
            check_equal("TLS 1.3 is not restricted", agreed(port, new), "TLS_AES_128_GCM_SHA256")
        is_logged(member, "RC4", "skipped cipher suites", "RC4")
        is_logged(member, "another suite", "no cipher suite", "--cipher-suites")
    for flag, value, served in (
        ("--tls-min-version", "TLS1.3", [False, True]),
        ("--tls-max-version", "TLS1.2", [True, False]),
    ):
        with running(work, files | {flag: value}) as member:
            port = member.must_be_ready().port
            check_equal(flag, [agreed(port, version) is not None for version in (old, new)], served)
            is_logged(member, flag, "unsupported versions", flag)


def allowed_names(work, ca, own, alice):
    flags = client_flags(own, ca) | peer_flags(own, ca) | {"--peer-skip-client-san-verification": "true"}
    flags |= {"--client-cert-allowed-hostname": "x.test,a.etcd.test", "--peer-cert-allowed-cn": "x,wild"}
    wild = client_context(ca, ca.issue("wild", hosts=["*.etcd.test"], subject="/CN=alice/CN=wild"))
    with running(work, flags) as member:
        for port, flag in (
            (member.must_be_ready().port, "--client-cert-allowed-hostname"),
            (member.peer_port, "--peer-cert-allowed-cn"),
        ):
            check_equal(flag, [is_served(port, wild), is_served(port, client_context(ca, alice))], [True, False])
            is_logged(member, flag, "client certificate authentication failed", flag)
    port, peer_port = free_port(), free_port()
    settings = {flag[2:]: value for flag, value in url_flags(port, peer_port).items()}
    files = {"cert-file": own.cert, "key-file": own.key, "trusted-ca-file": ca.cert}
    settings |= {"data-dir": os.path.join(work, "by-file.etcd"), "peer-transport-security": {"auto-tls": True}}
    settings["client-transport-security"] = files | {"allowed-cn": ["wild"]}
    with open(os.path.join(work, "etcd.yml"), "w") as file:
        json.dump(settings, file)
    with running(work, {"--config-file": file.name}) as member:
        member.must_be_ready()
        served = [is_served(port, wild), is_served(port, client_context(ca, alice))]
        check_equal("allowed-cn for clients in a file", served, [True, False])


def starts(work, ca, own, alice):
    good, missing = client_flags(own, ca) | peer_flags(own, ca), os.path.join(work, "missing.pem")
    locked = os.path.join(work, "locked.pem")
    openssl("pkey", "-in", own.key, "-aes128", "-passout", "pass:secret", "-out", locked)
    for flags, *words in (
        ({"--cert-file": missing}, "--cert-file", missing, "No such file"),
        ({"--peer-key-file": alice.key}, "--peer-key-file", "does not match"),
        ({"--key-file": ca.issue("rsa", key="RSA-1024").key}, "--key-file", "does not match"),
        ({"--key-file": locked}, "--key-file", "encrypted"),
        ({"--trusted-ca-file": own.key}, "--trusted-ca-file", "PRIVATE KEY"),
        ({"--peer-client-cert-file": alice.cert}, "--peer-client-key-file must both be present"),
        ({"--peer-cert-file": "", "--peer-key-file": ""}, "--peer-cert-file", "must be provided"),
        ({"--peer-cert-allowed-cn": "a", "--peer-cert-allowed-hostname": "b"}, "mutually exclusive"),
    ):
        with running(work, good | flags) as member:
            check(f"no start with {flags}", not member.ready and member.process.returncode == 1, member.log())
            is_logged(member, flags, *words)

    parameters, old = os.path.join(work, "parameters.pem"), ca.issue("old", valid=(-9, -1))
    openssl("ecparam", "-name", "prime256v1", "-out", parameters)
    one = join(os.path.join(work, "one.pem"), parameters, old.key, old.cert)
    plain = {"--listen-client-urls": "http://127.0.0.1:{port}", "--cert-file": missing}
    peer = {"--peer-cert-file": one, "--peer-key-file": one, "--peer-crl-file": missing}
    with running(work, good | plain | peer) as member:
        check("a start with what etcd starts with", member.ready, member.log())
        for words in "has expired", "which no listener needs", "until the revocation list can be read":
            is_logged(member, "the start", "warn", words)
        check("without its CRL, nobody is served", not is_served(member.peer_port, client_context(None, alice)))
        ca.revocation_list(missing, valid=(-9, -1))
        check("an outdated CRL that comes late", is_served(member.peer_port, client_context(None, alice)))


def cluster_with_own_client_certificates():
    with tempfile.TemporaryDirectory(prefix="etcdpp-tls-") as work:
        ca = Authority(work, "peers")
        dials = ca.issue("dials", usage="clientAuth", hosts=["localhost"])
        flags = peer_flags(ca.issue("listens", usage="serverAuth", hosts=LOOPBACK), ca)
        flags |= {"--peer-client-cert-file": dials.cert, "--peer-client-key-file": dials.key}
        with TlsMembers(
            CTL, SERVER, 1, flags | {"--snapshot-count": "5", "--snapshot-catchup-entries": "1"}
        ) as members:
            first, peer_port = members.all["m1"], free_port()
            for n in range(20):
                members.call(first, "/v3/kv/put", {"key": encoded(f"k{n}"), "value": encoded("v" * 100_000)})
            url = f"https://127.0.0.1:{peer_port}"
            members.call(first, "/v3/cluster/member/add", {"peerURLs": [url], "isLearner": True})
            joins = {"--initial-cluster-state": "existing"}
            foreign = members.start("m2", joins | {"--peer-trusted-ca-file": members.ca.cert}, peer_port)
            check("no joining with another CA", not foreign.await_ready())
            is_logged(foreign, "joining with another CA", "unknown authority", "--peer-trusted-ca-file")
            second = members.start("m2", joins)
            check("a member joins", second.await_ready(), second.log())
            found = members.call(second, "/v3/kv/range", {"key": encoded("k0"), "serializable": True})
            check_equal("it has got the data", found["kvs"][0]["value"], encoded("v" * 100_000))


def auto_tls_and_discovery():
    auto = {"--auto-tls": "true", "--peer-auto-tls": "true"}
    with TlsMembers(CTL, SERVER, 3, auto, own_files=False) as members:
        leader = members.all[members.leader_name()]
        made = read(os.path.join(leader.directory, "fixtures", "peer", "cert.pem"))
        leader.end(kill=True)
        wait_until("auto TLS: another member leads", members.leader_name, 60)
        again = members.start(os.path.basename(leader.directory)[:2])
        check("auto TLS: a restart", again.await_ready(), again.log())
        check_equal("it keeps its certificate", read(os.path.join(leader.directory, "fixtures/peer/cert.pem")), made)
        check("auto TLS: a put", "header" in members.call(again, "/v3/kv/put", {"key": encoded("a")}))
    with TlsMembers(CTL, SERVER, 1) as registry:
        first, size = registry.all["m1"], encoded("/_etcd/registry/t/_config/size")
        registry.call(first, "/v3/kv/put", {"key": size, "value": encoded("1")})
        flags = {
            "--discovery-token": "t",
            "--discovery-endpoints": f"127.0.0.1:{first.port}",
            "--initial-cluster": None,
        }
        flags |= {"--discovery-cacert": registry.ca.cert}
        flags |= {"--discovery-cert": registry.client.cert, "--discovery-key": registry.client.key}
        found = registry.start("found", flags, free_port())
        check("discovery over TLS", found.await_ready() and "found all members" in found.log(), found.log())


def main():
    with tempfile.TemporaryDirectory(prefix="etcdpp-tls-") as work:
        ca = Authority(work, "ca")
        own, alice = ca.issue("member", hosts=LOOPBACK), ca.issue("alice", usage="clientAuth")
        for part in every_listener, one_port, versions_and_suites, allowed_names, starts:
            part(work, ca, own, alice)
    cluster_with_own_client_certificates()
    auto_tls_and_discovery()
    end()


main()
