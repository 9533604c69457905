"""With kubeadm's certificates and flags, an API server serves while etcd is swapped for etcdppd and back."""

import json
import re
import shutil
import threading
import urllib.request
from pathlib import Path

from control_plane import ApiServer
from etcd_tools import etcd_tools
from member import check, check_equal, free_port, skip
from processes import await_that, say
from three_members import NAMES, Members

# kubeadm refuses loopback. This address is reserved for documentation, and only appears in files.
NODE_ADDRESS = "192.0.2.1"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"


def kubeadm_flags(lab, name):
    """Lets kubeadm make the certificates and the manifest of a node, and returns the flags with other addresses."""
    node, first_ca = lab.folder / name, lab.folder / NAMES[0] / "pki/etcd"
    (node / "pki/etcd").mkdir(parents=True)
    if name != NAMES[0]:
        for file in ("ca.crt", "ca.key"):
            shutil.copy(first_ca / file, node / "pki/etcd")
    # With a version and a socket, kubeadm looks for neither.
    documents = [
        {
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": NODE_ADDRESS},
            "nodeRegistration": {"name": name, "criSocket": f"unix://{node}/unused.sock"},
        },
        {
            "kind": "ClusterConfiguration",
            "kubernetesVersion": lab.run("kubeadm", "version", "-oshort").strip(),
            "certificatesDir": str(node / "pki"),
            "etcd": {"local": {"dataDir": str(node / "data")}},
        },
    ]
    config = node / "kubeadm.yaml"
    config.write_text(
        "".join(f"---\n{json.dumps(it | {'apiVersion': 'kubeadm.k8s.io/v1beta4'})}\n" for it in documents)
    )
    lab.run("kubeadm", "init", "phase", "certs", "all", "--config", config)
    # Only a dry run writes the manifest elsewhere than into /etc/kubernetes.
    place = {"KUBEADM_INIT_DRYRUN_DIR": str(node)}
    lab.run("kubeadm", "init", "phase", "etcd", "local", "--config", config, "--dry-run", environment=place)

    manifest = (node / "etcd.yaml").read_text()
    for port in (2379, 2380, 2381):
        manifest = re.sub(rf"//[\d.]+:{port}\b", f"//127.0.0.1:{free_port()}", manifest)
    flags = dict(re.findall(r"^ *- --([\w-]+)=(.*)$", manifest, re.MULTILINE))
    flags["listen-client-urls"] = flags["advertise-client-urls"]  # the node's two addresses have become one
    return flags


class Load:
    """One thread creates ConfigMaps, one after the other, and another one watches them."""

    def __init__(self, lab, api):
        self.api = api
        self.acknowledged, self.failed, self.watched = [], [], []
        self.ended = threading.Event()
        self.writer = threading.Thread(target=self.write, daemon=True)
        stream = api.request(f"{CONFIG_MAPS}?watch=true")
        threading.Thread(target=self.watch, args=(stream,), daemon=True).start()
        self.writer.start()
        lab.cleanup.callback(self.ended.set)

    def write(self):
        while not self.ended.wait(0.05):
            name = f"load-{len(self.acknowledged) + len(self.failed)}"
            try:
                with self.api.request(CONFIG_MAPS, {"metadata": {"name": name}}):
                    self.acknowledged.append(name)
            except OSError as error:
                self.failed.append(name)
                say(f"The API server did not create {name}: {error}")

    def watch(self, stream):
        for line in stream:
            self.watched.append(json.loads(line)["object"]["metadata"].get("name"))

    def await_progress(self):
        goal = len(self.acknowledged) + 20
        await_that("the API server accepts writes", lambda: len(self.acknowledged) >= goal)

    def finish(self, disturbances):
        self.ended.set()
        self.writer.join()
        say(f"{len(self.acknowledged)} writes were acknowledged, and {len(self.failed)} failed.")
        # The request that is under way when a member stops may fail, with etcd too.
        check("at most one write fails for each stop of a member", len(self.failed) <= disturbances, self.failed)
        stored = {it["metadata"]["name"] for it in self.api.items("configmaps")}
        check_equal("no acknowledged write is lost", set(self.acknowledged) - stored, set())
        await_that("the watch has the last write", lambda: self.acknowledged[-1] in self.watched)
        watched = [name for name in self.watched if name not in self.failed]
        check_equal("one watch has seen every write, once and in order", watched, self.acknowledged)


def passes_probes(flags):
    """Asks what the kubelet would ask."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        for path in ("/livez", "/readyz"):
            opener.open(flags["listen-metrics-urls"] + path, timeout=15).close()
    except OSError:
        return False
    return True


def run(lab):
    lab.programs["etcd"] = Path(etcd_tools() or skip("Go is needed to build etcd")).resolve() / "etcd"
    flags = {name: kubeadm_flags(lab, name) for name in NAMES}
    pki = lab.folder / NAMES[0] / "pki"
    client = pki / "etcd/healthcheck-client"
    credentials = (pki / "etcd/ca.crt", f"{client}.crt", f"{client}.key")

    say("Three new members of etcdppd start with kubeadm's flags.")
    members = Members(lab, "etcdppd", flags, credentials)
    for name in NAMES:
        members.stop(name, kill=True)
        shutil.rmtree(flags[name]["data-dir"])

    say("The API server starts on three members of etcd.")
    members = Members(lab, "etcd", flags, credentials)
    api_flags = {
        "etcd-cafile": pki / "etcd/ca.crt",
        "etcd-certfile": pki / "apiserver-etcd-client.crt",
        "etcd-keyfile": pki / "apiserver-etcd-client.key",
        "etcd-compaction-interval": 0,  # a compaction between two hashes would make them differ
    }
    load = Load(lab, ApiServer(lab, members, api_flags))

    def bring_up(name, program):
        members.start(name, server=lab.programs[program])
        members.await_health()
        await_that(f"{name} passes the probes", lambda: passes_probes(flags[name]))
        load.await_progress()
        hashes = members.hashes()
        check(f"with {program} as {name}, the hashes are equal", len(hashes) == 3 and len(set(hashes)) == 1, hashes)
        say(f"{name} is {program}. Hashes: {hashes}")

    for name in NAMES:
        members.stop(name)
        load.await_progress()
        bring_up(name, "etcdppd")
    leader = await_that("a member leads", members.leader_name)
    say(f"Killing the leader, {leader}.")
    members.stop(leader, kill=True)
    load.await_progress()
    members.output("compaction", members.revision())
    bring_up(leader, "etcdppd")
    for name in NAMES:
        members.stop(name)
        lab.run("etcdppctl", "migrate", "--to-etcd", flags[name]["data-dir"])
        load.await_progress()
        bring_up(name, "etcd")
    load.finish(disturbances=2 * len(NAMES) + 1)
