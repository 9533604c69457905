"""scripts/package can tell that its PGO profile is stale, or of another compiler."""

import shutil
import sys
import tempfile
from pathlib import Path

from installed import ROOT
from member import check, check_equal, end

sys.path.insert(0, f"{ROOT}/package")
from profile_origin import mismatches, record  # noqa: E402

with tempfile.TemporaryDirectory() as folder:
    root = Path(folder)
    for name in ("package", "libs/wal", "libs/storage/bolt"):
        shutil.copytree(Path(ROOT, name), root / name)
    record(root, "12.2.0")
    (root / "libs/wal/src/new_test.cc").write_text("int tested;\n")
    check_equal("a new test leaves the profile current", list(mismatches(root, "12.2.1")), [])
    (said,) = mismatches(root, "14.2.0")
    check("another compiler is named", "of GCC 12.2.0, and GCC 14.2.0" in said, said)
    (root / "libs/wal/src/new.cc").write_text("int added;\n")
    (said,) = mismatches(root, "12.2.0")
    check("a changed library is named", "stale in 1 of" in said and ": libs/wal." in said, said)
    record(root, "12.2.0")
    (root / "libs/storage").rename(root / "libs/files")
    (said,) = mismatches(root, "12.2.0")
    check("a moved library is named", "stale in 1 of" in said and ": libs/bolt." in said, said)
end()
