#!/usr/bin/env python3
"""Starts a member with the settings of each deployer of docs/operations/deployers.md, and asks it what that deployer
asks. The programs are called by etcd's names. Only the ports and the paths differ from a real installation.

usage: deployer_settings.py <etcdppctl> <etcdppd>
"""

import contextlib
import fcntl
import glob
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

from certificates import Authority, client_context, client_flags, ctl_flags, peer_flags
from member import ENV, MemberProcess, check, check_equal, end, free_port, get

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
# After one of these lines, Bitnami's start script deletes the data directory.
DEADLY = re.compile(r'"level":"fatal"|permanently removed from the cluster|ID mismatch')


class Machine:
    """The files and ports of one member."""

    def __init__(self, work, name):
        self.work, self.name, self.data = work, name, os.path.join(work, name)
        self.client, self.peer, self.extra = free_port(), free_port(), free_port()

    def addresses(self, scheme, listen="127.0.0.1", advertise="127.0.0.1"):
        return {
            "--name": self.name,
            "--data-dir": self.data,
            "--listen-client-urls": f"{scheme}://{listen}:{self.client}",
            "--advertise-client-urls": f"{scheme}://{advertise}:{self.client}",
            "--listen-peer-urls": f"{scheme}://{listen}:{self.peer}",
            "--initial-advertise-peer-urls": f"{scheme}://{advertise}:{self.peer}",
            "--initial-cluster": f"{self.name}={scheme}://{advertise}:{self.peer}",
        }

    def launch(self, flags, variables):
        self.last_run = MemberProcess(os.path.join(self.work, "etcd"), flags, self.data + ".log", env=ENV | variables)
        return self.last_run

    @contextlib.contextmanager
    def running(self, flags, variables=None):
        with self.launch(flags, variables or {}) as member:
            if not check(f"{self.name} serves", member.await_ready(), self.log()):
                end()
            yield
            member.end()

    def log(self):
        return self.last_run.log()

    def setting(self, name):
        """A value that is in force, from the log."""
        return next(json.loads(line)[name] for line in self.log().splitlines() if "starting an etcd server" in line)

    def successors(self):
        return sorted(json.loads(line)["use-instead"] for line in self.log().splitlines() if "use-instead" in line)

    def run(self, program, *arguments):
        done = subprocess.run(
            [os.path.join(self.work, program), *arguments], env=ENV, capture_output=True, text=True, timeout=120
        )
        check(f"{self.name}: {program} {' '.join(arguments[-3:])}", done.returncode == 0, done)
        return done.stdout

    def etcdctl(self, *arguments):
        scheme = "https" if "--cacert" in arguments else "http"
        return self.run("etcdctl", f"--endpoints={scheme}://127.0.0.1:{self.client}", *arguments)

    def keeps_a_key(self, *flags):
        self.etcdctl(*flags, "put", "key", "value")
        check_equal(f"{self.name}: the key", self.etcdctl(*flags, "get", "key"), "key\nvalue\n")


class Certificates:
    """As kubeadm makes them: RSA, one authority, and clients without host names."""

    def __init__(self, work):
        ca = Authority(work, "ca", key="RSA-2048")
        member = ca.issue("node", hosts=("node", "localhost", "127.0.0.1", "::1"), key="RSA-2048")
        client = ca.issue("kube-apiserver-etcd-client", usage="clientAuth", key="RSA-2048")
        self.flags = client_flags(member, ca) | peer_flags(member, ca)
        self.ctl, self.context = ctl_flags(ca, client), client_context(ca, client)


def as_variables(flags):
    return {"ETCD_" + flag[2:].upper().replace("-", "_"): value for flag, value in flags.items()}


def kubeadm(work, tls):
    for name, own, successors in (
        ("kubeadm-1.34", {"--feature-gates": "InitialCorruptCheck=true", "--watch-progress-notify-interval": "5s"}, []),
        (
            "kubeadm-1.33",
            {"--experimental-initial-corrupt-check": "true", "--experimental-watch-progress-notify-interval": "5s"},
            ["--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s"],
        ),
    ):
        m = Machine(work, name)
        usual = {"--snapshot-count": "10000", "--listen-metrics-urls": f"http://127.0.0.1:{m.extra}"}
        with m.running(m.addresses("https") | tls.flags | usual | own):
            m.keeps_a_key(*tls.ctl)
            check_equal(f"{name}: probes", [get(m.extra, None, p) for p in ("/livez", "/readyz")], [(200, "ok\n")] * 2)
            check_equal(f"{name}: the initial check", m.setting("feature-gates"), "InitialCorruptCheck=true")
            check_equal(f"{name}: warnings", m.successors(), successors)


