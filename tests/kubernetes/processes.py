"""The processes of one run, and its folder."""

import subprocess
import sys
import time
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

PATIENCE_SECONDS = 300


@dataclass
class Lab:
    folder: Path
    programs: dict
    cleanup: ExitStack
    environment: dict

    def start(self, name, program, flags, arguments=(), **options):
        """Starts a process that is killed at the end of the run. Its log is <name>.log. `options` are for Popen."""
        words = [self.programs[program], *arguments, *(f"--{flag}={value}" for flag, value in flags.items())]
        with open(self.folder / f"{name}.log", "ab") as log:
            process = subprocess.Popen(
                words, stderr=log, env=self.environment, cwd=self.folder, **{"stdout": log} | options
            )
        self.cleanup.callback(process.wait)
        self.cleanup.callback(process.kill)
        return process

    def attempt(self, program, *arguments, stdin="", environment=None):
        return subprocess.run(
            [self.programs[program], *map(str, arguments)],
            input=stdin,
            capture_output=True,
            text=True,
            env=self.environment | (environment or {}),
            cwd=self.folder,
            timeout=PATIENCE_SECONDS,
            check=False,
        )

    def run(self, program, *arguments, **options):
        """Returns the output of a command. If the command fails, the run ends."""
        done = self.attempt(program, *arguments, **options)
        if done.returncode != 0:
            sys.exit(f"FAILED: {' '.join(map(str, done.args))}\n{done.stdout}{done.stderr}")
        return done.stdout


def say(text):
    print(time.strftime("%H:%M:%S"), text, flush=True)


def await_that(what, condition):
    """Waits for an event without which the run cannot go on."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not (result := condition()):
        if time.monotonic() > deadline:
            sys.exit(f"FAILED: {what} within {PATIENCE_SECONDS} s")
        time.sleep(0.5)
    return result
