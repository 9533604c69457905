"""The parts of `bench/large --cloud-disk`. Each begins with its own copy of the filled disk, and an empty cache."""

import argparse
import contextlib
import json
import math
import select
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from sides import cloud_disk
from sides.figures import Report
from sides.large import PREFIX, Figures, ask
from sides.load import Load
from sides.memory_limit import memory_limit
from sides.servers import Server
from sides.slow_image import BYTES_PER_SECOND
from sides.slow_readers import SlowCall, varint

MIN_VALUE_BYTES, MAX_VALUE_BYTES = 2000, 6000
PUTS_PER_SECOND = 200
CACHED_KEYS = 100
# The server deals connections in turn to at most 8 threads, so one of 8 in a row shares the thread of any other.
GET_CONNECTIONS = 8
GETS_PER_SECOND = 100
FAILED = "failed: "
COUNTERS = {
    "read_bytes": ("read", "MB", 1e6),
    "reads": ("reads", "", 1),
    "written_bytes": ("written", "MB", 1e6),
    "writes": ("writes", "", 1),
}


class ColdMember:
    """A cluster of one member in `folder`, and its load. It is killed when `undo` is closed, or by timed()."""

    disk: cloud_disk.CloudDisk

    def __init__(self, program: str, folder: Path, keys: int, options: argparse.Namespace) -> None:
        self.keys, self.options = keys, options
        self.undo = contextlib.ExitStack()
        self.undo.callback(self.kill)
        self.server: Any = Server("m", program, str(folder))
        self.server.log = str(folder.with_suffix(".log"))
        self.server.patience_seconds = 3600
        self.tool: subprocess.Popen[bytes] | None = None
        self.cut_short: list[str] = []

    def kill(self) -> None:
        for process in (self.server.process, self.tool):
            if process:
                process.kill()
                process.wait()

    def calls(self, **flags: object) -> list[str]:
        flags = {"connect": self.server.address, "streams": 50, "key_prefix": PREFIX, **flags}
        flags |= {"value_bytes": MIN_VALUE_BYTES, "value_bytes_to": MAX_VALUE_BYTES}
        words = (word for name, value in flags.items() for word in (f"--{name.replace('_', '-')}", str(value)))
        return [self.options.generator, *words]

    def database_bytes(self) -> int:
        """Free pages do not count, since nobody must read them."""
        return int(ask(self.server, "maintenance/status")["dbSizeInUse"])

    def cool(self) -> None:
        """From now on, nothing is cached and the disk is slow. What a start has left to do is done before."""
        if self.server.process and self.server.process.poll() is None:
            self.disk.await_quiet()
            self.disk.empty_cache(self.server.pid)
        else:
            self.disk.empty_cache(None)
        self.disk.meter.slow = True

    def timed(self, what: str, work: Callable[[], object]) -> list[tuple[str, str, float]]:
        """The time of the work comes first, and then what the disk saw. Work that takes too long is cut short."""
        meter, limit = self.disk.meter, self.options.limit_seconds
        before = {name: getattr(meter, name) for name in COUNTERS}
        alarm = threading.Timer(limit, self.kill)
        began = time.monotonic()
        alarm.start()
        try:
            work()
        except (Exception, SystemExit):
            if time.monotonic() - began < limit:
                raise
            self.cut_short.append(what)
        finally:
            alarm.cancel()
        return [(f"{what}: time", "s", time.monotonic() - began)] + [
            (f"{what}: {title}", unit, (getattr(meter, name) - before[name]) / scale)
            for name, (title, unit, scale) in COUNTERS.items()
        ]

    @contextlib.contextmanager
    def beside(self, commands: list[list[str]]) -> Iterator[dict[str, float]]:
        """Afterwards, the result has the latencies of the worst generator. They are infinite if a call has failed."""
        generators = [subprocess.Popen(command, stdout=subprocess.PIPE) for command in commands]
        worst = {"p99_us": 0.0, "max_us": 0.0}
        try:
            time.sleep(0.2)
            yield worst
        finally:
            for generator in generators:
                generator.terminate()
            for generator in generators:
                told = generator.communicate()[0]
                for name in worst:
                    worst[name] = max(worst[name], math.inf if generator.returncode else json.loads(told)[name])

    def list_all(self) -> None:
        step = self.options.page_keys or self.keys
        for first in range(0, self.keys, step):
            Page(self.server.client_port, first, min(step, self.keys - first)).read_whole()

    def take_snapshot(self) -> None:
        with Load(self.options.load, self.server, connections=1) as client:
            client.ask("snapshot")

    def defragment(self) -> None:
        ask(self.server, "maintenance/defragment")


