#!/usr/bin/env python3
"""Many clients ask for long answers and read nothing. Other clients must not notice them.

usage: idle_streams.py <etcdppctl> <etcdppd> [--clients N] [--keys N] [--tls]

Each client has its own connection, with a Range, a RangeStream, a Snapshot or a Watch from the first revision. Meanwhile, a
physical compaction, a snapshot and single reads must work, and the server's memory must stay limited. A client that loses its
answer must get a status. Before that, the script checks that a snapshot is refused if its thread cannot be started, and that
the member survives this. --clients counts those of each kind.
"""

import os
import re
import resource
import selectors
import shutil
import signal
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
from member import check, check_memory, check_time, end, read_options  # noqa: E402
from over_tls import Member  # noqa: E402
from sides import slow_readers  # noqa: E402

PREFIX = b"list/"
SNAPSHOT = {"path": b"/etcdserverpb.Maintenance/Snapshot", "message": b""}
LIST = slow_readers.range_request(PREFIX)
WATCH = b"\x0a\x05list/\x12\x05list0\x18\x01"  # key, range_end, start_revision
KINDS = {
    "Range": {"path": b"/etcdserverpb.KV/Range", "message": LIST},
    "RangeStream": {"path": b"/etcdserverpb.KV/RangeStream", "message": LIST},
    "Snapshot": SNAPSHOT,
    "Watch": {"path": b"/etcdserverpb.Watch/Watch", "message": b"\x0a" + bytes([len(WATCH)]) + WATCH, "goes_on": True},
}
GROWTH_MB = 100
NOBODY = 65534


def unprivileged():
    """A limit on the number of threads does not hold for root."""
    if os.geteuid() == 0:
        os.setgroups([])
        os.setgid(NOBODY)
        os.setuid(NOBODY)


def limit_threads(member, most):
    """Its own user may do it, where root lacks the capability."""
    child = os.fork()
    if child == 0:
        try:
            unprivileged()
            hard = resource.prlimit(member.process.pid, resource.RLIMIT_NPROC)[1]
            resource.prlimit(member.process.pid, resource.RLIMIT_NPROC, (hard if most is None else most, hard))
            os._exit(0)
        except OSError as error:
            print(error, flush=True)
        os._exit(1)
    return os.waitpid(child, 0)[1] == 0


def anonymous_mb(member):
    with open(f"/proc/{member.process.pid}/status") as status:
        return int(re.search(r"RssAnon:\s+(\d+)", status.read()).group(1)) / 1024


def fill(member, keys):
    value = "v" * 256
    for first in range(0, keys, 128):
        puts = "".join(f"put {PREFIX.decode()}{i:08} {value}\n" for i in range(first, min(first + 128, keys)))
        code, text = member.ctl("txn", stdin=f"\n{puts}\n\n".encode())
        if code != 0:
            sys.exit(f"the member takes no puts: {text}")


def read_to_end(reader, seconds):
    """What an answer's client gets when it reads again: true if the call has ended."""
    deadline = time.monotonic() + seconds
    waiting = selectors.DefaultSelector()
    waiting.register(reader.socket, selectors.EVENT_READ)
    while not reader.ended and time.monotonic() < deadline:
        waiting.select(0.2)
        reader.read(1 << 20)
    return reader.ended


class Prober(threading.Thread):
    """An honest client that reads one key again and again."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.port, self.stopped, self.waits, self.failures = port, False, [], 0

    def run(self):
        while not self.stopped:
            begin = time.monotonic()
            reader = slow_readers.SlowReader(self.port, PREFIX + b"00000001", wide=False)
            if not read_to_end(reader, 60) or reader.reset:
                self.failures += 1
            reader.socket.close()
            self.waits.append(time.monotonic() - begin)
            time.sleep(0.005)

    def finish(self):
        self.stopped = True
        self.join()
        return sorted(self.waits)


def check_without_thread(member, keys):
    """Its user has more threads than one already, so no other begins."""
    if not limit_threads(member, 1):
        print("SKIPPED: a snapshot without a thread: the limit of threads cannot be set here")
        return
    refused = slow_readers.SlowCall(member.port, wide=True, **SNAPSHOT)
    read_to_end(refused, 60)
    limit_threads(member, None)
    check("a snapshot without a thread is refused with a status", refused.ended and not refused.reset and refused.answer_bytes == 0)
    check("the log says why", "its thread could not be started" in member.log(), member.log())
    again = slow_readers.SlowCall(member.port, wide=True, **SNAPSHOT)
    check("the next one is sent", read_to_end(again, 60) and not again.reset and again.answer_bytes > keys * 256)
    for reader in (refused, again):
        reader.socket.close()


def main():
    options = read_options(clients=40, keys=12_000)
    directory = tempfile.mkdtemp(prefix="idle-streams-")
    if os.geteuid() == 0:
        os.chown(directory, NOBODY, NOBODY)
    member = None
    try:
        member = Member(options.ctl, options.server, os.path.join(directory, "data"), preexec=unprivileged).must_be_ready()
        fill(member, options.keys)
        member.ctl("put", "list/00000001", "again")
        check_without_thread(member, options.keys)
        before = anonymous_mb(member)

        idle = {kind: [slow_readers.SlowCall(member.port, wide=False, **how) for _ in range(options.clients)]
                for kind, how in KINDS.items()}
        prober = Prober(member.port)
        prober.start()
        time.sleep(1.5)  # until all have been idle for longer than others have to wait for them

        begin = time.monotonic()
        code, text = member.ctl("put", "list/00000002", "new", "-w", "json")
        revision = re.search(r'"revision":(\d+)', text)
        code, text = member.ctl("compaction", "--physical", revision.group(1) if revision else "0")
        took = time.monotonic() - begin
        check("a physical compaction succeeds beside them", code == 0, text)
        check_time("a physical compaction beside idle streams", took, 3)

        begin = time.monotonic()
        snapshot = slow_readers.SlowCall(member.port, wide=True, **SNAPSHOT)
        whole = read_to_end(snapshot, 60) and not snapshot.reset
        took = time.monotonic() - begin
        check(f"a snapshot of {snapshot.answer_bytes} bytes takes {took:.2f} s beside them", whole and snapshot.answer_bytes > options.keys * 256)

        growth = anonymous_mb(member) - before
        check_memory(f"the server's own memory grows by less than {GROWTH_MB} MB", growth < GROWTH_MB, growth, options.server)
        waits = prober.finish()
        print(f"{len(waits)} reads beside them: half within {waits[len(waits) // 2] * 1000:.1f} ms, the slowest took {waits[-1] * 1000:.1f} ms")
        check("reads beside them are answered", prober.failures == 0)
        check_time("the median read beside idle streams", waits[len(waits) // 2], 0.05)

        for kind in ("Range", "RangeStream"):
            ended = [read_to_end(reader, 60) for reader in idle[kind]]
            check(f"each {kind} has ended once its client reads on", all(ended), ended)
            check(f"no {kind} ends without a status", not any(reader.reset for reader in idle[kind]))
        lost = 0
        for reader in idle["Snapshot"]:
            reader.read(1 << 20)
            lost += reader.ended
            check("no Snapshot ends without a status", not reader.reset)
        check(f"{lost} idle snapshots had to make room for others", lost > 0)
        for readers in idle.values():
            for reader in readers:
                reader.socket.close()

        check("the member lives and stops as it should", member.process.poll() is None and member.end() == -signal.SIGTERM, member.log())
    finally:
        if member and member.process.poll() is None:
            member.end(kill=True)
        shutil.rmtree(directory, ignore_errors=True)
    end()


main()
