#!/usr/bin/env python3
"""etcdppctl beside etcdctl: every command with odd arguments has etcdctl's exit code and standard output.

usage: etcdctl_arguments.py <etcdppctl> <server> [--record <etcdctl>] [--show]

etcdctl_answers.json holds what etcdctl answered when it was run with the same lines, one after the other, on a new member.
--record makes it anew, from an etcdctl of the release that is to be matched. --show prints both standard errors of each line,
for a person who compares their wording.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

from member import ENV, Member, check, check_equal, end, free_port
from ports import replace_ports

CTL, SERVER = sys.argv[1], sys.argv[2]
ETCDCTL = sys.argv[sys.argv.index("--record") + 1] if "--record" in sys.argv else None
ANSWERS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "etcdctl_answers.json")
CLOSED = "closed"

# Lines run in this order on one member, so a line may use what those before it wrote. `line < text` gives text (with \\n) on
# standard input, which is empty otherwise; `line <closed` starts the program without a standard input.
LINES = r"""
put
put a
put a <closed
put a < text
put a < \n
put a ''
put '' v
put a b c
put a b --lease
put a b --lease=
put a b --lease ''
put a b --lease zz
put a b --lease -1
put a b --lease 0x10
put a b --lease 99999999999999999999
put a --ignore-value
put a b --ignore-value
put a --ignore-value --ignore-lease
put a b --ignore-lease
put a b --ignore-lease --lease 12
put a b --nosuch
put a b --prev-kv=maybe
put a b --prev-kv
put --prev-kv a c
put --prev-kv=false a c
put a -b
put a -- -b
put a b -w
put a b -w json
put a b -w fields
put a b -w table
put a b -w bogus
put -w bogus
put a b -w ''
get
get a
get ''
get '' --prefix --keys-only
get '' --from-key --keys-only
get a b c
get a b --prefix
get a --prefix --from-key
get a --keys-only --count-only
get a --count-only
get a --count-only -w fields
get a --count-only -w json
get a --print-value-only
get a --print-value-only -w json
get a --limit x
get a --limit -1
get a --limit ''
get a --limit 0x1
get a --limit 99999999999999999999
get a --rev -1
get a --rev 0
get a --rev 1
get a --rev 1000000
get a --rev x
get a --order x
get a --order ''
get a --order ascend
get a --order ASCEND --sort-by key
get a --sort-by x
get a --sort-by ''
get a --consistency x
get a --consistency ''
get a --consistency s
get a --min-mod-rev 5 --max-mod-rev 3
get a --min-create-rev 5 --max-create-rev 3
get a --min-mod-rev -1
get a --max-mod-rev 1
get a --stream
get a --hex
get a --hex=x
get a -w protobuf --count-only
get nothing
get nothing -w json
get nothing -w fields
get a -w table
get a -x
get -w bogus
get a --order x -w bogus
del
del ''
del nothing
del nothing x
del nothing x --range
del a b c
del a b --prefix
del a --prefix --from-key
del a --nosuch
del a --prev-kv
del a -w json
del a -w table
txn
txn <closed
txn x
txn < \n\n\n
txn < \n\n
txn < foo\n\n\n\n
txn < value("a") = "b"\n\n\n\n
txn < val("a") = b\n\n\n\n
txn < val("a") ~ "b"\n\n\n\n
txn < nosuch("a") = "b"\n\n\n\n
txn < ver("a") = "x"\n\n\n\n
txn < ver("a") = "0"\n\nput a b\n\n\n
txn < \nput a\n\n\n
txn < \nfoo bar\n\n\n
txn < \nput a 1\nput a 2\n\n\n
txn < \nget\n\n\n
txn < \nget a --nosuch\n\n\n
txn < \ndel a\n\n\n
txn -i < \n\n\n
txn --nosuch
txn -w table < \n\n\n
txn -w json < \nput z 1\n\n\n
compaction
compaction x
compaction ''
compaction -1
compaction -- -1
compaction 0
compaction 1000000
compaction 1 2
compaction 0x1
compaction 3
compaction 3
compaction 4 --physical
compaction 5 -w json
compaction 5 --physical=x
get a --rev 2
watch
watch a --
watch a b --prefix
watch a --rev x
watch a --rev 1
watch a --nosuch
watch -i
watch -i <closed
watch -i < bogus x\n
watch -i < \n
watch -i < watch\n
watch -i < watch a --nosuch\n
watch -i x
lease
lease nosuch
lease grant
lease grant x
lease grant ''
lease grant 0
lease grant -- -1
lease grant -1
lease grant 10 20
lease grant 9999999999
lease grant 99999999999999999999
lease grant 100
lease grant 100 -w table
lease revoke
lease revoke zz
lease revoke ''
lease revoke 0
lease revoke 123
lease revoke 123 456
lease revoke -- -1
lease timetolive
lease timetolive zz
lease timetolive 0
lease timetolive 123
lease timetolive 123 456
lease timetolive 123 --keys
lease timetolive 123 --keys=x
lease timetolive 123 -w json
lease timetolive 123 -w fields
lease timetolive 123 -w table
lease list x
lease list --nosuch
lease list -w table
lease keep-alive
lease keep-alive zz
lease keep-alive 123
lease keep-alive 0
lease keep-alive 123 456
lease keep-alive --once 123
lease keep-alive --once
alarm
alarm list
alarm list x
alarm list -w json
alarm list -w table
alarm disarm
alarm disarm x
alarm nosuch
defrag x
defrag --nosuch
defrag --cluster=x
member
member nosuch
member list
member list x
member list --consistency x
member list --consistency s
member list --consistency ''
member list -w table
member list -w fields
member list -w json --hex
member add
member add m2
member add m2 http://127.0.0.1:1
member add m2 --peer-urls ''
member add m2 --peer-urls nowhere
member add m2 --nosuch
member add --help
member remove
member remove zz
member remove 12
member remove 12 13
member update 12
member update 12 --peer-urls http://127.0.0.1:1
member promote
member promote 12
member promote 99999999999999999
move-leader
move-leader zz
move-leader 12
move-leader 12 13
downgrade
downgrade nosuch
downgrade validate
downgrade validate ''
downgrade validate x
downgrade validate 3.5
downgrade validate 3.6 3.5
downgrade enable
downgrade cancel
check
check nosuch
check perf --load huge
check perf --load ''
check perf --nosuch
check datascale --load XL
check datascale --load s --auto-compact=x
make-mirror
make-mirror a b
make-mirror --nosuch
make-mirror --max-txn-ops -1 127.0.0.1:DEAD
make-mirror --rev x 127.0.0.1:DEAD
make-mirror --dest-cert c 127.0.0.1:DEAD
make-mirror --dest-prefix x --no-dest-prefix 127.0.0.1:DEAD
endpoint
endpoint nosuch
endpoint health x
endpoint health --nosuch
endpoint health --cluster=x
endpoint status -w bogus
endpoint hashkv
endpoint hashkv x
endpoint hashkv --rev x
endpoint hashkv --rev -1
endpoint hashkv --rev 1000000
endpoint hashkv --rev 2
endpoint hashkv -w json --rev 2
version x
version --nosuch
options
options x
completion
completion nosuch
completion bash x
help
help nosuch
help lease nosuch
help put
nosuch
nosuch --help
wotch
''
-x
--nosuch
--nosuch put a b
--help
-h
put --help
lease --help
l
le
mem l
e
g a
c
comp 1
-w json get a
-w
-- get a
get a --command-timeout
get a --command-timeout x
get a --command-timeout 5
get a --command-timeout ''
get a --command-timeout 0
get a --command-timeout -1s
get a --command-timeout=-1s
get a --command-timeout 1ns
put a b --command-timeout 0
del a --command-timeout=-1s
member list --command-timeout=-1s
endpoint health --command-timeout=-1s
endpoint status --command-timeout=-1s
endpoint status --command-timeout=0
endpoint hashkv --command-timeout=-1s
alarm list --command-timeout=-1s
alarm disarm --command-timeout=-1s
defrag --command-timeout=-1s
compaction 5 --command-timeout=-1s
lease grant 10 --command-timeout=-1s
lease revoke 123 --command-timeout=-1s
lease timetolive 123 --command-timeout=-1s
lease list --command-timeout=-1s
lease keep-alive 123 --command-timeout=-1s
lease keep-alive --once 123 --command-timeout=-1s
txn --command-timeout=-1s < \n\n\n
get a --dial-timeout=-1s
get a --dial-timeout=0
get a --dial-timeout x
get a --keepalive-time=-1s
get a --keepalive-time=0
get a --keepalive-timeout=-1s
get a --keepalive-timeout=0
get a --max-request-bytes x
get a --max-request-bytes=-1
get a --max-recv-bytes=-1
get a --max-request-bytes=10 --max-recv-bytes=5
put a b --max-request-bytes=1
get a --max-recv-bytes=1
get a --endpoints
get a --endpoints ''
get a --endpoints=
get a --endpoints ,
get a --endpoints nowhere --command-timeout 300ms
get a --endpoints nowhere:port --command-timeout 300ms
get a --endpoints 127.0.0.1 --command-timeout 300ms
get a --endpoints 127.0.0.1:0 --command-timeout 300ms
get a --endpoints 127.0.0.1:99999 --command-timeout 300ms
get a --endpoints :DEAD --command-timeout 300ms
get a --endpoints 127.0.0.1:DEAD --command-timeout 300ms
get a --endpoints ftp://127.0.0.1:DEAD --command-timeout 300ms
get a --endpoints http:// --command-timeout 300ms
get a --endpoints http://127.0.0.1:DEAD/path --command-timeout 300ms
get a --endpoints unix: --command-timeout 300ms
get a --endpoints unix:///nosuch/socket --command-timeout 300ms
get a --endpoints http://127.0.0.1:LIVE/path --command-timeout 3s
get a --endpoints http://127.0.0.1:LIVE/ --command-timeout 3s
get a --endpoints ftp://127.0.0.1:LIVE --command-timeout 300ms
get a --endpoints :LIVE --command-timeout 3s
get a --endpoints ' 127.0.0.1:LIVE ' --command-timeout 3s
get a --endpoints 127.0.0.1:LIVE, --command-timeout 3s
get a --endpoints ,127.0.0.1:LIVE --command-timeout 3s
get a --endpoints '127.0.0.1:LIVE, 127.0.0.1:DEAD' --command-timeout 3s
get a --endpoints nowhere,127.0.0.1:LIVE --command-timeout 3s
put a b --endpoints nowhere --command-timeout 300ms
member list --endpoints nowhere --command-timeout 300ms
watch a --endpoints ''
endpoint health --endpoints ''
endpoint health --endpoints nowhere --command-timeout 300ms
endpoint health --endpoints 127.0.0.1:DEAD --command-timeout 300ms
endpoint status --endpoints ''
endpoint status --endpoints nowhere --command-timeout 300ms
endpoint status --endpoints 127.0.0.1:DEAD --command-timeout 300ms
endpoint status --endpoints 127.0.0.1:DEAD --command-timeout 300ms -w json
endpoint hashkv --endpoints ''
endpoint hashkv --endpoints nowhere --command-timeout 300ms
endpoint hashkv --endpoints 127.0.0.1:DEAD --command-timeout 300ms
endpoint hashkv --endpoints 127.0.0.1:DEAD,127.0.0.1:LIVE --command-timeout 300ms --rev 2
endpoint health --cluster --endpoints 127.0.0.1:DEAD --command-timeout 300ms
endpoint status --cluster --endpoints 127.0.0.1:DEAD --command-timeout 300ms
endpoint hashkv --cluster --endpoints 127.0.0.1:DEAD --command-timeout 300ms
defrag --endpoints ''
defrag --endpoints nowhere --command-timeout 300ms
defrag --endpoints 127.0.0.1:DEAD --command-timeout 300ms
defrag --cluster --endpoints 127.0.0.1:DEAD --command-timeout 300ms
alarm list --endpoints 127.0.0.1:DEAD --command-timeout 300ms
get a --cert ''
get a --key ''
get a --cacert ''
get a --cert nosuch
get a --cert nosuch --key nosuch
get a --cacert nosuch
get a --user ''
get a --password x
get a --user u:p --auth-jwt-token t
get a --insecure-transport=x
get a --debug=x
snapshot
snapshot save
snapshot save a b
snapshot save /nosuch/folder/x.db
snapshot save /nosuch/folder/x.db -w wrong
snapshot save --endpoints 127.0.0.1:LIVE,127.0.0.1:DEAD /nosuch/folder/x.db
snapshot save --endpoints 127.0.0.1:DEAD --command-timeout=1s /nosuch/folder/x.db
""".strip().splitlines()

# Lines on which we differ on purpose: our answer, and why.
MEANT = {
    r'txn < val("a") ~ "b"\n\n\n\n': ([3, ""], "etcdctl panics"),
    "lease timetolive 123 --command-timeout=-1s": ([1, ""], "etcdctl has no time limit here, and waits for ever for a server that is gone"),
    "lease list --command-timeout=-1s": ([1, ""], "as above"),
}


class Program:
    """One of the two clients, with a member of its own."""

    def __init__(self, program, folder):
        self.program, self.dead = program, free_port()
        self.member = Member(CTL, SERVER, os.path.join(tempfile.mkdtemp(dir=folder), "m1.etcd")).must_be_ready()

    def run(self, line):
        words, _, stdin = line.partition(" <")
        arguments = shlex.split(words.replace("LIVE", str(self.member.port)).replace("DEAD", str(self.dead)))
        if "--endpoints" not in words:
            arguments = ["--endpoints", f"127.0.0.1:{self.member.port}", *arguments]
        how = {"input": stdin[1:].replace("\\n", "\n").encode()}
        if stdin == CLOSED:
            how = {"preexec_fn": lambda: os.close(0)}
        try:
            done = subprocess.run([self.program, *arguments], capture_output=True, env=ENV, timeout=12, **how)
        except subprocess.TimeoutExpired as late:
            return {"rc": "hangs", "out": self.plain(late.stdout or b""), "err": self.plain(late.stderr or b"")}
        return {"rc": done.returncode, "out": self.plain(done.stdout), "err": self.plain(done.stderr)}

    def plain(self, output):
        """Without what differs from member to member, and without help: its wording is each program's own."""
        text = replace_ports(output.decode(errors="replace"), {self.member.port: "LIVE", self.dead: "DEAD", self.member.peer_port: "PEER"})
        text = re.sub(r"\b[0-9a-f]{15,16}\b|\b\d{15,20}\b", "ID", text)
        text = re.sub(r"\btook( =)? \S+", "took T", text)
        # Leases with the shortest time to live may be gone by now, or not.
        text = re.sub(r"^found \d+ leases\n(ID\n)*", "found LEASES\n", text, flags=re.M)
        text = re.sub(r"^etcdppctl version: .*\n", "", text, flags=re.M)
        text = re.sub(r"\bhash\":\d+|(?<=LIVE, )\d{5,}|(?<=\"Hash\" : )\d+", "H", text)
        return "HELP" if re.search(r"^Usage:|options can be passed to any command|# bash completion", text, re.M) and not text.startswith("Error") else text


