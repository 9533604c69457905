"""Unpacks Debian's libraries for another architecture into a folder, for a cross compiler.

They are not installed, because some would displace those of this machine. The folder gets its own database of dpkg,
so dpkg-query answers questions about it as it does about the machine.
"""

import tempfile
from pathlib import Path

import apt_lists
from shell import run, say, write

LIBRARIES = """libc6-dev libstdc++-12-dev libprotobuf-dev libgrpc++-dev libnghttp2-dev libssl-dev liblmdb-dev zlib1g-dev
    libyaml-dev libfmt-dev libjemalloc-dev libcrypt-dev libcli11-dev nlohmann-json3-dev doctest-dev libzstd-dev
    libexpat1-dev"""


def unpack(package: Path, root: Path) -> None:
    name = package.name.split("_")[0]
    files = run("dpkg-deb", "--vextract", package, root).splitlines()
    write(root / f"var/lib/dpkg/info/{name}.list", "".join(f"{Path('/', file)}\n" for file in files if file != "./"))
    with (root / "var/lib/dpkg/status").open("a") as status:
        status.write(run("dpkg-deb", "--field", package) + "Status: install ok installed\n\n")


def fill(root: Path, architecture: str) -> None:
    with apt_lists.fetched(architecture) as apt:
        run("apt-get", *apt.options, "install", "-y", "--download-only", "--no-install-recommends", *LIBRARIES.split())
        for package in sorted(apt.downloads.glob("*.deb")):
            unpack(package, root)
    # A link with an absolute target would lead to a file of this machine.
    for link in [path for path in root.rglob("*") if path.is_symlink() and path.readlink().is_absolute()]:
        target = "../" * len(link.parent.relative_to(root).parts) + str(link.readlink().relative_to("/"))
        link.unlink()
        link.symlink_to(target)
    # The generators of code run on this machine.
    for generator in (Path("/usr/bin/protoc"), *Path("/usr/bin").glob("grpc_*_plugin")):
        (root / "usr/bin" / generator.name).symlink_to(generator)


def prepare(root: Path, architecture: str) -> None:
    """Does nothing if the folder exists. An interrupted run leaves none."""
    if root.exists():
        return
    say(f"fetching Debian's libraries for {architecture} into {root}")
    root.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="unfinished-", dir=root.parent) as folder:
        fill(Path(folder, "root"), architecture)
        Path(folder, "root").rename(root)
