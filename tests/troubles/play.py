"""Plays one seed: it causes the troubles, and follows the advice until the cluster is well."""

import contextlib
import re
import time

from judge import Judge
from on_call import Operator
from world import Refused, Wrong, await_that, eventually

MOST_ROUNDS = 8
# For so long, and so many looks, `status` may lag behind the truth.
PATIENCE_SECONDS, PATIENCE_LOOKS = 45, 4


class Play:
    """`faults` gets a kind and a detail for everything that the product does wrong."""

    def __init__(self, world, kinds):
        self.world, self.faults, self.ended, self.seen = world, [], [], set()
        candidates = world.rng.sample(world.members, len(world.members))
        self.troubles = []
        # A trouble that spares etcd chooses its victim first.
        for kind in sorted(kinds, key=lambda kind: kind.victim_may_be_etcd):
            fit = (member for member in candidates if kind.victim_may_be_etcd or member.program.name != "etcd")
            victim = next(fit) if kind.has_victim else None
            candidates = [member for member in candidates if member is not victim]
            self.troubles.append(kind(world, victim))
        self.operator = Operator(world, self.troubles)

    def run(self):
        try:
            self.cause_troubles()
            for _ in range(MOST_ROUNDS):
                findings = self.look()
                if not findings:
                    return None if self.faults else self.check_that_well()
                self.follow(findings)
                if self.faults:
                    return None
            raise Wrong("the advice does not end with a well cluster", ", ".join(map(str, self.troubles)))
        except Wrong as wrong:
            self.faults.append((wrong.kind, str(wrong.detail)))

    def cause_troubles(self):
        for trouble in self.troubles:
            trouble.prepare()
        self.world.start()
        # What needs a working cluster comes first, and what fills it last of that.
        for trouble in sorted(self.troubles, key=lambda t: (t.takes_voter, not t.needs_others, "space" in t.uses)):
            self.world.note(f"trouble: {trouble}")
            trouble.inflict()
        self.harmless = [trouble for trouble in self.troubles if trouble.harmless]
        self.troubles[:] = [trouble for trouble in self.troubles if not trouble.harmless]

    def leaderless(self):
        return {member.name for member in self.world.members if not member.knows_leader()}

    def look(self):
        """The findings of the first look that is right, or that is wrong beyond excuse."""
        # A finding about growth outlasts it by up to a third of its duration, which is long on a slow machine.
        patience = max(PATIENCE_SECONDS, (time.monotonic() - self.world.began) / 2)
        deadline, looks = time.monotonic() + patience, 0
        while True:
            for trouble in list(self.troubles):
                if eventually(trouble.is_over, seconds=0):
                    self.end(trouble)
            leaderless = self.leaderless()
            findings = self.operator.look()
            leaderless |= self.leaderless()
            looks += 1
            self.world.note("\n".join(["status:", *map(str, findings)]) if findings else "status: well")
            faults = Judge(self.world, self.troubles, self.ended, leaderless).faults(findings)
            if looks < PATIENCE_LOOKS or time.monotonic() < deadline:
                if faults and all(fault.may_pass for fault in faults):
                    if looks > 1:
                        self.operator.wait_longer()
                    time.sleep(2 * looks)
                    continue
                faults = [fault for fault in faults if not fault.may_pass]
            self.faults += [(fault.kind, fault.detail) for fault in faults]
            self.seen |= {finding.id for finding in findings}
            self.judge = Judge(self.world, list(self.troubles), self.ended, leaderless)
            return findings

    def end(self, trouble, successor=None):
        self.troubles.remove(trouble)
        self.ended.append(trouble)
        if successor:
            self.troubles.append(successor)

    def follow(self, findings):
        """Pastes every command without a second thought, and then does what the words say."""
        self.write_if_possible()
        for finding in findings:
            for command in finding.commands:
                self.operator.paste(command)
        if self.faults:
            return
        for finding in findings:
            for trouble in self.judge.named_by(finding):
                if trouble in self.troubles and trouble.advice and self.asks_for_mending(finding, trouble):
                    self.world.note(f"the operator mends {trouble}")
                    self.end(trouble, trouble.mend(self.operator))
        if not any(trouble.takes_voter for trouble in self.troubles):
            eventually(lambda: not self.leaderless(), seconds=10)
        else:
            time.sleep(2)

    def asks_for_mending(self, finding, trouble):
        # Whoever is told that members are missing, and which, looks at their machines.
        return finding.id in ("no-member-answers", "no-majority") or re.search(trouble.advice, finding.what)

    def write_if_possible(self):
        """What is acknowledged during a trouble must not be lost either."""
        victims = [trouble.victim for trouble in self.troubles if trouble.costs_victim]
        for member in self.world.members:
            if member not in victims and member.knows_leader():
                with contextlib.suppress(Refused):
                    self.world.write(1, member)
                return

    def check_that_well(self):
        world = self.world
        for member in world.members:
            if not eventually(lambda m=member: world.write(1, m)):
                raise Wrong("status calls a troubled cluster well", f"{member.name} takes no write")
        for member in world.members:
            if lost := await_that(f"{member.name} reads", lambda m=member: [m.missing_writes()])[0]:
                raise Wrong("an acknowledged write was lost", f"{member.name} lacks {lost}")
        for trouble in self.harmless:
            trouble.check(self.operator)
        self.operator.check_members("the advice")
        self.operator.check_history("the advice")
