#!/usr/bin/env python3
"""The same odd requests go to a real etcd and to etcdppd, over HTTP/1.1 and HTTP/2, with and without TLS. The verdicts agree,
or docs/COMPATIBILITY.md names the difference. Calls through the subcommands get the verdicts of the member.

usage: request_forms.py <etcdppctl> <etcdppd> [--seed N] [--mixtures N] [--tls-share X]

Each variation of support/odd_requests.py is sent alone. Then the seed mixes up to five of them.
--tls-share is the share of the requests that are also sent with TLS.
"""

import collections
import os
from random import Random

import member
from certificates import Authority, client_flags
from member import check, check_equal, free_port, read, read_options
from odd_requests import CALL, HTTP1, KEY, KINDS, UNREAD, VALUE, VARIATIONS, WEB2, Request
from proxies import Site
from wire import REFUSED, ask_http1, ask_http2, connect

MANUAL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs", "COMPATIBILITY.md")


def start(site, name, program, identity):
    """The ports without and with TLS."""
    plain, secure = free_port(), free_port()
    flags = {"--listen-client-urls": f"http://127.0.0.1:{plain},https://127.0.0.1:{secure}"} | client_flags(identity)
    site.member(name, flags, program, port=plain)
    check_equal(f"{name} stores the key", site.ctl(f"127.0.0.1:{plain}", "put", KEY, VALUE), "OK\n")
    return plain, secure


def mixture(random, harmless):
    """Variations that are answered alone, and sometimes any other."""
    kind = random.choice(KINDS)
    chosen = random.sample(harmless[kind], random.randint(2, 5))
    if random.random() < 0.3:
        chosen[-1] = random.choice([v for v in VARIATIONS if kind in v.kinds])
    return kind, list({variation.subject: variation for variation in chosen}.values())


def compare(kind, variations, random, ports, counts, tls_share):
    """Returns whether etcdpp has given the ordinary answer."""
    request = Request(kind, random)
    # Later variations of the table build on earlier ones.
    for variation in sorted(variations, key=VARIATIONS.index):
        variation.apply(request)
    data = request.http1() if kind in HTTP1 else request.http2()

    def ask(port, tls):
        with connect(port, tls, "http/1.1" if kind in HTTP1 else "h2") as link:
            try:
                if kind in HTTP1:
                    return ask_http1(link, data, request.method, request.expected)
                return ask_http2(link, data, kind == CALL, request.expected)
            except TimeoutError:
                return "silence"

    what = f"{kind}, {[v.subject for v in variations]}: {data[:400]!r}"
    # Handshakes take most of the time, so a short run has TLS for only some of the requests.
    with_tls = [False, True] if random.random() < tls_share else [False]
    ours = [ask(ports["etcdpp"][tls], tls) for tls in with_tls]
    if kind in WEB2:  # without TLS, etcd serves nothing but gRPC over HTTP/2
        theirs = [ask(ports["etcd"][True], True)] * len(with_tls)
    else:
        theirs = [ask(ports["etcd"][tls], tls) for tls in with_tls]
    for tls, our, their in zip(with_tls, ours, theirs, strict=True):
        laxer = their in (REFUSED, "500") and any(v.laxer for v in variations)
        stricter = our in (REFUSED, "404") and any(
            v.stricter and (v.stricter != UNREAD or "answer" not in their) for v in variations
        )
        outcome = "both refuse" if our == their == REFUSED else "same answer" if our == their else "named difference"
        counts[outcome] += check(
            f"{what}, TLS {tls}", our == their or laxer or stricter, f"etcd: {their}; etcdpp: {our}"
        )
    if len(variations) == 1 and len(theirs) == 2 and kind == CALL and ours != theirs and variations[0].laxer:
        check(f"{what}: one port of etcd accepts it", "answered" in theirs, theirs)
    if kind == CALL:
        for subcommand in ("gateway", "grpc-proxy"):
            check_equal(f"{what} through {subcommand}", ask(ports[subcommand], False), ours[0])
    return "answer" in ours[0]


def main():
    options = read_options(seed=1, mixtures=100, tls_share=0.2)
    manual = read(MANUAL)
    for words in {words for v in VARIATIONS for words in (v.laxer, v.stricter)}:
        check(f"the manual says: {words}", words in manual)
    with Site(options.server) as site:
        identity = Authority(site.folder, "ca").issue("member", hosts=["127.0.0.1", "localhost"])
        ports = {
            "etcd": start(site, "theirs", f"{site.tools}/etcd", identity),
            "etcdpp": start(site, "ours", None, identity),
        }
        for subcommand in ("gateway", "grpc-proxy"):
            ports[subcommand] = site.proxy(subcommand, "--endpoints", f"127.0.0.1:{ports['etcdpp'][0]}").port
        random, counts = Random(options.seed), collections.Counter()
        harmless = {
            kind: [
                v
                for v in VARIATIONS
                if kind in v.kinds and compare(kind, [v], random, ports, counts, options.tls_share)
            ]
            for kind in KINDS
        }
        for _ in range(options.mixtures):
            compare(*mixture(random, harmless), random, ports, counts, options.tls_share)
    print(f"seed {options.seed}: {dict(counts)}")
    check(
        "many requests are answered, and many refused", min(counts["same answer"], counts["both refuse"]) > 100, counts
    )
    member.end()


main()
