"""Members whose ports all have TLS, and requests to them."""

import http.client
import os

from certificates import LOOPBACK, Authority, Identity, client_context, client_flags, ctl_flags, join, peer_flags
from member import get, wait_until
from members import Members


def is_served(port, context, path="/version"):
    try:
        return get(port, context, path)[0] == 200
    except (OSError, http.client.HTTPException):
        return False


class TlsMembers(Members):
    """A cluster with mutual TLS. Use it in a `with`. All members read `bundle` and `files`, which a test may replace.
    `context` is that of an honest client. With `own_files` false, `flags` alone decide about certificates."""

    scheme = "https"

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
