"""Makes the OCI image of one architecture, and an archive with the images of all."""

import hashlib
import json
import re
import shlex
import sys
from pathlib import Path

import bill_of_materials
from contents import MACHINE, Component, described
from release import Release, link_etcds_names
from shell import HERE, copy, pack, run, set_times, write
from static_build import PROGRAMS

AUTHORITIES = Path("/usr/share/ca-certificates/mozilla")
INDEX = "application/vnd.oci.image.index.v1+json"


def authorities() -> Component:
    return described(MACHINE, ["ca-certificates"])[0]


def containerfile(release: Release) -> str:
    labels = {"version": release.version, "revision": release.commit, "created": release.created}
    lines = (f"LABEL org.opencontainers.image.{name}={value}\n" for name, value in labels.items() if value)
    return (HERE / "Containerfile").read_text() + "".join(lines)


def settings(instructions: str) -> list[str]:
    """A Containerfile, as flags of umoci, which needs neither a container engine nor root."""
    flags = []
    for instruction, value in re.findall(r"^(\w+) (.*)$", instructions, re.M):
        match instruction:
            case "ENV" | "LABEL" | "WORKDIR":
                name = instruction.lower().replace("work", "working")
                flags += [f"--config.{name}={word}" for word in shlex.split(value)]
            case "EXPOSE":
                flags += [f"--config.exposedports={port}/tcp" for port in value.split()]
            case "CMD":
                flags += [f"--config.cmd={word}" for word in json.loads(value)]
            case _ if (instruction, value) not in (("FROM", "scratch"), ("COPY", "root/ /")):
                sys.exit(f"package: image.py cannot yet translate the Containerfile's {instruction} {value}")
    return flags


def add_files(release: Release, root: Path) -> None:
    for program in PROGRAMS:
        copy(release.tree / program, root / "usr/local/bin")
    link_etcds_names(root / "usr/local/bin")
    documents = root / "usr/share/doc/etcdpp"
    for name in ("LICENSE", "licenses"):
        copy(release.tree / name, documents)
    write(documents / bill_of_materials.FILE_NAME, bill_of_materials.document(release, [authorities()]))
    # The bundle of this machine may include private authorities.
    bundle = b"".join(file.read_bytes() for file in sorted(AUTHORITIES.glob("*.crt")))
    write(root / "etc/ssl/certs/ca-certificates.crt", bundle)
    copy(authorities().copyright, root / "usr/share/doc/ca-certificates")
    write(root / "etc/passwd", "root:x:0:0:root:/:/sbin/nologin\n")
    write(root / "etc/group", "root:x:0:\n")
    for folder in ("var/etcd", "var/lib/etcd", "tmp"):
        (root / folder).mkdir(parents=True)
    (root / "tmp").chmod(0o1777)
    set_times(root, release.seconds)


def index_of(entries: list[dict[str, object]]) -> bytes:
    return json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": entries}).encode()


def unnamed_entry(layout: Path) -> dict[str, object]:
    (entry,) = json.loads((layout / "index.json").read_text())["manifests"]
    return {key: value for key, value in entry.items() if key != "annotations"}


def pack_with_name(release: Release, layout: Path, entry: dict[str, object], archive: Path) -> None:
    """containerd reads the first annotation, and umoci and skopeo read the second."""
    names = {
        "io.containerd.image.name": f"{release.image_name}:{release.tag}",
        "org.opencontainers.image.ref.name": release.tag,
    }
    write(layout / "index.json", index_of([entry | {"annotations": names}]))
    pack(layout, ".", archive, release.seconds)


def make(release: Release, work: Path) -> list[Path]:
    context, layout, layer = work / f"{release.name}-image", work / "layout", work / "layer.tar"
    write(context / "Containerfile", containerfile(release))
    add_files(release, context / "root")
    pack(context / "root", ".", layer, release.seconds)

    tagged = f"--image={layout}:{release.tag}"
    run("umoci", "init", "--layout", layout)
    run("umoci", "new", tagged)
    run("umoci", "raw", "add-layer", tagged, f"--history.created={release.created}", layer)
    system = (f"--created={release.created}", "--os=linux", f"--architecture={release.architecture}")
    run("umoci", "config", tagged, "--no-history", *system, *settings(containerfile(release)))
    run("umoci", "gc", "--layout", layout)
    entry = unnamed_entry(layout) | {"platform": {"os": "linux", "architecture": release.architecture}}
    archive = work / f"{release.name}.oci.tar"
    pack_with_name(release, layout, entry, archive)
    return [archive, context]


def combine(release: Release, output: Path, work: Path) -> list[Path]:
    """Puts the images of this version in `output` into one index, if there are several."""
    archives = sorted(output.glob(f"etcdpp-{release.version}-linux-*.oci.tar"))
    if len(archives) < 2:
        return []
    layout, entries = work / "all", []
    layout.mkdir()
    for archive in archives:
        run("tar", "--extract", "--file", archive, "--directory", layout)
        entries.append(unnamed_entry(layout))
    index = index_of(entries)
    digest = hashlib.sha256(index).hexdigest()
    write(layout / "blobs/sha256" / digest, index)
    combined = work / f"etcdpp-{release.version}-linux.oci.tar"
    pack_with_name(release, layout, {"mediaType": INDEX, "digest": f"sha256:{digest}", "size": len(index)}, combined)
    return [combined]
