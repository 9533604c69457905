#!/usr/bin/env python3
"""The commands of etcdppctl in a cluster with authentication: they work with --user, outlive their tokens and their
member, and show no password.

usage: with_a_user.py <etcdppctl> <etcdppd or etcd>
"""

import json
import os
import signal
import subprocess
import sys
import tempfile

from member import ENV, Member, check, check_equal, end, read, wait_until
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
SECRET = "canary-7f3a"
ROOT, ANN = f"--user=root:{SECRET}", f"--user=ann:{SECRET}"
FLAGS = {"--bcrypt-cost": "4"}


class Running:
    """A command in the background."""

    def __init__(self, members, *arguments):
        descriptor, self.path = tempfile.mkstemp(dir=members.folder)
        command = [CTL, "--endpoints", ",".join(members.endpoints), *arguments]
        self.process = subprocess.Popen(command, stdout=descriptor, stderr=descriptor, env=ENV)
        os.close(descriptor)

    def output(self):
        return read(self.path)

    def shows(self, what, text):
        wait_until(what, lambda: text in self.output(), 60, self.output)

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(60)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        check("a command in the background shows no password", SECRET not in self.output(), self.output())


def run(members, line, *, code=0, says="", **how):
    got, out, err = members.run(CTL, *line.split(), **how)
    check(line, got == code and says in out + err and SECRET not in out + err, (got, out, err))
    return out


def enable(members):
    for line in (
        f"user add root:{SECRET}",
        f"user add ann --new-user-password {SECRET}",
        "role add shop",
        "role grant-permission shop readwrite /shop/ --prefix",
        "user grant-role ann shop",
        "auth enable",
    ):
        run(members, line)


def own_commands(members):
    run(members, f"put /shop/bread old {ANN}")
    run(members, f"compaction 2 {ROOT}")
    run(members, f"del /shop/bread {ANN}")
    run(members, f"history /shop/bread {ANN}", says="old")
    run(members, f"history other {ANN}", code=1, says="permission denied")
    run(members, f"undelete /shop/bread {ANN}")
    run(members, f"get /shop/bread {ANN} --debug", says="old")
    run(members, f"get /shop/bread --user ann --password {SECRET} --debug", says="ETCDCTL_USER=ann")
    for user in (ROOT, ANN):
        wait_until("status finds no problem", lambda user=user: members.report(user)["problems"] == [], 60)
    run(members, "status", code=1, says="user name is empty")
    run(members, f"status --user root:{SECRET}-wrong", code=1, says="authentication failed")
    check_equal("top's notes", json.loads(run(members, f"top -w json --interval 200ms {ROOT}"))["notes"], [])
    run(members, f"top --once --interval 200ms {ANN}", says="permission denied")
    run(members, f"make-room {ROOT}")
    run(members, f"make-room {ANN}", code=1, says="permission denied")
    run(members, f"snapshot save {members.folder}/saved.db {ROOT}", endpoints=members.endpoints[:1])
    with Running(members, "check", "perf", ROOT) as perf:
        count = f"get /etcdctl-check-perf/ --prefix --count-only -w fields {ROOT}"
        wait_until("check perf writes", lambda: '"Count" : 0' not in run(members, count), 60, perf.output)
        perf.stop()
        check("check perf has no errors", "Throughput" in perf.output() and "rror" not in perf.output(), perf.output())


def mirror(members):
    with Member(CTL, SERVER, members.directory("mirror"), FLAGS).must_be_ready() as other:
        other.ctl("user", "add", f"root:{SECRET}")
        other.ctl("auth", "enable")
        there = (f"127.0.0.1:{other.port}", f"--dest-user=root:{SECRET}")
        with Running(members, "make-mirror", "--prefix=/shop/", ANN, *there) as copy:
            arrived = lambda: "old" in other.ctl("get", "/shop/bread", ROOT)[1]  # noqa: E731
            wait_until("the mirror has the key", arrived, 60, copy.output)


def through_a_lost_member(members):
    """The first endpoint is the one that the commands use. It dies after their tokens have ended."""

    def waiters():
        return run(members, f"get /shop/lock/ --prefix --keys-only {ANN}").count("/shop/lock/")

    with (
        Running(members, "watch", "/shop/news", ANN) as watch,
        Running(members, "elect", "--listen", "/shop/lock", ANN) as listener,
        Running(members, "lock", "/shop/lock", "--ttl=120", ANN) as holder,
    ):
        holder.shows("the first gets the lock", "/shop/lock/")
        with Running(members, "lock", "/shop/lock", ANN) as impatient:
            wait_until("the second waits", lambda: waiters() == 2, 60)
            check_equal(
                "an interrupted waiter", (impatient.stop(), impatient.output()), (1, "Error: context canceled\n")
            )
            check_equal("it leaves no key", waiters(), 1)
        with Running(members, "elect", "/shop/lock", "second", ANN) as second:
            wait_until("the candidate waits", lambda: waiters() == 2, 60)
            run(members, f"user passwd ann --interactive=false {ROOT}", stdin=SECRET.encode())
            members.all["m1"].end(kill=True)
            wait_until("a write", lambda: members.run(CTL, "put", "/shop/news", "fresh", ANN)[0] == 0, 60)
            watch.shows("the watch goes on", "fresh")
            check("the candidate still waits", "second" not in second.output(), second.output())
            check_equal("the holder ends well", holder.stop(), 0)
            second.shows("the candidate leads", "second")
            listener.shows("the listener sees it", "second")
            run(members, f"del /shop/lock/ --prefix {ANN}")
            check_equal("a leader that loses its key fails", second.process.wait(60), 1)


def replace(members):
    members.await_report("the others miss it", lambda told: "member-stopped" in [one["id"] for one in told], ROOT)
    problems = run(members, f"status -w json --user root --password {SECRET}", code=1)
    check("the stopped member is found", '"member-stopped"' in problems and SECRET not in problems, problems)
    replacement = ("member", "replace", "m1", "--command-timeout=2s", ROOT)
    wait_until(
        "the lost member is replaced",
        lambda: members.run(CTL, *replacement, endpoints=members.endpoints[1:])[0] == 0,
        120,
    )


def main():
    with Members(CTL, SERVER, flags=FLAGS) as members:
        enable(members)
        own_commands(members)
        mirror(members)
        through_a_lost_member(members)
        replace(members)
    end()


main()
