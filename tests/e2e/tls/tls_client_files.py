#!/usr/bin/env python3
"""etcdppctl takes the files of keys and certificates that etcdctl takes, and presents renewed ones when it reconnects.

usage: tls_client_files.py <etcdppctl> <etcdppd>
"""

import os
import subprocess
import sys
from pathlib import Path

from certificates import Authority, Identity, ctl_flags, join, openssl, replace
from member import ENV, check, check_equal, end, read, wait_until
from tls_members import TlsMembers

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])


def command(members, flags, *words):
    endpoint = f"https://127.0.0.1:{members.all['m1'].port}"
    return [CTL, "--endpoints", endpoint, "--command-timeout=60s", "--dial-timeout=60s", *flags, *words]


def works(what, members, flags, words=("put", "a", "b"), stdin=""):
    line = command(members, flags, *words)
    done = subprocess.run(line, input=stdin, capture_output=True, text=True, env=ENV, timeout=120, check=False)
    check(what, done.returncode == 0, done.stdout + done.stderr)


def restart(members, flags=(), meanwhile=lambda: None):
    members.stop("m1", kill=True)
    meanwhile()
    new = members.start("m1", flags)
    check("the member starts again", new.await_ready(), new.log())


def kinds_of_keys(members):
    ca = members.ca
    identities = {kind: ca.issue(kind, key=kind) for kind in ("P-384", "P-521", "Ed25519", "RSA-1024")}
    small = Authority(members.folder, "small", parent=ca, key="RSA-1024")
    below = identities["an intermediate with RSA-1024"] = small.issue("below")
    join(below.cert, below.cert, small.cert)
    for version in "TLS1.2", "TLS1.3":
        restart(members, {"--tls-max-version": version})
        for kind, identity in identities.items():
            # With TLS 1.2, a member takes only keys on the curves that a client offers, and gRPC offers only P-256.
            if version == "TLS1.3" or not kind.startswith("P-"):
                works(f"{kind} with {version}", members, ctl_flags(ca, identity))


def forms_of_files(members):
    ca, client, path = members.ca, members.client, os.path.join(members.folder, "odd.pem")
    openssl("ec", "-in", client.key, "-out", path)
    cert, key, sec1 = read(client.cert), read(client.key), read(path)
    for what, text in {
        "the key before the certificate": key + cert,
        "SEC 1 under the label of PKCS #8": cert + sec1.replace(" EC ", " "),
        "PKCS #8 under the label of RSA": cert + key.replace("PRIVATE", "RSA PRIVATE"),
        "a label that OpenSSL does not know": cert + key.replace("PRIVATE", "ECDSA PRIVATE"),
        "comments and CRLF": f"subject=client\n{cert}\nits key:\n{key}".replace("\n", "\r\n"),
    }.items():
        works(what, members, ctl_flags(ca, Identity(replace(path, text.encode()), path, 0, 0)))


def pipes(members):
    authority = read(members.ca.cert)
    # This command opens several clients.
    for words in ("get", "a"), ("endpoint", "status", "--cluster"):
        works(
            f"{words[0]} with --cacert from a pipe", members, ctl_flags("/dev/stdin", members.client), words, authority
        )


def renewal(members):
    ca, own, events = members.ca, members.ca.issue("watcher"), Path(members.folder, "events")

    def sees(count, what):
        members.call(members.all["m1"], "/v3/kv/put", {"key": "a2V5"})
        wait_until(what, lambda: read(events).count("PUT\n") == count, 60, lambda: read(events))

    def renew():
        new = ca.issue("renewed")
        join(own.key, new.key)
        join(own.cert, new.cert)

    with open(events, "w") as file:
        line = command(members, ctl_flags(ca, own), "watch", "key", "--rev=1")
        watcher = subprocess.Popen(line, stdout=file, stderr=file, env=ENV)
    try:
        sees(1, "the watch begins")
        replace(own.key, b"")
        restart(members)
        sees(2, "the last good key serves while its file is empty")
        check_equal("warnings of the empty file", read(events).count("has become unusable"), 1)
        revoked = ca.revocation_list(os.path.join(members.folder, "revoked"), own)
        restart(members, {"--client-crl-file": revoked}, meanwhile=renew)
        sees(3, "the watch goes on with the renewed certificate")
    finally:
        watcher.kill()
        watcher.wait()


def main():
    with TlsMembers(CTL, SERVER, 1) as members:
        for part in kinds_of_keys, forms_of_files, pipes, renewal:
            part(members)
    end()


main()
