"""Reads the findings of `etcdppctl status -w json`.

Releases up to ce56b59d give a finding no identifier. Theirs are read by their words, and in their favour: a sentence
that merely quotes the right error counts as naming the cause.
"""

import dataclasses
import re

# Why a member or an endpoint "does not answer". The first that matches counts, here and below.
OLD_REASONS = {
    "authentication failed": "login-refused",
    "user name is empty": "login-needed",
    "permission denied": "not-permitted",
    "speaks TLS, but": "tls-needed",
    "certificate required": "client-certificate-missing",
    "(?:refuse|reject)[^.]*certificate": "client-certificate-refused",
    "expired|not yet valid": "certificate-expired",
    "authority|issuer|--cacert": "certificate-untrusted",
    "certificate.*(?:name|valid for)": "certificate-wrong-name",
    "not use TLS": "tls-not-offered",
    "cannot be resolved": "name-not-found",
    "connection refused": "member-stopped",
    "cannot be reached": "member-unreachable",
    "accepts connections|not ended in time": "member-hangs",
}
OLD_SENTENCES = {
    "^No member answers": "no-member-answers",
    "^The cluster has no majority|may have no majority": "no-majority",
    "^The cluster has no leader": "no-leader",
    "does not tell the members": "members-unknown",
    "^The disk of (?P<who>\\S+)": "disk-full",
    "^No majority of the members has room": "puts-refused",
    "Old revisions take space|^The database of .* Make room": "quota-history",
    "^The alarm CORRUPT": "alarm-corrupt",
    "^The keys of (?P<who>\\S+) differ from": "keys-differ",
    "^The keys of the members differ": "keys-undecided",
    "^Member (?P<who>\\S+) was added": "member-never-started",
    "^(?P<who>\\S+) cannot be checked": "member-hidden",
    "^(?P<who>\\S+) does not answer.*only be out of reach": "member-out-of-reach",
    "^(?P<who>\\S+) does not answer": "member-unreachable",
    "^The endpoint (?P<who>\\S+) does not answer": "endpoint-silent",
    "^(?P<who>\\S+) (?:has no leader|takes member)": "member-cut-off",
    "^(?P<who>\\S+) does not serve a linearizable": "no-read",
    "^(?P<who>\\S+) answers at .* but not where": "wrong-client-url",
    "^(?P<who>\\S+) is \\d+ entries behind": "member-behind",
    "^(?P<who>\\S+) is a learner": "learner-ready",
    "^The certificate \\S+ of (?P<who>\\S+) .* has expired": "certificate-expired",
    "^The certificate \\S+ of (?P<who>\\S+) .* expires": "certificate-expires",
    "^(?P<who>\\S+) has another list": "member-lists-differ",
    "^The endpoint (?P<who>\\S+) belongs to another": "other-cluster",
    "^At the endpoint (?P<who>\\S+), member": "removed-member",
    "^The cluster is prepared for": "downgrade-enabled",
    "^The members have different versions": "versions-differ",
    "^(?P<who>\\S+) reports": "member-error",
}


@dataclasses.dataclass
class Finding:
    id: str
    subjects: list  # names of members, and endpoints that are none of a member
    what: str
    commands: list

    def __str__(self):
        return "\n    ".join([f"[{self.id} {' '.join(self.subjects)}] {self.what}", *self.commands])


def by_words(what):
    """The identifier and the subjects."""
    for pattern, identifier in OLD_SENTENCES.items():
        if found := re.search(pattern, what):
            if identifier in ("member-unreachable", "endpoint-silent"):
                reason = next((named for words, named in OLD_REASONS.items() if re.search(words, what)), identifier)
                if identifier == "member-unreachable" or not reason.startswith("member-"):
                    identifier = reason
            return identifier, list(found.groupdict().values())
    return "unknown", []


def subject_of(world, text):
    """The name of the member that has this id or endpoint, or else the text."""
    for member in world.members:
        if text == f"{world.ids.get(member.name, 0):x}" or text.partition("://")[2] == f"{member.host}:2379":
            return member.name
    return text


def given_subjects(world):
    return {subject_of(world, endpoint) for endpoint in world.settings["endpoints"].split(",")}


def read_findings(world, report):
    findings = []
    for problem in report["problems"]:
        identifier, subjects = (problem["id"], problem["subjects"]) if "id" in problem else by_words(problem["what"])
        subjects = [subject_of(world, subject) for subject in subjects]
        findings.append(Finding(identifier, subjects, problem["what"], problem["commands"]))
    return findings
