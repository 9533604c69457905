#!/usr/bin/env python3
"""etcdppctl beside the real etcdctl on a cluster of three members: the commands for clusters print the same, and do the same.

usage: cluster_commands.py <etcdppctl> <etcdppd> [--show]

Each client runs the same lines in the same order, and leaves the cluster as it was. Ids, times and raft's positions are
replaced by words before the outputs are compared. --show prints every answer.
"""

import json
import os
import re
import shlex
import subprocess
import sys
import urllib.error
import urllib.request

from etcd_tools import etcd_tools
from member import ENV, Member, check, check_equal, end, free_port, wait_until
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
SHOW = "--show" in sys.argv

# LEADER and NEXT are the ids of the leader and of another member, NEW that of the member that was added last. FOLLOWER is an endpoint
# without the leader. PEER is a URL that no line before has used, at which nobody listens, and TAKEN that of the first member.
LINES = """
member list
member list -w json
member list -w json --hex
member list -w fields
member list -w fields --hex
member list -w table
member add
member add m4
member add m4 http://127.0.0.1:1
member add m4 --peer-urls nowhere
member add m4 --peer-urls PEER, --learner
member add m4 --peer-urls PEER --learner
member list
member list -w table
member list -w fields
member add m5 --peer-urls TAKEN,http://127.0.0.1:5
member add m5 --peer-urls http://127.0.0.1:1 --learner
member promote NEW
member promote NEW -w json
member promote LEADER
member promote 1
member promote zz
member promote
member update
member update NEW
member update zz --peer-urls PEER
member update 1 --peer-urls PEER
member update NEW --peer-urls nowhere
member update NEW --peer-urls http://127.0.0.1:2,http://127.0.0.1:3
member update NEW --peer-urls PEER -w json
member update NEW --peer-urls PEER -w json --hex
member update NEW --peer-urls PEER -w fields
member update NEW --peer-urls PEER -w table
member remove
member remove zz
member remove 1
member remove NEW
member remove NEW
member add m4 --peer-urls PEER --learner -w json
member remove NEW -w json
member add m4 --peer-urls PEER --learner -w json --hex
member remove NEW -w json --hex
member add m4 --peer-urls PEER --learner -w protobuf
member remove NEW -w protobuf
member add m4 --peer-urls PEER --learner -w fields
member remove NEW -w fields
member add m4 --peer-urls PEER --learner -w table
member remove NEW -w table
member add 'a "b"' --peer-urls PEER,http://127.0.0.1:4
member remove NEW
endpoint health
endpoint health --cluster
endpoint health --cluster -w json
endpoint health --cluster -w fields
endpoint health --cluster -w table
endpoint health --cluster -w protobuf
endpoint status
endpoint status --cluster
endpoint status --cluster -w json
endpoint status --cluster -w fields
endpoint status --cluster -w table
endpoint status --cluster -w protobuf
endpoint hashkv
endpoint hashkv --cluster
endpoint hashkv --cluster --rev 3
endpoint hashkv --cluster -w json
endpoint hashkv --cluster -w fields
endpoint hashkv --cluster -w table
endpoint hashkv --cluster -w protobuf
defrag --cluster
alarm list
move-leader
move-leader zz
move-leader 1
move-leader LEADER
move-leader NEXT
move-leader NEXT -w json
move-leader NEXT -w protobuf
move-leader NEXT -w fields
move-leader NEXT -w table
move-leader 1 --endpoints FOLLOWER
downgrade
downgrade validate
downgrade validate ''
downgrade validate x
downgrade validate 3.7
downgrade validate 3.5
downgrade validate 3.6 3.5
downgrade validate 3.6
downgrade validate 3.6 -w json
downgrade validate 3.6 -w protobuf
downgrade validate 3.6 -w fields
downgrade validate 3.6 -w table
downgrade cancel
downgrade cancel x
downgrade enable
downgrade enable x
downgrade enable 3.6
downgrade enable 3.6
downgrade enable 3.5
endpoint status -w json
endpoint status
downgrade cancel
""".strip().splitlines()


# What differs from run to run, besides ids. Widths of columns depend on it.
CHANGING = [
    (r"\b\d+(\.\d+)?(ms|µs|ns|s)\b", "TIME"),
    (r"\b\d+(\.\d+)? [kM]?B\b", "SIZE"),
    (r"\b\d+%", "PART"),
    (r'(?i)(db_?size(?:inuse)?"(?: :|:) ?)\d+', r"\1SIZE"),
    (r'(?i)(raft_?(?:term|index|appliedindex)"(?: :|:) ?)\d+', r"\1N"),
    (r"((?:true|false),? (?:│ +)?(?:true|false)(?:,| │)) +\d+(,| │) +\d+(?:,| │) +\d+", r"\1 N\2 N\2 N"),
    ("─+", "─"),
    (" +", " "),
]


