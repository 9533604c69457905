#!/usr/bin/env python3
"""A member with an archive, and `etcdppctl restore`, which goes back to moments of its past.

usage: go_back.py <etcdppctl> <etcdppd> [--restores N] [--seed S]          (mvccdump and waldump are expected beside etcdppd)

A client makes some 2,000 revisions, with a model beside it: puts, deletions, transactions, leases, alarms, compactions. Then random
revisions are restored, and each must be what the model had after it. Other parts kill the member while it archives, take its archive
away, and bring a deleted prefix back.
"""

import base64
import datetime
import glob
import http.client
import json
import os
import random
import re
import shutil
import subprocess
import threading
import time

from etcd_tools import etcd_tools
from folders import work_folder
from gateway import Gateway
from member import ENV, Member, check, check_equal, encoded, end, read_options, run_timed, wait_until
from moments import await_archived, databases, pieces

OPTIONS = read_options(restores=12, seed=1)
CTL, SERVER = OPTIONS.ctl, OPTIONS.server
WORK = work_folder()
RANDOM = random.Random(OPTIONS.seed)
REVISIONS = 2000
# In seconds. The machine may be busy.
PATIENCE = 240


def at(name):
    return os.path.join(WORK, name)


def run(*command, seconds=120):
    done = subprocess.run(command, capture_output=True, env=ENV, text=True, timeout=seconds, check=False)
    return done.returncode, done.stdout, done.stderr


def dump(command, path):
    """The lines of a command of mvccdump."""
    code, out, err = run(os.path.join(os.path.dirname(SERVER), "mvccdump"), command, "-o", "json", path)
    check(f"mvccdump {command} {path}", code == 0, err)
    return [json.loads(line) for line in out.splitlines()]


class Client(Gateway):
    def fill_log(self, megabytes):
        """Requests that are logged, and change nothing: their condition does not hold."""
        never = [{"key": encoded("no key"), "target": "VERSION", "version": "77"}]
        put = {"requestPut": {"key": encoded("no key"), "value": encoded("x" * 1_000_000)}}
        for _ in range(megabytes):
            self.call("kv/txn", compare=never, success=[put])


class History:
    """Changes a member, and knows what it has after each revision: the keys, the leases and the number of alarms."""

    def __init__(self, member):
        self.gateway = Client(member)
        self.revision, self.compacted = 1, 0
        self.keys, self.leases, self.alarms = {}, {}, 0
        self.states = {}

    def step(self):
        kinds = {self.put: 50, self.delete: 12, self.delete_range: 3, self.txn: 20, self.grant: 6, self.revoke: 4, self.compact: 0.5, self.alarm: 0.5}
        answer, changed = RANDOM.choices(list(kinds), list(kinds.values()))[0]()
        if changed:
            self.revision += 1
            self.states[self.revision] = (dict(self.keys), dict(self.leases), self.alarms)
        if int(answer["header"]["revision"]) != self.revision:
            raise ValueError(f"the model has revision {self.revision}, and the member {answer}")

    @staticmethod
    def some_key():
        return f"key{RANDOM.randrange(120):03}"

    def write(self, key, value, lease):
        created, version = self.keys[key][0:3:2] if key in self.keys else (self.revision + 1, 0)
        self.keys[key] = (created, self.revision + 1, version + 1, lease, value)

    def put(self):
        key, value = self.some_key(), f"value {RANDOM.random()}"
        lease = RANDOM.choice([0, 0, *self.leases])
        self.write(key, value, lease)
        return self.gateway.call("kv/put", key=encoded(key), value=encoded(value), lease=str(lease)), True

    def delete(self):
        key = self.some_key()
        return self.gateway.call("kv/deleterange", key=encoded(key)), self.keys.pop(key, None) is not None

    def delete_range(self):
        first, last = sorted((self.some_key(), self.some_key()))
        gone = [key for key in self.keys if first <= key < last]
        for key in gone:
            del self.keys[key]
        if first == last:
            last += "\0"
            gone = [self.keys.pop(first)] if first in self.keys else []
        return self.gateway.call("kv/deleterange", key=encoded(first), range_end=encoded(last)), bool(gone)

    def txn(self):
        """Some puts and deletions, which share a revision."""
        operations, changed = [], False
        for key in {self.some_key() for _ in range(RANDOM.randrange(1, 9))}:
            if RANDOM.random() < 0.3:
                operations.append({"requestDeleteRange": {"key": encoded(key)}})
                changed |= self.keys.pop(key, None) is not None
            else:
                self.write(key, "of a transaction", 0)
                operations.append({"requestPut": {"key": encoded(key), "value": encoded("of a transaction")}})
                changed = True
        return self.gateway.call("kv/txn", success=operations), changed

    def grant(self):
        ttl = RANDOM.randrange(10_000, 20_000)
        answer = self.gateway.call("lease/grant", TTL=str(ttl))
        self.leases[int(answer["ID"])] = ttl
        return answer, False

    def revoke(self):
        if not self.leases:
            return self.put()
        lease = RANDOM.choice(list(self.leases))
        del self.leases[lease]
        gone = [key for key, row in self.keys.items() if row[3] == lease]
        for key in gone:
            del self.keys[key]
        return self.gateway.call("lease/revoke", ID=str(lease)), bool(gone)

    def compact(self):
        if self.compacted == self.revision:
            return self.put()
        self.compacted = self.revision
        return self.gateway.call("kv/compaction", revision=str(self.revision), physical=RANDOM.random() < 0.5), False

    def alarm(self):
        """The alarm that stops writes is on for one deletion."""
        key = self.some_key()
        if key not in self.keys:
            return self.put()
        self.gateway.call("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE")
        self.alarms = 1
        del self.keys[key]
        self.revision += 1
        self.states[self.revision] = (dict(self.keys), dict(self.leases), 1)
        self.gateway.call("kv/deleterange", key=encoded(key))
        self.alarms = 0
        return self.gateway.call("maintenance/alarm", action="DEACTIVATE", alarm="NOSPACE"), False


