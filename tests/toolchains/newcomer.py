"""Follows the README in a minimal Debian 13, as an ordinary user, in a path with a space, and with empty caches.

With `apt`, the user has sudo and a shallow clone, and runs scripts/run, scripts/test and scripts/package.
With `conda`, the user has micromamba and a source archive but no sudo, and runs scripts/run.
Both test the last commit. Making the Debian needs root and debootstrap.
"""

import argparse
import os
import shlex
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import readme
from installed import READY, ROOT, run, session_on_this_machine
from member import ENV, check, check_equal, end, free_port, read, skip, wait_until

HOME = "home/developer"
PROJECT = f"{HOME}/my projects/etcdpp"
CA_BUNDLE = "/etc/ssl/host.pem"
USER_PATH = "/usr/local/bin:/usr/bin"
PASSED_ON = ("http_proxy", "https_proxy", "no_proxy", "CMAKE_BUILD_PARALLEL_LEVEL")


def inside(debian, *command):
    """The command line that runs a command there as root. Its mounts end with it."""
    enter = 'mount --rbind /dev "$0/dev" && mount --rbind /proc "$0/proc" && exec chroot "$0" "$@"'
    variables = [f"PATH={USER_PATH}:/usr/sbin", "LANG=C.UTF-8"]
    variables += [f"{name}={CA_BUNDLE}" for name in ("MAMBA_SSL_VERIFY", "NODE_EXTRA_CA_CERTS")]
    variables += [f"{name}={os.environ[name]}" for name in PASSED_ON if name in os.environ]
    return ["unshare", "--mount", "sh", "-c", enter, debian, "env", "-i", *variables, *command]


def as_user(debian, line):
    user = ["setpriv", "--reuid=developer", "--regid=developer", "--init-groups", "env", f"HOME=/{HOME}"]
    return inside(debian, *user, f"PATH={USER_PATH}", "bash", "-c", f"cd {shlex.quote('/' + PROJECT)} && {line}")


def make_debian(debian, way):
    if not (debian / "etc/debian_version").exists():
        print("making a Debian 13", flush=True)
        run("unshare", "--mount", "debootstrap", "--variant=minbase", "trixie", debian)
    if not (debian / HOME).exists():
        (debian / "etc/hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n")
        run(*inside(debian, "sh", "-c", read(f"{ROOT}/.devcontainer/prepare")))
        shutil.copy(ssl.get_default_verify_paths().cafile, f"{debian}{CA_BUNDLE}")
    if way == "conda":
        (debian / "etc/sudoers.d/developer").unlink(missing_ok=True)
        (debian / "usr/bin/sudo").unlink(missing_ok=True)
        shutil.copy(shutil.which("micromamba"), debian / "usr/local/bin")


def copy_sources(debian, way):
    project = debian / PROJECT
    if project.exists():
        return
    project.mkdir(parents=True)
    if way == "apt":
        run("git", "clone", "--depth=1", f"file://{ROOT}", project)
    else:
        run("sh", "-c", 'git archive HEAD | tar -x -C "$0"', project, cwd=ROOT)
    run("chown", "-R", "1000:1000", project.parent)


def cpu_seconds_of_children(pid):
    return sum(map(int, read(f"/proc/{pid}/stat").rpartition(")")[2].split()[13:15])) / os.sysconf("SC_CLK_TCK")


def run_serves(debian, ctl):
    client, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    line = f"exec scripts/run --listen-client-urls={client} --advertise-client-urls={client} --listen-peer-urls={peer}"
    log, began = debian / "run.log", time.monotonic()
    print(f"scripts/run writes to {log}", flush=True)
    with log.open("w") as out:
        process = subprocess.Popen(as_user(debian, line), stdout=out, stderr=out, process_group=0)
    try:
        wait_until("scripts/run serves", lambda: time.sleep(1) or READY in read(log) or process.poll(), 3 * 3600)
        if READY not in read(log):
            sys.exit(read(log)[-5000:])
        cpu = cpu_seconds_of_children(process.pid)
        print(f"scripts/run serves after {time.monotonic() - began:.0f} s, with {cpu:.0f} s of CPU", flush=True)
        steps = readme.session(read(f"{ROOT}/README.md"), "A first session")
        readme.play(steps, ENV | {"CTL": ctl, "ETCDCTL_ENDPOINTS": client, "ETCDCTL_COMMAND_TIMEOUT": "25s"})
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGTERM)
            process.wait()


def passes(debian, line):
    return check_equal(line, subprocess.run(as_user(debian, f"time {line}"), check=False).returncode, 0)


def tarball_serves(debian):
    # The objects of scripts/test are linked statically. The long test optimized_server has the build with a profile.
    passes(debian, "scripts/setup --package && scripts/build release etcdppd")
    if passes(debian, "scripts/package --allow-outdated-libraries --build build/release tarball"):
        tarball = max((debian / PROJECT).glob("build/package/*.tar.gz"))
        with tempfile.TemporaryDirectory() as folder:
            run("tar", "-xzf", tarball, "--strip-components=1", "-C", folder)
            session_on_this_machine(folder)


def services(debian):
    return sorted((debian / "etc/systemd/system").glob("*.wants/*"))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("way", choices=("apt", "conda"))
    parser.add_argument("--debian", type=Path, help="keeps the Debian there; a later run goes on with what it finds")
    options = parser.parse_args()
    needed = ["debootstrap", *(["micromamba"] if options.way == "conda" else [])]
    if os.geteuid() != 0 or not all(map(shutil.which, needed)):
        skip(f"this test needs root and {' and '.join(needed)}")

    with tempfile.TemporaryDirectory(dir="/var/tmp") as work:
        debian = (options.debian or Path(work, "debian")).resolve()
        make_debian(debian, options.way)
        copy_sources(debian, options.way)
        enabled = services(debian)
        run_serves(debian, os.environ.get("BIN", f"{ROOT}/build/release/bin") + "/etcdppctl")
        if options.way == "apt":
            passes(debian, "scripts/test")
            check("the basic tests need no Node", not (debian / "usr/bin/node").exists())
            tarball_serves(debian)
        check_equal("the enabled services", services(debian), enabled)
    end()


if __name__ == "__main__":
    main()
