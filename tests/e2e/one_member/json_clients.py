#!/usr/bin/env python3
"""Programs that speak JSON over HTTP work unmodified with the gateway: etcd3gw (the client of OpenStack), and the part of
Patroni that keeps the state of a PostgreSQL cluster in etcd. Patroni uses TLS and a password.

usage: json_clients.py <etcdppctl> <etcdppd or etcd>

Both come from PyPI, into a virtual environment below the build directory. Without PyPI, the test is skipped.
"""

import glob
import json
import logging
import os
import queue
import subprocess
import sys
import tempfile
import threading
import time

from certificates import client_context
from logged_in import QUICK_LOGINS, Users
from member import Member, check, check_equal, end, wait_until
from tls_members import TlsMembers

PACKAGES = ["etcd3gw==2.7.0", "patroni[etcd3]==4.1.5", "psycopg[binary]"]
SKIPPED = 77


def install(folder):
    """Makes the packages importable. They are installed once."""
    done = os.path.join(folder, "installed")
    wanted = " ".join(PACKAGES)
    if not os.path.exists(done) or open(done).read() != wanted:
        for command in ([sys.executable, "-m", "venv", "--clear", folder], [os.path.join(folder, "bin", "pip"), "install", "-q", "--retries", "1", "--timeout", "10", *PACKAGES]):
            try:
                result = subprocess.run(command, capture_output=True, text=True, timeout=200)
            except subprocess.TimeoutExpired:
                result = None
            if result is None or result.returncode != 0:
                print(f"SKIPPED: {' '.join(command)} failed, so etcd3gw and Patroni are not tested. Is PyPI reachable?\n{result.stderr[-1000:] if result else 'It took too long.'}")
                sys.exit(SKIPPED)
        with open(done, "w") as f:
            f.write(wanted)
    sys.path[:0] = glob.glob(os.path.join(folder, "lib", "python3*", "site-packages"))


def use_etcd3gw(port):
    from etcd3gw.client import Etcd3Client
    from etcd3gw.exceptions import Etcd3Exception
    client = Etcd3Client(host="127.0.0.1", port=port, timeout=10)
    check_equal("etcd3gw finds the path of the API", client.api_path, "/v3/")
    check_equal("etcd3gw lists the member", len(client.members()), 1)
    check("etcd3gw reads the status", client.status()["version"].startswith("3."))

    # Keys.
    check("a key is put", client.put("a/1", b"\x00\xff one"))
    check("a key is created once", client.create("a/2", "two") and not client.create("a/2", "three"))
    check_equal("a key is read", client.get("a/1"), [b"\x00\xff one"])
    check_equal("a prefix is read in another order", [v for v, _ in client.get_prefix("a/", sort_order="descend")], [b"two", b"\x00\xff one"])
    check("a value is replaced if it is the expected one", client.replace("a/2", "two", "2") and not client.replace("a/2", "two", "3"))
    check("a key is deleted once", client.delete("a/2") and not client.delete("a/2"))

    # A watch, with an event that is longer than all buffers.
    events = queue.Queue()
    stream, cancel = client.watch_prefix("w/")
    threading.Thread(target=lambda: [events.put(event) for event in stream], daemon=True).start()
    long = b"x" * 1_000_000
    for value in (b"1", long, b"3"):
        client.put("w/1", value)
    client.delete("w/1")
    got = [events.get(timeout=60) for _ in range(4)]
    check_equal("a watch delivers each event", [event["kv"].get("value") for event in got], [b"1", long, b"3", None])
    check_equal("the last one is a deletion", got[-1].get("type"), "DELETE")
    cancel()

    # A watcher that is behind gets these events in one response. etcd3gw needs it in one chunk.
    stream, cancel = client.watch_prefix("w/", start_revision=int(got[0]["kv"]["mod_revision"]))
    threading.Thread(target=lambda past=stream: [events.put(event) for event in past], daemon=True).start()
    check_equal("a watch delivers past events", [events.get(timeout=60) for _ in got], got)
    cancel()

    # Leases and locks.
    lease = client.lease(ttl=100)
    client.put("l/1", "x", lease=lease)
    check("a lease has time left", 90 <= lease.ttl() <= 100, lease.ttl())
    check_equal("a lease knows its keys", lease.keys(), [b"l/1"])
    check_equal("a lease is renewed", lease.refresh(), 100)
    check("a lease is revoked", lease.revoke())
    check_equal("its key has gone", client.get("l/1"), [])
    with client.lock("guarded", ttl=60) as lock:
        check("a lock is held", lock.is_acquired())
        check("nobody else gets it", not client.lock("guarded", ttl=60).acquire())
    check("a lock is released", not lock.is_acquired())
    lock = client.lock("short", ttl=5)
    check("a lock with a short lease is taken", lock.acquire() and lock.is_acquired())
    for _ in range(30):
        time.sleep(0.2)
        lock.refresh()
    check("it is held as long as its lease is renewed", lock.is_acquired())
    wait_until("it is lost when its lease ends", lambda: not lock.is_acquired())
    check("somebody else gets it then", client.lock("short", ttl=60).acquire())
    try:
        client.get("a/1", revision=1_000_000)
        check("a revision of the future is refused", False)
    except Etcd3Exception as error:
        check("a revision of the future is refused", "required revision is a future revision" in error.detail_text, error.detail_text)


