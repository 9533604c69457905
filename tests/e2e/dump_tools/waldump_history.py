#!/usr/bin/env python3
"""waldump --history against what the clients of a real member were told, for random requests.

usage: waldump_history.py <etcdppctl> <etcdppd> [FIRST_SEED [SEEDS]]          (waldump is expected beside etcdppd)

Each seed runs nested transactions, leases and deletions on a few keys with a few values, so that many requests are
equal. The log is then cut at random entries, and asked with its database, with an older one, and with none. No row may
be false without a mark. The first round lets the member fill a segment, which is then removed as a purge does. If
ETCD_TOOLS names a real etcd, its files are asked too; otherwise only a database in its format is.
"""

import collections
import json
import os
import shutil
import subprocess
import sys
import tempfile

from member import ENV, Member, check, end
from purged_wal import read_records, write_cut_log
from random_writes import KEYS, Client

CTL, SERVER = sys.argv[1], sys.argv[2]
FIRST_SEED = int(sys.argv[3]) if len(sys.argv) > 3 else 0
SEEDS = int(sys.argv[4]) if len(sys.argv) > 4 else 5
WALDUMP, MVCCDUMP = (os.path.join(os.path.dirname(SERVER), name) for name in ("waldump", "mvccdump"))
CUTS = 3
FEATURES = ["plain", "compaction", "alarm", "only transactions", "swaps"]
FEATURES_OF_ETCD = ["auth", "plain", "compaction", "alarm"]


def compare(what, directory, client, *, with_database, complete):
    """Checks the history of each key. The result counts the rows that are sure, and those that are uncertain."""
    counts = collections.Counter()
    for key in KEYS:
        done = subprocess.run([WALDUMP, "--history", key, "-o", "json", directory], capture_output=True, env=ENV)
        if not check(f"{what}: exit code 0", done.returncode == 0, done.stdout[-600:] + done.stderr):
            continue
        *rows, last, verdict = map(json.loads, done.stdout.splitlines())
        check(f"{what}: the database is used", ("database" in last) == with_database, last)
        check(f"{what}: the revision", last.get("store-revision", client.revision) == client.revision, last)
        unseen = [w for w in client.writes if w.key == key and w.index >= verdict["first-index"]]
        for row in rows:
            same = [
                w
                for w in unseen
                if (w.index, w.event) == (row["index"], row["history"])
                and row.get("value", w.value) == w.value
                and (row.get("revision", w.revision), row.get("sub-revision", w.sub)) == (w.revision, w.sub)
            ]
            if "refused" in row:
                check(f"{what}: a refused write did not happen", not same, row)
                continue
            counts["uncertain" if "uncertain" in row else "sure"] += 1
            check(f"{what}: a row without a mark is true", same or "uncertain" in row, row)
            if same:
                unseen.remove(same[0])
        # The log does not tell which keys a lease had before it begins.
        unseen = [w for w in unseen if complete or w.event == "put" or not is_revocation(directory, w.index)]
        check(f"{what}: every write is listed", not unseen, unseen)
    return counts


def is_revocation(directory, index):
    return b"lease_revoke" in subprocess.run([WALDUMP, "--index", str(index), directory], capture_output=True).stdout


def start(server, directory):
    return Member(CTL, server, directory, {"--bcrypt-cost": 4}).must_be_ready()


def random_round(work, server, seed):
    features = FEATURES if server == SERVER else FEATURES_OF_ETCD
    feature = features[seed % len(features)]
    what = f"{os.path.basename(server)}, seed {seed} ({feature})"
    data, client = os.path.join(work, "data"), Client(seed, feature)
    database = "etcdpp/data.lmdb" if server == SERVER else "snap/db"
    databases = {"no database": None}
    for name in ("an older database", "its database"):
        member = start(server, data)
        try:
            client.run(member)
        finally:
            member.end()
        databases[name] = (shutil.copy(os.path.join(data, "member", database), os.path.join(work, name)), database)
    if server == SERVER and seed % 2 == 1:
        exported = os.path.join(work, "exported")
        subprocess.run([MVCCDUMP, "export", "--bbolt", exported, data], check=True, capture_output=True)
        databases["a database of etcd"] = (exported, "snap/db")

    counts = compare(f"{what}, whole log", data, client, with_database=False, complete=True)
    check(f"{what}: the whole log leaves no doubt", counts["sure"] > 20 and not counts["uncertain"], counts)
    records = list(read_records(os.path.join(data, "member", "wal", f"{0:016x}-{0:016x}.wal")))
    totals = collections.defaultdict(collections.Counter)
    for index in client.random.sample(range(5, 40), CUTS):
        cut = os.path.join(work, f"cut{index}")
        write_cut_log(records, index, os.path.join(cut, "member", "wal"))
        for name, copy in databases.items():
            if copy:
                beside = os.path.join(cut, "member", copy[1])
                os.makedirs(os.path.dirname(beside), exist_ok=True)
                os.link(copy[0], beside)
            complete = name == "its database" and feature != "compaction"
            where = f"{what}, from entry {index}, {name}"
            totals[name] += compare(where, cut, client, with_database=bool(copy), complete=complete)
            if copy:
                os.remove(beside)
    print(what, {name: (count["sure"], count["uncertain"]) for name, count in totals.items()}, flush=True)
    # The share depends on the requests, so it is checked only for seeds that are known to be typical.
    if feature in ("plain", "swaps") and seed < len(features):
        counts = totals["its database"]
        check(f"{what}: the database decides most rows", counts["sure"] > counts["uncertain"], counts)


def peak_megabytes(*arguments):
    process = subprocess.Popen([WALDUMP, *arguments], stdout=subprocess.DEVNULL, env=ENV)
    _, process.returncode, usage = os.wait4(process.pid, 0)
    check(f"waldump {arguments} succeeds", process.returncode == 0)
    return usage.ru_maxrss / 1024


def purged_round(work, server, seed):
    data, client = os.path.join(work, "data"), Client(seed, "plain")
    member = Member(CTL, server, data, {"--snapshot-count": 40}).must_be_ready()
    try:
        client.run(member)
        for count in range(44):
            check("a large value is put", member.ctl("put", f"large{count}", stdin=b"v" * 1_500_000)[0] == 0)
        client.run(member)
    finally:
        member.end()
    more = peak_megabytes("--history", "a", data) - peak_megabytes("--verify", data)
    check("the values of other keys are not kept in memory", more < 32, more)
    os.remove(os.path.join(data, "member", "wal", f"{0:016x}-{0:016x}.wal"))
    counts = compare("purged log", data, client, with_database=True, complete=True)
    check("purged log: the database decides most rows", counts["sure"] > counts["uncertain"], counts)


def main():
    rounds = [(purged_round, SERVER, FIRST_SEED)]
    rounds += [(random_round, SERVER, seed) for seed in range(FIRST_SEED, FIRST_SEED + SEEDS)]
    if tools := os.environ.get("ETCD_TOOLS"):
        rounds += [(random_round, os.path.join(tools, "etcd"), FIRST_SEED + seed) for seed in range(SEEDS // 2)]
    for play, server, seed in rounds:
        with tempfile.TemporaryDirectory(prefix="etcdpp-waldump-history-") as work:
            play(work, server, seed)


main()
end()
