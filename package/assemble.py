"""Links the static programs, and makes the tarball, the Debian package and the OCI image of them, with checksums."""

import argparse
import hashlib
import os
import re
import shutil
import tempfile
from pathlib import Path

import bill_of_materials
import contents
import debian_package
import image
import licenses
import security_updates
from release import COMPLETIONS, Release, describe, link_etcds_names
from shell import ROOT, copy, pack, say, write
from static_build import PROGRAMS, Build, configured, own_architecture


def gather(build: Build, release: Release, stage: Path) -> None:
    tree, share = release.tree, build.install_beside_programs(stage) / "share"
    link_etcds_names(tree)
    for program in PROGRAMS:
        build.strip(program, tree / program)
        (tree / program).chmod(0o755)
    copy(share / "man", tree)
    for shell, (installed, _) in COMPLETIONS.items():
        copy(share / installed, tree / "completions", shell)
    for path in (share / "doc/etcdpp").iterdir():
        copy(path, tree)
    licenses.collect(release.components, tree / "licenses")
    write(tree / bill_of_materials.FILE_NAME, bill_of_materials.document(release))


def tarball(release: Release, work: Path) -> list[Path]:
    archive = work / f"{release.name}.tar.gz"
    shutil.copytree(release.tree, work / release.name, symlinks=True)
    pack(work, release.name, archive, release.seconds)
    return [archive]


MAKERS = {"tarball": tarball, "deb": debian_package.make, "image": image.make}


def argument_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="scripts/package", description=__doc__)
    add = parser.add_argument
    add("kinds", nargs="*", metavar="KIND", help="tarball, deb or image; by default all three")
    either = parser.add_mutually_exclusive_group().add_argument
    either("--arch", action="append", choices=("amd64", "arm64"), help="may be repeated; by default this machine's")
    either("--build", type=Path, help="a build that is configured already, in place of the preset `packaged`")
    add("--output", type=Path, default=ROOT / "build/package", help="the folder for the packages")
    add("--rebuild", type=int, default=0, metavar="N", help="raises version and tag, for one commit with new libraries")
    add("--image-name", default="localhost/etcdpp/etcd", metavar="NAME", help="by default %(default)s")
    add("--image-number", type=int, metavar="N", help="for the tag ETCD_VERSION-etcdpp.N; by default the commit's time")
    add(security_updates.ALLOW, action="store_true", help="does not ask apt for security updates")
    return parser


def arguments() -> argparse.Namespace:
    parser = argument_parser()
    options = parser.parse_args()
    options.kinds = list(dict.fromkeys(options.kinds or MAKERS))
    if unknown := [kind for kind in options.kinds if kind not in MAKERS]:
        parser.error(f"{unknown[0]} is no kind of package; choose from {', '.join(MAKERS)}")
    if options.build and not (options.build / "build.ninja").exists():
        parser.error(f"{options.build} is no build with Ninja; run `cmake --preset release`, or leave --build out")
    if not re.fullmatch(r"[a-z0-9.-]+(:\d+)?(/[a-z0-9][a-z0-9._-]*)+", options.image_name):
        parser.error(f"--image-name {options.image_name}: write REGISTRY/PATH, in lower case and without a tag")
    if options.rebuild < 0:
        parser.error("--rebuild counts from 1")
    needed = ["dpkg-query", *(["umoci"] if options.build and "image" in options.kinds else [])]
    if missing := [name for name in needed if not shutil.which(name)]:
        parser.error(f"{missing[0]} is missing; packages are made on Debian 12, after `scripts/setup --package`")
    options.arch = list(dict.fromkeys(options.arch or [own_architecture()]))
    if "amd64" in options.arch and own_architecture() != "amd64":
        parser.error("packages for amd64 can only be made on such a machine")
    return options


def deliver(made: list[Path], output: Path) -> None:
    for path in made:
        shutil.rmtree(output / path.name, ignore_errors=True)
        if (delivered := path.rename(output / path.name)).is_file():
            say(f"{delivered} ({delivered.stat().st_size / 1e6:.1f} MB)")


def write_checksums(release: Release, output: Path) -> None:
    """Packages of this version from an earlier run are listed too."""
    packages = sorted(path for path in output.glob(f"etcdpp[-_]{release.version}[-_]*") if path.is_file())
    lines = (f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in packages)
    write(output / "SHA256SUMS", "".join(lines))


def build_programs(build: Build, options: argparse.Namespace) -> list[contents.Component]:
    def check(components: list[contents.Component]) -> None:
        if not options.allow_outdated_libraries:
            security_updates.check(build, components + ([image.authorities()] if "image" in options.kinds else []))

    # Only the linker knows all libraries, but most refusals need not wait for a first build.
    if not build.program("etcdppd").exists():
        check(contents.described(build.sysroot or contents.MACHINE, security_updates.OFTEN_UPDATED))
    build.compile()
    components = contents.components(build)
    check(components)
    return components


def make_packages(build: Build, options: argparse.Namespace) -> None:
    components = build_programs(build, options)
    output = options.output.resolve()
    output.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="unfinished-", dir=output) as folder:
        os.chmod(folder, 0o700)  # without a set-group-ID bit, which all folders of the packages would inherit
        release = describe(build, Path(folder, "tree"), components, options)
        if not release.commit:
            say("this tree does not know its commit, so apt cannot order its packages; use a clone or `git archive`")
        say("collecting programs, manuals and licenses")
        gather(build, release, Path(folder, "installed"))
        for kind in options.kinds:
            Path(folder, kind).mkdir()
            deliver(MAKERS[kind](release, Path(folder, kind)), output)
        if "image" in options.kinds:
            deliver(image.combine(release, output, Path(folder)), output)
            say(f"the name of the image is {release.image_name}:{release.tag}")
    write_checksums(release, output)


def main() -> None:
    options = arguments()
    os.umask(0o022)
    for build in [Build(options.build)] if options.build else map(configured, options.arch):
        make_packages(build, options)


if __name__ == "__main__":
    main()
