#!/usr/bin/env python3
"""`status` calls no cluster well that is split or set up to fail, and accounts for the bytes of a full database.

usage: status_evidence.py <etcdppctl> <etcdppd>
"""

import os
import sys

from member import check, check_equal, end, free_port, wait_until
from members import Members, metric

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
PATIENT = "--command-timeout=60s"


def await_findings(members, wanted, endpoints=None):
    def are_wanted(found):
        return [it["id"] for it in found] == wanted

    return members.await_report(f"status finds {wanted}", are_wanted, endpoints=endpoints)["problems"]


def forced_new_cluster(members):
    release = members.report(PATIENT)["members"][0]["release"]
    check("status shows the release", release and release in members.run(CTL, "status", PATIENT)[1], release)
    members.stop("m1")
    # At its old peer port, it would tell the others that they are removed.
    hidden = {"--listen-peer-urls": f"http://127.0.0.1:{free_port()}"}
    members.serve("m1", flags=hidden | {"--force-new-cluster": "true"})
    await_findings(members, ["one-time-flag"], members.endpoints[:1])
    members.stop("m1")
    members.serve("m1", flags=hidden)
    for endpoints in (members.endpoints, members.endpoints[1:2]):
        members.await_report("the split", lambda told: told and told[0]["id"] == "cluster-split", endpoints=endpoints)


def restored_with_defaults(snapshot):
    with Members(CTL, SERVER, count=2, start=False) as members:
        for name in members.ports:
            members.run(CTL, "snapshot", "restore", snapshot, "--data-dir", members.directory(name))
        members.start_all()
        await_findings(members, ["duplicate-member"])
        first = members.endpoints[:1]
        command = await_findings(members, ["wrong-peer-url"], first)[0]["commands"][0]
        check_equal(command, members.paste(f"{command} {PATIENT}")[0], 0)
        await_findings(members, [], [*first, first[0].replace("127.0.0.1", "localhost")])


def leases_fill_the_quota(members):
    def unaccounted():
        parts = (metric(members.all["m1"], f"etcdpp_db_{part}_bytes") for part in ("lease", "auth"))
        return metric(members.all["m1"], "etcd_mvcc_db_total_size_in_use_in_bytes") - sum(parts)

    member, leases = members.all["m1"], []
    for words in ("put a old", "put a new", f"role add {'r' * 2000}", f"user add {'u' * 2000} --no-password"):
        check_equal(words[:9], member.ctl(PATIENT, *words.split())[0], 0)

    def fill():
        while lease := member.call("/v3/lease/grant", {"TTL": 86400}).get("ID"):
            leases.append(lease)
        return "NOSPACE" in member.ctl("alarm", "list")[1]

    wait_until("the alarm is raised", fill)
    # What is left are two revisions, the member and the metadata.
    wait_until("the metrics account for the bytes", lambda: 0 < unaccounted() < 1000, detail=unaccounted)
    finding = await_findings(members, ["quota-leases"])[0]
    check("the users are counted", "users with their roles 8." in finding["what"], finding)
    code, said = member.ctl("make-room", PATIENT)
    check("make-room keeps the history", code == 1 and "revoke leases" in said and "nothing was changed" in said, said)
    members.stop("m1")
    members.serve("m1")
    for lease in leases:
        members.all["m1"].call("/v3/lease/revoke", {"ID": lease})
    wait_until("also after a restart and revocations", lambda: 0 < unaccounted() < 1000, detail=unaccounted)
    await_findings(members, ["alarm-left"])


with Members(CTL, SERVER) as three:
    saved = f"{three.folder}/backup.db"
    check_equal("a snapshot is saved", three.all["m1"].ctl("snapshot", "save", saved)[0], 0)
    forced_new_cluster(three)
    restored_with_defaults(saved)
with Members(CTL, SERVER, count=1, flags={"--quota-backend-bytes": 25_000, "--unsafe-no-fsync": "true"}) as one:
    leases_fill_the_quota(one)
end()
