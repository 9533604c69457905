"""Configures and builds the static programs, tells which files went into them, and runs them."""

import functools
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import profile_origin
import sysroot
from shell import ROOT, run, say

PROGRAMS = ("etcdppd", "etcdppctl", "waldump", "mvccdump")


def own_architecture() -> str:
    return run("dpkg", "--print-architecture").strip()


def run_visibly(*command: str | Path, failure: str) -> None:
    if subprocess.run(command, check=False).returncode != 0:
        sys.exit(f"package: {failure}")


class Build:
    """A build with Ninja that is configured."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder.resolve()
        cache = dict(re.findall(r"^(\w+):\w+=(.+)", (folder / "CMakeCache.txt").read_text(), re.M))
        self.sources = Path(cache["CMAKE_HOME_DIRECTORY"]).resolve()
        self.sysroot = Path(cache["CMAKE_SYSROOT"]).resolve() if "CMAKE_SYSROOT" in cache else None
        self.architecture = "arm64" if self.sysroot else own_architecture()
        self.profile_compiler = cache["CMAKE_CXX_COMPILER"] if cache.get("ETCDPP_PROFILE") == "use" else None

    def program(self, name: str) -> Path:
        return self.folder / "static" / name

    def output_of(self, name: str, *words: str) -> str:
        emulator = [shutil.which("qemu-aarch64") or "qemu-aarch64"] if self.sysroot else []
        command = [*emulator, str(self.program(name)), *words]
        done = subprocess.run(command, capture_output=True, env={}, text=True, check=True)
        return done.stderr + done.stdout

    def install_beside_programs(self, stage: Path) -> Path:
        """Lets CMake install the manual and the completions into `stage`, and returns the prefix there."""
        variables = ("-i", f"PATH={os.environ['PATH']}", f"DESTDIR={stage}")
        run("env", *variables, "cmake", "--install", self.folder, "--prefix=/usr", "--component=beside_static_programs")
        return stage / "usr"

    def strip(self, name: str, target: Path) -> None:
        strip = "aarch64-linux-gnu-strip" if self.sysroot else "strip"
        run(strip, "--remove-section=.comment", "-o", target, self.program(name))

    def ninja(self, *words: str) -> str:
        return run("ninja", "-C", self.folder, "-t", *words)

    def is_foreign(self, path: Path) -> bool:
        if self.sysroot and path.is_relative_to(self.sysroot):
            return True
        return not path.is_relative_to(self.sources) and not path.is_relative_to(self.folder)

    def foreign_inputs(self) -> dict[Path, set[Path]]:
        """For each file that was built for the programs, the files of Debian that went into it directly.

        The linker tells from which archives it took code, and Ninja knows the headers and the embedded scripts.
        """
        inputs = self.ninja("inputs", *(f"static/{name}" for name in PROGRAMS)).splitlines()
        headers = self.ninja("deps", *(name for name in inputs if name.endswith(".o")))
        read = {
            output: [line.strip() for line in lines.splitlines()]
            for output, lines in re.findall(r"^(\S.*): #deps.*\n((?: .*\n)*)", headers, re.M)
        }
        for script in (name for name in inputs if name.startswith("/usr/share/") and "/cmake" not in name):
            for output in self.ninja("query", script).partition("outputs:\n")[2].splitlines():
                read.setdefault(output.strip(), []).append(script)
        for name in PROGRAMS:
            if (link_map := self.program(f"{name}.map")).exists():
                read[f"static/{name}"] = re.findall(r"^(/.*?\.a)\(", link_map.read_text(), re.M)

        @functools.cache
        def foreign(name: str) -> Path | None:
            path = (self.folder / name).resolve()
            return path if self.is_foreign(path) else None

        return {self.folder / output: set(filter(None, map(foreign, names))) for output, names in read.items()}

    def compile(self) -> None:
        # dpkg gives a file the time at which Debian built it, so Ninja can miss an update. The bill of materials would
        # then name a version that is not in the programs. The time of the inode tells when the file arrived.
        for output, inputs in self.foreign_inputs().items():
            arrived = max((path.stat().st_ctime_ns for path in inputs if path.exists()), default=0)
            if output.is_file() and output.name != "build.ninja" and output.stat().st_mtime_ns < arrived:
                output.unlink()
        if self.profile_compiler:
            for text in profile_origin.mismatches(self.sources, profile_origin.compiler_version(self.profile_compiler)):
                say(f"warning: {text}")
        say(f"building the programs for {self.architecture} in {self.folder}")
        failure = "the static programs could not be built; `scripts/setup --package` installs what they need"
        run_visibly("cmake", "--build", self.folder, "--target", "static_programs", failure=failure)


def configured(architecture: str) -> Build:
    """Installs what is missing, and returns the build of the preset for this architecture."""
    suffix = "" if architecture == own_architecture() else f"-{architecture}"
    run_visibly(ROOT / "scripts/setup", f"--package{suffix}", failure="the tools could not be installed; see above")
    if suffix:
        sysroot.prepare(ROOT / f"build/sysroot{suffix}", architecture)
    preset = f"packaged{suffix}"
    run("cmake", "-S", ROOT, "--preset", preset, "-DCMAKE_CXX_COMPILER_LAUNCHER=ccache")
    return Build(ROOT / "build" / preset)
