#!/usr/bin/env python3
"""Random disasters with real processes, each of which ends with `etcdppctl recover`.

A seed decides the steps: writes, kills, partitions, compactions, purged logs, restores, forced clusters, refills, and
emptied and copied directories (world.py). Then `recover` gets random directories, some damaged. Its report must agree
with what the clients were told, and each command that it prints must run in a shell (judge.py). The timing of the
processes is not part of the seed, so a failure may need several runs to come back; --keep saves its files.
With an even seed, authentication is on, and grants and refused writes lie between the others.
A few fixed disasters always come first (stories.py).
"""

import argparse
import collections
import concurrent.futures
import contextlib
import functools
import os
import pathlib
import random
import shutil
import socket
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "e2e" / "support"))
from judge import Trial, random_directories
from member import ENV, free_port
from stories import STORIES
from world import World, Wrong

NAMES = [f"m{n}" for n in range(1, 6)]
# The printed start commands use these ports for clients.
PRINTED_PORTS = (2379, 12379, 22379)


class Site:
    """The addresses on loopback that one worker has for itself, and the environment of its programs."""

    def __init__(self, programs, heartbeat, etcd):
        self.etcd = etcd
        self.client_ports = {name: free_port() for name in NAMES}
        self.peer_ports = {name: (free_port(), free_port()) for name in NAMES}
        self.new_peer_ports = [free_port() for _ in range(3)]
        self.new_host = "127.{}.{}.1".format(*divmod(self.new_peer_ports[0], 256))
        self.env = ENV | {
            "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}",
            "ETCD_HEARTBEAT_INTERVAL": str(heartbeat),
            "ETCD_ELECTION_TIMEOUT": str(5 * heartbeat),
            "ETCD_UNSAFE_NO_FSYNC": "true",  # only processes die here
            "ETCD_BCRYPT_COST": "4",
            "ETCD_LOG_LEVEL": "warn",
        }

    def has_printed_ports(self):
        """False if another program listens there on all addresses. The test must not talk to that one."""
        try:
            for port in PRINTED_PORTS:
                socket.create_server((self.new_host, port)).close()
        except OSError:
            return False
        return True


site_of_worker = functools.cache(Site)


def play(options, disaster):
    """Plays a seed, or one of STORIES. Returns what was seen, and for each failure its kind and what led to it."""
    site, tally, failures = site_of_worker(options.programs, options.heartbeat, options.etcd), collections.Counter(), []
    rng, story = random.Random(disaster), STORIES.get(disaster)
    users = not story and disaster % 2 == 0
    with tempfile.TemporaryDirectory(prefix="etcdpp-disaster-", dir=options.scratch) as scratch:
        folder, cases = pathlib.Path(scratch), []

        @contextlib.contextmanager
        def noting_failure():
            try:
                yield
            except Wrong as wrong:
                failures.append((wrong.kind, "\n".join([f"disaster {disaster}:", *world.story, f"FAILED: {wrong}"])))

        with World(site, folder, rng, size=3 if story else None, users=users) as world, noting_failure():
            world.write_with_all()
            if story:
                cases = story(world)
            else:
                world.suffer()
                world.stop_all()
                cases = [(random_directories(world), "") for _ in range(options.trials)]
        for number, (directories, words) in enumerate(cases):
            harm = 0 if story else rng.choice([0, 0, 0.4])
            with noting_failure():
                Trial(world, directories, harm, folder / f"trial-{number}", tally).run(words)
        if failures and options.keep:
            shutil.copytree(folder, options.keep / str(disaster), dirs_exist_ok=True)
    return tally, failures


def read_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=os.path.abspath, help="folder with etcdppd, etcdppctl, waldump and mvccdump")
    parser.add_argument("--etcd", type=os.path.abspath, help="a real etcd, which then suffers the disasters")
    parser.add_argument("--first", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=6, help="how many seeds")
    parser.add_argument("--trials", type=int, default=3, help="subsets of directories for each seed")
    parser.add_argument("--jobs", type=int, default=2, help="seeds at the same time")
    parser.add_argument("--heartbeat", type=int, default=10, help="in milliseconds; a slow machine needs more")
    parser.add_argument("--scratch", help="where the directories are made (default: that for temporary files)")
    parser.add_argument("--keep", type=pathlib.Path, help="folder that gets the files of each seed that fails")
    return parser.parse_args()


def main():
    options, begin = read_options(), time.monotonic()
    if not Site(options.programs, options.heartbeat, options.etcd).has_printed_ports():
        print(f"SKIPPED: another program listens on one of the ports {PRINTED_PORTS}")
        return 77
    disasters = [*STORIES, *range(options.first, options.first + options.seeds)]
    tally, kinds = collections.Counter(), collections.defaultdict(list)
    with concurrent.futures.ProcessPoolExecutor(options.jobs) as pool:
        results = pool.map(functools.partial(play, options), disasters)
        for disaster, (seen, failures) in zip(disasters, results, strict=True):
            tally += seen
            for kind, story in failures:
                kinds[kind].append(str(disaster))
                print(story, end="\n\n", flush=True)
            if disaster not in STORIES and (done := disaster - options.first + 1) % 50 == 0:
                print(f"{done} of {options.seeds} seeds", flush=True)
    seconds = f"{time.monotonic() - begin:.0f} s, with {sum(os.times()[:4]):.0f} s of processor time"
    print(f"{len(STORIES)} stories and {options.seeds} seeds in {seconds}")
    print(", ".join(f"{count} {what}" for what, count in sorted(tally.items())))
    for kind, failed in kinds.items():
        print(f"FAILED: {kind}: {' '.join(dict.fromkeys(failed))}")
    return 1 if kinds else 0


if __name__ == "__main__":
    sys.exit(main())
