"""Three voters of a real etcd with all corruption checks on, a shadow beside them, and clients that never retry."""

import contextlib
import itertools
import json
import pathlib
import shlex
import shutil
import subprocess
import threading

from member import Member, check, check_equal, encoded, free_port, wait_until
from members import Members

VOTERS = ("m1", "m2", "m3")
# A member that is further behind than twice this number of entries needs a snapshot.
KEPT_ENTRIES = 100


def shadow_peer_port():
    """etcdppctl may look for a shadow at the port below its peer port, so the test must own that one too."""
    while True:
        above = free_port() + 1
        if free_port(above) == above:
            return above


class Shadowed(Members):
    """`server` is the voters' etcd. The shadow's data directory is in `disk_path`, where a test may mount a disk."""

    def __init__(self, ctl, etcdppd, etcd, election_timeout_ms, count=3):
        super().__init__(ctl, etcd, count, flags={"--election-timeout": election_timeout_ms}, start=False)
        self.etcdppd, self.shadow, self.shadow_flags = etcdppd, None, {}
        self.shadow_ports = free_port(), shadow_peer_port()
        self.disk_path, self.archive = f"{self.folder}/disk", pathlib.Path(self.folder, "archive")
        self.data_dir = f"{self.disk_path}/shadow.etcd"
        self.start_all()

    def own_flags(self, name):
        flags = {"corrupt-check-time": "1s", "compact-hash-check-time": "1s", "snapshot-catchup-entries": KEPT_ENTRIES}
        if b"Version: 3.5" in subprocess.check_output([self.servers.get(name, self.server), "--version"]):
            flags |= {"initial-corrupt-check": "true", "compact-hash-check-enabled": "true"}
            flags = {f"experimental-{flag}": value for flag, value in flags.items()}
        else:
            flags["feature-gates"] = "InitialCorruptCheck=true,CompactHashCheck=true"
        return {f"--{flag}": value for flag, value in flags.items()} | {"--snapshot-count": KEPT_ENTRIES}

    def command(self, *arguments, code=0):
        """Runs etcdppctl against the voters, checks its exit code, and returns standard output and standard error."""
        got, out, errors = self.run(self.ctl, "--command-timeout=60s", *map(str, arguments))
        check(f"{' '.join(arguments[:2])} exits with {code}", got == code, f"{got}: {out}{errors}")
        return out, errors

    def add_shadow(self, *arguments, code=0):
        client, peer = (f"http://127.0.0.1:{port}" for port in self.shadow_ports)
        places = (
            "--peer-urls",
            peer,
            "--client-urls",
            client,
            "--data-dir",
            self.data_dir,
            "--wal-archive",
            self.archive,
        )
        out, errors = self.command(
            "shadow", "add", *places, *arguments, "--", "--shadow-compare-interval", "1s", code=code
        )
        if words := shlex.split(out):
            check_equal("the printed command", words[:2], ["etcdppd", "--shadow"])
            self.shadow_flags = {"--shadow": "true"} | dict(zip(words[2::2], words[3::2], strict=True))
        return errors

    def start_shadow(self, flags=()):
        port, peer_port = self.shadow_ports
        self.shadow = Member(
            self.ctl,
            self.etcdppd,
            self.data_dir,
            self.shadow_flags | dict(flags),
            port=port,
            peer_port=peer_port,
            wait=False,
            log_folder=self.folder,
        )
        return self.shadow

    def replace_shadow(self):
        self.command("shadow", "remove")
        self.await_exit()
        shutil.rmtree(self.data_dir, ignore_errors=True)
        self.add_shadow()
        self.start_shadow().must_be_ready()

    def await_exit(self):
        wait_until("the shadow exits", lambda: self.shadow.process.poll() is not None, 120, self.shadow.log)
        self.shadow.end(kill=True)

    def await_log(self, words):
        wait_until(f"the shadow logs {words!r}", lambda: words in self.shadow.log(), 120, self.shadow.log)

    def shadow_report(self):
        return json.loads(self.run(self.ctl, "--command-timeout=60s", "shadow", "report", "-w", "json")[1] or "{}")

    def terms(self):
        return [self.status_of(self.all[name])["raftTerm"] for name in VOTERS]

    def revision(self):
        return int(self.all["m1"].call("/v3/kv/range", {"key": "AA=="})["header"]["revision"])

    def __exit__(self, *_):
        if self.shadow:
            self.shadow.end(kill=True)
        super().__exit__()


class Load:
    """Writes, reads and compacts through each of `voters` in turn, for the time of a `with`."""

    def __init__(self, cluster):
        self.cluster, self.voters, self.writes, self.requests, self.errors = cluster, VOTERS, 0, 0, []
        self.value_bytes = 100
        self.paused, self.stopping = threading.Lock(), threading.Event()
        self.thread = threading.Thread(target=self.run)

    def request(self, path, body):
        self.requests += 1
        try:
            answer = self.cluster.all[self.voters[self.requests % len(self.voters)]].call(path, body)
        except Exception as error:
            answer = {"error": repr(error)}
        if "header" not in answer:
            self.errors.append(answer)
        return int(answer.get("header", {}).get("revision", 0))

    def run(self):
        for key in itertools.cycle(encoded(f"load/{n}") for n in range(50)):
            if self.stopping.wait(0.01):
                return
            with self.paused:
                revision = self.request("/v3/kv/put", {"key": key, "value": encoded("v" * self.value_bytes)})
                self.request("/v3/kv/range", {"key": key, "keys_only": True})
                self.writes += 1
                if self.writes % 100 == 0:
                    self.request("/v3/kv/compaction", {"revision": revision - 20})

    def await_writes(self, count):
        wanted = self.writes + count
        wait_until(f"{count} more writes", lambda: self.writes >= wanted, 600, lambda: self.errors)

    @contextlib.contextmanager
    def large_values(self):
        usual, self.value_bytes = self.value_bytes, 500_000
        yield
        self.value_bytes = usual

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join()
