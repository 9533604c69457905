"""What all packages of one architecture are made of."""

import argparse
import calendar
import os
import re
import time
from dataclasses import dataclass
from pathlib import Path

from contents import Component
from static_build import Build

LINKS = {"etcd": "etcdppd", "etcdctl": "etcdppctl", "etcdutl": "etcdppctl"}
# For each shell: where `cmake --install` puts completions, and where Debian keeps them.
COMPLETIONS = {
    "bash": ("bash-completion/completions", "bash-completion/completions"),
    "zsh": ("zsh/site-functions", "zsh/vendor-completions"),
    "fish": ("fish/vendor_completions.d", "fish/vendor_completions.d"),
}


@dataclass
class Release:
    tree: Path  # the content of the tarball
    architecture: str
    components: list[Component]
    version: str
    commit: str  # empty if it is unknown
    seconds: int  # the time of all files
    image_name: str
    tag: str

    @property
    def name(self) -> str:
        return f"etcdpp-{self.version}-linux-{self.architecture}"

    @property
    def created(self) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.seconds))


def describe(build: Build, tree: Path, components: list[Component], options: argparse.Namespace) -> Release:
    """The server tells the version (tools/release/release.h), so a package cannot claim another one."""
    said = dict(line.split(": ", 1) for line in build.output_of("etcdppd", "--version").splitlines())
    version = said["Git SHA"].removeprefix("etcdpp-")
    if known := re.search(r"\+(\d+)\.(\w+)", version):
        moment, commit = known.groups()
        seconds = calendar.timegm(time.strptime(moment, "%Y%m%d%H%M%S"))
    else:
        moment, commit, seconds = "1", "", int(build.program("etcdppd").stat().st_mtime)
    seconds = int(os.environ.get("SOURCE_DATE_EPOCH", seconds))
    tag = f"{said['etcd Version']}-etcdpp.{moment if options.image_number is None else options.image_number}"
    if options.rebuild:
        version += f"+b{options.rebuild}"
        tag += f".{options.rebuild}"
    return Release(tree, build.architecture, components, version, commit, seconds, options.image_name, tag)


def link_etcds_names(folder: Path, programs: str = "") -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for name, program in LINKS.items():
        (folder / name).symlink_to(Path(programs, program))
