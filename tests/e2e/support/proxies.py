"""The subcommands of etcdppd as processes, and etcdctl as their client."""

import base64
import json
import os
import subprocess
import tempfile
from contextlib import ExitStack

from etcd_tools import etcd_tools
from gateway import get
from member import ENV, Member, check_equal, free_port, read, skip, wait_until

READY = {"gateway": "ready to proxy client requests", "grpc-proxy": "started gRPC proxy"}


class Site(ExitStack):
    """A folder, and processes that end with it. The server is started through a link named etcd, as in a package."""

    def __init__(self, server):
        super().__init__()
        self.tools = etcd_tools() or skip("there is no real etcd")
        self.folder = self.enter_context(tempfile.TemporaryDirectory(prefix="etcdpp-proxies-"))
        self.etcdctl, self.server = f"{self.tools}/etcdctl", f"{self.folder}/etcd"
        os.symlink(os.path.abspath(server), self.server)
        self.count = 0

    def keep(self, process):
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def member(self, name, flags=(), program=None, **more):
        made = Member(self.etcdctl, program or self.server, f"{self.folder}/{name}", flags, **more)
        self.keep(made.process)
        return made.must_be_ready()

    def spawn(self, *words):
        """The process has a function output()."""
        self.count += 1
        path = f"{self.folder}/output.{self.count}"
        with open(path, "wb") as out:
            process = self.keep(subprocess.Popen(words, stdout=out, stderr=out, env=ENV, cwd=self.folder))
        process.output = lambda: read(path)
        return process

    def proxy(self, mode, *flags):
        """The process also has its `address` and `port`. {} in a flag stands for the address."""
        port = free_port()
        address = f"127.0.0.1:{port}"
        words = [flag.replace("{}", address) for flag in flags]
        process = self.spawn(self.server, mode, "start", "--listen-addr", address, *words)
        process.address, process.port = address, port
        wait_until(f"{mode} starts", lambda: READY[mode] in process.output(), 60, process.output)
        return process

    def refusal(self, *words):
        """The exit code and the last lines of a start that must fail."""
        process = self.spawn(self.server, *words)
        return process.wait(60), process.output()

    def ctl(self, address, *words, stdin=b""):
        command = [self.etcdctl, "--endpoints", address, "--command-timeout=30s", "--dial-timeout=30s", *words]
        done = subprocess.run(command, input=stdin, capture_output=True, env=ENV, timeout=120, check=False)
        return (done.stdout if done.returncode == 0 else done.stderr).decode()

    def watch(self, address, *words):
        """The process also has revisions(), which lists those of the events so far."""
        process = self.spawn(self.etcdctl, "--endpoints", address, "--dial-timeout=30s", "-wjson", "watch", *words)
        process.revisions = lambda: [
            event["kv"]["mod_revision"]
            for line in process.output().splitlines(keepends=True)
            if line.startswith('{"Header"') and line.endswith("\n")
            for event in json.loads(line)["Events"]
        ]
        return process


def metric(url, name):
    return next(float(line.split()[1]) for line in get(url)[1].splitlines() if line.startswith(name + " "))


def put(member, key, value):
    request = {"key": base64.b64encode(key).decode(), "value": base64.b64encode(value).decode()}
    return int(member.call("/v3/kv/put", request)["header"]["revision"])


def await_watchers(proxy, count):
    url = f"http://{proxy.address}/proxy/metrics"
    wait_until(f"the proxy has {count} watchers", lambda: metric(url, "etcdpp_grpc_proxy_watchers") == count, 60)


def await_events(what, watchers, revisions):
    for watcher in watchers:
        wait_until(what, lambda one=watcher: revisions[-1] in one.revisions(), 120)
        check_equal(what, watcher.revisions(), revisions)
