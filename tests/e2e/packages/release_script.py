"""scripts/release refuses a commit that is not ready, and otherwise completes what scripts/package has made.

It runs in a small repository whose scripts/package only writes a file for each architecture.
"""

import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

from installed import ROOT, run
from member import check, check_equal, end, skip

sys.path.insert(0, f"{ROOT}/package")
from profile_origin import record  # noqa: E402

CHANGELOG = "# Changelog\n\n## 1.2.0\n\n### Added\n\n- New.\n\n## 1.1.0\n\n- Old.\n"
PACKAGE = """#!/bin/sh
set -e
test -z "$FAIL"
test "$1 $2 $3 $4 $5" = "--arch amd64 --arch arm64 --output"
mkdir -p "$6/image"
for name in amd64.deb arm64.deb SHA256SUMS; do echo "$7" >"$6/$name"; done
"""


class Repository:
    def __init__(self, root):
        self.root, self.output = root, root / "build/publish"
        self.variables = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1", "CXX": str(root / "compiler")}
        shutil.copytree(f"{ROOT}/package", root / "package")
        shutil.copy(f"{ROOT}/.gitignore", root)
        (root / "scripts").mkdir()
        shutil.copy(f"{ROOT}/scripts/release", root / "scripts")
        record(root, "12.2.0")
        self.git("init")
        self.commit("scripts/package", PACKAGE)
        self.commit("compiler", '#!/bin/sh\necho "${GCC:-12.2.0}"\n')
        self.commit("CMakeLists.txt", "project(etcdpp VERSION 1.2.0 LANGUAGES CXX)\n")
        self.commit("CHANGELOG.md", CHANGELOG)

    def git(self, *words):
        run("git", "-C", self.root, "-c", "user.name=test", "-c", "user.email=", *words, env=self.variables)

    def commit(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        self.git("add", ".")
        self.git("commit", "--message=change")

    def release(self, *words, **variables):
        command = [self.root / "scripts/release", *words]
        return subprocess.run(command, env=self.variables | variables, capture_output=True, text=True, timeout=120)

    def refuses(self, words, **variables):
        done = self.release(**variables)
        check(f"the refusal says {words!r}", done.returncode == 1 and words in done.stderr, done)
        check_equal("it leaves nothing", list(self.root.glob("build/*")), [])


def refusals(repository):
    for wrong in ("Unreleased", "1.2.0\n\n## 1.1.1", "1.2.01"):
        repository.commit("CHANGELOG.md", CHANGELOG.replace("1.2.0", wrong))
        repository.refuses("does not begin with the changes of 1.2.0")
    repository.commit("CHANGELOG.md", CHANGELOG)

    repository.commit("libs/wal/src/new.cc", "int added;\n")
    repository.refuses("the PGO profile is stale in 1 of")
    record(repository.root, "12.2.0")
    repository.refuses("not committed, such as package/profile.json")
    repository.git("tag", "v1.2.0")
    repository.git("commit", "--all", "--message=profile")
    repository.refuses("another commit has the tag v1.2.0")
    repository.git("tag", "--force", "v1.2.0")
    repository.git("tag", "v1.3.0")
    repository.refuses("has the tag v1.3.0")
    repository.git("tag", "--delete", "v1.3.0")
    repository.refuses("GCC 14.2.0 cannot use it", GCC="14.2.0")
    repository.refuses("scripts/package failed", FAIL="yes")


def files(repository):
    output, source = repository.output, "etcdpp-1.2.0-source.tar.gz"
    output.mkdir()
    (output / "earlier.deb").touch()
    done = repository.release("--allow-outdated-libraries")
    check("a commit that is ready is released", done.returncode == 0, done)
    names = ["RELEASE_NOTES.md", "amd64.deb", "arm64.deb", source]
    check_equal("the files", sorted(os.listdir(output)), sorted([*names, "SHA256SUMS"]))
    checked = run("sha256sum", "--check", "SHA256SUMS", cwd=output, env=repository.variables)
    check_equal("the checksums", checked.splitlines(), [f"{name}: OK" for name in names])
    check_equal("the option is passed on", (output / "arm64.deb").read_text(), "--allow-outdated-libraries\n")
    check_equal("the notes", (output / "RELEASE_NOTES.md").read_text(), "# etcdpp 1.2.0\n\n### Added\n\n- New.\n")
    with tarfile.open(output / source) as archive:
        check("the sources", "etcdpp-1.2.0/libs/wal/src/new.cc" in archive.getnames())


if not shutil.which("git"):
    skip("there is no git")
with tempfile.TemporaryDirectory(prefix="etcdpp-release-") as folder:
    small = Repository(Path(folder))
    refusals(small)
    files(small)
end()
