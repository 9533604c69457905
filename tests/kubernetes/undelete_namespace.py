"""Namespaces are deleted through the API server, `etcdppctl undelete` brings them back, and they stay."""

import base64
import json
import secrets
import time
from pathlib import Path
from string import Template

from control_plane import ApiServer
from member import check, check_equal
from processes import await_that, say
from three_members import NAMES, Members

HERE = Path(__file__).parent
KINDS = "deploy,rs,sts,controllerrevisions,jobs,pods,pvc,secrets,configmaps,services,serviceaccounts"


class Application:
    """A namespace with the objects of application.yaml, and with custom resources of a kind of its own."""

    def __init__(self, api, name):
        self.api, self.name = api, name
        self.resource = f"{name}widgets.example.com"
        self.words = {"name": name, "kind": f"{name}widgets", "Kind": f"{name.title()}Widget"}
        api.kubectl("create", "namespace", name)
        self.create("definition.yaml")
        api.kubectl("wait", "--for=condition=Established", f"crd/{self.resource}")
        self.create("application.yaml")
        self.set_owner("deployment/web", f"{self.resource}/first")
        self.set_owner("secret/database", f"{self.resource}/second")

    def kubectl(self, *words, stdin=""):
        return self.api.kubectl("--namespace", self.name, *words, stdin=stdin)

    def create(self, file):
        self.kubectl("create", "-f-", stdin=Template((HERE / file).read_text()).substitute(self.words))

    def change_metadata(self, target, metadata):
        self.kubectl("patch", target, "--type=merge", "--patch", json.dumps({"metadata": metadata}))

    def set_owner(self, child, owner):
        it = json.loads(self.kubectl("get", owner, "-ojson"))
        reference = {key: (it | it["metadata"])[key] for key in ("apiVersion", "kind", "name", "uid")}
        self.change_metadata(child, {"ownerReferences": [reference]})

    def objects(self):
        """{kind/name: what must not change}"""
        items = self.api.items(f"{KINDS},{self.resource}", "--namespace", self.name)
        others = [f"ns/{self.name}", f"crd/{self.resource}", f"pv/{self.name}-kept", f"pv/{self.name}-dropped"]
        items += json.loads(self.kubectl("get", "-ojson", "--ignore-not-found", *others))["items"]
        return {
            f"{it['kind']}/{it['metadata']['name']}": {
                "uid": it["metadata"]["uid"],
                "deleted": it["metadata"].get("deletionTimestamp"),
                "phase": it.get("status", {}).get("phase"),
                "contents": it.get("spec") or it.get("data"),
            }
            for it in items
        }

    def settle(self):
        """Waits until the controllers have made the Pods and have bound the claims, and remembers that state."""

        def settled():
            found = self.objects()
            pods = sum(name.startswith("Pod/") for name in found)
            return found if pods == 4 and sum(it["phase"] == "Bound" for it in found.values()) == 4 else None

        self.before = await_that(f"the objects of {self.name} are complete", settled)

    def delete(self):
        self.kubectl("delete", "namespace", self.name, "--wait=false")

    def await_deletion(self):
        await_that(f"{self.name} has gone", lambda: not self.kubectl("get", "ns", self.name, "--ignore-not-found"))

    def check_that_it_is_back(self):
        now = self.objects()
        for name, before in self.before.items():
            check_equal(f"{self.name}: {name} is as before", now.get(name), before)


def encryption_flags(folder):
    key = {"name": "key1", "secret": base64.b64encode(secrets.token_bytes(32)).decode()}
    configuration = {
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": [{"aesgcm": {"keys": [key]}}]}],
    }
    (folder / "encryption.json").write_text(json.dumps(configuration))
    return {"encryption-provider-config": folder / "encryption.json"}


def run(lab):
    flags = {name: {} for name in NAMES}
    flags["node1"]["wal-archive"] = lab.folder / "archive"
    members = Members(lab, "etcdppd", flags)
    # The run compacts by itself, at a moment of its choice.
    api = ApiServer(lab, members, encryption_flags(lab.folder) | {"etcd-compaction-interval": 0})
    api.start_controllers()

    say("Creating four namespaces.")
    shop, stuck, saved, archived = applications = [Application(api, n) for n in ("shop", "stuck", "saved", "archived")]
    stuck.change_metadata(f"{stuck.resource}/first", {"finalizers": ["example.com/nobody"]})
    for application in applications:
        application.settle()
    saved_at = members.revision()
    lab.run("etcdppctl", "--endpoints", members.urls("node1"), "snapshot", "save", "backup.db")

    def undelete(application, *words):
        printed = members.output("undelete", "--namespace", application.name, *words)
        say(f"undelete --namespace {application.name} {' '.join(words)}\n{printed}")
        check(f"{application.name}: the Secret is named as encrypted", "encrypted by aesgcm" in printed, printed)

    say("Deleting two of them, and compacting.")
    for application in (saved, archived):
        application.delete()
    for application in (saved, archived):
        application.await_deletion()
    members.output("compaction", members.revision())
    refused = lab.attempt("etcdppctl", *members.arguments("undelete", "--namespace", "saved"))
    check(
        "after a compaction, undelete asks for a file", refused.returncode == 1 and "--from" in refused.stderr, refused
    )

    say("Deleting the other two.")
    for application in (shop, stuck):
        application.delete()
    shop.await_deletion()
    # A provisioner would delete the volume, and `helm uninstall` the definition.
    api.kubectl("delete", "pv/shop-dropped", f"crd/{shop.resource}")
    await_that("only the finalizer holds stuck", lambda: not api.items(KINDS, "--namespace", "stuck"))
    refused = lab.attempt("etcdppctl", *members.arguments("undelete", "--namespace", "stuck"))
    check("a namespace that is being deleted is refused", "--overwrite" in refused.stderr, refused)

    undelete(shop)
    undelete(saved, "--from", "backup.db", f"--rev={saved_at}")
    undelete(archived, "--from", "archive", "--from", "node1")
    undelete(stuck, "--overwrite")
    say("Giving the controllers a minute.")
    time.sleep(60)
    for application in applications:
        application.check_that_it_is_back()

    shop.kubectl("scale", "deployment/web", "--replicas=3")
    await_that("the Deployment works again", lambda: len(api.items("pods", "-nshop", "-lapp=web")) == 3)
    check_equal("the members have equal hashes", len(set(members.hashes())), 1)
