#!/usr/bin/env python3
"""Three members archive into a bucket through troubles that a seed decides. A restore is exact, or names its gap.

usage: random_backups.py <etcdppctl> <etcdppd> [--seed S] [--lives N] [--steps N] [--restores N] [--garage]

The cluster tells the hash of each revision when it is made. Each life begins empty with the same flags, and every
second one has a retention. A proxy delays, cuts and refuses the requests of the members and of the restores.
"""

import argparse
import collections
import http.client
import json
import os
import random
import shutil
import subprocess
import tempfile
import time
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from buckets import Garage, Minio, Proxy
from logged_in import b64
from member import ENV, check, check_equal, end, wait_until
from members import Members
from moments import await_archived, now

parser = argparse.ArgumentParser()
parser.add_argument("ctl", type=os.path.abspath)
parser.add_argument("server", type=os.path.abspath)
parser.add_argument("--seed", type=int, default=1)
parser.add_argument("--lives", type=int, default=2)
parser.add_argument("--steps", type=int, default=8, help="troubles in each life")
parser.add_argument("--restores", type=int, default=16)
parser.add_argument("--garage", action="store_true")
OPTIONS = parser.parse_args()
CHANCE = random.Random(OPTIONS.seed)
RETENTION_SECONDS = 4
FOREIGN = ("other/file", "etcd-too/file", "etcd/notes", "etcd/2026/notes.wal.zst")
counts = collections.Counter()