def use_patroni(members):
    # With authentication, the gateway refuses a certificate that has a common name.
    identity = members.ca.issue("patroni", subject="/O=postgres")
    member, users = members.all["m1"], Users(client_context(members.ca, identity))
    users.add(member, "root", "root")
    users.must(member, "auth/role/add", {"name": "patroni"})
    users.grant(member, "patroni", "READWRITE", "/service/", "/service0")
    users.add(member, "patroni", "patroni")
    users.must(member, "auth/enable", {})
    access = {"host": f"127.0.0.1:{member.port}", "protocol": "https", "cacert": members.ca.cert, "cert": identity.cert,
              "key": identity.key, "username": "patroni", "password": users.passwords["patroni"]}

    logging.disable(logging.CRITICAL)  # Patroni reports that it has ended its own watch
    from patroni.dcs import get_dcs
    from patroni.dcs.etcd3 import LeaseNotFound

    def node(name):
        return get_dcs({"scope": "demo", "namespace": "/service/", "name": name, "ttl": 30, "loop_wait": 10, "retry_timeout": 10,
                        "etcd3": dict(access)})

    first, second = node("pg1"), node("pg2")
    check("Patroni initializes a cluster once", first.initialize(create_new=True, sysid="7") and not second.initialize(create_new=True, sysid="8"))
    for dcs, role in ((first, "primary"), (second, "replica")):
        check(f"Patroni registers the {role}", dcs.touch_member({"conn_url": "postgres://127.0.0.1/", "state": "running", "role": role}))
    check("one node becomes the leader", first.attempt_to_acquire_leader())
    check("the other one does not", not second.attempt_to_acquire_leader())

    def leader():
        cluster = second.get_cluster()
        return cluster.leader and cluster.leader.name

    # This reads from a copy that a watch keeps up to date.
    wait_until("the other node sees the leader", lambda: leader() == "pg1", detail=leader)
    check_equal("all nodes are known", sorted(member.name for member in first.get_cluster().members), ["pg1", "pg2"])
    # This ends the tokens of both nodes.
    users.must(member, "auth/user/changepw", {"name": "patroni", "password": users.passwords["patroni"]})
    check("the leader stays the leader", first.update_leader(first.get_cluster(), 5, None, {}))
    second.event.clear()
    threading.Timer(0.5, lambda: first.set_config_value(json.dumps({"ttl": 30}))).start()
    wait_until("a change of the configuration reaches the other node", lambda: second.get_cluster().config is not None)

    check("the leader resigns", first.delete_leader(first.get_cluster().leader))
    wait_until("the other node sees that", lambda: leader() is None, detail=leader)
    check("then it becomes the leader", second.attempt_to_acquire_leader())
    try:
        first._client.put("/service/demo/x", "x", "12345")
        check("an error has the type that Patroni expects", False)
    except LeaseNotFound:
        check("an error has the type that Patroni expects", True)
    check("the state of the cluster is deleted", second.delete_cluster())


def main():
    ctl, server = map(os.path.abspath, sys.argv[1:3])
    install(os.path.join(os.path.dirname(os.path.dirname(server)), "python"))
    with tempfile.TemporaryDirectory() as folder:
        member = Member(ctl, server, os.path.join(folder, "data"), own_peer_url=True)
        try:
            if check("the member serves", member.ready, member.log()):
                use_etcd3gw(member.port)
            check("the member still runs", member.process.poll() is None, member.log())
        finally:
            member.process.kill()
            member.process.wait()
    with TlsMembers(ctl, server, 1, QUICK_LOGINS) as members:
        use_patroni(members)
    sys.stdout.flush()
    end()


if __name__ == "__main__":
    main()