class Client:
    """One of the two clients, on the cluster of both."""

    def __init__(self, program, members):
        self.program, self.members, self.lines = program, members, 0
        self.new = 0
        headers = [status["header"] for status in members.status()]
        self.ids, self.cluster = [header["member_id"] for header in headers], headers[0]["cluster_id"]

    def begin_with_first_leader(self):
        """Both clients find the same roles and versions."""
        wait_until("the cluster has its version again", lambda: self.members.version().startswith("3.7"), 60)
        if self.members.leader() != self.ids[0]:
            self.members.run(CTL, "move-leader", f"{self.ids[0]:x}")
            wait_until("the first member leads", lambda: self.members.leader() == self.ids[0])

    def run(self, line):
        self.lines += 1
        leader = self.members.leader()
        followers = [member for member in self.ids if member != leader]
        words = {"LEADER": f"{leader:x}", "NEXT": f"{followers[0]:x}", "NEW": f"{self.new:x}", "PEER": f"http://127.0.0.1:{10000 + self.lines}",
                 "TAKEN": f"http://127.0.0.1:{self.members.all['m1'].peer_port}", "FOLLOWER": self.members.endpoints[self.ids.index(followers[0])]}
        arguments = shlex.split(re.sub(r"\b(" + "|".join(words) + r")\b", lambda word: words[word[0]], line))
        endpoints = None
        if "--endpoints" in arguments:
            at = arguments.index("--endpoints")
            endpoints = [arguments[at + 1]]
            del arguments[at:at + 2]
        code, out, err = self.members.run(self.program, *arguments, endpoints=endpoints)
        if line.startswith("move-leader NEXT"):
            wait_until(f"{line}: all members know the new leader", lambda: self.members.leader() == followers[0])
        if line.startswith("downgrade enable") and code == 0:
            # The next answers depend on whether this has happened.
            wait_until(f"{line}: the cluster has the lower version", lambda: self.members.version().startswith("3.6"))
        if line.startswith("member add"):
            self.new = self.unknown_member() or self.new
        return [code, self.plain(line, out, followers), self.plain(line, err, followers)]

    def unknown_member(self):
        members = json.loads(self.members.run(CTL, "member", "list", "-w", "json")[1])["members"]
        return next((member["ID"] for member in members if member["ID"] not in self.ids), None)

    def plain(self, line, text, followers):
        """Without what differs from run to run. Help has each program's own wording."""
        if "protobuf" in line and "supported" not in text:
            return re.findall(r"[ -~]{3,}", text)  # numbers are of variable length
        if re.search(r"^Usage:", text, re.M) and not text.startswith("Error"):
            return "HELP"
        text = re.sub(r'^\{"level.*\n', "", text, flags=re.M)
        text = re.sub(r'(member_id"?:"?|"MemberID" : )[0-9a-f]+', r"\1ANSWERING", text)
        names = {member: "LEADER" for member in self.ids} | {followers[0]: "NEXT", followers[1]: "LAST", self.cluster: "CLUSTER"}
        for known, name in (names | ({self.new: "NEW"} if self.new else {})).items():
            text = re.sub(rf"\b({known:x}|{known})\b", name, text)
        for pattern, word in CHANGING:
            text = re.sub(pattern, word, text)
        # A downgrade that has begun shows after some seconds.
        if line.startswith(("downgrade cancel", "endpoint status")):
            text = re.sub(r"\b3\.[67](\.0)?\b(?!\.)", "VERSION", text)
        return text


def words_of(answer):
    """The words of an answer in a fixed order. Members are listed by their ids, and a new one has a random id; etcdctl lists the health
    of endpoints as they answer."""
    return [answer[0], *(sorted(re.split(r'[][{}",\s]', text) if isinstance(text, str) else text) for text in answer[1:])]


def compare(etcdctl, members):
    answers = []
    for program in (etcdctl, CTL):
        client = Client(program, members)
        client.begin_with_first_leader()
        answers.append([client.run(line) for line in LINES])
    for line, theirs, ours in zip(LINES, *answers):
        if line.startswith(("member", "endpoint health")):
            ours, theirs = words_of(ours), words_of(theirs)
        same = check_equal(f"{line}: as etcdctl", ours, theirs)
        if SHOW:
            print(f"{'' if same else 'DIFFERENT '}{line}\n  etcdctl:   {theirs}\n  etcdppctl: {ours}")


