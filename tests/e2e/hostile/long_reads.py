#!/usr/bin/env python3
"""Sends requests that read much, also within transactions. Honest clients on other connections must not notice them.

usage: long_reads.py <etcdppctl> <etcdppd> [--keys N] [--most-ms N]

--most-ms is the limit for an honest put or get. The measured times are printed, and bench/time_limits judges them.
"""

import os
import shutil
import signal
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from member import Member, check, check_equal, check_memory, check_time, end, read_options
from raw_calls import PUT, RANGE, Call, Honest, fields, first, memory_mb, number, part, put_request, range_request, txn_request
from sides.slow_readers import SlowReader

options = read_options(keys=50_000, most_ms=1000.0)

VALUE = b"the same value"
KEYS_OF_ONE_TXN = 1500


def main():
    work = tempfile.mkdtemp(prefix="etcdpp-long-reads-")
    server = Member(options.ctl, options.server, os.path.join(work, "m1"), {"--max-txn-ops": 10_000}).must_be_ready()
    honest = None
    try:
        port = server.port
        for begin in range(0, options.keys, KEYS_OF_ONE_TXN):
            keys = range(begin, min(begin + KEYS_OF_ONE_TXN, options.keys))
            assert Call(port, b"Txn", txn_request(*((PUT, put_request(b"k%08d" % i, VALUE)) for i in keys))).answer() is not None
        idle, honest = memory_mb(server.process), Honest(port)
        honest.lap()

        def attack(what, method, message, good, times=1):
            begin = time.monotonic()
            answers = [call.answer() for call in [Call(port, method, message) for _ in range(times)]]
            took, waited = time.monotonic() - begin, honest.lap()
            check(f"{what}: the answer is right", all(a is not None and good(a) for a in answers), [a and bytes(a[:200]) for a in answers])
            check(f"{what}: honest clients are answered", waited < 1e9)
            check_time(f"the longest wait beside {what}", waited / 1000, options.most_ms / 1000)
            print(f"{what}: {took:.2f} s, memory over idle {memory_mb(server.process) - idle:.0f} MB", flush=True)

        def ranges_of(answer):
            return [bytes(first(op, 1)) for f, op in fields(answer) if f == 3]

        def all_counts(answer):
            got = ranges_of(answer)
            return len(got) > 0 and all(first(r, 4) == options.keys for r in got)

        by_value = range_request(limit=1, order=1, target=4, keys_only=True)
        attack("32 ranges sorted by value in a read-only Txn", b"Txn", txn_request(*[(RANGE, by_value)] * 32), all_counts)
        attack("the same in four Txns at once, 8 ranges each", b"Txn", txn_request(*[(RANGE, by_value)] * 8), all_counts, times=4)
        attack("128 counts in an old revision", b"Txn", txn_request(*[(RANGE, range_request(revision=2, count_only=True))] * 128),
               lambda a: all(first(r, 4) == min(options.keys, KEYS_OF_ONE_TXN) for r in ranges_of(a)))
        lists = txn_request(*[(RANGE, range_request())] * 4)
        attack("4 whole lists in a read-only Txn", b"Txn", lists, all_counts)
        compare = [number(2, 3) + part(3, b"k") + part(7, VALUE) + part(64, b"l")] * 20
        attack("20 comparisons of all values", b"Txn", txn_request((RANGE, range_request(limit=1)), compare=compare),
               lambda a: first(a, 2) == 1 and all_counts(a))
        attack("the same in a Txn that writes", b"Txn", txn_request((PUT, put_request(b"compared", b"1")), compare=compare), lambda a: first(a, 2) == 1)
        attack("sorting equal values", b"Range", range_request(order=2, target=4), lambda a: first(a, 4) == options.keys)
        attack("whole lists around a put", b"Txn", txn_request((RANGE, range_request()), (PUT, put_request(b"kk", b"new")), (RANGE, range_request()), (RANGE, by_value)),
               lambda a: [first(r, 4) for r in ranges_of(a)] == [options.keys, 0, options.keys + 1, options.keys + 1])

        # Clients that ask for sorted lists and read nothing do not keep others from theirs.
        idle_readers = [SlowReader(port, b"k", wide=False, more_fields=b"\x28\x02\x30\x04") for _ in range(24)]
        time.sleep(1)
        attack("a sorted list beside 24 clients that read nothing", b"Range", range_request(order=2, target=3), lambda a: first(a, 4) == options.keys + 1)
        for reader in idle_readers:
            reader.socket.close()

        deleted = Call(port, b"DeleteRange", part(1, b"k") + part(2, b"l") + number(3, 1)).answer()
        check("a deletion answers with all that it deleted", deleted is not None and first(deleted, 2) == options.keys + 1 and
              sum(f == 3 for f, _ in fields(deleted)) == options.keys + 1)
        check_equal("nothing is left", first(Call(port, b"Range", range_request(count_only=True)).answer(), 4), 0)
        grown = memory_mb(server.process) - idle
        check_memory("memory grows by less than 100 MB", grown < 100, grown, options.server)
    finally:
        if honest:
            honest.end()
        check_equal("the member ends as it is told", server.end(), -signal.SIGTERM)
        shutil.rmtree(work, ignore_errors=True)
    end()


main()
