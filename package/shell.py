"""Runs commands and writes files, with results that do not depend on the settings of the user."""

import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent


def say(text: str) -> None:
    print(f"package: {text}", flush=True)


def run(*command: str | Path) -> str:
    """Returns the output of a command. If the command fails, this program ends."""
    variables = os.environ | {"LC_ALL": "C", "TZ": "UTC"}
    done = subprocess.run(command, capture_output=True, text=True, env=variables, check=False)
    if done.returncode != 0:
        sys.exit(f"package: {command[0]} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def write(path: Path, content: str | bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)


def copy(source: Path, folder: Path, name: str = "") -> None:
    """Gives the copy the usual permissions, whatever those of the checkout are."""
    target = folder / (name or source.name)
    if source.is_dir():
        for inner in source.iterdir():
            copy(inner, target)
        return
    write(target, source.read_bytes())
    target.chmod(0o755 if source.stat().st_mode & 0o100 else 0o644)


def pack(folder: Path, name: str, archive: Path, seconds: int) -> None:
    """The same files give the same archive. All get the time `seconds`."""
    same = ("--format=gnu", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", f"--mtime=@{seconds}")
    run("tar", "--create", "--auto-compress", *same, "--file", archive, "--directory", folder, name)


def set_times(folder: Path, seconds: int) -> None:
    for path in (folder, *folder.rglob("*")):
        os.utime(path, (seconds, seconds), follow_symlinks=False)
