"""Describes the programs, and the packages of Debian within them, in the format SPDX 2.3."""

import hashlib
import json
import platform
import re
import uuid
from collections.abc import Sequence
from urllib.parse import quote

from contents import Component
from release import Release
from static_build import PROGRAMS

FILE_NAME = "etcdpp.spdx.json"


def identifier(name: str) -> str:
    return "SPDXRef-" + re.sub(r"[^A-Za-z0-9.]", "-", name)


def package(name: str, version: str, url: str, **more: str) -> dict[str, object]:
    return {
        "SPDXID": identifier(name),
        "name": name,
        "versionInfo": version,
        "downloadLocation": "NOASSERTION",
        "filesAnalyzed": False,
        "externalRefs": [{"referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl", "referenceLocator": url}],
        **more,
    }


def library(component: Component) -> dict[str, object]:
    """Debian's advisories name the source package, so scanners need that too."""
    system = platform.freedesktop_os_release()
    upstream = quote(f"{component.source}@{component.source_version}")
    return package(
        component.name,
        component.version,
        f"pkg:deb/{system['ID']}/{quote(component.name)}@{quote(component.version)}?arch={component.architecture}"
        f"&distro={system['ID']}-{system.get('VERSION_ID', 'sid')}&upstream={upstream}",
        supplier=f"Organization: {system['NAME']}",
        sourceInfo=f"built package from: {component.source} {component.source_version}",
    )


def program(release: Release, name: str) -> dict[str, object]:
    content = (release.tree / name).read_bytes()
    sums = [{"algorithm": kind, "checksumValue": hashlib.new(kind, content).hexdigest()} for kind in ("SHA1", "SHA256")]
    return {"SPDXID": identifier(name), "fileName": f"./{name}", "fileTypes": ["BINARY"], "checksums": sums}


def document(release: Release, more: Sequence[Component] = ()) -> str:
    """`more` is what a package has besides the programs."""
    components = [*release.components, *more]
    relations = [("DOCUMENT", "DESCRIBES", "etcdpp"), *((name, "GENERATED_FROM", "etcdpp") for name in PROGRAMS)]
    for component in components:
        relations.append(("etcdpp", "CONTAINS", component.name))
        relations += [(name, "STATIC_LINK", component.name) for name in component.linked_into]
    url = f"pkg:generic/etcdpp@{quote(release.version)}"
    content = {
        "spdxVersion": "SPDX-2.3",
        "dataLicense": "CC0-1.0",
        "SPDXID": identifier("DOCUMENT"),
        "name": release.name,
        "creationInfo": {"created": release.created, "creators": [f"Tool: etcdpp-{release.version}"]},
        "packages": [package("etcdpp", release.version, url, licenseDeclared="Apache-2.0"), *map(library, components)],
        "files": [program(release, name) for name in PROGRAMS],
        "relationships": [
            {"spdxElementId": identifier(subject), "relationshipType": verb, "relatedSpdxElement": identifier(other)}
            for subject, verb, other in relations
        ],
    }
    # The namespace must be unique. A random one would make two builds differ.
    content["documentNamespace"] = uuid.uuid5(uuid.NAMESPACE_URL, json.dumps(content)).urn
    return json.dumps(content, indent=2) + "\n"
