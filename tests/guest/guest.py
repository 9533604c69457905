"""An emulated machine with one processor and no network device. It runs the scripts that it gets on a serial port."""

import base64
import shlex
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

from member import read
from processes import await_that

PATIENCE_SECONDS = 600
KERNEL_FLAGS = (
    "root=/dev/nvme0n1 rw console=ttyS0 quiet no_timer_check tsc=reliable"
    # These only make the emulation faster. With random addresses, qemu would translate a program at each of its starts.
    " norandmaps mitigations=off init_on_alloc=0 cryptomgr.notests highres=off"
)


class Guest:
    """It works on a copy of `disk` in `folder`. `supplies` is {name: file or folder}, and appears in /supplies."""

    def __init__(self, folder, disk, supplies):
        self.folder, self.kernel, self.disk = folder, disk.parent / "vmlinuz", folder / "disk.img"
        # What the guest has written to /dev/ttyS0 since its last start.
        self.console = folder / "console.log"
        self.process = None
        tree = folder / "supplies"
        for name, source in (supplies | {"inside": Path(__file__).parent / "inside"}).items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            subprocess.run(["cp", "-rL", source, tree / name], check=True)
        subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", tree, folder / "supplies.img", "2G"], check=True)
        shutil.rmtree(tree)
        subprocess.run(["cp", disk, self.disk], check=True)

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.cut_power()
            raise
        return self

    def __exit__(self, *_):
        self.cut_power()

    def start(self):
        self.console.write_text("")
        # With -icount, the guest's clock counts a nanosecond for each instruction, and real time only while it is idle.
        # So a busy host makes the guest slower, but causes no timeouts in it.
        machine = """
            -accel tcg -icount shift=0 -cpu Westmere,+rdrand -smp 1 -m 4096 -nodefaults -nic none -display none -no-reboot
            -device nvme,serial=1
            -drive file=disk.img,format=raw,if=none,id=disk -device nvme-ns,drive=disk
            -drive file=supplies.img,format=raw,if=none,id=supplies -device nvme-ns,drive=supplies
            -serial file:console.log -serial unix:shell.sock,server=on,wait=off"""
        command = ["qemu-system-x86_64", *machine.split(), "-kernel", self.kernel, "-append", KERNEL_FLAGS]
        self.process = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.DEVNULL)
        await_that("the guest boots", lambda: "serial-shell is ready" in read(self.console) or self.has_ended())
        if self.has_ended():
            sys.exit(f"FAILED: qemu has ended; see its message above, and {self.console}")

    def has_ended(self):
        return self.process.poll() is not None

    def cut_power(self):
        """The guest loses its page cache. Whatever its kernel has given to the disk stays, even without a flush."""
        if self.process:
            self.process.kill()
            self.process.wait()

    def save_disk(self, path):
        self.run("sync")
        self.cut_power()
        subprocess.run(["mv", self.disk, path], check=True)

    def attempt(self, script):
        """(exit code, output and errors) of a script of bash, which ends at the first command that fails."""
        with socket.socket(socket.AF_UNIX) as port, open(self.folder / "commands.log", "a") as log:
            print(time.strftime("%H:%M:%S $"), script, file=log, flush=True)
            port.connect(str(self.folder / "shell.sock"))
            port.settimeout(4 * PATIENCE_SECONDS)
            port.sendall(b"%d %s\n" % (PATIENCE_SECONDS, base64.b64encode(script.encode())))
            with port.makefile() as answers:
                code, _, encoded = answers.readline().partition(" ")
            if not code:
                sys.exit(f"FAILED: the guest has ended during `{script}`; see {self.console}")
            output = base64.b64decode(encoded).decode(errors="replace")
            print(f"{output}[exit code {code}]", file=log)
        return int(code), output

    def run(self, script):
        """Returns the output of a script. If the script fails, the test ends."""
        code, output = self.attempt(script)
        if code != 0:
            self.fail(f"{script}\n{output}")
        return output

    def await_success(self, script):
        """Repeats a script until it succeeds, and returns its output."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while (result := self.attempt(script))[0] != 0:
            if time.monotonic() > deadline:
                self.fail(f"no success within {PATIENCE_SECONDS} s: {script}\n{result[1]}")
            time.sleep(4)
        return result[1]

    def write(self, path, text):
        self.run(f"printf %s {shlex.quote(text)} > {path}")

    def fail(self, message):
        self.attempt("sync; journalctl -n 100; tail -n 40 /var/log/pods/*/*/*.log")
        sys.exit(f"FAILED: {message}\nThe guest's logs are at the end of {self.folder / 'commands.log'}.")
