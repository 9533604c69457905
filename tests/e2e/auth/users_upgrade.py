#!/usr/bin/env python3
"""Beside a member of the first release, changes of users are refused, and one that has stopped at them continues.

usage: users_upgrade.py <etcdppctl> <etcdppd> [<old etcdppd>]

The old program may also be named by the variable OLD_ETCDPPD. docs/TESTING.md says how to build it.
"""

import os
import sys

from etcd_tools import etcd_tools
from logged_in import QUICK_LOGINS, Users, auth_rows
from member import check, check_equal, end, skip, wait_until
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
OLD = sys.argv[3] if len(sys.argv) > 3 else os.environ.get("OLD_ETCDPPD")
if not OLD or not (TOOLS := etcd_tools()):
    skip("this needs etcd, and the etcdppd of the first release (OLD_ETCDPPD)")

with Members(CTL, SERVER, flags=QUICK_LOGINS, servers={"m1": f"{TOOLS}/etcd", "m3": OLD}) as members:
    users, (etcd, new, old) = Users(), members.all.values()
    old_id = f"{members.id_of('m3'):x}"
    for path, request in (("role/add", {"name": "r"}), ("user/add", {"name": "u", "password": "p"})):
        refusal = users.send(new, "auth/" + path, request).get("message", "")
        check(f"{path} is refused, and the old member is named", old_id in refusal and "upgrade" in refusal, refusal)
    check_equal("the old member serves", users.put(old, None, "before"), None)

    # etcd knows nothing of the old member's limits.
    users.must(etcd, "auth/role/add", {"name": "r"})
    wait_until("the old member stops", lambda: old.process.poll() is not None, 120)
    refusal = users.send(new, "auth/role/add", {"name": "s"}).get("message", "")
    check("changes are refused while it is down", old_id in refusal, refusal)
    # While the others wait for a leader, the request fails.
    wait_until("the others go on", lambda: users.put(etcd, None, "between") is None, 120)
    users.add(etcd, "root", "root")
    users.must(etcd, "auth/enable", {})

    upgraded = members.start("m3", server=SERVER)
    check("it continues after its upgrade", upgraded.await_ready(), upgraded.log())
    wait_until("changes pass", lambda: "header" in users.call(new, "root", "auth/role/add", {"name": "s"}), 120)
    check_equal("it checks users", users.put(upgraded, None, "after"), "etcdserver: user name is empty")
    for member in members.all.values():
        check_equal("the keys", users.keys(member), ["before", "between"])
    for member in members.all.values():
        member.end()
    rows = [auth_rows(SERVER, members.directory(name)) for name in members.all]
    check_equal("the rows of users and roles", rows[1:], rows[:1] * 2)
end()
