"""slow_syncs delays every kind of sync, and no other write.

usage: slow_syncs_test.py <slow_syncs>
"""

import subprocess
import sys
import tempfile
import unittest

PROGRAM = sys.argv.pop(1)
DELAY = 0.2

SYNCS = (
    ("0", "os.fsync(file)"),
    ("0", "os.fdatasync(file)"),
    ("0", "mmap.mmap(file, 1).flush()"),
    ("0", "os.pwritev(file, [b'x'], 0, os.RWF_DSYNC)"),
    ("os.O_DSYNC", "os.write(file, b'x')"),
    ("os.O_DSYNC", "os.writev(file, [b'x'])"),
    ("os.O_DSYNC", "os.pwrite(file, b'x', 0)"),
    ("os.O_SYNC", "os.pwritev(file, [b'x'], 0)"),
)


def run(delay: float, flags: str, statement: str, rate: str = "") -> tuple[float, bytes]:
    """Runs the statement on a file that is opened with these flags. Returns its seconds and the file's content."""
    script = f"""
import mmap, os, time
file = os.open("file", os.O_RDWR | {flags})
began = time.monotonic()
{statement}
print(time.monotonic() - began)
"""
    with tempfile.TemporaryDirectory() as folder, open(f"{folder}/file", "w+b", buffering=0) as file:
        file.write(b"old")
        command = [PROGRAM, str(round(delay * 1e6)) + rate, sys.executable, "-c", script]
        seconds = float(subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, check=True, timeout=120).stdout)
        file.seek(0)
        return seconds, file.read()


class SlowSyncs(unittest.TestCase):
    def test_each_sync_is_delayed(self) -> None:
        for flags, statement in SYNCS:
            with self.subTest(flags=flags, statement=statement):
                seconds, content = run(DELAY, flags, statement)
                self.assertGreaterEqual(seconds, DELAY)
                self.assertEqual(content, b"xld" if "write" in statement else b"old")

    def test_a_sync_waits_for_the_bytes_that_linux_has_counted(self) -> None:
        write = "os.write(file, bytes(400_000)); counters = open('/proc/self/io', 'rb').read(); os.fsync(file)"
        seconds, content = run(0, "0", f"{write}; os.write(file, counters)", rate=",2")
        counted = int(content.split(b"write_bytes:")[1].split()[0])
        self.assertGreaterEqual(seconds, counted / 2e6)

    def test_a_plain_write_ends_although_syncs_take_an_hour(self) -> None:
        self.assertEqual(run(3600, "0", "os.write(file, b'x'); os.pwritev(file, [b'y'], 1)")[1], b"xyd")


if __name__ == "__main__":
    probe = subprocess.run([PROGRAM, "0", "true"], capture_output=True, text=True, check=False)
    if "needs seccomp" in probe.stderr:
        print(f"SKIPPED: {probe.stderr}")
        sys.exit(77)
    unittest.main()
