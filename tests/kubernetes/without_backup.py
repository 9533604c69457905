"""Deleted ConfigMaps come back from a copy of a real etcd's data directory, after a compaction and a purge."""

import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from control_plane import ApiServer
from etcd_tools import etcd_tools
from member import check, check_equal, skip
from processes import await_that, say
from three_members import Members

PREFIX = "/registry/configmaps/shop/"


def create(api, namespace, name, text):
    body = {"metadata": {"name": name}, "data": {"text": text}}
    with api.request(f"/api/v1/namespaces/{namespace}/configmaps", body) as answer:
        answer.read()


def config_maps(api):
    return {it["metadata"]["name"]: (it["metadata"]["uid"], it["data"]) for it in api.items("configmaps", "-nshop")}


def run(lab):
    lab.programs["etcd"] = Path(etcd_tools() or skip("Go is needed to build etcd")).resolve() / "etcd"
    members = Members(lab, "etcd", {"node1": {"snapshot-count": 5, "max-wals": 1}})
    api = ApiServer(lab, members, {"etcd-compaction-interval": 0})
    api.kubectl("create", "namespace", "shop")

    say("Filling the first WAL segment.")
    for number in range(66):
        create(api, "default", f"large-{number}", "x" * 1_000_000)

    say("Creating, updating and deleting ConfigMaps.")
    for number in range(30):
        create(api, "shop", f"map-{number}", f"first {number}")

    def update(number):
        api.kubectl(
            "patch", "-nshop", f"configmap/map-{number // 4}", "-p", json.dumps({"data": {"text": str(number)}})
        )

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(update, range(16)))
    again = lab.attempt("kubectl", "--kubeconfig", api.config, "create", "-nshop", "configmap", "map-9")
    check("a failed creation is in the WAL too", "already exists" in again.stderr, again)
    before = config_maps(api)
    api.kubectl("delete", "-nshop", "configmaps", "--all", "--wait=false")
    members.output("compaction", "--physical", members.revision())
    members.output("defrag")
    first = lab.folder / f"node1/member/wal/{0:016x}-{0:016x}.wal"
    await_that("etcd purges the first segment", lambda: not first.exists())
    check_equal("the ConfigMaps are gone", config_maps(api), {})
    refused = lab.attempt("etcdppctl", *members.arguments("undelete", "--prefix", PREFIX))
    check("the cluster does not have them any more", refused.returncode == 1, refused)

    members.stop("node1", kill=True)
    shutil.copytree(lab.folder / "node1", lab.folder / "copy")
    members.start("node1")
    members.await_health()
    say(members.output("undelete", "--prefix", PREFIX, "--from", "copy"))
    await_that("the API server is ready", api.is_ready)
    check_equal("each ConfigMap has its uid and its last data", config_maps(api), before)
