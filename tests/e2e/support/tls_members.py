"""Members whose ports all have TLS, and requests to them."""

import http.client
import json
import os
import re

from certificates import LOOPBACK, Authority, Identity, client_context, client_flags, ctl_flags, join, peer_flags
from member import wait_until
from members import Members


def get(port, context, path, request=None, headers=()):
    """The status and the body, over a new connection. A `request` is posted as JSON. Without `context`, it has no TLS."""
    if context:
        connection = http.client.HTTPSConnection("127.0.0.1", port, context=context, timeout=60)
    else:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request(
            *(("GET", path) if request is None else ("POST", path, json.dumps(request))), headers=dict(headers)
        )
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def is_served(port, context, path="/version"):
    try:
        return get(port, context, path)[0] == 200
    except (OSError, http.client.HTTPException):
        return False


def url_flags(port, peer_port):
    client, peer = f"https://127.0.0.1:{port}", f"https://127.0.0.1:{peer_port}"
    return {
        "--listen-client-urls": client,
        "--advertise-client-urls": client,
        "--listen-peer-urls": peer,
        "--initial-advertise-peer-urls": peer,
    }


class TlsMembers(Members):
    """A cluster with mutual TLS. Use it in a `with`. All members read `bundle` and `files`, which a test may replace.
    `context` is that of an honest client. With `own_files` false, `flags` alone decide about certificates."""

    def __init__(self, ctl, server, count=3, flags=(), own_files=True, servers=()):
        super().__init__(ctl, server, count, servers=servers, start=False)
        self.ca = Authority(self.folder, "ca")
        self.bundle = join(os.path.join(self.folder, "bundle.pem"), self.ca.cert)
        self.files = Identity(os.path.join(self.folder, "live.pem"), os.path.join(self.folder, "live-key.pem"), 0, 0)
        self.install(self.ca.issue("member", hosts=LOOPBACK))
        self.client = self.ca.issue("client", usage="clientAuth")
        self.context = client_context(self.ca if own_files else None, self.client)
        files = client_flags(self.files, self.bundle) | peer_flags(self.files, self.bundle)
        self.flags = (files if own_files else {}) | dict(flags)
        self.ctl_flags = ctl_flags(self.ca, self.client)
        self.start_all()
        wait_until("the members have a leader", self.leader_name)

    def install(self, identity):
        join(self.files.key, identity.key)
        join(self.files.cert, identity.cert)

    def peer_url(self, name):
        return f"https://127.0.0.1:{self.ports[name][1]}"

    def own_flags(self, name):
        return url_flags(*self.ports[name])

    def call(self, member, path, request):
        """The answer or the error of the JSON gateway."""
        return json.loads(get(member.port, self.context, path, request)[1])

    def metric(self, member, series):
        """The value, or -1 if the member does not have the series."""
        found = re.search(rf"^{re.escape(series)} (\S+)$", get(member.port, self.context, "/metrics")[1], re.M)
        return float(found[1]) if found else -1
