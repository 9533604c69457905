"""Makes the packages for amd64 and arm64, a source archive, release notes and checksums in build/publish.

It refuses a commit that is not ready to be released, and publishes nothing.
"""

import argparse
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import profile_origin
from security_updates import ALLOW
from shell import ROOT, run, say, write
from static_build import run_visibly

OUTPUT = ROOT / "build/publish"


def git(*words: str) -> str:
    return run("git", "-C", ROOT, *words)


def release_number() -> str:
    return str(re.findall(r"^project\(etcdpp\s+VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(), re.M)[0])


def newest_changes() -> tuple[str, str]:
    """The heading and the text of the changelog's first section."""
    found = re.search(r"^## ([^\n]*)(.*?)(?=^## |\Z)", (ROOT / "CHANGELOG.md").read_text(), re.M | re.S)
    return (found[1].strip(), found[2].strip()) if found else ("", "")


def obstacles(number: str) -> Iterator[str]:
    heading, notes = newest_changes()
    if heading != number or not notes:
        yield f"CHANGELOG.md does not begin with the changes of {number}. List them under the heading `## {number}`."
    if changed := git("status", "--porcelain").splitlines():
        yield f"some files are not committed, such as {changed[0][3:]}. Commit or remove them."
    for tag in git("tag", "--points-at", "HEAD", "--list", "v*").split():
        if tag != f"v{number}":
            yield f"the commit has the tag {tag}, but CMakeLists.txt has the version {number}. Correct one of them."
    if git("tag", "--list", f"v{number}") and not git("tag", "--points-at", "HEAD", "--list", f"v{number}"):
        yield f"another commit has the tag v{number}. Raise the version in CMakeLists.txt."
    yield from profile_origin.mismatches(ROOT, profile_origin.compiler_version(os.environ.get("CXX", "c++")))


def make_files(number: str, folder: Path, package_options: list[str]) -> None:
    options = ["--arch", "amd64", "--arch", "arm64", "--output", str(folder), *package_options]
    run_visibly(ROOT / "scripts/package", *options, failure="no release was made, because scripts/package failed")
    for context in [path for path in folder.iterdir() if path.is_dir()]:
        shutil.rmtree(context)  # an image's build context is no download
    name = f"etcdpp-{number}"
    git("archive", f"--prefix={name}/", f"--output={folder}/{name}-source.tar.gz", "HEAD")
    write(folder / "RELEASE_NOTES.md", f"# etcdpp {number}\n\n{newest_changes()[1]}\n")
    names = sorted(path.name for path in folder.iterdir() if path.name != "SHA256SUMS")
    write(folder / "SHA256SUMS", run("env", "--chdir", folder, "sha256sum", *names))


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/release", description=__doc__)
    parser.add_argument(ALLOW, action="store_true", help="does not ask apt for security updates")
    options = parser.parse_args()
    if not (ROOT / ".git").exists():
        parser.error(f"{ROOT} is not a Git repository; a release is made from a clone")
    number = release_number()
    if found := list(obstacles(number)):
        sys.exit("\n  - ".join([f"package: no release {number} was made, because:", *found]))

    OUTPUT.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="unfinished-", dir=OUTPUT.parent) as work:
        folder = Path(work, OUTPUT.name)
        make_files(number, folder, [ALLOW] if options.allow_outdated_libraries else [])
        shutil.rmtree(OUTPUT, ignore_errors=True)
        folder.rename(OUTPUT)
    say(f"release {number} is in {OUTPUT}")


if __name__ == "__main__":
    main()
