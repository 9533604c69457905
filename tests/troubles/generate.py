#!/usr/bin/env python3
"""Causes troubles on real clusters, judges what `etcdppctl status` says, and follows its advice. See README.md."""

import argparse
import collections
import concurrent.futures
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "e2e" / "support"))
from etcd_tools import etcd_tools
from of_certificates import FAKETIME
from of_disks import STRACE
from own_network import enter_own_network
from plan import shape_of, troubles_of
from play import Play
from trouble import KINDS
from world import World

SKIPPED = 77


def play_here(options, seed, names):
    """Plays a seed in namespaces of its own, and prints the result as JSON."""
    enter_own_network()
    subprocess.run(["mount", "-t", "tmpfs", "none", options.folder], check=True)
    rng, kinds = random.Random(seed), [KINDS[name] for name in names]
    shape = shape_of(rng, kinds)
    shape.etcd = shape.etcd and bool(options.etcd)
    with World(options.folder, shape, options.programs, options.etcd, rng) as world:
        play = Play(world, kinds)
        play.run()
    if play.faults and options.keep:
        (options.keep / str(seed)).mkdir(parents=True, exist_ok=True)
        for log in options.folder.glob("*.log"):
            shutil.copy(log, options.keep / str(seed))
    seen = {"findings": sorted(play.seen), "pasted": play.operator.pasted}
    print(json.dumps({"shape": vars(shape), "story": world.story, "faults": play.faults} | seen))


def play_apart(options, seed, names):
    """The result of `play_here` in a process of its own, or None if this machine cannot make namespaces."""
    with tempfile.TemporaryDirectory(prefix="etcdpp-trouble-") as folder:
        words = [sys.executable, __file__, options.programs, f"--first={seed}", f"--folder={folder}"]
        words += [f"--{name}={value}" for name in ("etcd", "keep") if (value := getattr(options, name))]
        words += ["--troubles", "+".join(names)]
        done = subprocess.run(["setpriv", "--pdeathsig", "KILL", *words], capture_output=True, text=True, check=False)
    if done.returncode == SKIPPED:
        return None
    if done.returncode != 0:
        faults = [("the generator failed", done.stdout + done.stderr)]
        return {"shape": {}, "story": [], "faults": faults, "findings": [], "pasted": 0}
    return json.loads(done.stdout)


def lacking(options):
    """The troubles that this machine cannot cause, each with what it lacks."""
    lacks = {}
    if not FAKETIME:
        lacks |= dict.fromkeys(("clock_ahead", "clock_behind"), "libfaketime")
    if not STRACE:
        lacks |= dict.fromkeys(("hung_disk", "hung_disks_of_quorum"), "strace")
    if not (options.etcd and (options.etcd / "etcd-3.5").exists()):
        lacks["unfinished_upgrade"] = "etcd-3.5 beside etcd"
    return lacks


def choose(options):
    """The names of the troubles for each seed."""
    if options.troubles:
        hands = {options.first + place: hand.split("+") for place, hand in enumerate(options.troubles)}
    else:
        seeds = options.only or range(options.first, options.first + options.seeds)
        hands = {seed: [kind.name for kind in troubles_of(seed)] for seed in seeds}
    for name, what in lacking(options).items():
        if any(name in hand for hand in hands.values()):
            print(f"SKIPPED: the trouble {name}, which needs {what}")
        hands = {seed: [other for other in hand if other != name] for seed, hand in hands.items()}
    return {seed: hand for seed, hand in hands.items() if hand}


def summarize(hands, results):
    counts = collections.Counter(name for hand in hands.values() for name in hand)
    shapes = [result["shape"] for result in results]
    print(
        f"{len(counts)} of {len(KINDS)} troubles, each at least {min(counts.values())} times;",
        f"{sum(len(hand) == 2 for hand in hands.values())} seeds with two,",
        *(f"{sum(bool(shape.get(field)) for shape in shapes)} with {field}," for field in ("tls", "users", "etcd")),
        f"{len({finding for result in results for finding in result['findings']})} kinds of findings,",
        f"{sum(result['pasted'] for result in results)} pasted commands",
    )


def read_options():
    def path(text):
        return pathlib.Path(text).resolve()

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=path, help="folder with etcdppd and etcdppctl")
    parser.add_argument("--first", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=100, help="how many seeds")
    parser.add_argument("--only", type=int, nargs="+", metavar="SEED", help="these seeds")
    parser.add_argument("--troubles", nargs="+", metavar="NAME[+NAME]", help="these troubles, a seed for each argument")
    parser.add_argument("--jobs", type=int, default=8, help="seeds at the same time; they mostly wait")
    parser.add_argument("--etcd", type=path, help="folder with etcd (default: that of tests/interop)")
    parser.add_argument("--keep", type=path, help="folder that gets the logs of each seed that fails")
    parser.add_argument("--verbose", action="store_true", help="also tell the stories of the seeds that pass")
    parser.add_argument("--folder", type=path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := {name for hand in options.troubles or () for name in hand.split("+")} - KINDS.keys():
        parser.error(f"there is no trouble {', '.join(unknown)}; there are {', '.join(KINDS)}")
    return options


def main():
    options, begin = read_options(), time.monotonic()
    os.environ["PATH"] += ":/usr/sbin"
    if options.folder:
        return play_here(options, options.first, options.troubles[0].split("+"))
    if not options.etcd and (tools := etcd_tools()):
        options.etcd = pathlib.Path(tools)
    if not options.etcd:
        print("SKIPPED: members of etcd, because there is no real etcd")
    if not (hands := choose(options)):
        return SKIPPED
    results, kinds = [], collections.defaultdict(list)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        seeds = {pool.submit(play_apart, options, seed, hand): seed for seed, hand in hands.items()}
        for future in concurrent.futures.as_completed(seeds):
            seed, result = seeds[future], future.result()
            if not result:
                print("SKIPPED: this needs `unshare`, `ip`, and root or user namespaces")
                return SKIPPED
            results.append(result)
            shape = " ".join(f"{name}={value}" for name, value in result["shape"].items() if value)
            print(f"seed {seed}: {'+'.join(hands[seed])} ({shape}): {'FAILED' if result['faults'] else 'passed'}")
            if result["faults"] or options.verbose:
                print(*result["story"], *(f"FAILED: {kind}: {detail}" for kind, detail in result["faults"]), sep="\n")
                print()
            sys.stdout.flush()
            for kind, _ in result["faults"]:
                kinds[kind].append(seed)
    passed = sum(not result["faults"] for result in results)
    seconds = f"{time.monotonic() - begin:.0f} s, with {sum(os.times()[:4]):.0f} s of processor time"
    print(f"{passed} of {len(hands)} seeds passed in {seconds}")
    summarize(hands, results)
    for kind, failed in kinds.items():
        print(f"FAILED: {kind}: {' '.join(map(str, sorted(set(failed))))}")
    return 1 if kinds else 0


if __name__ == "__main__":
    sys.exit(main())
