"""A network with only loopback, in which the test decides about names. Nothing that runs there reaches another host."""

import os
import subprocess
import sys
import tempfile

from member import skip

FILES = {
    "/etc/hosts": "127.0.0.1 localhost\n",
    "/etc/resolv.conf": "nameserver 127.0.0.1\n",
    "/etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
}


def is_inside():
    return os.environ.get("ETCDPP_OWN_NETWORK") == str(os.getpid())


def enter_own_network():
    """Starts this script again in namespaces of its own, where it may write FILES, and mount."""
    if not is_inside():
        unshare = ["unshare", "--net", "--mount", *(["--map-root-user"] if os.getuid() else [])]
        unshare += ["sh", "-c", 'PATH=$PATH:/usr/sbin; ip link set lo up && exec "$@"', "sh"]
        if not all(map(os.path.exists, FILES)) or subprocess.run([*unshare, "true"], check=False).returncode != 0:
            skip(f"this needs `unshare`, `ip`, root or user namespaces, and {', '.join(FILES)}")
        environment = os.environ | {"ETCDPP_OWN_NETWORK": str(os.getpid())}
        sys.stdout.flush()
        os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], environment)
    for path, content in FILES.items():
        with tempfile.NamedTemporaryFile("w") as file:
            print(content, end="", file=file, flush=True)
            os.chmod(file.name, 0o644)
            subprocess.run(["mount", "--bind", file.name, path], check=True)
    hide("/var/run/nscd")  # This cache would answer with the names of the machine.


def hide(*folders):
    assert is_inside()
    for folder in filter(os.path.isdir, folders):
        subprocess.run(["mount", "-t", "tmpfs", "none", folder], check=True)