def join_and_leave(members):
    """A learner starts with the settings that `member add` prints, gets the data, gets a vote, and leaves."""
    port = free_port()
    answers = []

    def add():
        answers.append(members.run(CTL, "member", "add", "m4", "--learner", "--peer-urls", f"http://127.0.0.1:{port}"))
        return "unhealthy cluster" not in answers[-1][2]

    wait_until("the members know each other for long enough to accept another one", add)
    code, out, err = answers[-1]
    if not check("member add", code == 0, out + err):
        return
    member = re.match(r"Member +([0-9a-f]+) added", out)[1]
    settings = dict(re.findall(r'^(ETCD_\w+)="(.*)"$', out, re.M))
    check_equal("the settings name all members", len(settings["ETCD_INITIAL_CLUSTER"].split(",")), 4)
    client = f"http://127.0.0.1:{free_port()}"
    log = os.path.join(members.folder, "m4.log")
    with open(log, "wb") as output:
        process = subprocess.Popen([SERVER, "--data-dir", os.path.join(members.folder, "m4.etcd"), "--listen-peer-urls", f"http://127.0.0.1:{port}",
                                    "--listen-client-urls", client, "--advertise-client-urls", client], env=ENV | settings, stdout=output, stderr=output)
    try:
        promoted = f"Member {int(member, 16):16x} promoted in cluster"
        wait_until("the learner gets a vote", lambda: members.run(CTL, "member", "promote", member)[1].startswith(promoted), 60, lambda: open(log).read())
        rows = members.run(CTL, "member", "list")[1].splitlines()
        check("it has started, and is no learner", any(row.startswith(f"{int(member, 16):x}, started, m4,") and row.endswith(", false") for row in rows), rows)
        code, out, err = members.run(CTL, "endpoint", "hashkv", "--cluster", "--rev", "3")
        check_equal("all four have the same hash", (code, len(out.splitlines()), len({row.split(",")[1] for row in out.splitlines()})), (0, 4, 1))
        code, out, err = members.run(CTL, "member", "remove", member)
        check("it is removed", code == 0 and out.startswith(f"Member {int(member, 16):16x} removed from cluster"), out + err)
    finally:
        process.kill()
        process.wait()


def malformed_urls(members):
    """etcdctl and etcdppctl check them, so this request comes from elsewhere."""
    member = members.status()[0]["header"]["member_id"]
    for urls in (["nowhere"], ["http://127.0.0.1:1", "http://127.0.0.1"], []):
        request = urllib.request.Request(f"http://{members.endpoints[0]}/v3/cluster/member/update", json.dumps({"ID": str(member), "peerURLs": urls}).encode())
        try:
            answer = urllib.request.urlopen(request, timeout=20).read()
        except urllib.error.HTTPError as error:
            answer = error.read()
        check(f"an update to {urls} is refused", b"given member URLs are invalid" in answer, answer)


def status_at_a_glance(members):
    """`status` finds all members through one of them, and says what to do when one is lost."""
    members.await_report("all members are connected", lambda told: not told)
    code, out, err = members.run(CTL, "status", endpoints=members.endpoints[:1])
    check("a cluster that is well", code == 0 and out.endswith("\nThe cluster is well.\n") and out.count("follower") == 2, out + err)
    lost = members.all["m3"]
    lost.end(kill=True)
    wait_until("the others have a leader", lambda: members.run(CTL, "put", "b", "1", endpoints=members.endpoints[:2])[0] == 0)
    members.await_report(
        "they miss it", lambda told: [one["id"] for one in told] == ["member-stopped"], endpoints=members.endpoints[:2]
    )
    code, out, err = members.run(CTL, "status", "-w", "json", endpoints=members.endpoints[:2])
    told = json.loads(out)
    check_equal("one member is lost", (code, [member["role"] for member in told["members"]].count("no answer"), len(told["problems"])), (1, 1, 1))
    check_equal("it is to be started", [told["problems"][0][field] for field in ("id", "subjects", "commands")], ["member-stopped", ["m3"], []])
    for output in ("simple", "table"):
        code, out, err = members.run(CTL, "status", "-w", output, endpoints=members.endpoints[:2])
        check(f"-w {output}", code == 1 and "m3 does not answer" in out and "Start it again" in out, out + err)
    members.all["m3"] = Member(CTL, SERVER, lost.directory, {"--name": "m3"}, port=lost.port, peer_port=lost.peer_port, own_peer_url=True)


def main():
    with Members(CTL, SERVER) as members:
        members.run(CTL, "put", "a", "1")
        members.run(CTL, "put", "a", "2")
        malformed_urls(members)
        status_at_a_glance(members)
        join_and_leave(members)
        if tools := etcd_tools():
            compare(os.path.join(tools, "etcdctl"), members)
        else:
            print("SKIPPED: the comparison with etcdctl, because it cannot be built without Go", flush=True)
    end()


main()
