"""Requests of users over the JSON gateway, and the rows in which members keep users and roles."""

import base64
import json
import os
import subprocess

from member import ENV, encoded, get

BUCKETS = ("auth", "authUsers", "authRoles")
# bcrypt's lowest cost, so that a login takes a millisecond.
QUICK_LOGINS = {"--bcrypt-cost": 4}


class Users:
    """Knows the password of each user, and logs in again when a member no longer knows a token."""

    def __init__(self, context=None):
        self.context, self.passwords, self.tokens = context, {}, {}

    def send(self, member, path, request, token=None):
        headers = {"Authorization": token} if token else {}
        return json.loads(get(member.port, self.context, "/v3/" + path, request, headers)[1])

    def log_in(self, member, user, password):
        """The token, or None."""
        return self.send(member, "auth/authenticate", {"name": user, "password": password}).get("token")

    def call(self, member, user, path, request):
        """The answer or the error. A user who cannot log in sends no token."""
        if token := self.tokens.get(user):
            answer = self.send(member, path, request, token)
            if "invalid auth token" not in answer.get("message", ""):
                return answer
        self.tokens[user] = self.log_in(member, user, self.passwords[user]) if user in self.passwords else None
        return self.send(member, path, request, self.tokens[user])

    def must(self, member, path, request, user="root"):
        answer = self.call(member, user, path, request)
        assert "message" not in answer, (path, request, answer)
        return answer

    def add(self, member, user, role):
        self.must(member, "auth/user/add", {"name": user, "password": f"password of {user}"})
        self.must(member, "auth/user/grant", {"user": user, "role": role})
        self.passwords[user] = f"password of {user}"

    def grant(self, member, role, kind, key, end=""):
        permission = {"permType": kind, "key": encoded(key), "range_end": encoded(end)}
        self.must(member, "auth/role/grant", {"name": role, "perm": permission})

    def put(self, member, user, key, value=""):
        """The error, or None."""
        return self.call(member, user, "kv/put", {"key": encoded(key), "value": encoded(value)}).get("message")

    def keys(self, member):
        found = self.must(member, "kv/range", {"key": encoded("\0"), "range_end": encoded("\0")})
        return [base64.b64decode(kv["key"]).decode() for kv in found.get("kvs", [])]


def auth_rows(server, path):
    """All bytes of the three buckets of a snapshot, or of the directory of a stopped member."""
    mvccdump = os.path.join(os.path.dirname(server), "mvccdump")
    commands = [[mvccdump, "buckets", "-o", "json", "--bucket", bucket, path] for bucket in BUCKETS]
    return [subprocess.run(command, capture_output=True, env=ENV, text=True, check=True).stdout for command in commands]
