"""Starts the process of a member, for the tests and the benchmarks."""

import os
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from typing import Any, Self

START_SECONDS = 120
Path = str | os.PathLike[str]


class MemberProcess:
    """One run of etcdppd or etcd, which appends to `log_path`. A `with` kills it at the end.

    Its command is `prefix`, the program, `flags` and `words`, and nothing else. The name of a flag needs no dashes, and
    the value None leaves it out. `options` are for Popen."""

    def __init__(
        self,
        program: Path,
        flags: Mapping[str, object],
        log_path: Path,
        prefix: Sequence[Path] = (),
        words: Sequence[str] = (),
        **options: Any,
    ) -> None:
        named = {name if name.startswith("-") else f"--{name}": value for name, value in flags.items()}
        given = (f"{name}={value}" for name, value in named.items() if value is not None)
        with open(log_path, "ab") as log:
            self.log_path, self.log_begin = log_path, log.tell()
            self.process = subprocess.Popen([*prefix, program, *given, *words], stdout=log, stderr=log, **options)

    def log(self) -> str:
        """What this run has logged."""
        with open(self.log_path, "rb") as log:
            log.seek(self.log_begin)
            return log.read().decode(errors="replace")

    def has_served(self) -> bool:
        return "ready to serve client requests" in self.log()

    def await_ready(self) -> bool:
        """True when it serves, false when it has ended."""
        deadline = time.monotonic() + START_SECONDS
        while time.monotonic() < deadline:
            if self.has_served():
                return True
            if self.process.poll() is not None:
                return False
            time.sleep(0.02)
        self.process.kill()
        sys.exit(f"neither ready nor ended after {START_SECONDS} s:\n{self.log()[-3000:]}")

    def end(self, kill: bool = False, seconds: float = 60) -> int:
        (self.process.kill if kill else self.process.terminate)()
        return self.process.wait(seconds)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.end(kill=True)
