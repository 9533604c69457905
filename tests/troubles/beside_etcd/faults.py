"""What happens to a cluster while its clients work. Times are seconds since the clients began."""

import concurrent.futures
import signal
import subprocess
import time

from network import MACHINES, Machine
from world import Refused, eventually

DISKS_SLOW_DOWN, DISKS_RECOVER = 1, 9
NETWORK_FAILS, BREAK_SECONDS, PARTITION_SECONDS = 3.8, 0.6, 4
EVENT, DOWN_SECONDS = 4.9, 3
# As systemd does, only sooner.
STOP_SECONDS = 10


def calm_from(scenario):
    """When the last break, partition or event is over, if no member is slow to stop."""
    network = {"whole": 0, "break": BREAK_SECONDS}.get(scenario.network, PARTITION_SECONDS)
    event = DOWN_SECONDS if scenario.event in ("kill", "sigterm", "pause", "crash") else 0
    return max(NETWORK_FAILS + network, EVENT + event if event else 0)


def at_once(act, losses):
    with concurrent.futures.ThreadPoolExecutor(len(losses)) as pool:
        list(pool.map(lambda loss: act(*loss), losses))


def reset(machine, selector):
    machine.let_pass(selector)
    machine.reset_connections()


class Faults:
    """`moments` has the times from which the wait for the next write is measured."""

    def __init__(self, cluster, on_moment):
        self.cluster, self.scenario, self.began, self.moments = cluster, cluster.scenario, time.monotonic(), {}
        self.on_moment, self.stopped = on_moment, []

    def wait_until(self, seconds):
        time.sleep(max(0, self.began + seconds - time.monotonic()))

    def mark(self, what):
        self.moments[what] = time.monotonic()
        self.on_moment()
        self.cluster.note(what)

    def of_disks(self):
        if self.scenario.disk == "fast" or self.scenario.disk_time == "start":
            return
        self.wait_until(DISKS_SLOW_DOWN)
        self.cluster.set_disks(self.cluster.at(self.scenario.disk_at), *self.scenario.disk_speed())
        self.mark("the disks slow down")
        if self.scenario.disk_time == "while":
            self.wait_until(DISKS_RECOVER)
            self.cluster.set_disks(self.cluster.members, 0, 0)
            self.mark("the disks recover")

    def losses(self):
        """Pairs of a machine and what it cannot send."""
        victim = self.cluster.at(self.scenario.network_at)[0].machine
        others = [member.machine for member in self.cluster.at("all") if member.machine is not victim]

        def apart(machines):
            return [pair for m in machines for pair in ((victim, f"to {m.address}"), (m, f"to {victim.address}"))]

        return {
            "break": [(machine, f"to {MACHINES}") for machine in (victim, *others)],
            "one-way": [(victim, f"to {MACHINES}")],
            "no-dialing": [(victim, "ipproto tcp dport 2380")],
            "isolated": apart(others),
            "partial": apart(others[: len(others) // 2]),
        }[self.scenario.network]

    def of_network(self):
        if self.scenario.network == "whole":
            return
        losses, is_break = self.losses(), self.scenario.network == "break"
        self.wait_until(NETWORK_FAILS)
        at_once(Machine.drop, losses)
        self.mark("the network fails")
        self.wait_until(NETWORK_FAILS + (BREAK_SECONDS if is_break else PARTITION_SECONDS))
        at_once(reset if is_break else Machine.let_pass, losses)
        self.mark("the network is back")

    def of_members(self):
        """It must run in the main thread, because a member ends with the thread that has started it."""
        event, victims = self.scenario.event, self.cluster.at(self.scenario.event_at)
        if event == "none":
            return
        self.wait_until(EVENT)
        if event == "new-member":
            self.add_member()
            return
        for member in victims:
            member.process.send_signal({"pause": signal.SIGSTOP, "sigterm": signal.SIGTERM}.get(event, signal.SIGKILL))
        self.cluster.note(f"{event}: {', '.join(member.name for member in victims)}")
        if event != "pause":
            self.await_ends(victims)
        if len(victims) < self.scenario.size:
            self.mark("a member is gone")
        if event == "crash":
            return
        self.wait_until(EVENT + DOWN_SECONDS)
        for member in victims if event == "pause" else ():
            member.process.send_signal(signal.SIGCONT)
        self.restart()
        self.mark("the members are back")

    def await_ends(self, members):
        self.stopped = list(members)
        for member in members:
            try:
                member.process.wait(max(0, self.began + EVENT + STOP_SECONDS - time.monotonic()))
            except subprocess.TimeoutExpired:
                self.cluster.note(f"{member.name} has not stopped within {STOP_SECONDS} s, and is killed")
                member.stop()

    def restart(self):
        while self.stopped:
            self.stopped.pop().restart()

    def add_member(self):
        """It joins as a learner, and is promoted."""
        cluster, new = self.cluster, self.cluster.newcomer
        cluster.insist("cluster/member/add", "already exists", peerURLs=[new.peer_url], isLearner=True)
        cluster.members.append(new)
        new.flags["initial-cluster"] = ",".join(f"{member.name}={member.peer_url}" for member in cluster.members)
        new.flags["initial-cluster-state"] = "existing"
        self.mark("a learner is added")

        def own_id():
            if not new.runs():
                new.start()  # It ends if it asks a member that has not yet heard of it.
                raise Refused("it is starting")
            return cluster.member_ids().get(new.name)

        cluster.insist("cluster/member/promote", "can only promote a learner member", ID=eventually(own_id))
        self.mark("the learner is promoted")

    def end(self):
        """Lets the members catch up."""
        self.cluster.set_disks(self.cluster.members, 0, 0)
        self.restart()
