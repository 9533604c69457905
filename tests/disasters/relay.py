"""The network between the members of one cluster, from which one member can be cut off."""

import re
import selectors
import socket
import threading

HEADER_END = b"\r\n\r\n"


class Connection:
    """A connection of one member to another. `sender` is the id that its first request names."""

    def __init__(self, target, incoming, outgoing):
        self.target, self.incoming, self.outgoing = target, incoming, outgoing
        self.head, self.sender = b"", None

    def learn_sender(self, data):
        if HEADER_END not in self.head and len(self.head) < 1 << 16:
            self.head += data
            if named := re.search(rb"(?i)\r\nX-Server-From: (\w+)\r\n", self.head):
                self.sender = int(named[1], 16)


class Relay:
    """Listens on the peer port that each member advertises, and passes the bytes on to the one on which it listens.

    `routes` is {member's name: (advertised port, real port)}. One thread does the work until close()."""

    def __init__(self, routes):
        self.routes, self.cut, self.connections = routes, None, set()
        self.lock, self.selector = threading.Lock(), selectors.DefaultSelector()
        for name, (advertised, _) in routes.items():
            self.selector.register(socket.create_server(("127.0.0.1", advertised)), selectors.EVENT_READ, name)
        self.alarm, bell = socket.socketpair()
        self.selector.register(bell, selectors.EVENT_READ)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def isolate(self, name, member_id):
        """From now on, nothing reaches this member, and nothing of it reaches the others."""
        with self.lock:
            self.cut = (name, member_id)

    def heal(self):
        with self.lock:
            self.cut = None

    def close(self):
        self.alarm.close()
        self.thread.join()
        for key in list(self.selector.get_map().values()):
            key.fileobj.close()
        self.selector.close()

    def run(self):
        while True:
            for key, _ in self.selector.select():
                with self.lock:
                    if key.data is None:
                        return
                    if isinstance(key.data, str):
                        self.accept(key.fileobj, key.data)
                    elif key.data in self.connections:
                        self.forward(key.data, key.fileobj)

    def accept(self, listener, name):
        incoming, _ = listener.accept()
        try:
            outgoing = socket.create_connection(("127.0.0.1", self.routes[name][1]), timeout=10)
        except OSError:
            incoming.close()
            return
        connection = Connection(name, incoming, outgoing)
        self.connections.add(connection)
        for end in (incoming, outgoing):
            end.settimeout(10)
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.selector.register(end, selectors.EVENT_READ, connection)

    def forward(self, connection, source):
        try:
            data = source.recv(1 << 16)
            if source is connection.incoming:
                connection.learn_sender(data)
            if data and not (self.cut and (connection.target == self.cut[0] or connection.sender == self.cut[1])):
                (connection.outgoing if source is connection.incoming else connection.incoming).sendall(data)
                return
        except OSError:
            pass  # a member has been killed
        self.connections.remove(connection)
        for end in (connection.incoming, connection.outgoing):
            self.selector.unregister(end)
            end.close()
