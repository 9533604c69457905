"""Limits a program's memory as a container does: its page cache and its anonymous memory count together."""

import contextlib
import os
import sys
from collections.abc import Iterator
from pathlib import Path

CGROUPS = Path("/sys/fs/cgroup")


def parent_and_limit() -> tuple[Path, str]:
    """The nearest cgroup of this process whose children can have a limit, and the name of the limit's file."""
    own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    if "memory" in own:
        return Path(f"{CGROUPS}/memory{own['memory']}"), "memory.limit_in_bytes"
    group = Path(f"{CGROUPS}{own.get('', '')}")
    for parent in (group, *group.parents):
        controllers = parent / "cgroup.subtree_control"
        if controllers.exists() and "memory" in controllers.read_text().split():
            return parent, "memory.max"
    sys.exit(f"cannot limit memory: no cgroup in {CGROUPS} has the memory controller")


@contextlib.contextmanager
def memory_limit(limit_bytes: int) -> Iterator[tuple[str, ...]]:
    """Gives the words to put in front of the command. The program must have ended before the context does."""
    parent, limit = parent_and_limit()
    group = parent / f"etcdpp-bench-{os.getpid()}"
    try:
        group.mkdir()
    except OSError as error:
        sys.exit(f"cannot limit memory: {error}")
    try:
        (group / limit).write_text(str(limit_bytes))
        for no_swap in (group / "memory.swappiness", group / "memory.swap.max"):
            if no_swap.exists():
                no_swap.write_text("0")
        yield ("sh", "-c", 'echo $$ >"$0" && exec "$@"', str(group / "cgroup.procs"))
    finally:
        group.rmdir()
