"""With the commands of statefulset.md, dist/kubernetes forms a cluster, which outlives lost pods and volumes."""

import json

import manual
import node
from buckets import KEY, SECRET
from member import check, check_equal
from processes import say

PAGE = "statefulset.md"
KUBECTL = "kubectl -n store"
CTL = f"{KUBECTL} exec etcdpp-0 -- etcdppctl --dial-timeout=1m --command-timeout=1m"


def start_bucket(guest):
    """Also writes archive.env."""
    settings = f"-E MINIO_ROOT_USER={KEY} -E MINIO_ROOT_PASSWORD={SECRET} -E MINIO_UPDATE=off -E MINIO_BROWSER=off"
    guest.run(f"""mkdir -p /srv/minio/backups
        systemd-run --uid=root {settings} -E MINIO_CI_CD=on minio server /srv/minio --address {node.ADDRESS}:9000""")
    text = manual.blocks(PAGE, "The Secrets", "ini")[0].replace("https://s3.example.com", f"http://{node.ADDRESS}:9000")
    guest.write("archive.env", text.replace("...", KEY, 1).replace("...", SECRET, 1))


def offer_volumes(guest, count):
    """Local volumes stand in for a storage class."""
    any_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
    volumes = [
        {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": f"volume-{number}"},
            "spec": {
                "capacity": {"storage": "10Gi"},
                "accessModes": ["ReadWriteOnce"],
                "local": {"path": f"/srv/volume-{number}"},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [any_node]}},
            },
        }
        for number in range(1, count + 1)
    ]
    guest.write("volumes.json", "\n".join(map(json.dumps, volumes)))
    guest.run(f"mkdir /srv/volume-{{1..{count}}}; kubectl create --validate=false -f volumes.json")


def ask(guest, words):
    return json.loads(guest.await_success(f"{CTL} {words} -w json 2>errors || {{ cat errors; false; }}"))


def ids_when_well(guest, event):
    """Waits for three ready pods, writes the key `event`, and compares the members."""
    guest.await_success(f"{KUBECTL} wait --for=condition=Ready --timeout=5m pod/etcdpp-{{0,1,2}}")
    revision = ask(guest, f"put {event} value")["header"]["revision"]
    answers = [it["HashKV"] for it in ask(guest, f"endpoint hashkv --cluster --rev {revision}")]
    hashes, ids = [it["hash"] for it in answers], {it["header"]["member_id"] for it in answers}
    check(f"{event}: three members have equal hashes", len(ids) == 3 and len(set(hashes)) == 1, answers)
    say(f"{event}: three members are ready, with the hashes {hashes} at revision {revision}.")
    return ids


def run(guest):
    image = node.start(guest)
    say("Starting MinIO and dnsmasq, and making the volumes and the Secrets.")
    start_bucket(guest)
    guest.run("systemd-run -E PATH -E KUBECONFIG -p Restart=always cluster-dns etcdpp store")
    offer_volumes(guest, 4)
    guest.run(manual.commands("security.md", "Creating a CA")[0][0])
    for commands in manual.blocks(PAGE, "The Secrets"):
        guest.run(commands)
    guest.run("kubectl label namespace store pod-security.kubernetes.io/enforce=restricted; ln -s /supplies/dist")

    say("Applying the manifests.")
    start, update = manual.blocks(PAGE, "Starting")
    guest.run(f"IMAGE={image}\n{start}")
    ids = ids_when_well(guest, "start")

    volume = guest.run(f"{KUBECTL} get pvc data-etcdpp-1 -o jsonpath={{.spec.volumeName}}")
    # The name, the commands, and how many members get a new id.
    events = (
        ("deleted-pod", f"{KUBECTL} delete pod etcdpp-0", 0),
        ("emptied-volume", f"rm -r /srv/{volume}/data; {KUBECTL} delete pod etcdpp-1", 1),
        ("rolling-update", update, 0),
        ("deleted-claim", f"{KUBECTL} delete pvc/data-etcdpp-2 pod/etcdpp-2", 1),
    )
    for event, commands, new_ids in events:
        guest.run(commands)
        before, ids = ids, ids_when_well(guest, event)
        check_equal(f"{event}: the number of new ids", len(ids - before), new_ids)
    check_equal("the number of keys", ask(guest, "get '' --prefix")["count"], 1 + len(events))
    check_equal("the updated members", guest.run("pgrep -cf '^etcdppd.*cluster-state=existing'"), "3\n")
    guest.run(f"{KUBECTL} wait pdb/etcdpp --for=jsonpath={{.status.disruptionsAllowed}}=1 --timeout=5m")
    say(guest.await_success(manual.blocks(PAGE, "Checking the cluster and its backup")[0]))
