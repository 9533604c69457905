"""Collects the licenses of everything that is part of the static programs.

Files that were copied into this repository have a LICENSE or NOTICE beside them.
"""

from pathlib import Path

from contents import Component
from shell import ROOT, write

COMMON = Path("/usr/share/common-licenses")
INTRODUCTION = """\
The programs of etcdpp contain code from these Debian packages. Each folder has the package's copyright file, and
common-licenses has the texts to which these refer. `apt-get source SOURCE=VERSION` fetches the source of a package.
To link the programs with other versions of these libraries, run scripts/package in the source of etcdpp.

"""


def collect(components: list[Component], folder: Path) -> None:
    files = {f"{component.name}/copyright": component.copyright for component in components}
    texts = "".join(path.read_text(errors="replace") for path in files.values())
    files |= {f"common-licenses/{path.name}": path for path in COMMON.iterdir() if str(path) in texts}
    for top in ("libs", "tools", "proto"):
        for pattern in ("LICEN[CS]E*", "NOTICE*"):
            files |= {f"copied/{path.relative_to(ROOT)}": path for path in (ROOT / top).rglob(pattern)}
    for name, path in files.items():
        write(folder / name, path.read_bytes())
    rows = [("PACKAGE", "SOURCE", "VERSION"), *((c.name, c.source, c.source_version) for c in components)]
    table = "".join(f"{package:24} {source:24} {version}\n" for package, source, version in rows)
    (folder / "README").write_text(INTRODUCTION + table)