def kubespray(work, tls):
    m = Machine(work, "kubespray")
    own = {
        "--initial-cluster-state": "new",
        "--initial-cluster-token": "k8s_etcd",
        "--metrics": "basic",
        "--heartbeat-interval": "250",
        "--election-timeout": "5000",
        "--auto-compaction-retention": "8",
        "--proxy": "off",
        "--experimental-initial-corrupt-check": "True",
        "--experimental-watch-progress-notify-interval": "5s",
    }
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(os.path.join(work, "notify"))
        systemd.settimeout(120)
        variables = as_variables(m.addresses("https") | tls.flags | own) | {"NOTIFY_SOCKET": systemd.getsockname()}
        with m.running({}, variables):
            while b"READY=1" not in systemd.recv(4096):
                pass
            m.keeps_a_key(*tls.ctl)
            check("kubespray: the version", "etcd Version: 3.7.5\n" in m.run("etcd", "--version"))
            check_equal("kubespray: the initial check", m.setting("feature-gates"), "InitialCorruptCheck=True")
            check("kubespray: all variables are known", "unrecognized" not in m.log(), m.log())
            check_equal("kubespray: health", json.loads(get(m.client, tls.context, "/health")[1])["health"], "true")
            m.etcdctl(*tls.ctl, "endpoint", "--cluster", "health")
            m.etcdctl(*tls.ctl, "snapshot", "save", m.data + ".db")
            m.run("etcdctl", "snapshot", "restore", m.data + ".db", "--data-dir", m.data + ".restored")


def kubespray_download(work, _):
    """The manual's commands get a tarball with the links of the real one, whose programs start those of this build."""
    folder = Path(work, "download")
    tree = folder / "etcdpp-1.0.0-linux-amd64"
    tree.mkdir(parents=True)
    for program, names in ((SERVER, ("etcd",)), (CTL, ("etcdctl", "etcdutl"))):
        launcher = tree / os.path.basename(program)
        launcher.write_text(f'#!/bin/bash\nexec -a "$0" {program} "$@"\n')
        launcher.chmod(0o755)
        for name in names:
            (tree / name).symlink_to(launcher.name)
    shutil.make_archive(tree, "gztar", folder, tree.name)
    page = Path(__file__).parents[3].joinpath("docs/operations/deployers.md").read_text()
    commands = re.search(r"## kubespray.*?```sh\n(.*?)```", page, re.S)[1]
    subprocess.run(["sh", "-ec", commands], cwd=folder, env=ENV | {"MIRROR": folder.as_uri()}, check=True)

    # The role verifies and unpacks the download, and copies three files out of the folder that etcd's has.
    settings = dict(line.split(": ", 1) for line in (folder / "etcdpp.yml").read_text().splitlines())
    with urllib.request.urlopen(settings["etcd_download_url"]) as download:
        archive = download.read()
    checksum = "sha256:" + hashlib.sha256(archive).hexdigest()
    check_equal("kubespray: the checksum", settings["etcd_binary_checksum"], checksum)
    (releases := folder / "releases").mkdir()
    subprocess.run(["tar", "-xz"], input=archive, cwd=releases, check=True)
    version, m = settings["etcd_version"], Machine(folder, "kubespray")
    for name, argument in (("etcd", "--version"), ("etcdctl", "version"), ("etcdutl", "version")):
        shutil.copy(releases / f"etcd-v{version}-linux-amd64" / name, folder)
        check(f"kubespray: the version of {name}", f"ersion: {version}\n" in m.run(name, argument))


def talos(work, tls):
    m = Machine(work, "talos")
    own = {
        "--tls-min-version": "TLS1.3",
        "--auto-tls": "false",
        "--peer-auto-tls": "false",
        "--listen-client-http-urls": f"https://0.0.0.0:{m.extra}",
        "--feature-gates": "InitialCorruptCheck=true,CompactHashCheck=true",
    }
    with m.running(m.addresses("https", listen="0.0.0.0") | tls.flags | own):
        m.keeps_a_key(*tls.ctl)
        check_equal("talos: HTTP on its own port", get(m.extra, tls.context, "/health")[0], 200)


