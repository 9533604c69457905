"""A flood of large objects on slow disks costs neither the controller manager's leadership nor a node's lease."""

import datetime
import http.client
import json
import os
import ssl
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from control_plane import ApiServer
from member import check, check_equal, check_time, skip
from processes import await_that, say
from sides.clusters import written_bytes
from three_members import NAMES, Members

# The open writes are 10 s of work for these disks, which write each object twice. The controller manager gives up
# a request after 5 s, and its leadership after 10 s.
DISK = "2000," + os.environ.get("FLOOD_DISK_MB", "20")
WRITERS, OBJECT_BYTES = 200, 500_000
# This is longer than the 50 s after which a silent node counts as unreachable.
FLOOD_SECONDS = 60
# A kubelet renews its lease every 10 s, and waits as long for the response.
NODES, RENEWAL_SECONDS = 10, 10
LEASES = "/apis/coordination.k8s.io/v1/namespaces/{}/leases"
NODE_LEASES = LEASES.format("kube-node-lease")


def send(api, method, path, body, timeout=60):
    """Returns the HTTP status, or the text of an error."""
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    headers = {"Authorization": f"Bearer {api.token}", "Content-Type": kind}
    context = ssl.create_default_context(cafile=api.certificate)
    address = api.url.removeprefix("https://")
    try:
        with closing(http.client.HTTPSConnection(address, context=context, timeout=timeout)) as connection:
            connection.request(method, path, json.dumps(body), headers)
            response = connection.getresponse()
            response.read()
            return response.status
    except (OSError, http.client.HTTPException) as error:
        return str(error)


def timestamp():
    return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def add_node(api, name):
    ready = {"type": "Ready", "status": "True", "lastHeartbeatTime": timestamp()}
    api.request("/api/v1/nodes", {"metadata": {"name": name}, "status": {"conditions": [ready]}}).close()
    lease = {"holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": timestamp()}
    api.request(NODE_LEASES, {"metadata": {"name": name}, "spec": lease}).close()


def renew(api, number, stop):
    """Acts as the kubelet of one node. Returns the status and the seconds of each renewal."""
    renewals = []
    stop.wait(number * RENEWAL_SECONDS / NODES)
    while not stop.is_set():
        began, change = time.monotonic(), {"spec": {"renewTime": timestamp()}}
        status = send(api, "PATCH", f"{NODE_LEASES}/worker{number}", change, RENEWAL_SECONDS)
        renewals.append((status, time.monotonic() - began))
        stop.wait(RENEWAL_SECONDS)
    return renewals


def write(api, number, stop):
    statuses = Counter()
    large = {"metadata": {"generateName": "flood-"}, "data": {"value": "v" * OBJECT_BYTES}}
    stop.wait(number / 40)
    while not stop.wait(0.1):
        statuses[send(api, "POST", "/api/v1/namespaces/default/configmaps", large)] += 1
    return statuses


def leadership(api):
    with api.request(LEASES.format("kube-system") + "/kube-controller-manager") as response:
        return json.load(response)["spec"]


def run(lab):
    lab.programs["slow_syncs"] = lab.programs["etcdppd"].with_name("slow_syncs")
    if not lab.programs["slow_syncs"].exists() or lab.attempt("slow_syncs", "0", "true").returncode != 0:
        skip("the flood needs slow_syncs beside etcdppd, and Linux 5.19 or later")
    flags = {name: {} for name in NAMES}
    members = Members(lab, "etcdppd", flags, prefix=(lab.programs["slow_syncs"], DISK))
    if written_bytes([member.process.pid for member in members.all.values()]) == 0:
        skip("writes to a tmpfs cannot be slowed; set TMPDIR to a folder on a disk")
    api = ApiServer(lab, members, {})
    controllers = api.start_controllers(leader_elect=True)
    for number in range(NODES):
        add_node(api, f"worker{number}")
    before = leadership(api)

    say(f"{WRITERS} clients create ConfigMaps of {OBJECT_BYTES} bytes for {FLOOD_SECONDS} s")
    stop_writers, stop_kubelets = threading.Event(), threading.Event()
    with ThreadPoolExecutor(NODES + WRITERS) as pool:
        try:
            kubelets = [pool.submit(renew, api, number, stop_kubelets) for number in range(NODES)]
            writers = [pool.submit(write, api, number, stop_writers) for number in range(WRITERS)]
            time.sleep(FLOOD_SECONDS)
            stop_writers.set()
            statuses = sum((writer.result() for writer in writers), Counter())
        finally:
            stop_writers.set()
            stop_kubelets.set()
    renewals = [renewal for kubelet in kubelets for renewal in kubelet.result()]
    say(f"the flood got the statuses {dict(statuses)}; there were {len(renewals)} renewals of nodes")

    check("the flood makes progress", statuses[201] > 0, statuses)
    check_equal("every renewal of a node's lease succeeds", {status for status, _ in renewals}, {200})
    check_time("the slowest renewal", max(seconds for _, seconds in renewals), 5)
    conditions = [each for node in api.items("nodes") for each in node["status"]["conditions"]]
    check_equal("all nodes stay ready", [each["status"] for each in conditions], ["True"] * NODES)
    after = leadership(api)
    await_that("the controller manager renews or exits", lambda: controllers.poll() or leadership(api) != after)
    check_equal("the controller manager still runs", controllers.poll(), None)
    check_equal("it has led all the time", after["acquireTime"], before["acquireTime"])
