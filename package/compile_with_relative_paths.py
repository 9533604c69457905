#!/usr/bin/env python3
"""Runs a compile command of CMake with paths that are relative to the build folder.

GCC finds the profile of a private function by the path of its file. With absolute paths, a profile would only fit the
folder in which it was made.

usage: compile_with_relative_paths.py SOURCE_FOLDER BUILD_FOLDER COMPILER ARGUMENT... FILE
"""

import os
import sys
from pathlib import Path


def main(sources: str, build: str, *command: str) -> None:
    def relative(path: str) -> str:
        is_ours = Path(path).is_relative_to(sources) or Path(path).is_relative_to(build)
        return os.path.relpath(path, build) if is_ours else path

    *words, file = (f"-I{relative(word[2:])}" if word.startswith("-I") else relative(word) for word in command)
    if Path(file).parent.name == "Unity":
        # CMake's batch includes its files by their absolute paths.
        included = Path(file).read_text().split('"')[1::2]
        file += ".relative.cc"
        text = "".join(f'#include "{relative(path)}"\n' for path in included)
        if not Path(file).exists() or Path(file).read_text() != text:
            Path(file).write_text(text)
            # Ninja would repeat a command whose input is newer than its start.
            os.utime(file, (1, 1))
        words.append("-iquote.")
    os.execvp(words[0], [*words, file])


if __name__ == "__main__":
    main(*sys.argv[1:])