def main():
    folder = tempfile.mkdtemp(prefix="etcdctl-arguments-")
    members = []
    try:
        if ETCDCTL:
            etcdctl = Program(ETCDCTL, folder)
            members.append(etcdctl.member)
            answers = {line + ("" if LINES.index(line) == at else " again"): etcdctl.run(line) for at, line in enumerate(LINES)}
            with open(ANSWERS, "w") as out:
                kept = {line: [answer["rc"], answer["out"]] for line, answer in answers.items()}
                out.write("{\n" + ",\n".join(f"{json.dumps(line)}: {json.dumps(answer)}" for line, answer in kept.items()) + "\n}\n")
        with open(ANSWERS) as file:
            expected = json.load(file)
        ours = Program(CTL, folder)
        members.append(ours.member)
        for at, line in enumerate(LINES):
            name = line + ("" if LINES.index(line) == at else " again")
            got = ours.run(line)
            same = check_equal(f"{name}: exit code and standard output", [got["rc"], got["out"]], MEANT.get(name, [expected[name]])[0])
            check(f"{name}: a failure says why", got["rc"] == 0 or got["err"], got)
            if "--show" in sys.argv:
                print(f"{'' if same else 'DIFFERENT '}{name}\n  etcdctl:   {answers[name] if ETCDCTL else expected[name]}\n  etcdppctl: {got}")
    finally:
        for member in members:
            member.end(kill=True)
        shutil.rmtree(folder)
    end()


main()
