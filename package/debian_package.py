"""Makes the Debian package, from the files of a release and those in deb/."""

import email.utils
import gzip
import hashlib
import math
from pathlib import Path
from string import Template

import bill_of_materials
from release import COMPLETIONS, Release, link_etcds_names
from shell import HERE, copy, run, set_times, write
from static_build import PROGRAMS


def filled(name: str, **values: object) -> bytes:
    return Template((HERE / "deb" / name).read_text()).substitute(values).encode()


def add_files(release: Release, root: Path) -> None:
    tree, share, documents = release.tree, root / "usr/share", root / "usr/share/doc/etcdpp"
    for program in (*PROGRAMS, "dist/backup/etcdpp-backup"):
        copy(tree / program, root / "usr/bin")
    # In /usr/bin, these names belong to etcd's packages, which must stay for the way back.
    link_etcds_names(root / "usr/lib/etcdpp/bin", "../../../bin")
    copy(tree / "dist/systemd", root / "usr/lib/systemd", "system")
    copy(HERE / "deb/etcdppd.default", root / "etc/default", "etcdppd")
    for page in (tree / "man/man1").iterdir():
        write(share / "man/man1" / f"{page.name}.gz", gzip.compress(page.read_bytes(), mtime=0))
    for shell, (_, folder) in COMPLETIONS.items():
        copy(tree / "completions" / shell, share, folder)
    for name in ("README.md", "CHANGELOG.md", "SECURITY.md", "docs", "dist", "licenses", bill_of_materials.FILE_NAME):
        copy(tree / name, documents)
    copy(HERE / "deb/copyright", documents)
    changelog = filled("changelog", version=release.version, date=email.utils.formatdate(release.seconds))
    write(documents / "changelog.gz", gzip.compress(changelog, mtime=0))
    copy(HERE / "deb/lintian-overrides", share / "lintian/overrides", "etcdpp")


def add_control_files(release: Release, root: Path) -> None:
    files = sorted(path for path in (root / "usr").rglob("*") if path.is_file() and not path.is_symlink())
    sums = (f"{hashlib.md5(path.read_bytes()).hexdigest()}  {path.relative_to(root)}\n" for path in files)
    write(root / "DEBIAN/md5sums", "".join(sums))
    control = filled(
        "control",
        version=release.version,
        architecture=release.architecture,
        kibibytes=sum(math.ceil(path.stat().st_size / 1024) for path in files),
        sources=", ".join(sorted({f"{part.source} (= {part.source_version})" for part in release.components})),
    )
    write(root / "DEBIAN/control", control)
    for name in ("conffiles", "postinst", "prerm", "postrm"):
        copy(HERE / "deb" / name, root / "DEBIAN")


def make(release: Release, work: Path) -> list[Path]:
    root, package = work / "root", work / f"etcdpp_{release.version}_{release.architecture}.deb"
    add_files(release, root)
    add_control_files(release, root)
    set_times(root, release.seconds)
    run(
        "env",
        f"SOURCE_DATE_EPOCH={release.seconds}",
        "dpkg-deb",
        "--root-owner-group",
        "-Zgzip",
        "-z6",
        "--build",
        root,
        package,
    )
    return [package]
