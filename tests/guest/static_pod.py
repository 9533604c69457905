"""With the commands of deployers.md, kubeadm's static pod of etcd becomes etcdpp and goes back. The objects stay."""

import manual
import node
from member import check, check_equal
from processes import say

# Pods, nodes, leases and events change by themselves.
KINDS = "namespaces,configmaps,secrets,services,roles,rolebindings,clusterroles,clusterrolebindings"
SERVER = "pgrep --exact etcd"
CURL = "cd /etc/kubernetes/pki/etcd; curl -fsS --cacert ca.crt --cert peer.crt --key peer.key"


def objects(guest):
    """With their contents and resource versions."""
    return {it["metadata"]["uid"]: it for it in node.items(guest, f"{KINDS} --all-namespaces")}


def run(guest):
    guest.run("rm /etc/kubernetes/manifests/kube-{controller-manager,scheduler}.yaml")  # They would only take time.
    image = node.start(guest)
    there, back, finish = manual.blocks("deployers.md", "kubeadm")

    def change_pod(name, commands, program):
        say(f"Changing the static pod: {name}.")
        guest.run(f"kubectl create configmap {name} --from-literal=written=before")
        before, process = objects(guest), guest.run(SERVER).strip()
        guest.run(f"IMAGE={image}\n{commands}")
        guest.await_success(f"test ! -e /proc/{process}; curl -fsS -m 20 http://127.0.0.1:2381/readyz")
        check_equal(f"{name}: the program", guest.run(f"basename $(readlink /proc/$({SERVER})/exe)").strip(), program)
        node.await_api_server(guest)
        after = objects(guest)
        check_equal(f"{name}: changed objects", [it for uid, it in before.items() if after.get(uid) != it], [])
        versions = guest.run(f"{CURL} https://127.0.0.1:2379/version")
        check(f"{name}: the cluster's version is held", '"etcdcluster":"3.5.0"' in versions, versions)
        say(f"{len(before)} objects were compared; {versions}")

    change_pod("to-etcdpp", there, "etcdppd")
    settings = manual.blocks("deployers.md", "kubeadm", "yaml")[0]
    repository, tag = image.split("/etcd:")
    node.configure(guest, settings.replace("YOUR_REGISTRY", repository).replace("YOUR_TAG", tag))
    change_pod("written-by-kubeadm", "kubeadm init phase etcd local --config kubeadm.yaml", "etcdppd")
    change_pod("back-to-etcd", back, "etcd")
    change_pod("without-init-container", finish, "etcd")
    guest.run("kubectl -n kube-system wait --for=condition=Ready --timeout=10m pod/etcd-guest")
