"""Members that reach each other through TCP proxies on loopback, which can be slow, restart, or cut a member off."""

import asyncio
import contextlib
import functools
import re
import threading

from member import free_port
from members import Members


@functools.cache
def event_loop():
    """Its thread starts at the first use, so that a forked worker gets its own."""
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def in_loop(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, event_loop()).result()


class Relay:
    """Passes the connections at one port on to another. All bytes are `delay` seconds late, in both directions."""

    def __init__(self, port, target, delay=0):
        self.port, self.target, self.delay = port, target, delay
        self.writers = set()
        self.streams = set()  # the writers of connections that carry a stream of raft
        self.most_connections = 0
        self.hidden = None  # a path or the name of a header, which is replaced by one that no member knows
        self.longest_silence = 0  # seconds between two messages of the member in a stream that has its heartbeats
        self.blocks = lambda sender: False  # whether to drop the connections of this member id (None if unknown)
        self.listen()

    def listen(self):
        self.server = in_loop(asyncio.start_server(self.serve, "127.0.0.1", self.port, backlog=1024))

    def close(self, keep_streams=False):
        """Closes the port and the connections."""

        async def close():
            self.server.close()
            for writer in self.writers - self.streams if keep_streams else self.writers:
                writer.close()

        in_loop(close())

    async def serve(self, reader, writer):
        try:
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", self.target)
        except OSError:
            writer.close()
            return
        self.writers |= {writer, far_writer}
        self.most_connections = max(self.most_connections, len(self.writers) // 2)
        head = bytearray()  # the start of the first request, which names its sender
        await asyncio.gather(
            self.pump(reader, far_writer, writer, head), self.pump(far_reader, writer, far_writer, head)
        )
        self.writers -= {writer, far_writer}

    async def pump(self, reader, writer, back, head):
        queue = asyncio.Queue()

        async def take():
            last = None
            try:
                while data := await reader.read(1 << 16):
                    head.extend(data[: 1024 - len(head)])
                    sender = re.search(rb"(?i)\r\nX-Server-From: (\w+)\r\n", head)
                    if self.blocks(sender and int(sender[1], 16)):
                        break
                    if data.startswith(b"GET /raft/stream/"):
                        self.streams |= {writer, back}
                    if self.hidden:
                        data = data.replace(self.hidden, b"unknown", 1)
                    before, last = last, event_loop().time()
                    if before and head.startswith(b"GET /raft/stream/message/"):
                        self.longest_silence = max(self.longest_silence, last - before)
                    queue.put_nowait((last + self.delay, data))
            except OSError:
                pass
            queue.put_nowait(None)

        taking = asyncio.create_task(take())
        while piece := await queue.get():
            await asyncio.sleep(piece[0] - event_loop().time())
            if not writer.is_closing():
                writer.write(piece[1])
        writer.close()
        await taking


class RelayedMembers(Members):
    """Each member has a Relay before its peer port, in `relays`."""

    def __init__(self, ctl, server, flags=(), delay=0):
        self.relays, self.delay = {}, delay
        super().__init__(ctl, server, flags=flags)

    def own_flags(self, name):
        if name not in self.relays:
            self.relays[name] = Relay(self.ports[name][1], free_port(), self.delay)
        return {"--listen-peer-urls": f"http://127.0.0.1:{self.relays[name].target}"}

    @contextlib.contextmanager
    def cut_off(self, name):
        """Within the `with`, nothing passes between this member and the others."""
        cut = self.id_of(name)
        for target, relay in self.relays.items():
            relay.blocks = lambda sender, target=target: target == name or sender == cut
        yield
        for relay in self.relays.values():
            relay.blocks = lambda sender: False

    def __exit__(self, *exception):
        super().__exit__(*exception)
        for relay in self.relays.values():
            relay.close()