class Page(SlowCall):
    """A linearizable Range of so many keys."""

    def __init__(self, port: int, first: int, count: int) -> None:
        key, end = (f"{PREFIX}{number:010}".encode() for number in (first, first + count))
        request = b"\x0a" + varint(len(key)) + key + b"\x12" + varint(len(end)) + end
        super().__init__(port, b"/etcdserverpb.KV/Range", request, wide=True)
        self.count, self.tail = count, b""

    def on_data(self, data: bytes) -> None:
        self.tail = (self.tail + data[-16:])[-16:]

    def read_whole(self) -> None:
        with self.socket:
            while not self.ended:
                select.select([self.socket], [], [])
                self.read(1 << 18)
        if self.answer_bytes < self.count * MIN_VALUE_BYTES or not self.tail.endswith(b"\x20" + varint(self.count)):
            raise RuntimeError(f"a list of {self.count:,} keys has failed after {self.answer_bytes:,} bytes")


def fill(member: ColdMember) -> None:
    member.server.start()
    subprocess.check_output(member.calls(calls=member.keys))
    subprocess.check_output(member.calls(calls=member.keys, update_of=member.keys))
    # A start removes the old WAL files, which a member that runs for longer would not have either.
    member.server.restart()
    time.sleep(2)
    member.server.stop()


def start(member: ColdMember, what: str = "start") -> Figures:
    member.cool()
    yield from member.timed(what, member.server.start)


def start_and_list(member: ColdMember, suffix: str = "") -> Figures:
    figures = list(start(member, f"start{suffix}"))
    yield from figures
    seconds = figures[0][2]
    if not member.cut_short:
        figures = member.timed(f"list{suffix}", member.list_all)
        yield from figures
        seconds += figures[0][2]
    yield f"start and list{suffix}: time", "s", seconds
    if member.cut_short:
        member.cut_short.append(f"start and list{suffix}")
    else:
        yield f"start and list{suffix}: anonymous memory", "MB", member.server.anonymous_bytes() / 1e6


def half_memory(member: ColdMember) -> Figures:
    member.server.start()
    limit = member.options.memory_mb * 10**6 or member.database_bytes() // 2
    member.disk.await_quiet()
    member.server.stop()
    yield "half memory: limit", "MB", limit / 1e6
    Path(member.server.program).read_bytes()  # so that the program's own pages count elsewhere
    member.server.launcher = member.undo.enter_context(memory_limit(limit))
    member.undo.callback(member.kill)
    yield from start_and_list(member, " with half memory")


