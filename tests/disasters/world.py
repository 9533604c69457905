"""Clusters with the same ids, the disasters that happen to them, and what each of them has acknowledged."""

import base64
import dataclasses
import http.client
import itertools
import json
import pathlib
import subprocess
import time

import files
from member import encoded
from members import Members
from relay import Relay

# A limit for events that must come. Only a failure waits so long.
PATIENCE_SECONDS = 120
# This key is written again and again, so that a compaction removes something.
CHURN = "churn"
# No user but root may write this key, and root never does.
FORBIDDEN = "forbidden"
PASSWORD = "of all users"


class Wrong(Exception):
    """A program has not kept its promise. `kind` is the same for all failures of one kind."""

    def __init__(self, kind, detail=""):
        super().__init__(f"{kind}\n{detail}")
        self.kind = kind


def post(address, path, request, seconds, token=None):
    """The answer or the error of the JSON gateway. Without an answer, the error is empty."""
    connection = http.client.HTTPConnection(*address, timeout=seconds)
    try:
        connection.request("POST", path, json.dumps(request), {"Authorization": token} if token else {})
        return json.load(connection.getresponse())
    except (OSError, ValueError, http.client.HTTPException):
        return {"message": ""}
    finally:
        connection.close()


def ask(address, path, request, seconds=PATIENCE_SECONDS, user="root"):
    """The same, with a login if the cluster demands one. The request takes effect at most once."""
    answer = post(address, path, request, seconds)
    if answer.get("message") != "etcdserver: user name is empty":
        return answer
    login = post(address, "/v3/auth/authenticate", {"name": user, "password": PASSWORD}, seconds)
    return post(address, path, request, seconds, login["token"]) if "token" in login else login


def call(address, path, request, seconds=PATIENCE_SECONDS, user="root"):
    """The answer, or None."""
    answer = ask(address, path, request, seconds, user)
    return None if "message" in answer else answer


def attempts(seconds=PATIENCE_SECONDS):
    """Yields growing limits for one attempt, with short pauses between them, until the time is over."""
    begin = time.monotonic()
    while (passed := time.monotonic() - begin) < seconds:
        yield 0.15 + passed
        time.sleep(0.01 + passed / 10)


def read_all(address, is_alive):
    """The header and {key: value} of a linearizable read, or None if the member does not serve."""
    for limit in attempts():
        if answer := call(address, "/v3/kv/range", {"key": "AA==", "range_end": "AA=="}, limit):
            pairs = [(kv["key"], kv.get("value", "")) for kv in answer.get("kvs", [])]
            return answer["header"], dict([base64.b64decode(part).decode() for part in pair] for pair in pairs)
        if not is_alive():
            break
    return None


@dataclasses.dataclass(eq=False)
class Life:
    """The clusters that share their first entries. A restore begins a new life, and a fork does not."""

    # Copies of its directories have been started, so the directories of one cluster are older copies for another.
    cloned: bool = False


@dataclasses.dataclass(eq=False)
class Cluster:
    """One history. Only one cluster runs at a time."""

    size: int
    life: Life = dataclasses.field(default_factory=Life)
    members: dict = dataclasses.field(default_factory=dict)
    sent: set = dataclasses.field(default_factory=set)
    acknowledged: set = dataclasses.field(default_factory=set)
    forced: bool = False
    # Authentication is on.
    has_users: bool = False
    # The directory of a member that has lost its data and then met the others. Raft promises nothing after that.
    forgetful: "Directory | None" = None

    def fork(self, **changes):
        return dataclasses.replace(
            self, members={}, sent=set(self.sent), acknowledged=set(self.acknowledged), **changes
        )


@dataclasses.dataclass(eq=False)
class Directory:
    path: pathlib.Path
    name: str
    cluster: Cluster
    # The writes that this member has acknowledged itself, and so certainly has.
    holds: set = dataclasses.field(default_factory=set)
    # Its member has gone on with another directory.
    stale: bool = False
    purged: bool = False
    # If its member has lost an earlier directory: the entries with which it had announced itself there.
    lost_announcements: "set | None" = None


