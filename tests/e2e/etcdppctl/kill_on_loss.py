#!/usr/bin/env python3
"""`lock --kill-on-loss` ends its command and all that the command has started when the lock is lost, and only then.

usage: kill_on_loss.py <etcdppctl> <etcdppd or etcd>
"""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time

from member import ENV, check, check_equal, check_time, end, read, wait_until
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
FLAG = "--kill-on-loss"
LOST = 5
# No lease of this length runs out by chance.
LONG = "--ttl=600"
# Beside the shell, there are a child, an orphan in a session of its own, and a child that ignores SIGTERM. The shell
# itself would end with success. All end by themselves after five minutes.
FAMILY = """
trap 'echo terminated; exit 0' TERM
sleep 300 & echo "pid $!"
(setsid sleep 300 & echo "pid $!")
sh -c 'trap "" TERM; echo "pid $$"; exec sleep 300' &
echo "pid $$"; echo "key $ETCD_LOCK_KEY"
wait
"""


class Holder:
    """`lock` with a script, once that has printed its key. Use it in a `with`."""

    def __init__(self, members, name, *flags, script=FAMILY, endpoints=None):
        descriptor, self.path = tempfile.mkstemp(dir=members.folder)
        command = [CTL, "--endpoints", ",".join(endpoints or members.endpoints), "lock", name, *flags]
        self.process = subprocess.Popen(
            [*command, "--", "sh", "-c", script], stdout=descriptor, stderr=descriptor, env=ENV, start_new_session=True
        )
        os.close(descriptor)
        count = script.count('"pid ')
        wait_until(f"{name}: it runs", lambda: self.said("key") and len(self.said("pid")) == count, 60, self.output)
        self.key = self.said("key")[0]
        self.lease = self.key.split("/")[1]
        self.family = [os.pidfd_open(int(pid)) for pid in self.said("pid")]

    def output(self):
        return read(self.path)

    def said(self, word):
        return [line.split()[1] for line in self.output().splitlines() if line.startswith(word + " ")]

    def signal_family(self, number):
        """Returns how many of its processes there are."""
        count = 0
        for process in self.family:
            with contextlib.suppress(ProcessLookupError):
                signal.pidfd_send_signal(process, number)
                count += 1
        return count

    def alive(self):
        return self.signal_family(0)

    def has_lost(self, what, words):
        check_equal(f"{what}: the exit code", self.process.wait(60), LOST)
        check_equal(f"{what}: processes that are left", self.alive(), 0)
        check(f"{what}: the message", words in self.output(), self.output())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.signal_family(signal.SIGKILL)
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def frozen(*processes):
    for process in processes:
        process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for process in processes:
            process.send_signal(signal.SIGCONT)


def without_a_loss(members):
    for command, code, words in (
        (["sh", "-c", "echo $ETCD_LOCK_KEY"], 0, "plain/"),
        (["sh", "-c", "exit 7"], 7, "exit status 7"),
        (["sh", "-c", "kill -TERM $$"], 255, "signal: terminated"),
        (["no-such-program"], 1, "executable file not found"),
    ):
        got, out, err = members.run(CTL, "lock", "plain", LONG, FLAG, "--", *command)
        check(f"{command} ends as without the flag", got == code and words in out + err, (got, out, err))
    check_equal("the lock is free afterwards", members.run(CTL, "get", "plain/", "--prefix")[1], "")

    script = """trap 'exit 9' TERM; sleep 300 & echo "pid $!"; echo "pid $$"; echo "key $ETCD_LOCK_KEY"; wait"""
    with Holder(members, "group", LONG, FLAG, script=script) as holder:
        os.killpg(holder.process.pid, signal.SIGTERM)
        check_equal("a signal for the process group reaches the command", holder.process.wait(60), 9)


def deleted_key(members):
    with Holder(members, "off", LONG) as bystander, Holder(members, "deleted", LONG, FLAG) as holder:
        members.run(CTL, "del", bystander.key)
        holder.process.terminate()  # As in etcdctl, this does not end a command. Nor must it end the watch.
        members.run(CTL, "del", holder.key)
        holder.has_lost("a deleted key", "the lock was lost, so the command was ended")
        check("SIGTERM came first", "terminated" in holder.output(), holder.output())
        check_equal("without the flag, the command goes on", bystander.alive(), 4)
    with Holder(members, "revoked", LONG, FLAG) as holder:
        members.run(CTL, "lease", "revoke", holder.lease)
        holder.has_lost("a revoked lease", "the lock was lost")


def dead_holder(members):
    with Holder(members, "killed", LONG, FLAG) as holder:
        holder.process.kill()
        wait_until("the command of a killed holder ends", lambda: holder.alive() == 0)


def unreachable_member(members):
    """One holder has only the frozen member, and one has the others too."""
    leader, victim, third = (members.all[name] for name in members.roles())
    first, *others = (f"127.0.0.1:{member.port}" for member in (victim, leader, third))
    with (
        Holder(members, "spare", "--ttl=21", FLAG, endpoints=[first, *others]) as lucky,
        Holder(members, "cut", "--ttl=6", "--command-timeout=2s", FLAG, endpoints=[first]) as cut,
        Holder(members, "stopped", "--ttl=6", FLAG, endpoints=others) as stopped,
    ):
        with frozen(victim.process, stopped.process):
            since = time.monotonic()
            for what, holder in (("is cut off", cut), ("is stopped", stopped)):
                wait_until(f"the command of a holder that {what} ends", lambda holder=holder: holder.alive() == 0)
                check_time("it has ended before the lease could", time.monotonic() - since, 6)
            cut.has_lost("a member that does not answer", "could not be renewed in time")
            check_equal("a holder with other endpoints goes on", lucky.alive(), 4)
            members.run(CTL, "del", lucky.key, endpoints=others)
            lucky.has_lost("a key that is deleted while the watch is frozen", "the lock was lost")
        stopped.has_lost("a holder that was stopped", "so the command was ended")


def main():
    with Members(CTL, SERVER) as members:
        for case in (without_a_loss, deleted_key, dead_holder, unreachable_member):
            case(members)
    end()


main()
