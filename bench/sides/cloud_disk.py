"""A cloud volume: ext4 on a loop device, which reads and writes a SlowImage directly.

So the page cache, readahead, writeback and the journal are the kernel's own, and no page is cached twice.
It needs root.
"""

import contextlib
import ctypes
import functools
import mmap
import multiprocessing
import multiprocessing.sharedctypes
import os
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from sides.slow_image import MAX_REQUEST_BYTES, Meter, SlowImage

QUEUE = {
    "scheduler": "none",
    "write_cache": "write through",
    "max_sectors_kb": str(MAX_REQUEST_BYTES >> 10),
    "read_ahead_kb": "128",
}
LIBC = ctypes.CDLL(None, use_errno=True)
CLONE_NEWNS, MNT_DETACH, PR_SET_TIMERSLACK, SYS_PROCESS_MADVISE, MADV_PAGEOUT = 0x20000, 2, 29, 440, 21


def run(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def must(result: int, what: str) -> None:
    if result < 0:
        sys.exit(f"{what}: {os.strerror(ctypes.get_errno())}")


def unmount(path: Path) -> None:
    """It is a system call and not a program, so that Ctrl-C cannot prevent it."""
    must(LIBC.umount2(bytes(path), MNT_DETACH), f"cannot unmount {path}")


@functools.cache
def outer_namespace() -> int:
    """The mount namespace that this process had at the first call."""
    return os.open("/proc/self/ns/mnt", os.O_RDONLY)


def keep_mounts_private() -> None:
    """From now on, what this process mounts ends with it and its children."""
    outer_namespace()
    usable = all(os.access(device, os.W_OK) for device in ("/dev/fuse", "/dev/loop-control"))
    if not usable or not shutil.which("mkfs.ext4") or LIBC.unshare(CLONE_NEWNS) < 0:
        sys.exit("the cloud disk needs root, /dev/fuse, loop devices and mkfs.ext4")
    run("mount", "--make-rprivate", "/")


@contextlib.contextmanager
def new_image(image: Path, size_bytes: int, folder: Path) -> Iterator[None]:
    """Mounts an empty image at the machine's own speed. It gets its name only if it was filled without an error."""
    part = image.with_suffix(".part")
    with contextlib.ExitStack() as undo:
        undo.callback(part.unlink, missing_ok=True)
        with part.open("wb") as file:
            file.truncate(size_bytes)
        run("mkfs.ext4", "-q", "-b", "4096", "-N", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", part)
        run("mount", "-o", "loop", part, folder)
        try:
            yield
            run("sync", "--file-system", folder)
            run("fstrim", folder)
        finally:
            unmount(folder)
        part.rename(image)


def serve(image: Path, device: int, meter: Meter) -> None:
    os.setsid()  # Ctrl-C must leave time to unmount
    # If the owner is killed, the last process of its namespace unmounts ext4, and needs this one for that.
    must(LIBC.setns(outer_namespace(), CLONE_NEWNS), "cannot leave the mount namespace")
    LIBC.prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0)
    with contextlib.suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, -20)  # a real disk does not wait for a processor
    SlowImage(str(image), device, meter).serve()


class CloudDisk:
    """Shows a copy of the image at `folder` until `undo` is closed. It is slow only while `meter.slow` is set."""

    def __init__(self, image: Path, folder: Path, undo: contextlib.ExitStack) -> None:
        self.folder = folder
        self.meter = multiprocessing.sharedctypes.RawValue(Meter)
        self.device = self.attach(image, undo)
        # While it is open, the device stays attached. Its last user detaches it.
        undo.enter_context(open(self.device, "rb"))
        run("losetup", "--detach", self.device)
        for name, value in QUEUE.items():
            setting = Path("/sys/block", Path(self.device).name, "queue", name)
            before = setting.read_text().rpartition("[")[2].partition("]")[0]
            undo.callback(setting.write_text, before)
            setting.write_text(value)
        run("mount", "-t", "ext4", self.device, folder)
        undo.callback(unmount, folder)
        undo.callback(setattr, self.meter, "slow", False)

    def attach(self, image: Path, undo: contextlib.ExitStack) -> str:
        file = self.folder.with_suffix(".fuse")
        file.touch()
        with open("/dev/fuse", "r+b", buffering=0) as fuse:
            options = f"fd={fuse.fileno()},rootmode=100600,user_id=0,group_id=0"
            must(LIBC.mount(b"slow-image", bytes(file), b"fuse", 0, options.encode()), "cannot mount FUSE")
            server = multiprocessing.get_context("fork").Process(target=serve, args=(image, fuse.fileno(), self.meter))
            server.start()
        undo.callback(server.kill)
        undo.callback(server.join, 10)
        try:
            return run("losetup", "--find", "--show", "--direct-io=on", file)
        finally:
            unmount(file)

    def files(self) -> list[Path]:
        return [path for path in self.folder.rglob("*") if path.is_file()]

    def latency_seconds(self) -> float:
        """What a small read really takes. A busy machine adds to it, since the loop device waits for a processor."""
        times = []
        with open(os.open(self.device, os.O_RDONLY | os.O_DIRECT), "rb") as device, mmap.mmap(-1, 4096) as page:
            self.meter.slow = True
            for _ in range(100):
                began = time.monotonic()
                os.preadv(device.fileno(), [page], 0)
                times.append(time.monotonic() - began)
            self.meter.slow = False
        return statistics.mean(times)

    def await_quiet(self) -> None:
        """Waits until less than 1 MiB is read and written in a second, but at most 20 s."""
        for _ in range(20):
            before = self.meter.read_bytes + self.meter.written_bytes
            time.sleep(1)
            if self.meter.read_bytes + self.meter.written_bytes - before < 1 << 20:
                return

    def empty_cache(self, pid: int | None) -> None:
        """Evicts this disk's files from the page cache, also the pages that the process has mapped."""
        for _ in range(20):
            run("sync", "--file-system", self.folder)
            if pid:
                page_out(pid, self.folder)
            if (cached := sum(map(evict, self.files()))) <= 1 << 20:
                return
        sys.exit(f"{cached:,} bytes of {self.folder} stay in the page cache")


def page_out(pid: int, folder: Path) -> None:
    process = os.pidfd_open(pid)
    for line in Path(f"/proc/{pid}/maps").read_text().splitlines():
        addresses, *_, path = line.split(maxsplit=5)
        if path.startswith(f"{folder}/") and os.path.exists(path):
            begin, end = (int(address, 16) for address in addresses.split("-"))
            end = min(end, begin + os.path.getsize(path))
            for at in range(begin, end, 1 << 30):
                piece = (ctypes.c_size_t * 2)(at, min(end - at, 1 << 30))
                must(LIBC.syscall(SYS_PROCESS_MADVISE, process, piece, 1, MADV_PAGEOUT, 0), f"cannot evict {path}")
    os.close(process)


def evict(path: Path) -> int:
    """Returns the bytes that stay cached."""
    with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        if size := os.fstat(file.fileno()).st_size:
            pages = ctypes.create_string_buffer(-(-size // mmap.PAGESIZE))
            with mmap.mmap(file.fileno(), size, mmap.MAP_PRIVATE) as mapped:
                address = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(mapped)))
                must(LIBC.mincore(address, ctypes.c_size_t(size), pages), f"mincore of {path}")
            return pages.raw.count(1) * mmap.PAGESIZE
    return 0
