"""The times that an archive knows."""

import datetime
import glob
import time

from member import read, wait_until


def await_moment(member, archive):
    """Waits until the archive has noted the member's present state. Returns a time that restores that state."""
    index = member.call("/v3/maintenance/status", {})["raftAppliedIndex"]
    files = f"{archive}/*/moments"
    wait_until("the moment is noted", lambda: any(f" {index} " in read(path) for path in glob.glob(files)), 120)
    now = datetime.datetime.now(datetime.UTC)
    time.sleep(0.002)  # Moments count in milliseconds, and the next one must be later.
    return now.isoformat(timespec="milliseconds").replace("+00:00", "Z")
