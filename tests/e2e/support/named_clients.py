"""Clients of the JSON gateway with loopback addresses of their own, so that a test knows whom a member must name."""

import http.client
import json
import socket
import threading
from contextlib import suppress

from member import encoded


def prefix_range(prefix):
    """The prefix ends with a slash."""
    return {"key": encoded(prefix), "range_end": encoded(prefix[:-1] + "0")}


class NamedClient:
    """One connection from `host`. Use it in a `with`."""

    def __init__(self, member, host, agent="test/1.0", headers=()):
        self.link = http.client.HTTPConnection("127.0.0.1", member.port, 120, (host, 0))
        self.link.connect()
        self.address = f"{host}:{self.link.sock.getsockname()[1]}"
        self.headers = {"User-Agent": agent} | dict(headers)
        self._stopped, self._thread = threading.Event(), None

    def call(self, path, request):
        self.link.request("POST", f"/v3/{path}", json.dumps(request), self.headers)
        return json.load(self.link.getresponse())

    def repeat(self, path, request, pause=0.02):
        def run():
            while not self._stopped.wait(pause):
                self.call(path, request)

        self._thread = threading.Thread(target=run)
        self._thread.start()
        return self

    def watch(self, prefix, count):
        """Returns when the watchers exist. Their events are discarded."""
        self.link.request(
            "POST", "/v3/watch", json.dumps({"create_request": prefix_range(prefix)}) * count, self.headers
        )
        stream = self.link.getresponse()
        while count:
            count -= json.loads(stream.readline())["result"].get("created", False)

        def discard():
            with suppress(OSError, http.client.HTTPException):
                while stream.readline():
                    pass

        threading.Thread(target=discard, daemon=True).start()
        return self

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._stopped.set()
        if self._thread:
            self._thread.join()
        self.link.sock.shutdown(socket.SHUT_RDWR)
        self.link.sock.close()
