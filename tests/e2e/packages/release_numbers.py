#!/usr/bin/env python3
"""A later commit has a higher version for apt, and a commit has the same version in every kind of copy."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from installed import ROOT, run
from member import check, check_equal, end, skip

SCRIPT = "tools/release/describe.cmake"
GIT = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}


def version(tree: Path) -> str:
    run("cmake", f"-DSOURCE={tree}", "-DVERSION=0.2.0", f"-DOUTPUT={tree}.cc", "-P", tree / SCRIPT)
    return re.findall(r'return "(.*)"', Path(f"{tree}.cc").read_text())[0]


def commit(tree: Path, date: str) -> str:
    git = ("git", "-C", tree, "-c", "user.name=test", "-c", "user.email=")
    run(*git, "add", ".", env=GIT)
    run(*git, "commit", "--message=change", env=GIT | {"GIT_COMMITTER_DATE": date})
    return run(*git, "rev-parse", "HEAD", env=GIT)[:8]


def check_order(older: str, newer: str) -> None:
    check(f"{newer} upgrades {older}", subprocess.call(["dpkg", "--compare-versions", older, "lt", newer]) == 0)


def commits_and_copies(work: Path) -> None:
    tree = work / "tree"
    (tree / SCRIPT).parent.mkdir(parents=True)
    shutil.copy(f"{ROOT}/.gitattributes", tree)
    # If this test runs in an archive, the commit is filled in already.
    script = re.sub(r'set\(commit "\d.*"', 'set(commit "$Format:%ct %H$"', Path(ROOT, SCRIPT).read_text())
    (tree / SCRIPT).write_text(script)
    (tree / "file").write_text("first")
    check_equal("a tree without .git", version(tree), "0.2.0")

    run("git", "init", tree, env=GIT)
    first = "0.2.0+20240131230000." + commit(tree, "2024-02-01T08:00:00+09:00")
    check_equal("a commit", version(tree), first)
    written = (work / "tree.cc").stat().st_mtime_ns
    version(tree)
    check_equal("the same commit causes no compilation", (work / "tree.cc").stat().st_mtime_ns, written)
    (tree / "file").write_text("second")
    check_equal("a changed file", version(tree), f"{first}.modified")
    commit(tree, "2024-01-31T23:00:01+00:00")
    second = version(tree)
    for older in (first, f"{first}.modified", f"{first}+b9"):
        check_order(older, second)

    run("git", "clone", "--depth=1", f"file://{tree}", work / "shallow", env=GIT)
    check_equal("a shallow clone", version(work / "shallow"), second)
    run("git", "-C", tree, "archive", "--prefix=archive/", f"--output={work}/archive.tar", "HEAD", env=GIT)
    run("tar", "-xf", work / "archive.tar", "-C", work)
    check_equal("an archive", version(work / "archive"), second)


def programs(ctl: str, server: str) -> None:
    short, whole = run(server, "--version"), run(server, "version")
    check_equal(
        "the lines of etcd", re.findall(r"(.*?): .*", short), ["etcd Version", "Git SHA", "Go Version", "Go OS/Arch"]
    )
    libraries = "".join(rf"{name}: \d+\.\d+\.\d+\n" for name in ("OpenSSL", "nghttp2", "LMDB"))
    check("`version` adds the libraries", re.fullmatch(re.escape(short) + libraries, whole), whole)
    (release,) = re.findall(r"Git SHA: etcdpp-(\d.*)", short)
    check("the client has the same version", run(ctl, "version").endswith(f"etcdppctl version: {release}\n"))
    check_order("0.3.0", release)
    headings = re.findall(r"^## (.*)", Path(ROOT, "CHANGELOG.md").read_text(), re.M)
    numbers = [heading for heading in headings if heading != "Unreleased"]
    check_equal("the programs have the changelog's newest number", release.partition("+")[0], numbers[0])
    check_equal("each release has its own number", len(set(numbers)), len(numbers))
    # If the package changes a file that the operator has edited, dpkg asks what to do, and an unattended upgrade fails.
    settings = run("sha256sum", f"{ROOT}/package/deb/etcdppd.default")
    check("/etc/default/etcdppd is as ce56b59d shipped it", settings.startswith("b9f33f8d357f6ada"))


if not shutil.which("dpkg"):
    skip("there is no dpkg to compare versions")
with tempfile.TemporaryDirectory(prefix="etcdpp-versions-") as folder:
    commits_and_copies(Path(folder))
programs(*sys.argv[1:3])
end()