class World(Members):
    """Use it in a `with`. `story` tells what has happened, and `directories` are all that are left."""

    def __init__(self, site, folder, rng, size=None, users=False):
        self.site, self.rng, self.users, self.env = site, rng, users, site.env
        # The keys that were sent to a cluster with authentication.
        self.protected = set()
        self.story, self.directories, self.running, self.backup = [], [], {}, None
        self.numbers, self.isolated = itertools.count(1), None
        self.names = [f"m{n}" for n in range(1, (size or rng.choice([1, 3, 3, 3, 3, 3, 3, 5])) + 1)]
        # With few entries, a member that lags gets a snapshot, and its log a gap. A story must not depend on that.
        flags = {"--snapshot-count": 5, "--snapshot-catchup-entries": 1000 if size else rng.choice([2, 1000])}
        ports = {name: (site.client_ports[name], site.peer_ports[name][0]) for name in self.names}
        super().__init__("etcdppctl", site.etcd or "etcdppd", flags=flags, start=False, folder=folder, ports=ports)
        self.relays = {name: Relay(*site.peer_ports[name]) for name in self.names}
        self.cluster = Cluster(len(self.names))
        self.clusters = [self.cluster]
        for name in self.names:
            self.add_directory(name)

    def __exit__(self, *_):
        self.kill(*self.running)
        for relay in self.relays.values():
            relay.close()

    # --- members ---

    def add_directory(self, name, source=None, stale=False):
        directory = Directory(self.folder / f"d{len(self.directories) + 1}-{name}", name, self.cluster, stale=stale)
        if source:
            files.copy(source.path, directory.path)
            directory.holds, directory.purged = set(source.holds), source.purged
            directory.lost_announcements = source.lost_announcements
        if not stale:
            self.cluster.members[name] = directory
        self.directories.append(directory)
        return directory

    def address(self, name):
        return "127.0.0.1", self.site.client_ports[name]

    def directory(self, name):
        return self.cluster.members[name].path

    def own_flags(self, name):
        return {"--listen-peer-urls": f"http://127.0.0.1:{self.site.peer_ports[name][1]}"}

    def start(self, name, *words, campaigns=True):
        patient = {"ETCD_ELECTION_TIMEOUT": "50000", "ETCD_INITIAL_ELECTION_TICK_ADVANCE": "false"}
        env = self.env | ({} if campaigns else patient)
        self.running[name] = process = super().start(name, env=env, words=words).process
        # A new member asks the others before it answers them. Two that start together would wait for each other.
        for _ in attempts():
            if process.poll() is not None or files.has_state(self.directory(name)):
                break

    def log_path(self, name):
        return self.directory(name).with_suffix(".log")

    def kill(self, *names):
        names = [name for name in names if name in self.running]
        for name in names:
            self.running[name].kill()
        for name in names:
            self.running.pop(name).wait()
            files.shrink(self.directory(name))

    def stop_all(self):
        self.kill(*self.running)
        self.heal()

    def heal(self):
        self.isolated = None

    def start_majority(self, everybody=False):
        """Returns false if too few directories are left."""
        stopped = [name for name in self.cluster.members if name not in self.running]
        self.rng.shuffle(stopped)
        while stopped and (everybody or len(self.reachable()) <= self.cluster.size // 2):
            self.start(stopped.pop())
        if len(self.reachable()) <= self.cluster.size // 2:
            self.heal()
        for name in self.running:
            if self.cluster.members[name].lost_announcements is not None:
                self.cluster.forgetful = self.cluster.members[name]
        return len(self.running) > self.cluster.size // 2

    def reachable(self):
        return sorted(name for name in self.running if name != self.isolated)

    def succeeds(self, *arguments):
        done = subprocess.run(
            ["etcdppctl", *arguments], env=self.site.env, capture_output=True, timeout=PATIENCE_SECONDS, check=False
        )
        return done.returncode == 0

    # --- clients ---

    def put(self, name, limit):
        """Sends one new key, and returns the revision if it is acknowledged."""
        key = f"key-{next(self.numbers):05}"
        self.cluster.sent.add(key)
        puts = [{"request_put": {"key": encoded(each), "value": encoded(f"value of {key}")}} for each in (key, CHURN)]
        if self.cluster.has_users:
            self.protected.add(key)
        if not (answer := call(self.address(name), "/v3/kv/txn", {"success": puts}, limit, "writer")):
            return None
        self.cluster.acknowledged.add(key)
        self.cluster.members[name].holds.add(key)
        return int(answer["header"]["revision"])

    def write_through(self, name):
        """Writes until one key is acknowledged. Only a cluster with a forgetful member may fail."""
        for limit in attempts(1 if self.cluster.forgetful else PATIENCE_SECONDS):
            if revision := self.put(name, limit):
                return revision
            if any(process.poll() is not None for process in self.running.values()):
                break
        if self.cluster.forgetful:
            return None
        logs = "\n".join(self.log_path(each).read_text()[-1500:] for each in self.running)
        raise Wrong("a majority does not accept writes", logs)

    def administer(self, name, path, request):
        for limit in attempts():
            message = ask(self.address(name), "/v3/auth/" + path, request, limit).get("message")
            if message is None or "already exists" in message:
                return
        raise Wrong("users cannot be changed", f"{path}: {message}")

    def grant(self, name, key, end=""):
        permission = {"permType": "WRITE", "key": encoded(key), "range_end": encoded(end)}
        self.administer(name, "role/grant", {"name": "writer", "perm": permission})

    def change_users(self, name):
        """Turns authentication on. Later, it leaves a grant and a refused write in the log."""
        if self.cluster.has_users:
            self.grant(name, f"unused-{next(self.numbers)}")
            if call(self.address(name), "/v3/kv/put", {"key": encoded(FORBIDDEN)}, 2, "writer"):
                raise Wrong("a write without the right is applied")
            return
        for user in ("root", "writer"):
            self.administer(name, "role/add", {"name": user})
            self.administer(name, "user/add", {"name": user, "password": PASSWORD})
            self.administer(name, "user/grant", {"user": user, "role": user})
        self.grant(name, CHURN)
        self.grant(name, "key-", "key.")
        self.administer(name, "enable", {})
        self.cluster.has_users = True

    # --- the steps of a disaster; each returns what it has done, or nothing if it is impossible now ---

    def write(self, everybody=False):
        if not self.start_majority(everybody):
            return None
        count = self.rng.choice([1, 3, 8, 14])
        names = self.reachable() if everybody else [self.rng.choice(self.reachable())]
        if self.users and not self.cluster.forgetful:
            self.change_users(names[0])
        for name in itertools.islice(itertools.cycle(names), max(count, len(names))):
            if not self.write_through(name):
                return f"{', '.join(self.running)} accept no write"
        return f"{count} writes while {', '.join(self.reachable())} run"

    def write_with_all(self):
        self.heal()
        return self.write(everybody=True)

    def kill_one(self):
        name = self.rng.choice(sorted(self.running or self.cluster.members))
        self.kill(name)
        return f"{name} is killed; {self.write()}"

    def restart_all(self):
        self.stop_all()
        return f"all are killed; {self.write()}"

    def partition(self):
        if len(self.cluster.members) < 3 or self.cluster.forgetful:
            return None
        self.write_with_all()
        status = call(self.address(self.reachable()[0]), "/v3/maintenance/status", {}) or {}
        ids = {name: files.member_id(directory.path) for name, directory in self.cluster.members.items()}
        self.isolated = name = max(ids, key=lambda each: ids[each] == int(status.get("leader", 0)))
        for target, relay in self.relays.items():
            relay.blocks = lambda sender, target=target: self.isolated and (target == name or sender == ids[name])
        for _ in range(2):
            self.put(name, 0.01)
        return f"the leader {name} is cut off with two writes; {self.write()}"

    def compact(self):
        if not self.start_majority():
            return None
        name = self.rng.choice(self.reachable())
        revision = self.write_through(name)
        if revision and call(self.address(name), "/v3/kv/compaction", {"revision": revision, "physical": True}, 2):
            return f"revision {revision} is compacted"
        return None

    def purge(self):
        names = sorted(self.cluster.members)
        names = self.rng.choice([names, names, names[:1], names[-1:]])
        self.kill(*names)
        purged = [name for name in names if files.purge(self.directory(name))]
        for name in purged:
            self.cluster.members[name].purged = True
        return purged and f"the logs of {', '.join(purged)} are purged"

    def started_members(self):
        return [directory for _, directory in sorted(self.cluster.members.items()) if directory.path.exists()]

    def copy(self):
        source = self.rng.choice(self.started_members())
        self.kill(source.name)
        return f"{self.add_directory(source.name, source, stale=True).path.name} is a copy of {source.path.name}"

    def save_backup(self):
        if self.cluster.forgetful or not self.start_majority():
            return None
        name, path = self.rng.choice(self.reachable()), self.folder / f"backup-{next(self.numbers)}.db"
        self.write_through(name)
        _, keys = read_all(self.address(name), lambda: True)
        login = [f"--user=root:{PASSWORD}"] if self.cluster.has_users else []
        if not self.succeeds(f"--endpoints=127.0.0.1:{self.ports[name][0]}", *login, "snapshot", "save", str(path)):
            raise Wrong("a snapshot cannot be saved")
        self.backup = path, set(self.cluster.sent), self.cluster.acknowledged & set(keys), self.cluster.has_users
        return f"{name} saves a backup"

    def begin(self, cluster):
        self.stop_all()
        self.cluster = cluster
        self.clusters.append(cluster)

    def most_names(self):
        return sorted(self.rng.sample(self.names, self.rng.randint(len(self.names) // 2 + 1, len(self.names))))

    def restore_backup(self):
        if not self.backup:
            return self.save_backup()
        path, sent, acknowledged, has_users = self.backup
        kind = "etcd" if self.site.etcd else "etcdpp"
        self.begin(Cluster(len(self.names), sent=set(sent), acknowledged=set(acknowledged), has_users=has_users))
        for name in self.most_names():
            self.add_directory(name)
            if not self.succeeds("snapshot", "restore", str(path), *self.identity(name), f"--format={kind}"):
                raise Wrong("a snapshot cannot be restored")
        return f"the backup is restored into {self.directory_names()}; {self.write()}"

    def found_again(self):
        self.begin(Cluster(len(self.names)))
        for name in self.most_names():
            self.add_directory(name)
        return f"a majority starts on the empty {self.directory_names()}; {self.write_with_all()}"

    def clone(self):
        sources = self.started_members()
        if len(sources) <= self.cluster.size // 2:
            return None
        self.cluster.life.cloned = True
        self.begin(self.cluster.fork())
        for source in sources:
            self.add_directory(source.name, source)
        return f"copies of all are started as {self.directory_names()}; {self.write()}"

    def force(self, directory=None):
        old = self.cluster
        self.stop_all()
        directory = directory or self.rng.choice(self.started_members())
        if old.forgetful or directory.lost_announcements is not None:
            return None
        log = b"".join(entry.data for entry in files.entries(directory.path))
        self.begin(old.fork(size=1, forced=old.forced or old.size > 1))
        self.cluster.members[directory.name] = old.members.pop(directory.name)
        directory.cluster = self.cluster
        self.start(directory.name, "--force-new-cluster")
        self.write_through(directory.name)
        _, keys = read_all(self.address(directory.name), lambda: True)
        dropped = {key for key in old.acknowledged if key.encode() in log and key not in keys}
        if dropped and not self.site.etcd:
            raise Wrong("--force-new-cluster drops acknowledged writes of its log", sorted(dropped))
        # etcd does that, and leaves no sign of it if the member was alone before.
        directory.holds -= dropped
        if old.size == 1:
            self.cluster.acknowledged -= dropped
        return f"{directory.path.name} is forced to go on alone; {self.write()}"

    def empty(self):
        members = self.started_members()
        if self.cluster.size < 3 or self.cluster.forgetful or any(m.lost_announcements is not None for m in members):
            return None
        # That matters most if another member lags.
        lagged = self.kill_one()
        self.stop_all()
        lost = self.rng.choice(members)
        return f"{lagged}; the member of {lost.path.name} starts alone on {self.start_empty(lost).path.name}"

    def start_empty(self, lost):
        lost.stale = True
        directory = self.add_directory(lost.name)
        directory.lost_announcements = files.announcements(lost.path)
        self.start(lost.name)
        if not files.has_state(directory.path):
            raise Wrong("a member does not start on an empty volume", self.log_path(lost.name).read_text()[-1500:])
        self.kill(lost.name)
        return directory

    def refill(self):
        if self.site.etcd or self.cluster.forgetful or len(self.cluster.members) - 1 <= self.cluster.size // 2:
            return None
        if not self.write_with_all() or self.cluster.forgetful:
            return None
        directory = self.rng.choice(self.started_members())
        self.kill(directory.name)
        files.lose_log(directory.path, self.rng)
        self.start(directory.name, "--self-repair-interval=0s")
        self.write_through(directory.name)
        return f"{directory.path.name} loses its log, and is refilled"

    def go_back(self):
        others = [each for each in self.clusters if each is not self.cluster and len(each.members) > each.size // 2]
        if not others:
            return None
        self.stop_all()
        self.cluster = self.rng.choice(others)
        return f"{self.directory_names()} go on; {self.write()}"

    def directory_names(self):
        return ", ".join(directory.path.name for directory in self.cluster.members.values())

    def suffer(self):
        """Plays a random disaster."""
        weights = {
            self.write_with_all: 2,
            self.kill_one: 5,
            self.restart_all: 2,
            self.partition: 3,
            self.compact: 3,
            self.purge: 4,
            self.copy: 2,
            self.restore_backup: 3,
            self.found_again: 1,
            self.clone: 1,
            self.force: 2,
            self.empty: 2,
            self.go_back: 2,
            self.refill: 3,
        }
        steps = self.rng.choices(list(weights), list(weights.values()), k=self.rng.randint(2, 7))
        # Later steps would often hide what these have done.
        steps.append(self.rng.choice([self.empty, self.purge, self.kill_one, self.force]))
        for step in [self.save_backup, *steps]:
            self.story.append(step.__name__)
            if done := step():
                self.story[-1] = done
            else:
                self.story.pop()
