"""Tells whether profile.tar.xz fits the sources and the compiler. GCC silently ignores counts that do not fit.

bench/train runs this file, which then records the origin of the new profile in profile.json.
"""

import hashlib
import json
import os
import tarfile
from collections.abc import Iterator
from pathlib import Path

from shell import ROOT, run

ORIGIN = "package/profile.json"


def compiler_version(compiler: str) -> str:
    return run(compiler, "-dumpfullversion").strip()


def digest(root: Path, folder: str) -> str:
    """Of the sources that are built in this folder.

    CMakeLists.txt counts too, because the profile is keyed by the batches that its order of files gives. So does the
    place of the sources, because GCC finds the counts of a private function by the path of its file."""
    home = next(root.glob(folder.replace("/", "/*/") + "/CMakeLists.txt"), root / folder / "CMakeLists.txt").parent
    patterns = ("*.cc", "*.h", "CMakeLists.txt")
    paths = sorted(path for pattern in patterns for path in home.rglob(pattern))
    text = b"".join(p.read_bytes() for p in paths if not p.stem.endswith("_test"))
    return hashlib.sha256(bytes(home.relative_to(root)) + text).hexdigest()[:16]


def record(root: Path, version: str) -> None:
    with tarfile.open(root / "package/profile.tar.xz") as profile:
        folders = sorted({name.partition("/CMakeFiles/")[0] for name in profile.getnames()})
    origin = {"gcc": version, "sources": {folder: digest(root, folder) for folder in folders}}
    (root / ORIGIN).write_text(json.dumps(origin, indent=2) + "\n")


def mismatches(root: Path, version: str) -> Iterator[str]:
    origin = json.loads((root / ORIGIN).read_text())
    advice = "The server will be correct, but may be slower. bench/train makes a new profile."
    if origin["gcc"].split(".")[:2] != version.split(".")[:2]:
        yield f"the PGO profile is of GCC {origin['gcc']}, and GCC {version} cannot use it. {advice}"
    if changed := [folder for folder, was in origin["sources"].items() if digest(root, folder) != was]:
        share = f"{len(changed)} of its {len(origin['sources'])} folders"
        yield f"the PGO profile is stale in {share}: {', '.join(changed)}. {advice}"


if __name__ == "__main__":
    record(ROOT, compiler_version(os.environ.get("CXX", "c++")))
