"""Compares the findings of one look with the troubles that last."""

import dataclasses
import re

from findings import given_subjects

# A busy machine, an election or a start can make these true for a moment, without any trouble.
PASSING = {
    *("no-member-answers", "endpoint-silent", "no-majority", "no-leader", "no-read", "peer-link", "members-unknown"),
    *("member-stopped", "member-unreachable", "member-hangs", "member-not-serving", "member-out-of-reach"),
    *("member-cut-off", "member-behind", "member-lists-differ", "wrong-client-url"),
    *("no-grpc", "disk-stalls", "writes-stalled", "quota-unexplained", "keys-undecided", "overloaded"),
}
DESTRUCTIVE = re.compile(r"\b(member (remove|replace|repair)|make-room|compaction|del|recover)\b(?!.*--(dry-run|help))")


@dataclasses.dataclass
class Fault:
    kind: str
    detail: str
    # A look a little later may rightly differ, so this counts only if it stays.
    may_pass: bool = False


class Judge:
    """`troubles` last, and `ended` have ended. `leaderless` names the members that had no leader during the look."""

    def __init__(self, world, troubles, ended, leaderless):
        self.world, self.troubles, self.ended, self.leaderless = world, troubles, ended, leaderless
        self.given = given_subjects(world)

    def silenced(self):
        return {subject for trouble in self.troubles if trouble.silences for subject in trouble.subjects}

    def lacks_majority(self):
        return len(self.leaderless) == len(self.world.members)

    def named_by(self, finding):
        """The troubles whose cause the finding names."""
        if finding.id == "no-member-answers":
            # Nothing better can be said if no endpoint gives a hint.
            mute = [trouble for trouble in self.troubles if trouble.mute and trouble.subjects & self.given]
            return mute if self.given <= {subject for trouble in mute for subject in trouble.subjects} else []
        if finding.id == "no-majority":
            absent = [trouble for trouble in self.troubles if trouble.takes_voter and trouble.mute]
            return absent if self.lacks_majority() else []
        return [
            trouble
            for trouble in self.troubles
            if finding.id in trouble.causes
            and re.search(trouble.causes[finding.id], finding.what)
            and (not finding.subjects or trouble.subjects.intersection(finding.subjects))
        ]

    def is_true(self, finding):
        subjects = set(finding.subjects)
        if finding.id in ("no-majority", "no-leader"):
            return self.lacks_majority()
        if finding.id == "no-member-answers":
            return self.given <= self.silenced() or self.lacks_majority()
        if finding.id == "endpoint-silent":
            return subjects <= self.silenced() | self.leaderless
        if finding.id in ("member-cut-off", "member-not-serving", "no-read") and subjects <= self.leaderless:
            return True
        fitting = self.named_by(finding) + [trouble for trouble in self.troubles if finding.id in trouble.effects]
        covered = {subject for trouble in fitting for subject in trouble.subjects}
        if finding.id == "peer-link":  # A link has two ends, and one of them is at fault.
            return bool(subjects & covered)
        return bool(fitting) and subjects <= covered

    def faults(self, findings):
        if not findings:
            lasting = ", ".join(map(str, self.troubles))
            may_pass = not any(trouble.never_well for trouble in self.troubles)
            return [Fault("status calls a troubled cluster well", lasting, may_pass)] if lasting else []
        faults = []
        stale = {identifier for trouble in self.ended for identifier in (*trouble.causes, *trouble.effects)}
        for finding in findings:
            if not self.is_true(finding):
                may_pass = finding.id in PASSING | stale and not any(map(DESTRUCTIVE.search, finding.commands))
                faults.append(Fault("a finding is false", str(finding), may_pass))
            if finding.commands and DESTRUCTIVE.search(finding.commands[0]):
                faults.append(Fault("a destructive command is the first step", str(finding)))
        if self.troubles and not self.named_by(findings[0]):
            faults.append(Fault("the first finding names no cause", str(findings[0]), may_pass=True))
        return faults
