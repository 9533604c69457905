"""Three members with TLS and users lose their directories at once, and come back from a bucket and a key."""

import json
import shlex
import shutil
import subprocess
import time
from contextlib import suppress

from control_plane import ApiServer
from kubeadm_swap import CONFIG_MAPS, kubeadm_flags
from member import check, check_equal
from processes import await_that, say
from three_members import NAMES, Members

MOST_LOST_SECONDS = 10


def create(api, name):
    try:
        with api.request(CONFIG_MAPS, {"metadata": {"name": name}}):
            return True
    except OSError:
        return False


def cached_names(api):
    """While the API server fills its cache again, it refuses, and this is None."""
    with suppress(OSError), api.request(f"{CONFIG_MAPS}?resourceVersion=0") as answer:
        return {it["metadata"]["name"] for it in json.load(answer)["items"]}


def run(server, lab):
    store = lab.cleanup.enter_context(server(lab.folder))
    lab.environment = store.env
    archive = f"{store.address}/site"
    subprocess.run("age-keygen -o key && age-keygen -y key > recipients", shell=True, cwd=lab.folder, check=True)
    archiving = {"wal-archive": archive, "wal-archive-recipients-file": "recipients"}
    pki = lab.folder / NAMES[0] / "pki"
    ca, client = pki / "etcd/ca.crt", pki / "apiserver-etcd-client"
    credentials = (ca, f"{client}.crt", f"{client}.key")
    members = Members(lab, "etcdppd", {name: kubeadm_flags(lab, name) | archiving for name in NAMES}, credentials)
    for user in ("root", "kube-apiserver-etcd-client"):
        members.output("user", "add", user, "--no-password")
        members.output("user", "grant-role", user, "root")
    members.output("auth", "enable")
    api = ApiServer(
        lab, members, {"etcd-cafile": ca, "etcd-certfile": f"{client}.crt", "etcd-keyfile": f"{client}.key"}
    )
    say(members.output("archive", "verify", archive, "--identity=key"))

    written, until = {}, time.monotonic() + 23
    while time.monotonic() < until:
        if create(api, name := f"before-{time.monotonic_ns()}"):
            written[name] = time.monotonic()
        time.sleep(0.05)
    for member in members.all.values():
        member.process.kill()
    burnt = time.monotonic()
    for name in NAMES:
        members.stop(name, kill=True)
        shutil.rmtree(members.directory(name))

    first = members.identity(NAMES[0])
    told = json.loads(lab.run("etcdppctl", "restore", archive, "--identity=key", "--latest", *first, "-wjson"))
    for command in told["otherMembers"]:
        lab.run(*shlex.split(command))
    for name in NAMES:
        members.start(name)
    members.await_health()
    check("authentication is on", "Status: true" in members.output("auth", "status"))

    await_that("the same API server accepts writes", lambda: create(api, f"after-{time.monotonic_ns()}"))
    stored = {
        key.rpartition("/")[2]
        for key in members.output("get", "--prefix", "--keys-only", "/registry/configmaps/default/").split()
    }
    await_that("its cache has what the cluster has", lambda: api.is_ready() and cached_names(api) == stored)
    lost = [burnt - when for name, when in written.items() if name not in stored]
    say(f"{len(lost)} of {len(written)} writes are lost; the oldest was {max(lost, default=0):.1f} s old.")
    check("every older write is back", len(lost) < len(written) and max(lost, default=0) <= MOST_LOST_SECONDS)
    check_equal("the members have equal hashes", len(set(members.hashes())), 1)
    say(members.output("archive", "verify", archive, "--identity=key"))
    check_equal(
        "the archive has two lives",
        len(json.loads(lab.run("etcdppctl", "archive", "list", archive, "-wjson"))["lives"]),
        2,
    )
