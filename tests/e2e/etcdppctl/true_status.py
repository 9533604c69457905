#!/usr/bin/env python3
"""What `status` and `top` say of clusters in trouble is true, and the commands that they print run.

usage: true_status.py <etcdppctl> <etcdppd>
"""

import http.server
import itertools
import os
import sys
import tempfile
import threading

from certificates import LOOPBACK, Authority, peer_flags
from member import Member, check, check_equal, end, free_port, wait_until
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
# A member that is down costs this time. It is used only where no check needs an answer within it.
IMPATIENT = "--command-timeout=1s"


def ids_of(members, *flags, endpoints=None):
    return [problem["id"] for problem in members.report(*flags, endpoints=endpoints)["problems"]]


def begins_with(identifier):
    return lambda problems: problems and problems[0]["id"] == identifier


def stranger_at(port, asked):
    """A web server that agrees to everything with an empty object, but forbids the streams and messages of raft."""

    class Stranger(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            forbidden = self.path.startswith("/raft")
            self.send_response(403 if forbidden else 200)
            self.end_headers()
            self.wfile.write(b"removed member" if forbidden else b"{}")
            asked.append(self.path)

        do_POST = do_GET

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Stranger)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def stranger_ends_nobody(members):
    members.all["m3"].end()
    asked = []
    stranger = stranger_at(members.all["m3"].peer_port, asked)
    wait_until("the stranger is asked for hashes", lambda: asked.count("/members/hashkv") >= 3, seconds=60)
    check("and for streams", any(path.startswith("/raft/stream") for path in asked), asked)
    for name in ("m1", "m2"):
        check_equal(f"{name} goes on", members.all[name].ctl("put", "a", "b"), (0, "OK\n"))
    stranger.shutdown()
    stranger.server_close()


def without_majority(members):
    members.all["m2"].end(kill=True)

    def says(*arguments):
        code, out, err = members.run(CTL, *arguments)
        check(f"{arguments[0]} shows no bare timeout", "deadline" not in out + err, out + err)
        return code, out

    def shows_endpoints(code, out):
        states = (code, out.count("it waits for a quorum"), out.count("does not answer: no process listens"))
        return states == (1, 1, 2) and "etcdppctl recover --help" in out

    wait_until(
        "the survivor has no leader", lambda: "leader" not in members.all["m1"].call("/v3/maintenance/status", {})
    )
    wait_until("status counts", lambda: "1 of 3 voting members answer" in says("status", IMPATIENT)[1])
    members.all["m1"].end(kill=True)
    waiting = members.restart("m1")
    wait_until("the survivor starts", lambda: "now serving peer/client/metrics" in waiting.log(), seconds=60)
    wait_until("status finds the stopped members", lambda: ids_of(members, IMPATIENT).count("member-stopped") == 2, 60)
    for command in (("status", IMPATIENT), ("top", "--interval=200ms")):
        wait_until(f"{command[0]} shows each endpoint", lambda command=command: shows_endpoints(*says(*command)), 60)
    check_equal("the way out can be pasted", members.paste("etcdppctl recover --help")[0], 0)


def room_with_a_learner(members):
    _, port, flags = members.add_learner("m2")
    learner = members.start("m2", flags, port)
    learner.await_ready()
    voter = members.all["m1"]
    wait_until("the cluster is full", lambda: voter.ctl("put", "big", stdin=b"x" * 400_000)[0] != 0, seconds=60)
    endpoints = [f"127.0.0.1:{member.port}" for member in (learner, voter)]
    wait_until("the alarm is raised", lambda: "NOSPACE" in voter.ctl("alarm", "list")[1])
    told = members.await_report("status names the history", begins_with("quota-history"), endpoints=endpoints)
    check_equal("the programs", [member.get("program") for member in told["members"]], ["etcdpp", "etcdpp"])
    code, said = members.paste(" && ".join(told["problems"][0]["commands"]))
    check("the printed command makes room", code == 0 and "m2 is a learner" in said and "is cleared" in said, said)
    check_equal("writes are accepted", voter.ctl("put", "a", "b"), (0, "OK\n"))
    wait_until("only the promotion is left", lambda: len(members.report()["problems"]) == 1, detail=members.report)
    wait_until("it is offered", lambda: "promote" in str(members.report()["problems"]), detail=members.report)
    told = members.await_report("also at the learner's endpoint", begins_with("learner-ready"), endpoints=endpoints)
    code, said = members.paste(told["problems"][0]["commands"][0])
    check("the printed promotion passes over the learner's endpoint", code == 0, said)


