#!/usr/bin/env python3
"""In a cluster with a member of etcd, `status` tells the programs apart, and changes of users that fail end nobody.

usage: beside_etcd.py <etcdppctl> <etcdppd>
"""

import os
import sys

from etcd_tools import etcd_tools
from member import check, check_equal, end, skip, wait_until
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
REFUSED = {
    "auth enable": "root user does not exist",
    "user delete nobody": "user name not found",
    "user grant-role nobody none": "user name not found",
    "user revoke-role nobody none": "user name not found",
    "role delete none": "role name not found",
    "role grant-permission none read a": "role name not found",
    "role revoke-permission none a": "role name not found",
}

TOOLS = etcd_tools() or skip("etcd cannot be built without Go")
with Members(CTL, SERVER, servers={"m1": f"{TOOLS}/etcd"}) as members:
    for request, verdict in REFUSED.items():
        code, _, err = members.run(os.path.join(TOOLS, "etcdctl"), *request.split(), endpoints=members.endpoints[:1])
        check(f"etcd refuses {request}", code != 0 and verdict in err, err)
    for name, member in members.all.items():
        check_equal(f"{name} serves", member.ctl("put", "a", name), (0, "OK\n"))
    # Our leader marks the entry of an expired lease, and etcd must apply that entry too.
    members.make_leader("m2")
    etcd = members.all["m1"]
    check_equal("etcd grants a lease", etcd.call("/v3/lease/grant", {"ID": 7, "TTL": 1}).get("ID"), "7")
    wait_until("the lease expires at etcd", lambda: etcd.ctl("lease", "list") == (0, "found 0 leases\n"))
    wait_until("the cluster is well", lambda: not members.report()["problems"], detail=members.report)
    programs = {member["name"]: member["program"] for member in members.report()["members"]}
    check_equal("the programs", programs, {"m1": "etcd", "m2": "etcdpp", "m3": "etcdpp"})
end()
