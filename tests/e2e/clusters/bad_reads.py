#!/usr/bin/env python3
"""A passing fault costs a member no files, and a corrupt row does not end the leader that meets it in a transfer.

usage: bad_reads.py <etcdppctl> <etcdppd> [part ...]
"""

import os
import re
import shutil
import signal
import subprocess

from lagging_cluster import KEYS, LaggingCluster
from member import check, check_equal, wait_until
from members import metric
from repairing import VALUE, database, put, set_aside, spoil
from robustness import CTL, SERVER, run, skip

SHORT_WAL = {"--snapshot-count": 5, "--snapshot-catchup-entries": 1}


def clean_scrub_withdraws_the_finding():
    with LaggingCluster(CTL, SERVER) as cluster:
        cluster.fill()
        # Without m3, the quorum needs m2, so its repair waits.
        cluster.stop("m3", "m2")
        cluster.serve("m2", flags={"--scrub-interval": "200ms", "--backend-batch-interval": "1h"})
        member, path = cluster.all["m2"], database(cluster.directory("m2"))
        spoil(path, KEYS[1])
        cluster.await_line("m2", "keeps running until the repair is safe")
        with open(path, "r+b", buffering=0) as file:
            data, at = file.read(4 << 20), -1
            while (at := data.find(b"BALANCE=9000", at + 1)) >= 0:
                os.pwrite(file.fileno(), VALUE.encode(), at)
        wait_until("the finding is withdrawn", lambda: metric(member, "etcdpp_repair_waiting") == 0, detail=member.log)
        cluster.serve("m3")
        passes = metric(member, "etcdpp_scrub_passes_total")
        wait_until("more scrubs", lambda: metric(member, "etcdpp_scrub_passes_total") > passes + 8)
        check("it has not stopped", "stops for a repair" not in member.log(), member.log())


def strace_works():
    return shutil.which("strace") and not subprocess.run(["strace", "-o", "/dev/null", "true"], check=False).returncode


def under_strace(cluster, options):
    """Returns a program that runs m1, and applies these options to the reads of its database."""
    program, path = cluster.path("traced"), database(cluster.directory("m1"))
    program.write_text(f'#!/bin/sh\nexec strace -D -f -P "{path}" -e trace=pread64 {options} "{SERVER}" "$@"\n')
    program.chmod(0o755)
    return program


def outage_during_the_start():
    if not strace_works():
        return skip("failing reads", "strace does not work here")
    with LaggingCluster(CTL, SERVER, count=1) as cluster:
        cluster.serve("m1")
        put(cluster.all["m1"], *KEYS)
        cluster.stop("m1")
        # All reads of the database fail until the tracer ends.
        member = cluster.start("m1", server=under_strace(cluster, "-o /dev/null -e inject=pread64:error=EIO"))
        cluster.await_line("m1", "trying again before it counts as damaged")
        with open(f"/proc/{member.process.pid}/status") as status:
            tracer = next(int(line.split()[1]) for line in status if line.startswith("TracerPid"))
        if check("it is traced", tracer > 0):
            os.kill(tracer, signal.SIGKILL)
        cluster.await_serving("m1")
        cluster.have("after the outage", KEYS, ["m1"])
        return check_equal("it has kept its files", set_aside(cluster.directory("m1")), [])


def outage_during_the_scrub():
    if not strace_works():
        return skip("failing reads", "strace does not work here")
    with LaggingCluster(CTL, SERVER, count=1) as cluster:
        cluster.serve("m1")
        put(cluster.all["m1"], *KEYS)
        cluster.stop("m1")
        # strace counts for each thread, and only the scrub reads the database this often.
        faults = f'-o "{cluster.path("reads")}" -e inject=pread64:error=EIO:when=30'
        cluster.serve("m1", flags={"--scrub-interval": "50ms"}, server=under_strace(cluster, faults))
        member = cluster.all["m1"]
        wait_until("a read fails", lambda: "INJECTED" in cluster.path("reads").read_text(), 300)
        passes = metric(member, "etcdpp_scrub_passes_total")
        wait_until("the pass ends", lambda: metric(member, "etcdpp_scrub_passes_total") > passes, 300)
        return check("nothing counts as damage", "found damage" not in member.log(), member.log())


def corrupt_row(path):
    spoil(path, KEYS[-1])


def corrupt_page(path):
    """Zeroes a leaf. LMDB would end the process if it met that page in its memory map."""
    size = os.sysconf("SC_PAGE_SIZE")
    with open(path, "r+b", buffering=0) as file:
        for found in re.finditer(f"{KEYS[-1]}:{VALUE}".encode(), file.read(4 << 20)):
            os.pwrite(file.fileno(), bytes(size), found.start() // size * size)


def donor_survives(damage):
    with LaggingCluster(CTL, SERVER) as cluster:
        cluster.fill(SHORT_WAL)
        cluster.stop("m3")
        put(cluster.all["m1"], *[KEYS[0]] * 70, KEYS[-1], *[KEYS[0]] * 70)
        cluster.stop("m1")
        cluster.serve("m1", flags=SHORT_WAL | {"--self-repair": "off", "--election-timeout": 3000})
        donor = cluster.all["m1"]
        cluster.make_leader("m1")
        damage(database(cluster.directory("m1")))
        cluster.serve("m3", flags=SHORT_WAL)
        cluster.have("from another donor", KEYS, ["m3"])
        check("the first transfer has failed", "failed to send database snapshot" in donor.log(), donor.log())
        check_equal("the donor runs, and knows its damage", metric(donor, "etcdpp_repair_waiting"), 1)


def corrupt_donor():
    donor_survives(corrupt_row)
    donor_survives(corrupt_page)


run(clean_scrub_withdraws_the_finding, outage_during_the_start, outage_during_the_scrub, corrupt_donor)
