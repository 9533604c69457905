"""A controller writes ten times the quota in history, and --compact-before-quota keeps every write from failing."""

import json
import subprocess
import time

from control_plane import ApiServer
from member import check, check_equal
from processes import await_that, say
from three_members import NAMES, Members

QUOTA_BYTES, OBJECT_BYTES, KEPT_SECONDS = 40_000_000, 400_000, 4
PATH = "/api/v1/namespaces/default/configmaps"


def run(lab):
    flags = {"quota-backend-bytes": QUOTA_BYTES, "compact-before-quota": f"{KEPT_SECONDS}s"}
    members = Members(lab, "etcdppd", dict.fromkeys(NAMES, flags))
    api = ApiServer(lab, members, {"etcd-compaction-interval": "15s"})
    api.request(PATH, {"metadata": {"name": "busy"}}).close()
    words = [lab.programs["kubectl"], "--kubeconfig", api.config, "get", "configmap/busy", "--watch"]
    with open(lab.folder / "watched", "w") as watched:
        watch = subprocess.Popen([*words, "-ojsonpath={.data.number}{'\\n'}"], stdout=watched)
    lab.cleanup.callback(watch.wait)
    lab.cleanup.callback(watch.kill)

    say("Writing. The history of the kept time takes 45 % of the quota.")
    count, failures = 10 * QUOTA_BYTES // OBJECT_BYTES, []
    for number in range(count):
        began = time.monotonic()
        body = {"metadata": {"name": "busy"}, "data": {"number": str(number), "text": "x" * OBJECT_BYTES}}
        try:
            api.request(f"{PATH}/busy", body, "PUT").close()
        except OSError as error:
            failures.append(error)
        time.sleep(max(0, began + KEPT_SECONDS * OBJECT_BYTES / (0.45 * QUOTA_BYTES) - time.monotonic()))
    check_equal("the failed writes", failures, [])
    await_that("the watch has the last write", lambda: str(count - 1) in (lab.folder / "watched").read_text().split())
    # Each attempt of the API server's own compaction writes this key first.
    mark = json.loads(members.output("get", "compact_rev_key", "-wjson"))["kvs"][0]
    check("the API server goes on compacting", mark["version"] >= 3, mark)
    said = lab.attempt("etcdppctl", *members.arguments("status")).stdout
    check("status blames the quota", "too small for the load" in " ".join(said.split()), said)