def rke2(work, tls):
    m = Machine(work, "rke2")
    files = {flag[2:]: tls.flags[flag] for flag in ("--cert-file", "--key-file", "--trusted-ca-file")}
    settings = {flag[2:]: value for flag, value in m.addresses("https").items()} | {
        "client-transport-security": files | {"client-cert-auth": True},
        "peer-transport-security": files | {"client-cert-auth": True},
        "listen-metrics-urls": f"http://127.0.0.1:{m.extra}",
        "listen-client-http-urls": f"https://127.0.0.1:{free_port()}",
        "experimental-initial-corrupt-check": True,
        "experimental-watch-progress-notify-interval": 5_000_000_000,
        "socket-options": {"reuse-address": True, "reuse-port": True},
    }
    os.mkdir(m.data, 0o700)
    with open(os.path.join(m.data, "config"), "w", encoding="utf-8") as file:
        json.dump(settings, file)
    with m.running({"--config-file": file.name}):
        m.keeps_a_key(*tls.ctl)
        check_equal("rke2: the probe", get(m.extra, None, "/health?serializable=true")[0], 200)
        check_equal("rke2: the initial check", m.setting("feature-gates"), "InitialCorruptCheck=true")


def bitnami(work, tls):
    m = Machine(work, "bitnami")
    own = {
        "ETCD_LOG_LEVEL": "info",
        "ETCD_AUTO_TLS": "false",
        "ETCD_PEER_AUTO_TLS": "false",
        "ETCD_INITIAL_CLUSTER_TOKEN": "",
        "ETCD_CLUSTER_DOMAIN": "",
        "ETCD_ON_K8S": "no",
        "ETCD_DAEMON_USER": "etcd",
        "ETCD_CONF_FILE": os.path.join(work, "absent.yaml"),
    }
    variables = as_variables(m.addresses("https", listen="0.0.0.0") | tls.flags) | own
    root = (*tls.ctl, "--dial-timeout=60s", "--user", "root:secret")
    with m.running({}, variables):
        check("bitnami: at first", "Authentication Status: false" in m.etcdctl(*tls.ctl, "auth", "status"))
        m.etcdctl(*tls.ctl, "user", "add", "root:secret")
        m.etcdctl(*tls.ctl, "user", "grant-role", "root", "root")
        m.etcdctl(*tls.ctl, "auth", "enable")
        m.keeps_a_key(*root)

    # The way back, by an init container that runs at each start of the pod.
    for said in ("is a data directory of etcd now", "Nothing to do"):
        check(f"bitnami: {said}", said in m.run("etcdppctl", "migrate", "--to-etcd", m.data, "--if-needed"))
    # A takeover is refused while etcd has its log locked.
    with open(max(glob.glob(m.data + "/member/wal/0*.wal")), "r+b") as segment:
        fcntl.lockf(segment, fcntl.LOCK_EX)
        check_equal("bitnami: a refused takeover", m.launch({}, variables).process.wait(120), 1)
    check("bitnami: the refusal says why", "cannot be taken over" in m.log(), m.log())
    check("bitnami: the script would keep the data", not DEADLY.search(m.log()), m.log())
    with m.running({}, variables):
        check_equal("bitnami: after the takeover", m.etcdctl(*root, "get", "key"), "key\nvalue\n")


def bitnami_restart(work, _):
    """The script of the first pod lists the members before it enables authentication, also after a restart."""
    m = Machine(work, "bitnami-restart")
    root = {"ETCDCTL_USER": "root:secret"}

    def lists(user):
        command = [f"{work}/etcdctl", f"--endpoints=127.0.0.1:{m.client}", "--dial-timeout=60s", "member", "list"]
        return subprocess.run(command, env=ENV | user, capture_output=True, timeout=120, check=False).returncode == 0

    with m.running(m.addresses("http") | {"--bcrypt-cost": 4}):
        check("bitnami: the variable does no harm at the first start", lists(root))
        for command in ("user add root:secret", "user grant-role root root", "auth enable"):
            m.etcdctl(*command.split())
        check_equal("bitnami: later, it is needed", (lists({}), lists(root)), (False, True))


def etcd_operator(work, _):
    m = Machine(work, "etcd-operator")
    flags = m.addresses("http", listen="0.0.0.0", advertise="localhost")
    variables = as_variables({flag: flags.pop(flag) for flag in ("--data-dir", "--initial-cluster")})
    with m.running(flags, variables | {"ETCD_INITIAL_CLUSTER_STATE": "new"}):
        m.keeps_a_key()
        check("etcd-operator: the version", "3.7.5" in m.etcdctl("endpoint", "status"))


def main():
    with tempfile.TemporaryDirectory(prefix="etcdpp-deployers-") as work:
        for name, program in (("etcd", SERVER), ("etcdctl", CTL), ("etcdppctl", CTL)):
            os.symlink(program, os.path.join(work, name))
        tls = Certificates(work)
        for deployer in (kubeadm, kubespray, kubespray_download, talos, rke2, etcd_operator, bitnami, bitnami_restart):
            deployer(work, tls)
    end()


main()
