"""Serves a disk image through FUSE with the latency and the limits of a cloud volume.

The file system is a single file, so a few requests of <linux/fuse.h> suffice. One thread answers them in the order of
their arrival, each when it is due, so any number of them can be outstanding. The image is a copy in this process's
memory: the machine's own disk takes no part, and the image file never changes.
"""

import collections
import contextlib
import ctypes
import errno
import mmap
import os
import select
import stat
import struct
import time

LATENCY_SECONDS = 0.001
BYTES_PER_SECOND = 125e6
REQUESTS_PER_SECOND = 3000
MAX_REQUEST_BYTES = 256 << 10

FORGET, GETATTR, OPEN, READ, WRITE, INIT, INTERRUPT, BATCH_FORGET = 2, 3, 14, 15, 16, 26, 36, 42
ASYNC_READ, BIG_WRITES, ASYNC_DIO, MAX_PAGES = 1 << 0, 1 << 5, 1 << 15, 1 << 22
DIRECT_IO = 1
REQUEST = struct.Struct("=4xIQ24x")  # fuse_in_header: opcode, unique
TRANSFER = struct.Struct("=8xQI20x")  # fuse_read_in and fuse_write_in: offset, size
RESPONSE = struct.Struct("=IiQ")  # fuse_out_header: length, error, unique


class Meter(ctypes.Structure):
    """What the server shares with its owner. Requests are delayed only while `slow` is set, and always counted."""

    _fields_ = [(name, ctypes.c_uint64) for name in ("slow", "reads", "read_bytes", "writes", "written_bytes")]


class Schedule:
    """Reads and writes wait in one queue, first for a request of the quota and then for the bandwidth."""

    def __init__(self) -> None:
        self.admitted = self.transferred = 0.0

    def due(self, now: float, size: int) -> float:
        self.admitted = max(now, self.admitted + 1 / REQUESTS_PER_SECOND)
        self.transferred = max(self.admitted, self.transferred) + size / BYTES_PER_SECOND
        return self.transferred + LATENCY_SECONDS


def copy_in_memory(path: str) -> memoryview:
    """Holes take no memory."""
    with open(path, "rb", buffering=0) as file:
        memory = mmap.mmap(-1, os.path.getsize(path), mmap.MAP_PRIVATE)
        with contextlib.suppress(OSError):
            memory.madvise(mmap.MADV_HUGEPAGE)
        image, at = memoryview(memory), 0
        while True:
            try:
                at = file.seek(at, os.SEEK_DATA)
            except OSError as error:
                if error.errno != errno.ENXIO:
                    raise
                return image
            at += os.preadv(file.fileno(), [image[at : file.seek(at, os.SEEK_HOLE)]], at)


class SlowImage:
    def __init__(self, path: str, device: int, meter: Meter) -> None:
        """`device` is the descriptor of /dev/fuse that was mounted."""
        self.image, self.device, self.meter = copy_in_memory(path), device, meter
        self.schedule = Schedule()
        self.waiting: collections.deque[tuple[float, int, bytes | memoryview]] = collections.deque()

    def serve(self) -> None:
        """Returns when the file system has lost its last user."""
        request = memoryview(bytearray(MAX_REQUEST_BYTES + mmap.PAGESIZE))
        try:
            while True:
                while self.waiting and self.waiting[0][0] <= time.monotonic():
                    self.respond(*self.waiting.popleft()[1:])
                seconds = max(0, self.waiting[0][0] - time.monotonic()) if self.waiting else None
                if select.select([self.device], [], [], seconds)[0]:
                    self.take(request[: os.readv(self.device, [request])])
        except OSError as error:
            if error.errno not in (errno.ENODEV, errno.ECONNABORTED):
                raise

    def take(self, request: memoryview) -> None:
        opcode, unique = REQUEST.unpack_from(request)
        if opcode in (READ, WRITE):
            self.transfer(opcode, unique, request[REQUEST.size :])
        elif opcode == INIT:
            flags, outstanding = ASYNC_READ | BIG_WRITES | ASYNC_DIO | MAX_PAGES, 1024
            limits = (outstanding, outstanding, MAX_REQUEST_BYTES, 1, 256)
            self.respond(unique, struct.pack("=4I2H2IH34x", 7, 31, 0, flags, *limits))
        elif opcode == GETATTR:
            size, mode = len(self.image), stat.S_IFREG | 0o600
            self.respond(unique, struct.pack("=Q8x3Q36x2I20x", 1 << 30, 1, size, size // 512, mode, 1))
        elif opcode == OPEN:
            self.respond(unique, struct.pack("=QI4x", 0, DIRECT_IO))
        elif opcode not in (FORGET, BATCH_FORGET, INTERRUPT):
            self.respond(unique, b"", errno.ENOSYS)

    def transfer(self, opcode: int, unique: int, arguments: memoryview) -> None:
        offset, size = TRANSFER.unpack_from(arguments)
        body: bytes | memoryview
        if opcode == READ:
            body = self.image[offset : offset + size]
            self.meter.reads += 1
            self.meter.read_bytes += size
        else:
            self.image[offset : offset + size] = arguments[TRANSFER.size :]
            body = struct.pack("=I4x", size)
            self.meter.writes += 1
            self.meter.written_bytes += size
        self.waiting.append((self.schedule.due(time.monotonic(), size) if self.meter.slow else 0, unique, body))

    def respond(self, unique: int, body: bytes | memoryview, error: int = 0) -> None:
        os.writev(self.device, [RESPONSE.pack(RESPONSE.size + len(body), -error, unique), body])