def state_of(directory):
    """What the model calls a state, from a data directory."""
    keys = {row["key"]: (row["create_revision"], row["mod_revision"], row["version"], row["lease"], row["value"]) for row in dump("export", directory)}
    leases = {int(lease["id"], 16): lease["ttl"] for lease in dump("leases", directory)}
    meta = dump("meta", directory)[0]
    return meta["revision"], (keys, leases, meta["rows"]["alarm"])


def restore(*arguments):
    code, out, err = run(CTL, "restore", "-w", "json", *arguments)
    return code, json.loads(out) if out else {}, err


def random_revisions():
    """Each of these revisions is restored from the archive, with or without the log of the member, which runs on."""
    member = Member(CTL, SERVER, at("history.etcd"), {"--wal-archive": at("archive"), "--snapshot-count": "500"}).must_be_ready()
    history = History(member)
    while history.revision < REVISIONS:
        history.step()
        if history.revision % 20 == 0:
            history.gateway.fill_log(1)
    await_archived(member)
    check("the member has compacted", any(b"compact" in json.dumps(line).encode() for line in dump("meta", at("history.etcd"))))
    paths = [at("archive"), at("history.etcd")]
    _, foretold, err = restore(*paths, "--dry-run")
    check_equal("a dry run knows all revisions", foretold.get("reachable"), [{"first": 1, "last": history.revision}])
    wrong = 0
    chosen = RANDOM.sample(sorted(history.states), OPTIONS.restores - 2) + [2, history.revision]
    for revision in chosen:
        target = at(f"revision-{revision}.etcd")
        code, told, err = restore(*paths[: RANDOM.choice((1, 2))], "--to-revision", str(revision), "--data-dir", target)
        if not check(f"revision {revision} is restored", code == 0 and told["revision"] == revision, err):
            wrong += 1
            continue
        wrong += not check_equal(f"revision {revision} is that of the model", state_of(target), (revision, history.states[revision]))
        if revision != chosen[0]:
            shutil.rmtree(target)
    print(f"{len(chosen) - wrong} of {len(chosen)} restored revisions equal the model (seed {OPTIONS.seed})", flush=True)
    served(at(f"revision-{chosen[0]}.etcd"), SERVER, history.states[chosen[0]], {"--name": "default"})
    if tools := etcd_tools():
        code, _, err = restore(*paths, "--to-revision", str(chosen[1]), "--data-dir", at("etcd"), "--format", "etcd")
        check("a directory for etcd", code == 0, err)
        served(at("etcd"), os.path.join(tools, "etcd"), history.states[chosen[1]], {"--name": "default"})
    else:
        print("SKIPPED: a start of the real etcd, because it cannot be built without Go", flush=True)
    code, _, err = restore(*paths, "--to-revision", str(history.revision + 1), "--data-dir", at("future"))
    check("a revision that does not exist is refused, with those that do", code == 1 and f"1 to {history.revision}" in err, err)
    code, _, err = restore(at("history.etcd/member/wal"), "--to-revision", "5", "--data-dir", at("default.etcd"))
    check("the log directory alone is enough while it has everything", code == 0, err)
    check("no working files are left", not glob.glob(at("*.replaying")) and not os.path.exists(at("future")))
    member.end()


