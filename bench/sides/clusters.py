"""Clusters on loopback, with or without mutual TLS."""

import contextlib
import http.client
import json
import os
import ssl
import subprocess
import sys
import time
from collections.abc import Sequence
from typing import Any

from sides.servers import Server

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.append(f"{ROOT}/tests/e2e/support")
from members import Members  # type: ignore[import-not-found]  # noqa: E402

PUT = {"key": "aw==", "value": "dg=="}


class Cluster(Members):  # type: ignore[misc]
    """Its members are Servers. With `tls`, they have a certificate from scripts/certificates, and their client has
    another one. `launcher` is put in front of the command of each member."""

    def __init__(
        self,
        program: str,
        folder: str,
        count: int,
        tls: bool = True,
        launcher: Sequence[str] = (),
        more_flags: Sequence[str] = (),
    ) -> None:
        servers = {f"m{i}": Server(f"m{i}", program, folder) for i in range(count)}
        ports = {name: (server.port, server.peer_port) for name, server in servers.items()}
        super().__init__(None, program, start=False, folder=folder, ports=ports)
        self.all, self.servers = servers, list(servers.values())
        self.generator_flags = ["--cert", f"{folder}/client.pem", "--key", f"{folder}/client.key"] if tls else []
        if tls:
            subprocess.run([f"{ROOT}/scripts/certificates", folder, "member", "client"], check=True)
            files = {"cert-file": "member.pem", "key-file": "member.key", "trusted-ca-file": "ca.pem"}
            self.flags = {side + flag: f"{folder}/{name}" for flag, name in files.items() for side in ("--", "--peer-")}
            self.scheme, self.context = "https", self.client_context("http/1.1")
        for name, server in self.all.items():
            words = (f"{flag}={value}" for flag, value in self.flags_of(name).items())
            server.more_flags = (*words, *more_flags)  # type: ignore[assignment]
            server.launcher = launcher  # type: ignore[assignment]
            server.launch()

    def directory(self, name: str) -> str:
        return os.path.join(self.folder, name)

    def client_context(self, protocol: str) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=f"{self.folder}/ca.pem")
        context.load_cert_chain(f"{self.folder}/client.pem", f"{self.folder}/client.key")
        context.set_alpn_protocols([protocol])
        return context

    def connect(self, server: Server, seconds: float) -> http.client.HTTPConnection:
        connection = (
            http.client.HTTPSConnection(server.address, timeout=seconds, context=self.context)
            if self.context
            else http.client.HTTPConnection(server.address, timeout=seconds)
        )
        connection.connect()
        return connection

    def leader(self) -> Server:
        """Waits until all members take puts."""
        for _ in range(600):
            with contextlib.suppress(OSError, http.client.HTTPException):
                serve = all("header" in self.call(server, "/v3/kv/put", PUT) for server in self.servers)
                if serve and (name := self.leader_name()):
                    return self.all[name]
            time.sleep(0.1)
        sys.exit(f"the members do not serve; see their logs in {self.folder}")

    def pids(self) -> list[int]:
        return [server.pid for server in self.servers]

    def close(self) -> None:
        for server in self.servers:
            kill(server)


def call(connection: http.client.HTTPConnection, method: str, request: dict[str, str]) -> Any:
    connection.request("POST", f"/v3/{method}", json.dumps(request))
    return json.load(connection.getresponse())


def kill(server: Any) -> None:
    server.process.kill()
    server.process.wait()


def cpu_microseconds(pids: list[int]) -> float:
    """Read from the CPU clocks of these processes. /proc counts in ticks, which is too coarse for an idle member."""
    return sum(time.clock_gettime((~pid << 3) | 2) for pid in pids) * 1e6


def io_counter(pid: int, name: str) -> int:
    with open(f"/proc/{pid}/io") as counters:
        return int(dict(line.split(": ") for line in counters)[name])


def written_bytes(pids: list[int]) -> int:
    return sum(io_counter(pid, "write_bytes") for pid in pids)