def wrong_address(members):
    """Nothing listens where m3 sends its clients, but the leader hears it."""
    members.all["m3"].end()
    members.restart("m3", {"--advertise-client-urls": f"http://127.0.0.1:{free_port()}"}).await_ready()
    others = members.endpoints[:2]
    wait_until("m3 is out of reach", lambda: ids_of(members, endpoints=others) == ["member-out-of-reach"], 60)
    code, _, err = members.run(CTL, "member", "replace", "m3", endpoints=others)
    check("it is not replaced", code == 1 and "hears it" in err, err)


def keys_fill_the_quota(members):
    """Nothing deletes the history, because that never helps here."""
    member = members.all["m1"]
    for value in ("old", "new"):
        member.ctl("put", "small", value)
    names = (f"/large/{n}" for n in itertools.count())
    wait_until("the quota is full", lambda: member.ctl("put", next(names), stdin=b"x" * 400_000)[0] != 0, seconds=60)
    wait_until("the alarm is raised", lambda: "NOSPACE" in member.ctl("alarm", "list")[1])
    first = members.await_report("status names the keys", begins_with("quota-keys"))["problems"][0]
    check_equal("it prints no command", first["commands"], [])
    code, said = member.ctl("make-room")
    check("make-room names the prefix, and fails", code == 1 and '"/large/"' in said and "delete keys" in said, said)
    member.end()
    member = members.restart("m1", {"--quota-backend-bytes": 100_000_000})
    member.await_ready()
    wait_until("only the alarm is left", lambda: ids_of(members) == ["alarm-left"], detail=members.report)
    code, said = member.ctl("make-room")
    check("make-room clears it", code == 0 and "is cleared" in said, said)
    check_equal("the history is there", member.ctl("get", "small", "--rev=2", "--print-value-only"), (0, "old\n"))


def expiring_certificate():
    with tempfile.TemporaryDirectory(prefix="etcdpp-status-") as folder:
        authority = Authority(folder, "ca")
        identity = authority.issue("member", hosts=LOOPBACK, valid=(-1, 20))
        url = f"https://127.0.0.1:{free_port()}"
        flags = {"--listen-peer-urls": url, "--initial-advertise-peer-urls": url, "--initial-cluster": f"m1={url}"}
        flags |= peer_flags(identity, authority.cert)
        member = Member(CTL, SERVER, os.path.join(folder, "m1.etcd"), flags).must_be_ready()
        code, said = member.ctl("status")
        member.end(kill=True)
        named = f"1. The certificate {identity.cert} of m1" in said and " expires in " in said
        check(
            "status names the certificate that expires soon, and no other",
            code == 1 and named and "\n2. " not in said,
            said,
        )


def main():
    expiring_certificate()
    with Members(CTL, SERVER, count=1, flags={"--quota-backend-bytes": 3_000_000}) as small:
        with Members(CTL, SERVER, flags={"--corrupt-check-time": "200ms"}) as members:
            members.await_report(
                "an endpoint of another cluster",
                lambda told: len(told) == 1 and "another cluster" in told[0]["what"],
                endpoints=members.endpoints + small.endpoints,
            )
            wrong_address(members)
            stranger_ends_nobody(members)
            without_majority(members)
        room_with_a_learner(small)
    with Members(CTL, SERVER, count=1, flags={"--quota-backend-bytes": 3_000_000}) as small:
        keys_fill_the_quota(small)
    end()


main()