class Weather:
    """What the proxy does."""

    def __init__(self):
        self.chance, self.faults, self.share = random.Random(OPTIONS.seed), (), 0
        self.changed = set()

    def __call__(self, exchange):
        if exchange.command not in ("GET", "HEAD"):
            self.changed.add(exchange.path.split("/")[3])
        fault = self.chance.choice(self.faults) if self.chance.random() < self.share else None
        counts[f"requests: {fault or 'passed'}"] += 1
        if fault in (500, 503, 403):
            return exchange.refuse(fault, {500: "InternalError", 503: "SlowDown", 403: "AccessDenied"}[fault])
        if fault == "delay":
            time.sleep(self.chance.random() / 4)
        status, body, headers = exchange.ask()
        if fault == "cut" and not body:
            return exchange.hang_up()
        return exchange.answer(status, body, headers, len(body) // 2 if fault == "cut" else None)


class Life:
    """Runs a cluster, and remembers the truth."""

    def __init__(self, members, weather, expires):
        self.members, self.weather, self.expires = members, weather, expires
        # For each revision: its hashes, before and after a compaction, and a time before it was made.
        self.hashes, self.asked_at, self.times = collections.defaultdict(set), {}, []
        self.down = None
        self.note(1, now())
        for _ in range(OPTIONS.steps):
            trouble = CHANCE.choice((self.kill, self.kill, self.move_leader, self.change_weather, self.compact))
            counts[trouble.__name__] += 1
            trouble()
            for _ in range(CHANCE.randrange(5, 25)):
                self.write()
        self.revive()
        weather.share = 0
        self.write()
        for member in members.all.values():
            wait_until("it has caught up", lambda it=member: "header" in it.call("/v3/kv/range", {"key": "AA=="}))
            await_archived(member)
        for member in members.all.values():
            member.end(kill=True)
        self.ended = time.time()

    def call(self, method, request, done=lambda answer: "header" in answer):
        answers = [{}]

        def is_answered():
            with suppress(OSError, http.client.HTTPException):
                member = next(it for name, it in self.members.all.items() if name != self.down)
                answers.append(member.call(f"/v3/{method}", request))
            return done(answers[-1])

        assert wait_until(method, is_answered, 120, lambda: answers[-1])
        return answers[-1]

    def note(self, revision, asked_at):
        self.hashes[revision].add(self.call("maintenance/hashkv", {"revision": revision})["hash"])
        self.asked_at.setdefault(revision, asked_at)

    def write(self):
        asked_at = now()
        written, deleted = ({"key": b64(f"key-{n}")} for n in CHANCE.sample(range(30), 2))
        value = b64(CHANCE.randbytes(CHANCE.choice((5, 500, 20_000))).hex())
        answer = self.call(
            "kv/txn", {"success": [{"request_put": written | {"value": value}}, {"request_delete_range": deleted}]}
        )
        # An attempt that has failed may have made a revision too.
        for revision in range(max(self.hashes) + 1, int(answer["header"]["revision"]) + 1):
            self.note(revision, asked_at)
        time.sleep(CHANCE.random() / 25)
        self.times.append(now())

    def compact(self):
        self.write()
        self.write()
        request = {"revision": max(self.hashes) - 1, "physical": True}
        self.call("kv/compaction", request, lambda answer: "header" in answer or "compacted" in str(answer))
        self.note(max(self.hashes), now())

    def revive(self):
        if self.down:
            assert self.members.restart(self.down).await_ready(), self.members.all[self.down].log()
        self.down = None

    def kill(self):
        self.revive()
        self.down = CHANCE.choice(list(self.members.all))
        self.members.all[self.down].end(kill=True)
        if CHANCE.random() < 0.2:
            counts["lost databases"] += 1
            Path(self.members.directory(self.down), "member/etcdpp/data.lmdb").unlink()

    def move_leader(self):
        self.revive()
        target = CHANCE.choice(self.call("cluster/member/list", {})["members"])["ID"]
        for member in self.members.all.values():
            member.call("/v3/maintenance/transfer-leadership", {"targetID": target})

    def change_weather(self):
        self.weather.faults = CHANCE.sample(("delay", "cut", 500, 503, 403), CHANCE.randrange(1, 6))
        self.weather.share = CHANCE.choice((0, 0.1, 0.3, 1))


def ctl(*arguments):
    command = [OPTIONS.ctl, *map(str, arguments), "-w", "json"]
    done = subprocess.run(command, capture_output=True, text=True, env=ENV, cwd=work, timeout=300, check=False)
    return json.loads(done.stdout) if done.returncode == 0 else done.stderr


def damage(folder):
    """Changes, cuts or removes some neighbouring objects, and returns what they were."""
    keys = store.keys(f"etcd/{folder}/")
    first = CHANCE.randrange(len(keys))
    whole = {key: store.get(key) for key in keys[first : min(first + CHANCE.choice((1, 8)), len(keys) - 1)]}
    for key, body in whole.items():
        at = CHANCE.randrange(len(body))
        broken = CHANCE.choice((None, body[:at], body[:at] + bytes([body[at] ^ 4]) + body[at + 1 :]))
        store.delete(key) if broken is None else store.put(key, broken)
    return whole


def restore(life, listed, folder):
    revision, moment = CHANCE.choice(list(life.hashes)), CHANCE.choice(life.times)
    wish = CHANCE.choice([("--to-revision", revision), ("--to-time", moment)] * 3 + [("--latest", "--bump-revision=0")])
    revision = max(life.hashes) if wish[0] == "--latest" else revision
    damaged = damage(folder) if CHANCE.random() < 0.25 else {}
    told = ctl("restore", archive, "--life", listed["life"], "--identity=key", "--data-dir=found", *wish)
    for key, body in damaged.items():
        store.put(key, body)
    if isinstance(told, str):
        counts["restores: refused" + (" after damage" if damaged else "")] += 1
        wanted, first, last = (
            (moment, "firstTime", "lastTime") if wish[0] == "--to-time" else (revision, "first", "last")
        )
        promised = any(it[first] <= wanted <= it[last] for it in listed["reachable"])
        check(f"{wish} is refused only if it is lost", damaged or not promised, (told, listed))
        return check(
            f"{wish}: the gap is named", any(it in told for it in ("missing", "before them", "cannot be used")), told
        )
    counts["restores: exact"] += 1
    if wish[0] == "--to-time":
        revision = told["revision"]
        check(f"{wish} has no later write", life.asked_at[revision] <= moment, told)
    found = ctl("hashkv", "found")
    check(
        f"{wish} is exact", found["hashRevision"] == revision and found["hash"] in life.hashes[revision], (found, told)
    )
    return shutil.rmtree(Path(work, "found"))


def live(members, weather):
    lives, earlier = [], {}
    cluster = ",".join(f"{name}=http://127.0.0.1:{it.peer_port}" for name, it in members.all.items())
    for number in range(OPTIONS.lives):
        if number > 0:
            members.flags |= {
                "--initial-cluster": cluster,
                "--wal-archive-retention": f"{RETENTION_SECONDS * (number % 2)}s",
            }
            for name in members.all:
                shutil.rmtree(members.directory(name))
            assert all(member.await_ready() for member in [members.restart(name) for name in members.all])
        for member in members.all.values():
            await_archived(member)
        weather.changed.clear()
        lives.append(Life(members, weather, number % 2 == 1))
        check(
            "a life changes only its own folder",
            len(weather.changed) == 1 and not weather.changed & set(earlier),
            weather.changed,
        )
        earlier |= dict.fromkeys(weather.changed)
    return lives, list(earlier)


def main(weather):
    subprocess.run("age-keygen -o key 2>/dev/null && age-keygen -y key > recipients", shell=True, cwd=work, check=True)
    for key in FOREIGN:
        store.put(key, key.encode())
    flags = {
        "--wal-archive": archive,
        "--wal-archive-interval": "200ms",
        "--wal-archive-recipients-file": f"{work}/recipients",
    }
    flags |= {"--snapshot-count": 40, "--snapshot-catchup-entries": 5, "--self-repair-interval": "0s"}
    with Members(OPTIONS.ctl, OPTIONS.server, flags=flags) as members:
        lives, folders = live(members, weather)
    known = list(zip(lives, ctl("archive", "list", archive)["lives"], folders, strict=True))
    for life, listed, _ in known:
        counts["gaps"] += len(listed["gaps"])
        first = listed["reachable"][0]["first"]
        check_equal("the newest state is there", listed["reachable"][-1]["last"], max(life.hashes))
        age = life.ended - datetime.fromisoformat(life.asked_at[first]).timestamp()
        check("only what has expired is gone", first == 1 or (life.expires and age >= RETENTION_SECONDS), listed)
    weather.faults, weather.share = ("delay", "cut", 500, 503), 0.03
    for _ in range(OPTIONS.restores):
        restore(*CHANCE.choice(known))
    check("some restores succeed", counts["restores: exact"] > 0)
    others = {key: store.get(key) for key in store.keys() if key.split("/")[1] not in folders}
    check_equal("nothing else in the bucket is touched", others, {key: key.encode() for key in FOREIGN})
    print(dict(sorted(counts.items())))


with (
    tempfile.TemporaryDirectory(prefix="etcdpp-backups-") as work,
    (Garage if OPTIONS.garage else Minio)(work) as store,
    Proxy(store, Weather()) as proxy,
):
    ENV.clear()
    ENV.update(store.env | proxy.env)
    archive = f"{store.address}/etcd"
    main(proxy.rule)
end()
