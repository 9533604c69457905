"""Small file systems in a mount namespace of the test, which it fills and frees."""

import contextlib
import os
import subprocess
import sys

from member import skip


def enter_namespace(as_root=False):
    """Runs the script again in a namespace in which it may mount, or skips it. Loop devices need the real root."""
    if os.environ.get("ETCDPP_OWN_MOUNTS"):
        return
    unshare = ["unshare", "-m" if as_root else "-rm"]
    if subprocess.run([*unshare, "mount", "-t", "tmpfs", "none", "/tmp"], check=False).returncode:
        skip("this user may not mount a file system in a namespace")
    os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], os.environ | {"ETCDPP_OWN_MOUNTS": "1"})


class Disk:
    """A file system of this kind with so many MiB free, mounted at `path`."""

    def __init__(self, path, megabytes, kind="tmpfs"):
        self.path, self.filler, self.padding = path, f"{path}/other-file", f"{path}/padding"
        self.kind, self.megabytes = kind, megabytes
        os.makedirs(path)
        if kind == "tmpfs":
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "none", path], check=True)
            return
        image = f"{path}.image"
        with open(image, "wb") as file:
            file.truncate((megabytes + 400) << 20)
        subprocess.run([f"mkfs.{kind}", "-q", *(["-m", "0"] if kind == "ext4" else []), image], check=True)
        subprocess.run(["mount", "-o", "loop", image, path], check=True)
        with open(self.padding, "wb") as padding:
            os.posix_fallocate(padding.fileno(), 0, self.free_bytes() - (megabytes << 20))

    def free_bytes(self):
        facts = os.statvfs(self.path)
        return facts.f_bavail * facts.f_frsize

    def fill(self):
        """Takes all free space, as another program would."""
        with contextlib.suppress(OSError), open(self.filler, "ab", buffering=0) as file:
            for piece in (16 << 20, 1 << 20, 4096):
                with contextlib.suppress(OSError):
                    while True:
                        os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, piece)

    def free(self):
        """Gives back what fill() has taken, and at least 300 MiB more."""
        for name in (self.filler, self.padding):
            with contextlib.suppress(FileNotFoundError):
                os.remove(name)
        if self.kind == "tmpfs":
            options = ["--options-mode", "ignore", "-o", f"remount,size={self.megabytes + 300}m"]
            subprocess.run(["mount", *options, self.path], check=True)

    def unmount(self):
        subprocess.run(["umount", "-l", self.path], check=True)
