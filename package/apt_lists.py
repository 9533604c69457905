"""Fetches today's lists of packages from the sources of this machine. Its own lists stay, so root is not needed."""

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from shell import run


@dataclass
class Apt:
    """With `options`, apt-get and apt-cache use these lists, and see a system in which nothing is installed."""

    options: list[str]
    downloads: Path


@contextmanager
def fetched(architecture: str) -> Iterator[Apt]:
    with tempfile.TemporaryDirectory(prefix="etcdpp-apt-") as name:
        folder = Path(name)
        folder.chmod(0o755)  # apt downloads as a user of its own
        for inner in ("lists", "archives"):
            (folder / inner / "partial").mkdir(parents=True)
        (folder / "status").touch()
        settings = {
            "APT::Architecture": architecture,
            "APT::Architectures": architecture,
            "Acquire::Languages": "none",
            "Dir::State::lists": folder / "lists",
            "Dir::State::status": folder / "status",
            "Dir::Cache": folder,
        }
        apt = Apt([f"--option={name}={value}" for name, value in settings.items()], folder / "archives")
        run("apt-get", *apt.options, "update")
        yield apt
