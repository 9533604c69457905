"""A member of a cluster of one on loopback, as an operator starts it, and checks that are counted."""

import argparse
import base64
import http.client
import json
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "bench"))
from sides.member_process import START_SECONDS, MemberProcess  # noqa: E402,F401
from sides.servers import free_port  # noqa: E402,F401  (for those who import this)

# Nothing of the caller's may configure a program that is started here.
ENV = {k: v for k, v in os.environ.items() if not k.startswith(("ETCD_", "ETCDCTL_"))}
checks = 0
failures = []


def check(what, good, detail=""):
    global checks
    checks += 1
    if not good:
        failures.append(what)
        print(f"FAILED: {what}\n  {str(detail)[-2000:]}", flush=True)
    return good


def check_equal(what, got, want):
    return check(what, got == want, f"got:  {got!r}\n  want: {want!r}")


def check_time(what, seconds, limit):
    """Prints a time. It is a check only in bench/time_limits, because a test must pass on a slow machine."""
    print(f"time: {what}: {seconds * 1000:.0f} ms (limit {limit * 1000:.0f})", flush=True)
    if os.environ.get("ETCDPP_TIME_LIMITS"):
        check(f"{what} takes at most {limit} s", seconds <= limit, seconds)


def sanitized(program):
    with open(program, "rb") as file:
        code = file.read()
    return b"__asan_" in code or b"__tsan_" in code


def check_memory(what, good, detail, program):
    """A check of the program's memory. That of a program with a sanitizer is mostly the sanitizer's."""
    if sanitized(program):
        return print(f"SKIPPED: the limits of memory, because {os.path.basename(program)} has a sanitizer", flush=True)
    return check(what, good, detail)


def run_timed(*parts):
    for part in parts:
        begin = time.monotonic()
        part()
        print(f"{part.__name__}: {time.monotonic() - begin:.1f} s", flush=True)


def end():
    """What a test that has come to its end says and exits with."""
    print(f"{len(failures)} of {checks} checks failed" if failures else f"{checks} checks passed", flush=True)
    sys.exit(1 if failures else 0)


def skip(why):
    """Ends a test that cannot run here. If a check has failed already, the test fails."""
    print(f"SKIPPED: {why}", flush=True)
    if failures:
        end()
    sys.exit(77)


def wait_until(what, condition, seconds=60, detail=lambda: ""):
    """Waits for an event. That it came in time is a check."""
    deadline, pause = time.monotonic() + seconds, 0.002
    while not (good := condition()) and time.monotonic() < deadline:
        time.sleep(pause)
        pause = min(2 * pause, 0.05)  # a condition may start a program
    return check(f"{what} within {seconds} s", good, "" if good else detail())


def read_options(**defaults):
    """The command line of a script: `ctl`, `server`, and an option for each keyword, of the type of its default."""
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for program in ("ctl", "server"):
        parser.add_argument(program, type=os.path.abspath)
    for name, default in defaults.items():
        how = {"action": "store_true"} if default is False else {"type": type(default)}
        parser.add_argument("--" + name.replace("_", "-"), default=default, **how)
    return parser.parse_args()


def encoded(value):
    """Text or bytes in base64, as the JSON gateway takes them."""
    return base64.b64encode(value.encode() if isinstance(value, str) else value).decode()


def read(path):
    with open(path, errors="replace") as f:
        return f.read()


def get(port, context, path, request=None, headers=()):
    """The status and the body, over a new connection. A `request` is posted as JSON. TLS needs a `context`."""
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


def url_flags(port, peer_port, scheme="https"):
    client, peer = f"{scheme}://127.0.0.1:{port}", f"{scheme}://127.0.0.1:{peer_port}"
    return {"--listen-client-urls": client, "--advertise-client-urls": client,
            "--listen-peer-urls": peer, "--initial-advertise-peer-urls": peer}


class Member(MemberProcess):
    """Started on new ports, unless told; `flags` (name: value) win over the usual ones, and None leaves one out. `ready`: it serves; else it has ended,
    which is for the caller to judge. Its log is beside its directory, or in a folder of its own. It says the same peer URL at
    every start, nobody's unless `own_peer_url`. `launch` is for MemberProcess."""

    def __init__(self, ctl, server, directory, flags=(), *, port=None, peer_port=None, own_peer_url=False, env=ENV,
                 preexec=None, wait=True, log_folder=None, log_path=None, **launch):
        self.ctl_program, self.directory, self.env = ctl, directory, env
        self.port, self.peer_port = port or free_port(), peer_port or free_port()
        log_name = f"{os.path.basename(directory)}.log.{self.port}.{time.monotonic_ns()}"
        log_path = log_path or os.path.join(log_folder or os.path.dirname(directory), log_name)
        arguments, flags = url_flags(self.port, self.peer_port, "http"), dict(flags)
        said = arguments["--listen-peer-urls"] if own_peer_url else "http://127.0.0.1:1"
        arguments |= {"--name": "m1", "--data-dir": directory, "--initial-advertise-peer-urls": said,
                      "--initial-cluster": f"{flags.get('--name', 'm1')}={said}"} | flags
        super().__init__(server, arguments, log_path, env=env, preexec_fn=preexec, **launch)
        self.ready = wait and self.await_ready()

    def must_be_ready(self):
        self.ready = self.ready or self.await_ready()
        if not self.ready:
            sys.exit(f"the member did not start:\n{self.log()[-2000:]}")
        return self

    def ctl(self, *arguments, stdin=b"", seconds=60):
        done = subprocess.run([self.ctl_program, "--endpoints", f"127.0.0.1:{self.port}", *arguments], input=stdin, capture_output=True,
                              env=self.env, timeout=seconds)
        return done.returncode, (done.stdout + done.stderr).decode(errors="replace")

    def call(self, path, request):
        """The answer or the error of the JSON gateway. Unlike a client library, this never repeats a request."""
        return json.loads(get(self.port, None, path, request)[1])

    def ask_as_peer(self, method, path, body=None):
        """Sends a request to the peer port, and returns the connection without waiting for the answer."""
        cluster = int(self.call("/v3/maintenance/status", {})["header"]["cluster_id"])
        connection = http.client.HTTPConnection("127.0.0.1", self.peer_port, timeout=60)
        connection.request(method, path, body, {"X-Etcd-Cluster-ID": f"{cluster:x}", "X-Server-Version": "3.7.4"})
        return connection
