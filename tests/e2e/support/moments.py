"""What an archive has, as the names of its objects tell it."""

import datetime
import glob
import os
import time

from member import skip, wait_until
from members import metric


def pieces(archive):
    return sorted(glob.glob(f"{archive}/*/*.wal.zst"))


def databases(archive):
    return sorted(glob.glob(f"{archive}/*/*.db.zst"))


def rfc3339(moment):
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def moment_of(name):
    """(time, index, revision)"""
    index, revision, when = os.path.basename(name).split("-")[:3]
    return rfc3339(datetime.datetime.fromisoformat(when)), int(index), int(revision)


def clock_from(path):
    """The variables that shift a process's wall clock by the offset in a file, such as "+60" or "-2d"."""
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries:
        skip("the tests with wrong clocks, because libfaketime is not installed")
    return {
        "LD_PRELOAD": libraries[0],
        "FAKETIME_TIMESTAMP_FILE": str(path),
        "FAKETIME_CACHE_DURATION": "1",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
    }


def now():
    moment = datetime.datetime.now(datetime.UTC)
    time.sleep(0.002)  # Moments count in milliseconds, and the next one must be later.
    return rfc3339(moment)


def await_archived(member):
    """Waits until the member's present state can be restored. Returns a time that restores that state."""
    index = metric(member, "etcd_server_proposals_committed_total")
    wait_until("the state is archived", lambda: metric(member, "etcdpp_archive_index") >= index, 120, member.log)
    return now()
