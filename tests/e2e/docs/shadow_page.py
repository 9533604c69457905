#!/usr/bin/env python3
"""The page "Try etcdpp beside etcd" works beside three members of etcd with TLS, up to a restore of etcd.

usage: shadow_page.py <etcdppctl> <etcdppd> [--older]

With --older, the voters run etcd 3.5 and then 3.6, instead of 3.7.
"""

import os
import shutil
import sys

from etcd_tools import etcd_tools, older_etcd
from member import check_equal, end, skip
from shadow_tour import PREFIX, ShadowTour
from tls_members import TlsMembers

CTL = os.path.abspath(sys.argv[1])


def follow_beside(etcd):
    with TlsMembers(CTL, etcd, flags={"--election-timeout": 3000}) as members:

        def ctl(*words):
            check_equal(f"{words} succeeds", members.run(CTL, "--command-timeout=60s", *words)[0], 0)

        def fill():
            for n in range(3):
                ctl("put", f"{PREFIX}item-{n}", f"value {n}")

        def restart_from(directories):
            members.stop(*directories, kill=True)
            for name, directory in directories.items():
                shutil.rmtree(members.directory(name))
                directory.rename(members.directory(name))
            members.serve(*directories)

        voters = {name: (f"https://127.0.0.1:{it.port}", members.peer_url(name)) for name, it in members.all.items()}
        with ShadowTour(os.path.dirname(CTL), members.folder, (members.ca.cert, members.ca.key), voters) as tour:
            tour.follow(fill, lambda: ctl("del", "--prefix", PREFIX), restart_from)


tools = etcd_tools() or skip("there is no real etcd")
for program in [older_etcd(tools, 5), older_etcd(tools, 6)] if "--older" in sys.argv else [f"{tools}/etcd"]:
    print(f"The voters run {os.path.basename(program)}.", flush=True)
    follow_beside(program)
end()
