"""Delays the packets between machines. Not every kernel has netem, so they pass through TUN devices and a thread."""

import fcntl
import heapq
import itertools
import os
import pathlib
import select
import socket
import struct
import threading
import time

from network import MACHINES

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
# Large packets keep the thread's work small.
MTU = 65000
# Otherwise TCP's slow start would take most of a scenario, and luck would decide how long.
OPEN_WINDOWS = "congctl reno initcwnd 256 initrwnd 256"


class LongLinks:
    """`delay(sender, receiver)` gives the seconds between two addresses. TCP's windows bound what is on its way."""

    def __init__(self, machines, delay):
        self.devices, self.delay = {machine.address: self.connect(machine) for machine in machines}, delay
        threading.Thread(target=self.carry, daemon=True).start()

    @staticmethod
    def connect(machine):
        with machine.visit():
            device = os.open("/dev/net/tun", os.O_RDWR)
            fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"far", IFF_TUN | IFF_NO_PI))
            for buffers in ("tcp_rmem", "tcp_wmem"):
                pathlib.Path("/proc/sys/net/ipv4", buffers).write_text(f"4096 {32 << 20} {32 << 20}")
        route = f"route add {MACHINES} dev far src {machine.address} {OPEN_WINDOWS}"
        machine.ip(f"link set far mtu {MTU} txqueuelen 10000 up", route)
        return device

    def carry(self):
        on_way, order = [], itertools.count()
        while True:
            wait = max(0, on_way[0][0] - time.monotonic()) if on_way else None
            for device in select.select(self.devices.values(), [], [], wait)[0]:
                packet = os.read(device, MTU)
                sender, receiver = socket.inet_ntoa(packet[12:16]), socket.inet_ntoa(packet[16:20])
                if packet[0] >> 4 == 4 and receiver in self.devices:
                    due = time.monotonic() + self.delay(sender, receiver)
                    heapq.heappush(on_way, (due, next(order), self.devices[receiver], packet))
            while on_way and on_way[0][0] <= time.monotonic():
                os.write(*heapq.heappop(on_way)[2:])
