"""Refuses libraries for which apt offers a security update, because no update of a machine reaches a static program."""

import subprocess
import sys

import apt_lists
from contents import Component
from shell import run, say
from static_build import Build

ALLOW = "--allow-outdated-libraries"
OFTEN_UPDATED = ("libc6-dev", "libssl-dev", "libnghttp2-dev", "libexpat1-dev", "zlib1g-dev")


def is_newer(version: str, other: str) -> bool:
    return subprocess.run(["dpkg", "--compare-versions", version, "gt", other], check=False).returncode == 0


def offers(components: list[Component], architecture: str) -> list[tuple[str, str]]:
    """The names and versions in the suites of security updates."""
    with apt_lists.fetched(architecture) as apt:
        if "-security" not in run("apt-get", *apt.options, "indextargets", "--format=$(RELEASE)"):
            sys.exit(
                f"package: apt got no list of security updates for {architecture}, so the libraries cannot be checked. "
                f"Check the network, and that /etc/apt names Debian's security suite. Or pass {ALLOW}."
            )
        listed = run("apt-cache", *apt.options, "madison", *(component.name for component in components))
    rows = ([field.strip() for field in line.split("|")] for line in listed.splitlines())
    return [(name, version) for name, version, origin in rows if "-security/" in origin and origin.endswith("Packages")]


def check(build: Build, components: list[Component]) -> None:
    say(f"asking apt for security updates; {ALLOW} leaves this out")
    offered = offers(components, build.architecture)
    outdated = {
        component: version
        for component in components
        for name, version in offered
        if name == component.name and is_newer(version, component.version)
    }
    if not outdated:
        return
    lines = [f"package: no package for {build.architecture} was made, because apt offers security updates:"]
    lines += [f"  {component.name} {component.version} -> {version}" for component, version in outdated.items()]
    if installed := [component.name for component in outdated if component.root != build.sysroot]:
        lines.append(f"Run as root: apt-get update && apt-get install {' '.join(installed)}")
    if len(installed) < len(outdated):
        lines.append(f"Remove {build.sysroot}, so that it is fetched again.")
    sys.exit("\n".join([*lines, f"Then repeat this command. To accept the present versions, pass {ALLOW}."]))
