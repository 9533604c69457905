"""Clients of a member's JSON gateway and HTTP pages, for what Member.call() cannot do."""

import contextlib
import http.client
import json
import threading
import time
import urllib.error
import urllib.request

REQUIRE_LEADER = {"Grpc-Metadata-Hasleader": "true"}


def get(url, context=None):
    """The status and the text of a page."""
    try:
        with urllib.request.urlopen(url, timeout=60, context=context) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def send(member, path, *requests, headers=()):
    """Sends the requests as one call, and returns its connection without waiting for the answer."""
    connection = http.client.HTTPConnection("127.0.0.1", member.port, timeout=300)
    connection.request("POST", path, "".join(map(json.dumps, requests)), dict(headers))
    return connection


class Gateway:
    """Makes its calls through one connection. A call that fails raises ValueError."""

    def __init__(self, member):
        self.connection = http.client.HTTPConnection("127.0.0.1", member.port, timeout=300)

    def call(self, method, **request):
        self.connection.request("POST", f"/v3/{method}", json.dumps(request))
        answer = self.connection.getresponse()
        body = json.load(answer)
        if answer.status != 200:
            raise ValueError(f"{method}: {body}")
        return body


class Watch(threading.Thread):
    """Collects the responses of a watch in `lines`. The watch exists when the constructor returns."""

    def __init__(self, member, headers=(), **create):
        super().__init__(daemon=True)
        self.stream = send(member, "/v3/watch", {"create_request": create}, headers=headers).getresponse()
        self.lines, self.ended_at = [json.loads(self.stream.readline())], None
        self.start()

    def run(self):
        with contextlib.suppress(OSError, http.client.HTTPException):
            while line := self.stream.readline():
                self.lines.append(json.loads(line))
        self.ended_at = time.monotonic()

    def revisions(self):
        results = [line.get("result", {}) for line in self.lines]
        return [int(event["kv"]["mod_revision"]) for result in results for event in result.get("events", [])]
