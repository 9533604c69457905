"""The page "Try etcdpp beside etcd" works with kubeadm's certificates and flags, under an API server."""

import shutil
from pathlib import Path

from control_plane import ApiServer
from etcd_tools import etcd_tools
from kubeadm_swap import kubeadm_flags
from member import check_equal, skip
from processes import say
from shadow_tour import ShadowTour
from three_members import NAMES, Members


def run(lab):
    lab.programs["etcd"] = Path(etcd_tools() or skip("Go is needed to build etcd")).resolve() / "etcd"
    flags = {name: kubeadm_flags(lab, name) for name in NAMES}
    pki = lab.folder / NAMES[0] / "pki"
    ca, client = pki / "etcd/ca.crt", pki / "apiserver-etcd-client"
    members = Members(lab, "etcd", flags, (ca, f"{client}.crt", f"{client}.key"))
    api_flags = {"etcd-cafile": ca, "etcd-certfile": f"{client}.crt", "etcd-keyfile": f"{client}.key"}
    api = ApiServer(lab, members, api_flags)
    written = []

    def fill():
        api.kubectl("create", "namespace", "shop")
        for n in range(5):
            api.kubectl("create", "configmap", f"item-{n}", "-nshop", f"--from-literal=price={n}")
        written.extend(api.items("configmaps", "-nshop"))

    def restart_from(directories):
        say("etcd and the API server restart from the restored directories.")
        api.process.kill()
        for name in NAMES:
            members.stop(name, kill=True)
        for name, directory in directories.items():
            shutil.rmtree(flags[name]["data-dir"])
            directory.rename(flags[name]["data-dir"])
            members.start(name)
        members.await_health()
        restored = ApiServer(lab, members, api_flags).items("configmaps", "-nshop")
        check_equal("the API server has the ConfigMaps, with their uids and resource versions", restored, written)

    voters = {name: (it["advertise-client-urls"], it["initial-advertise-peer-urls"]) for name, it in flags.items()}
    with ShadowTour(lab.programs["etcdppctl"].parent, lab.folder, (ca, pki / "etcd/ca.key"), voters) as tour:
        tour.follow(fill, lambda: api.kubectl("delete", "configmaps", "--all", "-nshop"), restart_from)