def crash(member: ColdMember) -> Figures:
    member.server.start()
    subprocess.check_output(member.calls(calls=member.keys // 20 + 1, update_of=member.keys))
    member.kill()
    yield from start(member, "start after a crash")


def over_bandwidth(member: ColdMember, what: str, work: Callable[[], object], needed: Callable[[], int]) -> Figures:
    """`needed` tells afterwards how many bytes the work had to read and write."""
    member.cool()
    figures = member.timed(what, work)
    yield from figures
    if not member.cut_short:
        yield f"{what}: must read and write", "MB", needed() / 1e6
        yield f"{what}: time over that of those bytes", "", figures[0][2] / (needed() / BYTES_PER_SECOND)


def snapshot(member: ColdMember) -> Figures:
    member.server.start()
    yield from over_bandwidth(member, "snapshot", member.take_snapshot, member.database_bytes)


def hashkv(member: ColdMember) -> Figures:
    member.server.start()
    yield from over_bandwidth(member, "HashKV", lambda: ask(member.server, "maintenance/hashkv"), member.database_bytes)


def defragmentation(member: ColdMember) -> Figures:
    member.server.start()
    before = member.database_bytes()
    yield from over_bandwidth(member, "defragmentation", member.defragment, lambda: before + member.database_bytes())


def verify(member: ColdMember) -> Figures:
    member.server.start()
    needed = member.database_bytes()
    member.server.stop()
    needed += sum(path.stat().st_size for path in member.disk.files() if path.suffix == ".wal")

    def work() -> None:
        command = [member.options.mvccdump, "verify", member.server.directory]
        member.tool = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        if member.tool.wait():
            raise RuntimeError(f"mvccdump verify has ended with {member.tool.returncode}")

    yield from over_bandwidth(member, "mvccdump verify", work, lambda: needed)


def beside_puts(member: ColdMember, what: str, work: Callable[[], object]) -> Figures:
    member.server.start()
    member.cool()
    # These bring in the few pages that every put needs.
    subprocess.check_output(member.calls(calls=PUTS_PER_SECOND, rate=PUTS_PER_SECOND, update_of=member.keys))
    with member.beside([member.calls(calls=10**7, rate=PUTS_PER_SECOND, update_of=member.keys)]) as puts:
        yield from member.timed(f"{what} beside puts", work)
    yield f"{what} beside puts: put p99", "ms", puts["p99_us"] / 1000
    yield f"{what} beside puts: slowest put", "ms", puts["max_us"] / 1000


def snapshot_puts(member: ColdMember) -> Figures:
    yield from beside_puts(member, "snapshot", member.take_snapshot)


def defragmentation_puts(member: ColdMember) -> Figures:
    yield from beside_puts(member, "defragmentation", member.defragment)


def list_gets(member: ColdMember) -> Figures:
    member.server.start()
    member.cool()
    cached = min(CACHED_KEYS, member.keys)
    subprocess.check_output(member.calls(calls=cached, read_of=cached))
    # A generator prefers its first connection, so each connection has a generator of its own.
    command = member.calls(calls=10**7, rate=GETS_PER_SECOND, read_of=cached, linearizable=1)
    with member.beside([command] * GET_CONNECTIONS) as gets:
        yield from member.timed("list beside gets", member.list_all)
    yield "list beside gets: get p99", "ms", gets["p99_us"] / 1000
    yield "list beside gets: slowest get", "ms", gets["max_us"] / 1000


PARTS: dict[str, Callable[[ColdMember], Figures]] = {
    "start": start,
    "list": start_and_list,
    "crash": crash,
    "snapshot": snapshot,
    "hashkv": hashkv,
    "defragmentation": defragmentation,
    "verify": verify,
    "half_memory": half_memory,
    "snapshot_puts": snapshot_puts,
    "defragmentation_puts": defragmentation_puts,
    "list_gets": list_gets,
}
DEFAULT_PARTS = [name for name in PARTS if name != "start"]
DEFAULT_ETCD_PARTS = ["list", "crash", "half_memory", "snapshot_puts"]


def run_part(name: str, member: ColdMember, side: str, report: Report) -> None:
    try:
        for title, unit, value in PARTS[name](member):
            print(f"{side}: {title}: {value:,.2f} {unit}", file=sys.stderr)
            report.figure(title, title, unit).add(side, value)
    except (RuntimeError, OSError, subprocess.CalledProcessError) as error:
        time.sleep(0.5)
        killed = member.server.process and member.server.process.poll() == -9
        log = Path(member.server.log).read_text().splitlines()[-3:]
        why = ["the server was killed, probably for lack of memory"] if killed else [str(error), *log]
        report.incomplete[f"{side}: {name}"] = FAILED + "\n    ".join(why)
    for what in member.cut_short:
        report.incomplete[f"{side}: {what}"] = "cut short at --limit-seconds, so its figures are lower bounds"
        report.figures[f"{what}: time"].complete = False


def measure(side: str, program: str, names: list[str], keys: int, options: argparse.Namespace, report: Report) -> None:
    with tempfile.TemporaryDirectory(prefix="large.", dir=options.directory) as scratch:
        folder = Path(scratch, "disk").resolve()
        folder.mkdir()
        image = Path(options.filled or scratch, f"{side}-{keys}.ext4").resolve()
        if not image.exists():
            print(f"{side}: writing {keys:,} keys", file=sys.stderr)
            image.parent.mkdir(parents=True, exist_ok=True)
            member = ColdMember(program, folder, keys, options)
            with cloud_disk.new_image(image, (4 << 30) + keys * (64 << 10), folder), member.undo:
                fill(member)
        for name in names:
            member = ColdMember(program, folder, keys, options)
            with contextlib.ExitStack() as undo:
                member.disk = cloud_disk.CloudDisk(image, folder, undo)
                undo.enter_context(member.undo)
                report.figure("disk", "the disk: a read of 4 KiB", "ms").add(side, member.disk.latency_seconds() * 1000)
                run_part(name, member, side, report)


def compare_puts(report: Report) -> None:
    """etcd takes no puts during a defragmentation, so ours beside it are compared with etcd's beside a snapshot."""
    ours, theirs = (report.figures.get(f"{what} beside puts: put p99") for what in ("defragmentation", "snapshot"))
    if ours and theirs and theirs.value("etcd"):
        figure = report.figure("mixed", "put p99 beside our defragmentation, and etcd's snapshot", "ms")
        figure.add("etcdpp", ours.value("etcdpp"))
        figure.add("etcd", theirs.value("etcd"))