def served(directory, server, state, flags):
    member = Member(CTL, server, directory, flags, log_folder=WORK).must_be_ready()
    answer = json.loads(member.ctl("get", "", "--prefix", "-w", "json")[1])
    found = {base64.b64decode(row["key"]).decode(): row["mod_revision"] for row in answer.get("kvs", [])}
    check_equal(f"{os.path.basename(server)} serves the restored keys", found, {key: row[1] for key, row in state[0].items()})
    leases = json.loads(member.ctl("lease", "list", "-w", "json")[1]).get("leases", [])
    check_equal(f"{os.path.basename(server)} has the restored leases", {next(iter(lease.values())) for lease in leases}, set(state[1]))
    member.end()


def killed_while_it_archives():
    """After each SIGKILL, the archive goes on where it was, and nothing in it is half a file."""
    directory, archive = at("killed.etcd"), at("killed-archive")
    flags = {"--wal-archive": archive, "--max-wals": "0", "--wal-archive-interval": "100ms"}
    for round_number in range(3):
        member = Member(CTL, SERVER, directory, flags).must_be_ready()

        def load(gateway=Client(member)):
            try:
                gateway.fill_log(400)
            except (OSError, http.client.HTTPException):
                pass

        thread = threading.Thread(target=load)
        thread.start()
        before = len(pieces(archive))
        # A file with a temporary name is one that is being written.
        wait_until(f"round {round_number}: the member archives", lambda: glob.glob(f"{archive}/*/*.part") or len(pieces(archive)) > before, PATIENCE)
        member.end(kill=True)
        thread.join()
    member = Member(CTL, SERVER, directory, flags).must_be_ready()
    await_archived(member)
    check_equal("there is one life", len(os.listdir(archive)), 1)
    verified = member.ctl("archive", "verify", archive, "--all", seconds=PATIENCE)
    check("each object is whole, and there is no gap", verified[0] == 0, verified)
    wait_until("no temporary file is left", lambda: not glob.glob(f"{archive}/*/*.part"))
    member.end()


def archive_goes_missing():
    """A disk that is not mounted, and then one that is full, never disturb the member."""
    disk, archive = at("disk"), at("disk/archive")
    os.symlink(at("not-mounted"), disk)
    member = Member(CTL, SERVER, at("alone.etcd"), {"--wal-archive": archive}).must_be_ready()
    gateway = Client(member)

    def metric(name):
        connection = http.client.HTTPConnection(f"127.0.0.1:{member.port}", timeout=10)
        connection.request("GET", "/metrics")
        return float(re.search(rf"^{name} (\S+)$", connection.getresponse().read().decode(), re.M).group(1))

    gateway.fill_log(70)
    wait_until("a missing disk is counted", lambda: metric("etcdpp_archive_failures_total") > 0, PATIENCE)
    check("the log says what to do", "the WAL could not be archived" in member.log() and "is mounted" in member.log(), member.log()[-1000:])
    check_equal("the member serves without its archive", member.ctl("put", "key", "value"), (0, "OK\n"))
    wait_until("a segment waits", lambda: metric("etcdpp_archive_waiting_segments") == 1, PATIENCE)
    os.mkdir(at("small"))
    small = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4k", "tmpfs", at("small")], capture_output=True, check=False).returncode == 0
    with open(at("small/filler"), "wb") as filler:
        filler.write(bytes(4096))
    os.symlink(at("small"), at("not-mounted"))
    if small:
        failures = metric("etcdpp_archive_failures_total")
        wait_until("a full disk is counted", lambda: metric("etcdpp_archive_failures_total") > failures, PATIENCE)
        check("a full disk has no part of an object", not pieces(archive))
        check_equal("the member serves with a full archive", member.ctl("put", "key", "other"), (0, "OK\n"))
        subprocess.run(["umount", "-l", at("small")], check=True)
    else:
        print("SKIPPED: a full disk, because this user may not mount one", flush=True)
    await_archived(member)
    wait_until("nothing waits any more", lambda: metric("etcdpp_archive_waiting_segments") == 0, PATIENCE)
    member.end()


