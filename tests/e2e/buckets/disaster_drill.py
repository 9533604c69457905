#!/usr/bin/env python3
"""One disaster recovery drill on each of three S3 servers, with Patroni and PostgreSQL as the cluster's client.

usage: disaster_drill.py <etcdppctl> <etcdppd>

It fetches the servers from conda-forge and Patroni from PyPI, so only tests/long runs it.
"""

import base64
import hashlib
import json
import os
import time
from pathlib import Path

from buckets import BUCKET, KEY, SECRET, Minio, Server, fields, program_named, signed
from drills import destroy, header, paste, restore_first
from member import check, check_equal, free_port, wait_until
from members import Members
from moments import await_archived
from postgres import Patroni
from restoring import CTL, SERVER, SHELL_ENV, at, run, run_parts, succeeds

ARCHIVE = f"s3://{BUCKET}/archive"
IDENTITY = ("--identity", at("backup.key"))
# These random values make a base snapshot that needs a multipart upload.
LARGE_VALUES = 20


class LockedMinio(Minio):
    """Its bucket keeps every version for a day, in compliance mode."""

    def request(self, method, key, body=b"", query=()):
        if (method, key) != ("PUT", ""):
            return super().request(method, key, body, query)
        self.put_bucket("", b"", {"x-amz-bucket-object-lock-enabled": "true"})
        rule = (
            b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
            b"<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"
        )
        return self.put_bucket("object-lock=", rule, {"content-md5": base64.b64encode(hashlib.md5(rule).digest())})

    def put_bucket(self, query, body, headers):
        signature = signed("PUT", f"127.0.0.1:{self.port}", f"/{BUCKET}/", query, body, "s3")
        return self.send("PUT", f"/{BUCKET}/?{query}", body, signature | headers)


class SeaweedFs(Server):
    def prepare(self):
        user = {"name": "test", "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}
        (self.folder / "s3.json").write_text(json.dumps({"identities": [user]}))
        flags = {"dir": self.folder, "ip": "127.0.0.1", "ip.bind": "127.0.0.1", "master.telemetry": "false"}
        flags |= {"master.volumeSizeLimitMB": 128, "volume.max": 32, "s3.config": self.folder / "s3.json"}
        for part in ("master", "volume", "filer", "s3"):
            flags |= {f"{part}.port": free_port(), f"{part}.port.grpc": free_port()}
        flags |= {"s3.port": self.port, "s3.port.iceberg": 0}
        flags |= {f"{part}.localSocket": self.folder / f"{part}.sock" for part in ("filer", "s3")}
        return [program_named("weed"), "server", "-s3", *(f"-{name}={value}" for name, value in flags.items())], {}


class Rclone(Server):
    def prepare(self):
        (self.folder / "objects").mkdir()
        flags = (f"--addr=127.0.0.1:{self.port}", f"--auth-key={KEY},{SECRET}")
        return [program_named("rclone"), "serve", "s3", *flags, self.folder / "objects"], {}


def serve(members, *names):
    flags = {"--wal-archive": ARCHIVE, "--wal-archive-recipients-file": at("backup.pub")}
    for name in names:
        members.start(name, flags, env=SHELL_ENV)
    members.await_serving(*names)


def verify(members):
    succeeds("verify", CTL, "archive", "verify", ARCHIVE, *IDENTITY, "--wait=100s", "--endpoints", members.endpoints[0])


def digest_of_data(member):
    rows = member.call("/v3/kv/range", {"key": "ZGF0YS8=", "range_end": "ZGF0YTA="})["kvs"]  # the prefix data/
    return len(rows), hashlib.sha256(json.dumps(rows).encode()).hexdigest()


def delete_every_object(store):
    listing = store.request("GET", "", query={"versions": ""})[1]
    refusal = store.request("DELETE", fields("Key", listing)[0], query={"versionId": fields("VersionId", listing)[0]})
    check("the lock protects a version", b"WORM" in refusal[1], refusal)
    for key in store.keys():
        store.delete(key)
    check_equal("the bucket looks empty", store.keys(), [])
    check_equal("an ordinary restore fails", run(CTL, "restore", ARCHIVE, *IDENTITY, "--latest")[0], 1)


def await_role(patroni, role):
    def has_role():
        time.sleep(0.5)  # Each query starts two processes.
        return patroni.sql("select pg_is_in_recovery()") == {"primary": "f", "standby": "t"}[role]

    wait_until(f"PostgreSQL is a {role}", has_role, 180, patroni.log)


def drill(store, members, patroni):
    await_role(patroni, "primary")
    # Patroni remembers the highest term that it has seen.
    for name in ("m1", "m2", "m3", "m1"):
        members.make_leader(name)
    for number in range(LARGE_VALUES):
        put = ("put", f"data/{number}", "--command-timeout=1m")
        check_equal("a put", members.all["m1"].ctl(*put, stdin=os.urandom(1 << 20)), (0, "OK\n"))
    verify(members)
    await_archived(members.all["m1"])
    data, before = digest_of_data(members.all["m1"]), header(members.all["m1"])

    destroy(members, *members.ports)
    await_role(patroni, "standby")
    deleted = isinstance(store, LockedMinio)
    if deleted:
        delete_every_object(store)
    commands = restore_first(members, ARCHIVE, *IDENTITY, "--latest", *(["--include-deleted"] if deleted else []))
    paste(commands["m2"])
    serve(members, "m1", "m2")
    # The printed command must give the same member after the new timeline has appeared in the archive.
    verify(members)
    paste(commands["m3"])
    serve(members, "m3")
    for name, member in members.all.items():
        check_equal(f"{name} has the data", digest_of_data(member), data)
        after = header(member)
        check("revision and term are higher", all(after[it] > before[it] for it in ("revision", "raft_term")), after)

    await_role(patroni, "primary")
    check_equal("it accepts writes", patroni.sql("create table after_the_drill ()"), "CREATE TABLE")
    check_equal("Patroni holds the lock", members.all["m3"].ctl("get", "/service/drill/leader")[1].split()[1:], ["pg1"])
    check_equal("its process is still the first one", patroni.process.poll(), None)


def drills():
    succeeds("a key", "sh", "-c", "age-keygen -o backup.key && age-keygen -y backup.key > backup.pub")
    path = SHELL_ENV["PATH"]
    for kind in (Rclone, SeaweedFs, LockedMinio):
        print(kind.__name__, flush=True)
        Path(at(kind.__name__)).mkdir()
        with kind(at(kind.__name__)) as store, Members(CTL, SERVER, start=False) as members:
            SHELL_ENV.clear()
            SHELL_ENV.update(store.env, PATH=path)
            serve(members, *members.ports)
            with Patroni(members.endpoints) as patroni:
                drill(store, members, patroni)


run_parts(drills)
