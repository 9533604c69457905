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
PUT = {"key": "aw==", "value": "dg=="}


class Cluster:
    """With `tls`, the members have a certificate from scripts/certificates, and their client has another one.

    `launcher` is put in front of the command of each member."""

    def __init__(
        self,
        program: str,
        folder: str,
        count: int,
        tls: bool = True,
        launcher: Sequence[str] = (),
        more_flags: Sequence[str] = (),
    ) -> None:
        if tls:
            subprocess.run([f"{ROOT}/scripts/certificates", folder, "member", "client"], check=True)
        self.folder, self.tls = folder, tls
        self.generator_flags = ["--cert", f"{folder}/client.pem", "--key", f"{folder}/client.key"] if tls else []
        self.servers = [Server(f"m{i}", program, folder) for i in range(count)]
        scheme = "https" if tls else "http"
        members = ",".join(f"{server.name}={scheme}://127.0.0.1:{server.peer_port}" for server in self.servers)
        files = {"cert-file": "member.pem", "key-file": "member.key", "trusted-ca-file": "ca.pem"} if tls else {}
        for server in self.servers:
            client, peer = f"{scheme}://{server.address}", f"{scheme}://127.0.0.1:{server.peer_port}"
            flags = {f"{side}{flag}": f"{folder}/{name}" for flag, name in files.items() for side in ("", "peer-")}
            flags |= {"listen-client-urls": client, "advertise-client-urls": client, "name": server.name}
            flags |= {"listen-peer-urls": peer, "initial-advertise-peer-urls": peer, "initial-cluster": members}
            server.more_flags = (*(f"--{flag}={value}" for flag, value in flags.items()), *more_flags)  # type: ignore[assignment]
            server.launcher = launcher  # type: ignore[assignment]
            server.launch()
        self.context = self.client_context("http/1.1") if tls else None

    def client_context(self, protocol: str) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=f"{self.folder}/ca.pem")
        context.load_cert_chain(f"{self.folder}/client.pem", f"{self.folder}/client.key")
        context.set_alpn_protocols([protocol])
        return context

    def connect(self, server: Server, seconds: float) -> http.client.HTTPConnection:
        connection = (
            http.client.HTTPSConnection(server.address, timeout=seconds, context=self.context)
            if self.tls
            else http.client.HTTPConnection(server.address, timeout=seconds)
        )
        connection.connect()
        return connection

    def leader(self) -> Server:
        """Waits until all members take puts."""
        for _ in range(600):
            with contextlib.suppress(OSError, http.client.HTTPException):
                connections = [self.connect(server, 5) for server in self.servers]
                if all("header" in call(connection, "kv/put", PUT) for connection in connections):
                    for server, connection in zip(self.servers, connections, strict=True):
                        status = call(connection, "maintenance/status", {})
                        if status.get("leader") == status["header"]["member_id"]:
                            return server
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