def deleted_prefix():
    """Somebody deletes a prefix, and notices it later."""
    member = Member(CTL, SERVER, at("shop.etcd"), {"--wal-archive": at("shop-archive")}).must_be_ready()
    for n in range(20):
        member.ctl("put", f"/shop/{n}", "wanted")
    member.ctl("put", "/other", "before")
    wanted = await_archived(member)
    check_equal("the prefix is deleted", member.ctl("del", "--prefix", "/shop/"), (0, "20\n"))
    member.ctl("put", "/other", "after")
    await_archived(member)
    code, told, err = restore(at("shop-archive"), at("shop.etcd"), "--to-time", wanted, "--data-dir", at("found.etcd"))
    check("the time is restored", code == 0 and told["revision"] == 22, (told, err))
    check_equal("the prefix is there again", {row["key"]: row["value"] for row in dump("export", at("found.etcd"))}, {f"/shop/{n}": "wanted" for n in range(20)} | {"/other": "before"})
    code, _, err = restore(at("shop-archive"), at("shop.etcd"), "--to-time", "2020-01-01T00:00:00Z", "--data-dir", at("old.etcd"))
    check("a time before the archive is refused, with those that it knows", code == 1 and "know the times from 20" in err, err)
    before = time.time()
    err = restore(at("shop-archive"), at("shop.etcd"), "--to-time", "90m", "--data-dir", at("old.etcd"))[2]
    meant = datetime.datetime.fromisoformat(re.search(r"(\S+) is before them", err)[1]).timestamp()
    check("a duration counts back from now", before - 0.002 <= meant + 90 * 60 <= time.time(), err)
    code, _, err = restore(at("shop.etcd"), "--to-time", "1s", "--data-dir", at("old.etcd"))
    check("without an archive there are no times", code == 1 and "--wal-archive" in err, err)
    check("nothing was written", not glob.glob(at("old.etcd*")))
    member.end()


def archive_that_begins_late():
    """The log of a restored member does not have its keys, so the archive needs a database to begin with."""
    archive, directory = at("late-archive"), at("found.etcd")
    member = Member(CTL, SERVER, directory, {"--name": "default", "--wal-archive": archive}).must_be_ready()
    member.ctl("put", "/first", "of the new member")
    await_archived(member)
    check_equal("it has one database", len(databases(archive)), 1)
    member.end()
    member = Member(CTL, SERVER, directory, {"--name": "default"}).must_be_ready()
    member.ctl("put", "/second", "behind the archive")
    _, told, err = restore(archive, directory, "--dry-run")
    check_equal("it begins with its database", told.get("reachable"), [{"first": 22, "last": 24}])
    code, _, err = restore(archive, directory, "--to-revision", "24", "--data-dir", at("late.etcd"))
    check("a revision behind the archive is restored from the log of the running member", code == 0, err)
    check("it has old and new keys", {"/shop/1", "/first", "/second"} <= {row["key"] for row in dump("export", at("late.etcd"))})
    code, _, err = restore(archive, "--to-revision", "5", "--data-dir", at("too-early.etcd"))
    check("a revision before the database is refused, with the reason", code == 1 and "An older database or snapshot is missing" in err, err)
    member.end()


def directory_of_etcd():
    """The data directory of a real etcd goes back as well."""
    tools = etcd_tools()
    if not tools:
        print("SKIPPED: the directory of a real etcd, because it cannot be built without Go", flush=True)
        return
    member = Member(CTL, os.path.join(tools, "etcd"), at("real.etcd")).must_be_ready()
    for n in range(10):
        member.ctl("put", "key", f"value {n}")
    member.ctl("compaction", "11")
    member.end()
    code, told, err = restore(at("real.etcd"), "--to-revision", "6", "--data-dir", at("real-six.etcd"))
    check("a directory of etcd goes back to before its compaction", code == 0 and told["revision"] == 6, err)
    check_equal("its key has the old value", [row["value"] for row in dump("export", at("real-six.etcd"))], ["value 4"])


run_timed(deleted_prefix, archive_that_begins_late, directory_of_etcd, random_revisions, killed_while_it_archives, archive_goes_missing)
end()
