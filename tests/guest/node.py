"""The guest as the only node of a Kubernetes that kubeadm has set up with an image of etcd 3.5."""

import json
import re
import shutil
import subprocess
from pathlib import Path

from guest import Guest
from member import skip
from processes import say
from programs import kubernetes_programs

ROOT = Path(__file__).resolve().parents[2]
ADDRESS = "192.0.2.1"
CONTROL_PLANE = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
IMAGES = "ctr --namespace k8s.io images"


def programs():
    """The supplies that a node needs at each start."""
    found = kubernetes_programs(None, ROOT / "build/kubernetes", (*CONTROL_PLANE, "kubeadm", "kubectl", "kubelet"))
    return {f"bin/{name}": path for name, path in found.items()}


def output(*command, **options):
    return subprocess.check_output(command, text=True, **options)


def make_image(folder, tag, files, command):
    """Returns an OCI archive. `files` is {path in the image: file}."""
    tree, layout = folder / "root", folder / "layout"
    for path, source in files.items():
        output("install", "-D", source, f"{tree}{path}")
    image = f"--image={layout}:{tag}"
    output("umoci", "init", "--layout", layout)
    output("umoci", "new", image)
    output("umoci", "insert", image, tree, "/")
    output("umoci", "config", image, "--config.env=PATH=/usr/local/bin", *(f"--config.cmd={word}" for word in command))
    return shutil.make_archive(folder, "tar", layout)


def image_of_etcd(folder):
    """(archive, tag)"""
    if not shutil.which("go"):
        skip("Go is needed to build etcd")
    etcd = folder / "etcd"
    output("go", "build", "-ldflags=-s", "-o", etcd, ".", cwd=ROOT / "tests/interop/etcd35")
    tag = re.search(r"etcd Version: (\S+)", output(etcd, "--version"))[1] + "-0"
    linked = subprocess.run(["ldd", etcd], capture_output=True, text=True, check=False).stdout
    files = {"/usr/local/bin/etcd": etcd} | {library: library for library in re.findall(r"/\S+", linked)}
    return make_image(folder, tag, files, ["etcd"]), tag


def version():
    return output(programs()["bin/kubeadm"], "version", "-oshort").strip()


def configure(guest, etcd_settings):
    """Writes kubeadm.yaml, with this YAML for the key `etcd`."""
    common = (Path(__file__).parent / "inside/kubeadm.yaml").read_text()
    guest.write("kubeadm.yaml", f"{common}kubernetesVersion: {version()}\n{etcd_settings}")


def make_disk(folder, debian_disk, node_disk):
    say("Making the images of etcd and of the pods' sandbox.")
    etcd, tag = image_of_etcd(folder / "etcd")
    pause = make_image(folder / "pause", "1", {"/sleep": debian_disk.parent / "busybox"}, ["/sleep", "1000000"])
    with Guest(folder, debian_disk, programs() | {"etcd.tar": etcd, "pause.tar": pause}) as guest:
        guest.run("prepare-node")
        for name in ("etcd", "pause"):
            guest.run(f"{IMAGES} import --base-name registry.example/{name} /supplies/{name}.tar")
        names = " ".join(f"registry.example/{name}:{version()}" for name in CONTROL_PLANE)
        guest.run(f"{IMAGES} tag registry.example/pause:1 {names}")
        say(f"Running `kubeadm init` of {version()} with etcd {tag}, which takes several minutes.")
        configure(guest, f"etcd: {{local: {{imageTag: {tag}}}}}\n")
        guest.run("kubeadm init --config kubeadm.yaml | tee /dev/ttyS0")
        guest.save_disk(node_disk)


def await_api_server(guest):
    guest.await_success(f"curl -fsS -m 60 --cacert /etc/kubernetes/pki/ca.crt https://{ADDRESS}:6443/readyz")


def start(guest):
    """Imports /supplies/etcdpp.tar, starts Kubernetes, and returns the name of that image."""
    say("Importing the image of etcdpp, and starting Kubernetes.")
    guest.run("systemctl start containerd")
    image = re.search(r"unpacking (\S+)", guest.run(f"{IMAGES} import /supplies/etcdpp.tar"))[1]
    guest.run("systemctl start kubelet")
    await_api_server(guest)
    return image


def items(guest, arguments):
    """The objects that `kubectl get` lists."""
    return json.loads(guest.await_success(f"kubectl get {arguments} -o jsonpath={{.items}} 2>/dev/null"))
