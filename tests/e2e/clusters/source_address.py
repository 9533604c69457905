#!/usr/bin/env python3
"""With the gate SetMemberLocalAddr, each connection to a peer comes from the advertised address.

Each certificate names only the address of its member. Without the gate, a connection would come from the address to
which it goes, and be rejected. The script runs in a network namespace of its own.

usage: source_address.py <etcdppctl> <etcdppd>
"""

import os
import subprocess
import sys

from certificates import Authority, peer_flags
from member import check, check_equal, end, free_port, skip, wait_until
from members import Members

CTL, SERVER = sys.argv[1:3]
ADDRESSES = {"m1": "192.0.2.1", "m2": "192.0.2.2"}

if sys.argv[-1] != "--inside":
    set_up = "ip link set lo up" + "".join(f" && ip address add {ip} dev lo" for ip in ADDRESSES.values())
    isolated = ["unshare", "--net", *(["--map-root-user"] if os.getuid() else []), "sh", "-c"]
    if subprocess.run([*isolated, set_up], check=False).returncode != 0:
        skip("source addresses: this needs `ip`, and root or user namespaces")
    os.execvp("unshare", [*isolated, set_up + ' && exec "$@"', "sh", sys.executable, *sys.argv, "--inside"])


class TwoAddresses(Members):
    def __init__(self):
        super().__init__(CTL, SERVER, count=1, start=False)
        self.ca = Authority(self.folder, "ca")
        self.identities = {name: self.ca.issue(name, hosts=(ip,)) for name, ip in ADDRESSES.items()}

    def peer_url(self, name):
        return f"https://{ADDRESSES[name]}:{self.ports[name][1]}"

    def start_bound(self, name, flags=()):
        own = {"--listen-peer-urls": self.peer_url(name), "--initial-advertise-peer-urls": self.peer_url(name)}
        own["--feature-gates"] = "SetMemberLocalAddr=true,InitialCorruptCheck=true"
        member = self.start(name, own | peer_flags(self.identities[name], self.ca) | dict(flags))
        self.await_serving(name)
        return member


with TwoAddresses() as cluster:
    first = cluster.start_bound("m1")
    check("the log names the address", '"local-address":"192.0.2.1"' in first.log(), first.log())
    cluster.ports["m2"] = free_port(), free_port()
    add = ("member", "add", "m2", "--learner", "--peer-urls", cluster.peer_url("m2"))
    check_equal("a learner is added", first.ctl(*add)[0], 0)
    second = cluster.start_bound("m2", {"--initial-cluster-state": "existing"})
    learner = next(line.split(",")[0] for line in first.ctl("member", "list")[1].splitlines() if ", m2," in line)
    wait_until("it is promoted", lambda: first.ctl("member", "promote", learner)[0] == 0)
    lease = first.ctl("lease", "grant", "500")[1].split()[1]
    for member in (first, second):
        wait_until(
            "a renewal reaches the leader", lambda m=member: m.ctl("lease", "keep-alive", "--once", lease)[0] == 0
        )
    second.end()
    again = cluster.start_bound("m2")
    check("the initial check reaches the other", "failed to compare" not in again.log(), again.log())
    for member in (first, second, again):
        check("no connection has another source", "certificate is valid for" not in member.log(), member.log())
end()
