#!/usr/bin/env python3
"""Disks of members fill up under load, and are freed. They are real small file systems.

While a majority has room, writes go on. Otherwise everything but puts goes on. Afterwards the hashes are equal, every
acknowledged write is there, and no command was needed.

usage: full_disks.py <etcdppctl> <etcdppd> [--all] [--file-system tmpfs|ext4|xfs] [--only WORD]
"""

import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import threading
import time

from member import check, check_equal, end, get, read_options, wait_until
from members import Members, metric
from small_disks import Disk, enter_namespace

ARGS = read_options(all=False, file_system="tmpfs", only="")
enter_namespace(as_root=ARGS.file_system != "tmpfs")

ETCDCTL = os.path.join(os.environ.get("ETCD_TOOLS", ""), "etcdctl")
LARGE = os.urandom(500_000).hex().encode()
NO_SPACE = "database space exceeded"
ENOUGH, DISK_FULL, RESERVE, NONE = range(4)


class Cluster(Members):
    """Members on disks of their own. `layout` names the disk that fill() fills: "both" if the log is on that of the
    database, or else "database" or "log"."""

    def __init__(self, count, layout, flags=()):
        super().__init__(ARGS.ctl, ARGS.server, count, {"--bcrypt-cost": "4"} | dict(flags), start=False)
        self.layout, self.disks, self.ctl_flags = layout, {}, ["--command-timeout=60s", "--dial-timeout=60s"]
        self.start_all()

    def mount_point(self, name):
        if name not in self.disks:
            size = {"both": 200, "database": 70, "log": 260}[self.layout]
            self.disks[name] = Disk(f"{self.folder}/{name}.disk", size, ARGS.file_system)
        return self.disks[name].path

    def directory(self, name):
        return super().directory(name) if self.layout == "log" else f"{self.mount_point(name)}/data"

    def own_flags(self, name):
        wal = {"both": None, "database": f"{self.folder}/{name}.log", "log": f"{self.mount_point(name)}/log"}
        return {"--wal-dir": wal[self.layout]}

    def voters(self):
        return [name for name in self.all if name != "m4"]

    def command(self, *arguments, at=None, stdin=b"", program=ARGS.ctl):
        endpoints = [f"127.0.0.1:{self.all[name].port}" for name in at or self.voters()]
        code, out, err = self.run(program, *arguments, endpoints=endpoints, stdin=stdin)
        return code, out + err

    def succeeds(self, what, *arguments, **how):
        code, text = self.command(*arguments, **how)
        check(what, code == 0, text)
        return text

    def room(self, name):
        return metric(self.all[name], "etcdpp_disk_full")

    def sole_leader(self, among=None):
        def leaders():
            return [name for name in among or self.all if metric(self.all[name], "etcd_server_is_leader") == 1]

        found = []
        wait_until("one member leads", lambda: found.append(leaders()) or len(found[-1]) == 1)
        return found[-1][0]

    def page(self, name, path):
        return get(self.all[name].port, None, path)

    def watch(self, name):
        link = http.client.HTTPConnection("127.0.0.1", self.all[name].port, timeout=60)
        link.request("POST", "/v3/watch", json.dumps({"create_request": {"key": base64.b64encode(b"q").decode()}}))
        answers = link.getresponse()
        check("a watch begins", b'"created":true' in answers.readline())
        return answers

    def write_until(self, what, condition, clients=1):
        """Gives one key large values until `condition(refusals)` holds. Returns the refusals."""
        refusals = []
        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            for _ in range(600 // clients):
                if condition(refusals):
                    return refusals
                through = itertools.islice(itertools.cycle(self.voters()), clients) if clients > 1 else [None]
                answers = pool.map(lambda name: self.command("put", "large", stdin=LARGE, at=name and [name]), through)
                refusals += [text for code, text in answers if code != 0]
        check(what, False, refusals[-3:])
        return refusals

    def recovers(self, what, load):
        for disk in self.disks.values():
            disk.free()
        wait_until(f"{what}: all have room", lambda: all(self.room(name) == ENOUGH for name in self.all), 120)
        for name in self.voters():
            wait_until(f"{what}: {name} takes puts", lambda name=name: self.command("put", "k", "v", at=[name])[0] == 0)
            wait_until(f"{what}: {name} is ready", lambda name=name: self.page(name, "/readyz")[0] == 200)
        written = load.stop()
        hashes = []
        wait_until(
            f"{what}: the hashes are equal",
            lambda: hashes.append({self.hash(member) for member in self.all.values()}) or len(hashes[-1]) == 1,
            detail=lambda: hashes[-1],
        )
        for name in self.all:
            keys = self.command("get", "--prefix", "load/", "--keys-only", "--consistency=s", at=[name])[1].split()
            check(f"{what}: {name} has every acknowledged write", written and written <= set(keys), written - set(keys))
        check_equal(f"{what}: no alarm", self.command("alarm", "list"), (0, ""))

    @staticmethod
    def hash(member):
        """A learner tells it only at its peer port."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", member.peer_port, timeout=60)) as link:
            link.request("GET", "/members/hashkv", "{}")
            answer = json.load(link.getresponse())
        return answer["header"]["revision"], answer["hash"]

    def __exit__(self, *_):
        for name, member in self.all.items():
            check(f"{name} has not ended", member.process.poll() is None, member.log())
            self.disks[name].unmount()
        super().__exit__()


class Load:
    """Small puts of new keys."""

    def __init__(self, cluster):
        self.cluster, self.written, self.errors, self.stopping = cluster, set(), [], threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def write(self):
        for number in itertools.count():
            code, text = self.cluster.command("put", f"load/{number}", "v")
            if code == 0:
                self.written.add(f"load/{number}")
            else:
                self.errors.append(text)
            if self.written and self.stopping.wait(0.1):
                return

    def stop(self):
        self.stopping.set()
        self.thread.join()
        return self.written


def only_of_elections(errors):
    """A write may be lost with a leader."""
    return [text for text in errors if "timed out" not in text and "leader changed" not in text]


def keeping_all_segments(layout):
    """Otherwise a log would go on within its two segments."""
    return {"--max-wals": "0"} if layout == "log" else {}


def one_member(who, layout):
    what = f"{who}, {layout}"
    with Cluster(3, layout, keeping_all_segments(layout)) as cluster:
        if who == "learner":
            _, port, flags = cluster.add_learner("m4")
            cluster.start("m4", flags, port).must_be_ready()
        leader = cluster.sole_leader()
        full = {"leader": leader, "learner": "m4", "follower": min(set(cluster.voters()) - {leader})}[who]
        others = [name for name in cluster.voters() if name != full]
        for name in others:
            cluster.disks[name].free()
        watch = None if who == "learner" else cluster.watch(full)
        load = Load(cluster)
        cluster.disks[full].fill()
        wait_until(f"{what}: the member notices", lambda: cluster.room(full) >= DISK_FULL)
        wait_until(f"{what}: another one leads", lambda: cluster.sole_leader() != full)

        def stalled(_):
            cluster.disks[full].fill()
            return cluster.room(full) == NONE

        refusals = cluster.write_until(f"{what}: it stops applying", stalled)
        check_equal(f"{what}: writes go on", only_of_elections(refusals), [])
        code, text = cluster.page(full, "/readyz")
        check(f"{what}: not ready, and why", code == 503 and cluster.disks[full].path in text, text)
        check(f"{what}: its log says why", "the disk of this member is full" in cluster.all[full].log())
        check_equal(f"{what}: alive", cluster.page(full, "/health?exclude=NOSPACE&serializable=true")[0], 200)
        for name in others:
            check_equal(f"{what}: {name} is healthy", cluster.page(name, "/health")[0], 200)
        report = cluster.command("status")[1]
        check(f"{what}: status", f"The disk of {full} is full" in report and "member replace" not in report, report)
        if watch:
            check(f"{what}: its watch ends", b"disk of this member is full" in watch.read())
            clients_go_elsewhere(what, cluster, full, others)
        check_equal(f"{what}: small writes have gone on", only_of_elections(load.errors), [])
        cluster.recovers(what, load)


def clients_go_elsewhere(what, cluster, full, others):
    programs = [ARGS.ctl, ETCDCTL] if os.path.exists(ETCDCTL) else [ARGS.ctl]
    if ETCDCTL not in programs:
        print("SKIPPED: etcd's own client at a member without room: there is no etcdctl", flush=True)
    for program in programs:
        for _ in range(6):
            cluster.succeeds(f"{what}: all endpoints", "put", "k", "v", at=[full, *others], program=program)
        code, text = cluster.command("put", "k", "v", at=[full], program=program)
        check(f"{what}: one endpoint", code != 0 and "disk of this member is full" in text.splitlines()[-1], text)


def no_majority(who, layout):
    what = f"{who}, {layout}"
    with Cluster(1 if who == "only" else 3, layout, keeping_all_segments(layout)) as cluster:
        for command in ("user add root:secret", "user grant-role root root", "auth enable"):
            cluster.succeeds(command, *command.split())
        cluster.ctl_flags += ["--user", "root:secret"]
        lease = cluster.succeeds("a lease", "lease", "grant", "3600").split()[1]
        cluster.succeeds("a key", "put", "doomed", "v")
        leader = cluster.sole_leader()
        full = sorted(cluster.all, key=lambda name: name != leader)[: 2 if who == "two" else 3]
        load = Load(cluster)

        def refuses(refusals):
            return refusals and all(metric(m, "etcdpp_disk_full_refuses_puts") == 1 for m in cluster.all.values())

        def fill_up(clients):
            for name in full:
                cluster.disks[name].fill()
            refusals = cluster.write_until(f"{what}: puts are refused", refuses, clients)
            check_equal(f"{what}: only for space", [t for t in only_of_elections(refusals) if NO_SPACE not in t], [])

        fill_up(clients=6)
        fill_up(clients=1)
        for name in cluster.all:
            goes_on_but_for_puts(f"{what}: {name}", cluster, name, lease)
        check(f"{what}: a deletion", cluster.command("del", "doomed") == (0, "1\n"))
        cluster.succeeds(f"{what}: a backup", "snapshot", "save", f"{cluster.folder}/saved.db", at=[leader])
        check(f"{what}: status", "make-room" in cluster.command("status")[1])
        logs = "".join(member.log() for member in cluster.all.values())
        check(f"{what}: no put has failed in apply", "failed to apply" not in logs)

        for kill in (True, False):
            cluster.all[full[-1]].end(kill=kill)
            cluster.start(full[-1]).must_be_ready()
        wait_until(f"{what}: reads after restarts", lambda: cluster.command("get", "k", at=full[-1:])[0] == 0)
        if layout != "log":
            cluster.succeeds(f"{what}: make-room", "make-room")
            cluster.succeeds(f"{what}: a put after make-room", "put", "k", "v")
            fill_up(clients=1)
        cluster.recovers(what, load)


def goes_on_but_for_puts(what, cluster, name, lease):
    check(f"{what} still applies", cluster.room(name) < NONE, cluster.all[name].log())
    cluster.succeeds(f"{what}: a login and a read", "get", "large", "--keys-only", at=[name])
    cluster.succeeds(f"{what}: a renewal", "lease", "keep-alive", "--once", lease, at=[name])
    check_equal(f"{what} is ready", cluster.page(name, "/readyz")[0], 200)
    check(f"{what} is not healthy", "NOSPACE" in cluster.page(name, "/health")[1])


def own_history(who, layout):
    """Equal disks fill with nothing but history, twice, and make-room is all that the operator has."""
    what = f"{who}, {layout}"
    with Cluster(3, layout) as cluster:
        load = Load(cluster)
        for _ in range(2):
            cluster.write_until(f"{what}: puts are refused", lambda refusals: NO_SPACE in "".join(refusals))
            cluster.succeeds(f"{what}: make-room", "make-room")
            cluster.succeeds(f"{what}: a put after make-room", "put", "k", "v")
        cluster.recovers(what, load)


def many_keys(who, layout):
    """A deletion for which the reserve is too small would leave no way out."""
    what = f"{who}, {layout}"
    with Cluster(1, layout) as cluster:
        load = Load(cluster)
        for batch in range(110):
            keys = (base64.b64encode(f"many/{batch % 10}/{batch}/{n}".encode().ljust(1000)) for n in range(128))
            puts = [{"request_put": {"key": key.decode()}} for key in keys]
            check(f"{what}: keys", "header" in cluster.all["m1"].call("/v3/kv/txn", {"success": puts}))
        cluster.disks["m1"].fill()
        cluster.write_until(f"{what}: puts are refused", lambda refusals: NO_SPACE in "".join(refusals))
        code, text = cluster.command("del", "--prefix", "many/")
        check(f"{what}: all at once", code != 0 and "delete a part of them" in text, text)
        for parts in (("0", "3"), ("3", ":")):
            cluster.succeeds(f"{what}: a part", "del", *(f"many/{digit}" for digit in parts))
            cluster.succeeds(f"{what}: make-room", "make-room")
        cluster.recovers(what, load)


def small_log_disk(who, layout):
    """A log that --max-wals would keep longer goes on within two segments."""
    what = f"{who}, {layout}"
    with Cluster(1, layout) as cluster:
        load = Load(cluster)
        cluster.disks["m1"].fill()
        log = cluster.own_flags("m1")["--wal-dir"]
        cluster.write_until(what, lambda _: any(name.startswith(f"{3:016x}-") for name in os.listdir(log)))
        cluster.all["m1"].end(kill=True)
        cluster.start("m1").must_be_ready()
        cluster.recovers(what, load)


def large_snapshot(who, layout):
    """A member that was away waits with the leader's database until that fits."""
    what = f"{who}, {layout}"
    with Cluster(3, layout, {"--snapshot-count": "10", "--snapshot-catchup-entries": "2"}) as cluster:
        away = min(set(cluster.all) - {cluster.sole_leader()})
        others = [name for name in cluster.all if name != away]
        cluster.all[away].end(kill=True)
        cluster.disks[away].fill()
        os.truncate(cluster.disks[away].filler, os.path.getsize(cluster.disks[away].filler) - (8 << 20))
        for _ in range(25):
            cluster.succeeds(f"{what}: a put", "put", "large", stdin=LARGE, at=others)
        cluster.start(away)
        wait_until(f"{what}: it says why", lambda: "no space for the leader's database" in cluster.all[away].log())
        leader = cluster.sole_leader(others)
        successor = min(set(others) - {leader})
        cluster.succeeds(f"{what}: another leader", "move-leader", f"{cluster.id_of(successor):x}", at=[leader])
        cluster.disks[away].free()
        cluster.all[away].must_be_ready()
        cluster.recovers(what, Load(cluster))


LAYOUTS = ("both", "database", "log")
SPECIAL = [
    (many_keys, "many keys", "database"),
    (small_log_disk, "small", "log"),
    (large_snapshot, "away", "both"),
]
EVERY_CASE = [
    *((one_member, who, layout) for who in ("follower", "learner", "leader") for layout in LAYOUTS),
    *((no_majority, who, layout) for who in ("two", "all", "only") for layout in LAYOUTS),
    (own_history, "history", "both"),
    (own_history, "history", "database"),
]
SOME_CASES = [(one_member, "leader", "both"), (no_majority, "all", "database")]

for part, members, disks in (EVERY_CASE if ARGS.all else SOME_CASES) + SPECIAL:
    if ARGS.only in f"{members}, {disks}":
        began = time.monotonic()
        part(members, disks)
        print(f"{members}, {disks}: {time.monotonic() - began:.0f} s", flush=True)
end()
