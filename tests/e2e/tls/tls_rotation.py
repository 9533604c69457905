#!/usr/bin/env python3
"""The certificates and the CA of three members are replaced under 100 watches and a stream of writes. Nothing may break,
and in the end the old CA opens no connection.

usage: tls_rotation.py <etcdppctl> <etcdppd>
"""

import os
import select
import socket
import sys
import threading
import time

from certificates import LOOPBACK, Authority, client_context, join, replace
from member import check, check_equal, encoded, end, read, wait_until
from members import metric
from over_tls import use_tls
from raw_calls import fields, first, part
from sides.slow_readers import SlowCall
from tls_members import TlsMembers, is_served

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WATCHES = 100
EXPIRY = "etcdpp_certificate_expiry_timestamp_seconds"


class Watch(SlowCall):
    """A watch of gRPC, which collects the revisions of its events."""

    def __init__(self, port):
        self.unparsed, self.responses, self.revisions = b"", 0, []
        super().__init__(port, b"/etcdserverpb.Watch/Watch", part(1, part(1, b"key")), wide=True, goes_on=True)

    def on_data(self, data):
        self.unparsed += data
        while len(self.unparsed) >= (size := 5 + int.from_bytes(self.unparsed[1:5], "big")):
            self.responses += 1
            self.revisions += [first(first(event, 2), 3) for at, event in fields(self.unparsed[5:size]) if at == 11]
            self.unparsed = self.unparsed[size:]

    def has(self, condition):
        while not self.ended and select.select([self.socket], [], [], 0)[0]:
            self.read(1 << 20)
        return self.ended or condition(self)


class Writer(threading.Thread):
    """Puts at each member in turn, over a new connection each time, with the context that `members` has then."""

    def __init__(self, members):
        super().__init__(daemon=True)
        self.members, self.revisions, self.problems, self.over = members, [], [], False
        self.start()

    def run(self):
        while not self.over:
            for member in self.members.all.values():
                try:
                    answer = self.members.call(member, "/v3/kv/put", {"key": encoded("key")})
                    self.revisions.append(int(answer["header"]["revision"]))
                except (OSError, KeyError) as problem:
                    self.problems.append(repr(problem))
            time.sleep(0.02)

    def goes_on(self, what):
        goal = len(self.revisions) + 6
        wait_until(f"writes {what}", lambda: len(self.revisions) >= goal, 60, lambda: self.problems[:3])


def presented_serial(port, context):
    connection = socket.socket()
    connection.connect(("127.0.0.1", port))
    with context.wrap_socket(connection, server_hostname="localhost") as stream:
        return int(stream.getpeercert()["serialNumber"], 16)


def rotate(members, writer, new_ca):
    old_ca, old_client = members.ca, members.client
    own, client = new_ca.issue("new-member", hosts=LOOPBACK, valid=(-1, 700)), new_ca.issue("new-client")
    both = join(os.path.join(members.folder, "both.pem"), old_ca.cert, new_ca.cert)
    with_old, with_new = client_context(both, old_client), client_context(both, client)
    ports = [port for member in members.all.values() for port in (member.port, member.peer_port)]

    def served(context):
        return {is_served(port, context) for port in ports}

    members.context = with_old
    writer.goes_on("at first")
    check_equal("at first, the new CA is refused", served(with_new), {False})
    join(members.bundle, both)
    check_equal("both CAs are trusted at once", served(with_new) | served(with_old), {True})
    members.context = with_new
    join(members.files.key, own.key)
    writer.goes_on("while the key is new and the certificate is not")
    join(members.files.cert, own.cert)
    check_equal(
        "the new certificate is presented at once", {presented_serial(p, with_new) for p in ports}, {own.serial}
    )
    writer.goes_on("with the new certificate")
    join(members.bundle, new_ca.cert)
    check_equal("the old CA opens no connection", served(with_old), {False})

    replace(members.bundle, read(both).encode()[:-100])
    os.remove(members.files.cert)
    writer.goes_on("while files are broken")
    check_equal("the last good files stay in force", (served(with_new), served(with_old)), ({True}, {False}))
    for name, member in members.all.items():
        complaints = [line for line in member.log().splitlines() if "last good content stays in force" in line]
        for flag in "--key-file", "--cert-file", "--peer-cert-file", "--trusted-ca-file", "--peer-trusted-ca-file":
            check_equal(f"{name} tells once about {flag}", sum(f'"error":"{flag} ' in line for line in complaints), 1)
        for file, use in (members.files.cert, "server"), (members.bundle, "peer-ca"):
            series = f'etcdpp_tls_file_unusable{{file="{file}",use="{use}"}}'
            check_equal(
                f"{name} has a metric for the unusable file of {use}", metric(member, series, members.context), 1
            )
        series = f'{EXPIRY}{{file="{members.files.cert}",use="server"}}'
        check_equal(f"{name} tells the new expiry", metric(member, series, members.context), own.not_after)
    members.install(own)
    join(members.bundle, new_ca.cert)
    writer.goes_on("in the end")


def main():
    with TlsMembers(CTL, SERVER, flags={"--election-timeout": "2000"}) as members:
        running = list(members.all.values())
        term = members.status_of(running[0])["raftTerm"]
        connect = socket.create_connection
        for member in running:
            use_tls(member.port, client_context(members.ca, members.client))
        watches = [Watch(running[i % 3].port) for i in range(WATCHES)]
        socket.create_connection = connect
        wait_until("the watches are created", lambda: all(w.has(lambda w: w.responses) for w in watches), 60)

        writer = Writer(members)
        rotate(members, writer, Authority(members.folder, "new-ca"))
        writer.over = True
        writer.join()
        check_equal("no write has failed", writer.problems, [])
        count = len(writer.revisions)
        wait_until("all events come", lambda: all(w.has(lambda w: len(w.revisions) >= count) for w in watches), 60)
        check_equal("each watch has each write", sum(w.revisions == writer.revisions for w in watches), WATCHES)
        check_equal("there was no election", {members.status_of(member)["raftTerm"] for member in running}, {term})

        name = next(name for name in members.all if name != members.leader_name())
        members.stop(name)
        again = members.start(name)
        check("the others accept a restarted member with the new files", again.await_ready(), again.log())
    end()


main()
