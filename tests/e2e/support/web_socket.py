"""A client of the JSON gateway over WebSocket. Its socket is closed by `site`, which is an ExitStack."""

import base64
import json
import socket
import struct

TEXT, CLOSE, PING, PONG = 1, 8, 9, 10


class WebSocket:
    def __init__(self, site, port, path, *headers, context=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        if context:
            self.socket = context.wrap_socket(self.socket, server_hostname="localhost")
        self.file = site.enter_context(site.enter_context(self.socket).makefile("rb"))
        lines = [f"GET {path} HTTP/1.1", "Connection: keep-alive, Upgrade", "Upgrade: websocket", *headers]
        lines += ["Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: " + base64.b64encode(bytes(16)).decode()]
        if not any(header.startswith("Host") for header in headers):
            lines.append("Host: localhost")
        self.socket.sendall("\r\n".join([*lines, "", ""]).encode())
        self.head = b"".join(iter(self.file.readline, b"\r\n")).decode()
        self.status = int(self.head.split()[1])

    def frame(self, first, payload, size=None):
        size = len(payload) if size is None else size
        length = bytes([0x80 | size]) if size < 126 else b"\xff" + struct.pack(">Q", size)
        self.socket.sendall(bytes([first]) + length + bytes(4) + payload)
        return self

    def send(self, request):
        return self.frame(0x80 | TEXT, json.dumps(request).encode())

    def next(self):
        """The opcode and the payload of the next message."""
        opcode, payload = 0, b""
        while True:
            first, size = self.file.read(2)
            if size >= 126:
                size = int.from_bytes(self.file.read(2 if size == 126 else 8), "big")
            opcode, payload = opcode or first & 15, payload + self.file.read(size)
            if first & 0x80:
                return opcode, payload

    def answer(self):
        """Without the fields that differ between members."""
        own = ("cluster_id", "member_id", "raft_term")
        return json.loads(self.next()[1], object_hook=lambda found: {k: v for k, v in found.items() if k not in own})

    def close_code(self):
        opcode, payload = self.next()
        return opcode == CLOSE and int.from_bytes(payload[:2], "big")
