"""Checks what packages say about themselves: the bill of materials, the name of the image, and Debian's rules."""

import hashlib
import json
import re
import sys
import tarfile
from pathlib import Path
from typing import Any

from installed import run
from member import check, check_equal

BILL = "etcdpp.spdx.json"


def check_bill(tree: Path, versions: str) -> None:
    """`tree` is an unpacked tarball, and `versions` is what its `etcdppd version` prints."""
    bill = json.loads((tree / BILL).read_text())
    listed = {package["name"]: package["versionInfo"] for package in bill["packages"]}
    said = dict(line.split(": ", 1) for line in versions.splitlines())
    for library, name in (("OpenSSL", "libssl-dev"), ("nghttp2", "libnghttp2-dev"), ("LMDB", "liblmdb-dev")):
        check(f"the bill has the {library} that runs", listed.get(name, "").startswith(f"{said[library]}-"), listed)
    check("it has glibc, headers and scripts", {"libc6-dev", "nlohmann-json3-dev", "node-d3"} <= listed.keys(), listed)
    check("and nothing that is not inside", not re.search("doctest|mimalloc|-cross", " ".join(listed)), listed)
    links = [link for link in bill["relationships"] if link["relationshipType"] == "STATIC_LINK"]
    for name, program in (("libjemalloc-dev", "etcdppd"), ("libgrpc-dev", "etcdppctl")):
        users = [link["spdxElementId"] for link in links if link["relatedSpdxElement"] == f"SPDXRef-{name}"]
        check_equal(f"the programs with {name}", users, [f"SPDXRef-{program}"])
    for file in bill["files"]:
        digest = hashlib.sha256((tree / file["fileName"]).read_bytes()).hexdigest()
        check(f"the checksum of {file['fileName']}", digest in str(file["checksums"]))


def validate_bills(work: Path, bills: list[Path]) -> None:
    """Uses the validator of the SPDX project, from PyPI."""
    run(sys.executable, "-m", "venv", work / "spdx")
    run(work / "spdx/bin/pip", "install", "--no-compile", "spdx-tools==0.8.3")
    for bill in bills:
        run(work / "spdx/bin/pyspdxtools", "--infile", bill)
        print(f"spdx-tools accepts {bill.relative_to(work)}", flush=True)


def check_image(path: Path, architectures: list[str]) -> str:
    """Returns the name of the image."""
    with tarfile.open(path) as archive:

        def blob(entry: dict[str, Any]) -> bytes:
            content = archive.extractfile("./blobs/" + entry["digest"].replace(":", "/")).read()
            found = (f"sha256:{hashlib.sha256(content).hexdigest()}", len(content))
            check_equal("a part of the image", found, (entry["digest"], entry["size"]))
            return content

        (top,) = json.load(archive.extractfile("./index.json"))["manifests"]
        entries = json.loads(blob(top)).get("manifests", [top])
        check_equal("its architectures", [entry["platform"]["architecture"] for entry in entries], architectures)
        for entry in entries:
            manifest = json.loads(blob(entry))
            blob(*manifest["layers"])
            settings = json.loads(blob(manifest["config"]))
            check_equal("the index is right", settings["architecture"], entry["platform"]["architecture"])
            version = settings["config"]["Labels"]["org.opencontainers.image.version"]
            check("the label has the version", path.name.startswith(f"etcdpp-{version}-linux"), version)
    return top["annotations"]["io.containerd.image.name"]


def check_confinement(units: Path) -> None:
    limits = r"^(?:NoNew|Capability|Protect|Private|Lock|MemoryDeny|Restrict|SystemCall).*"
    server, backup = (
        set(re.findall(limits, (units / f"{name}.service").read_text(), re.M)) for name in ("etcdppd", "etcdpp-backup")
    )
    check("the backup is as confined as the server", server and server <= backup, server - backup)


def lintian(package: Path) -> None:
    run("lintian", "--fail-on=error,warning", package)
    print(f"lintian accepts {package.name}", flush=True)
