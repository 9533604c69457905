#!/usr/bin/env python3
"""--grpc-gateway-cert-auth: the certificate of a JSON client names its user, and without the flag it is refused.

usage: json_certificates.py <etcdppctl> <etcdppd>
"""

import json
import os
import sys
import tempfile
from contextlib import ExitStack

from certificates import client_context
from logged_in import QUICK_LOGINS, Users
from member import Member, check, check_equal, encoded, end, get, read, wait_until
from tls_members import TlsMembers
from web_socket import WebSocket

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
FLAG = "--grpc-gateway-cert-auth"
DENIED, NOBODY = "etcdserver: permission denied", "etcdserver: user name is empty"
FRIEND, STRANGER = "https://friend.test:8443", "https://stranger.test"
OWN, FOREIGN = {"key": encoded("ann/k")}, {"key": encoded("other")}


class Client:
    def __init__(self, members, subject):
        self.member = members.all["m1"]
        self.context = client_context(members.ca, members.ca.issue(subject.replace("/", ""), subject=subject))

    def call(self, path, request, **headers):
        """Like curl and most libraries, it sends Accept, by which etcd knows a call of its gateway."""
        return json.loads(get(self.member.port, self.context, path, request, {"Accept": "*/*"} | headers)[1])

    def error(self, path, request, **headers):
        return self.call(path, request, **headers).get("message")

    def watch(self, request, *headers):
        """Why the watcher is refused."""
        with ExitStack() as sockets:
            socket = WebSocket(sockets, self.member.port, "/v3/watch", *headers, context=self.context)
            return socket.send({"create_request": request}).answer()["result"].get("cancel_reason", "")


def restart(members, flags):
    members.stop("m1")
    return members.start("m1", flags).must_be_ready()


def turn_auth_on(members):
    member, users = members.all["m1"], Users(members.context)
    users.must(member, "auth/role/add", {"name": "own"})
    users.grant(member, "own", "READWRITE", "ann/", "ann0")
    users.add(member, "ann", "own")
    users.add(member, "root", "root")
    users.must(member, "auth/enable", {})
    return users.log_in(member, "root", users.passwords["root"])


def users_and_tokens(members, ann, token):
    for prefix in ("/v3", "/v3beta"):
        check_equal("the certificate has the rights of its user", ann.error(prefix + "/kv/put", OWN), None)
        check_equal("and no others", ann.error(prefix + "/kv/range", FOREIGN), DENIED)
    check_equal("it is not root", ann.error("/v3/auth/user/list", {}), DENIED)
    check_equal("root is", Client(members, "/CN=root").error("/v3/auth/user/list", {}), None)
    check_equal("a name without a user", Client(members, "/CN=eve").error("/v3/kv/put", OWN), DENIED)
    check_equal("no name", Client(members, "/O=shop").error("/v3/kv/put", OWN), NOBODY)
    check_equal("a token goes first", ann.error("/v3/kv/put", FOREIGN, Authorization=token), None)
    check_equal("also a bad one", ann.error("/v3/kv/put", OWN, Authorization="x.1"), "etcdserver: invalid auth token")
    check_equal("a WebSocket", ann.watch(OWN), "")
    check("its rights", DENIED in ann.watch(FOREIGN))
    check_equal("its token", ann.watch(FOREIGN, f"Cookie: token={token}"), "")


def page(ann, origin, error):
    for prefix in ("/v3", "/v3beta"):
        check_equal(f"a page of {origin}", ann.error(prefix + "/kv/put", OWN, Origin=origin), error)


def pages_by_default(ann, token):
    for origin in (STRANGER, "null"):
        page(ann, origin, NOBODY)
        check(f"a WebSocket of {origin}", NOBODY in ann.watch(OWN, f"Origin: {origin}"))
    check_equal("any page may use a token", ann.error("/v3/kv/put", OWN, Origin=STRANGER, Authorization=token), None)
    check_equal("a library names the member as its origin", ann.watch(OWN, "Origin: https://localhost"), "")


def named_pages(members, ann):
    restart(members, {"--cors": FRIEND})
    page(ann, FRIEND, None)
    page(ann, STRANGER, NOBODY)
    check_equal("a WebSocket of a named page", ann.watch(OWN, f"Origin: {FRIEND}"), "")


def locks(ann):
    lease = ann.call("/v3/lease/grant", {"TTL": 600})["ID"]
    held = ann.call("/v3/lock/lock", {"name": encoded("ann/lock"), "lease": lease})
    check("a lease is renewed", "result" in ann.call("/v3/lease/keepalive", {"ID": lease}))
    check_equal("a lock", ann.error("/v3/lock/unlock", {"key": held["key"]}), None)
    won = ann.call("/v3/election/campaign", {"name": encoded("ann/post"), "lease": lease})
    check_equal("an election", ann.error("/v3/election/resign", {"leader": won["leader"]}), None)
    for path in ("/v3/lock/lock", "/v3/election/campaign"):
        check_equal(f"{path} of another user", ann.error(path, {"name": encoded("other"), "lease": lease}), DENIED)


def audit_log(path):
    wait_until("the lines are written", lambda: "/Resign" in read(path), 60)
    lines = [json.loads(line) for line in read(path).splitlines(keepends=True) if line.endswith("\n")]
    found = [(line["user"], line["cn"]) for line in lines if line["keys"] == [{"op": "put", "key": "other"}]]
    check_equal("the audit log has the user of the token", found, [("root", "ann")])
    found = [(line["user"], line["cn"]) for line in lines if line["method"].endswith("/Unlock")]
    check_equal("or that of the certificate", found, [("ann", "ann")])


def without_the_flag(members, ann):
    member = restart(members, {FLAG: None})
    status, text = get(member.port, ann.context, "/v3/kv/put", OWN)
    check("by default, the certificate is refused", status == 400 and text.startswith("CommonName of client"), text)
    check("also on the older path", "header" not in get(member.port, ann.context, "/v3beta/kv/put", OWN)[1])


def main():
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "audit.log")
        flags = {FLAG: "true", "--audit-log": path}
        with TlsMembers(CTL, SERVER, 1, QUICK_LOGINS | flags) as members:
            token, ann = turn_auth_on(members), Client(members, "/CN=ann")
            users_and_tokens(members, ann, token)
            pages_by_default(ann, token)
            locks(ann)
            audit_log(path)
            named_pages(members, ann)
            without_the_flag(members, ann)
        member = Member(CTL, SERVER, os.path.join(folder, "none.etcd"), {FLAG: "true"})
        check(
            "the flag alone is refused", not member.ready and "needs --client-cert-auth" in member.log(), member.log()
        )
        member.end(kill=True)
    end()


main()
