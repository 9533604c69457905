"""Finds the packages of Debian that have a part in the static programs."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import Path

from shell import run
from static_build import PROGRAMS, Build

MACHINE = Path("/")
# It only describes system calls, and its security updates are those of the kernel.
KERNEL_HEADERS = "linux-libc-dev"


@dataclass(frozen=True)
class Component:
    """A package of Debian below `root`. `linked_into` is empty if only its headers, scripts or data are used."""

    root: Path
    name: str
    version: str
    architecture: str
    source: str
    source_version: str
    linked_into: tuple[str, ...] = ()

    @property
    def copyright(self) -> Path:
        return self.root / "usr/share/doc" / self.name / "copyright"


def query(root: Path, *words: str) -> str:
    return run("dpkg-query", f"--admindir={root / 'var/lib/dpkg'}", *words)


def described(root: Path, packages: Iterable[str]) -> list[Component]:
    fields = "${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}\n"
    rows = map(str.split, query(root, "--show", f"--showformat={fields}", *packages).splitlines())
    return [Component(root, name, version, kind, source, built) for name, version, kind, source, built in rows]


def owners(root: Path, files: set[Path]) -> list[Component]:
    """This fails for a file of no package, whose version and license would be unknown."""
    if not files:
        return []
    found = query(root, "--search", *sorted(str(MACHINE / path.relative_to(root)) for path in files))
    packages = {line.split(": ")[0].split(", ")[0] for line in found.splitlines()}
    # A bundle of JavaScript, such as that of node-d3, contains its modules, such as node-d3-array.
    for bundle in [name for name in packages if name.startswith("node-")]:
        needed = query(root, "--show", "--showformat=${Depends}", bundle)
        packages.update(re.findall(rf"{re.escape(bundle)}-[\w-]+", needed))
    return described(root, packages)


def components(build: Build) -> list[Component]:
    def owners_of(files: set[Path]) -> list[Component]:
        root = build.sysroot or MACHINE
        inside = {path for path in files if path.is_relative_to(root)}
        return owners(root, inside) + owners(MACHINE, files - inside)

    inputs = build.foreign_inputs()
    linked = {name: owners_of(inputs[build.program(name)]) for name in PROGRAMS}
    return [
        replace(component, linked_into=tuple(name for name in PROGRAMS if component in linked[name]))
        for component in sorted(owners_of(set().union(*inputs.values())), key=lambda component: component.name)
        if component.name != KERNEL_HEADERS
    ]
