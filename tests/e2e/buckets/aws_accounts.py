#!/usr/bin/env python3
"""Backups into a real MinIO with each source of credentials, through a proxy, with server-side encryption, and with the
policies of docs/reference/s3.md. The metadata services and the proxy are this script's own, in a network of its own.

usage: aws_accounts.py <etcdppctl> <etcdppd>
"""

import base64
import json
import os
import re
import select
import shlex
import socket
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from buckets import KEY, SECRET, Exchange, Minio, Proxy, fields, program_named
from certificates import LOOPBACK, Authority
from member import Member, check, check_equal, end, free_port, wait_until
from moments import await_archived
from own_network import enter_own_network

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
PAGE = Path(__file__).resolve().parents[3] / "docs/reference/s3.md"
NO_KEYS = {"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}
KEYS = f"aws_access_key_id={KEY}\naws_secret_access_key={SECRET}\n"


def ctl(what, env, command="snapshot save s3://tests/saved", says="", fails=False):
    """Unless `says` expects a text, there must be no warning."""
    words = [CTL, "--endpoints", f"127.0.0.1:{member.port}", *command.split()]
    done = subprocess.run(words, cwd=work, env=minio.env | env, capture_output=True, text=True, timeout=300)
    as_expected = says in done.stderr if says else "Warning" not in done.stderr
    check(what, (done.returncode != 0) == fails and as_expected and "sesame" not in done.stderr, done.stderr)


def configured(text):
    (work / "config").write_text(text)
    return NO_KEYS | {"AWS_CONFIG_FILE": str(work / "config")}


def issued_json(policy=""):
    issued = minio.temporary_credentials(policy)
    keys = {name: fields(name, issued)[0] for name in ("AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration")}
    return json.dumps(keys | {"Version": 1, "Token": keys["SessionToken"]})


def with_process(output):
    return configured(f"[default]\ncredential_process = echo {shlex.quote(output)}\n")


def profiles():
    role = "[default]\nrole_arn=arn:aws:iam::1:role/r\nsource_profile=user\n"
    ctl("a role is assumed", configured(f"{role}[profile user]\n{KEYS}"))
    ctl("MFA is named", configured(f"{role}mfa_serial=1"), says="mfa_serial is not supported", fails=True)
    ctl("SSO is named", configured("[default]\nsso_role_name=r"), says="single sign-on", fails=True)
    ctl("a missing program is named", configured("[default]\ncredential_process=./gone"), says="./gone", fails=True)
    for line in ("credential_process=false", "sso_role_name=r", "aws_security_token=stale"):
        ctl(f"keys work beside {line}", configured(f"[default]\n{KEYS}{line}"), says="falling back")
    other = configured(f"[default]\n{KEYS}[profile other]\n{KEYS.replace(KEY, 'unknown')}")
    ctl("keys work beside AWS_DEFAULT_PROFILE", other | {"AWS_DEFAULT_PROFILE": "other"}, says="falling back")
    ctl("AWS_PROFILE has no fallback", other | {"AWS_PROFILE": "other"}, says="InvalidAccessKeyId", fails=True)


def metadata_services():
    issued, roles = issued_json().encode(), "/latest/meta-data/iam/security-credentials/"
    pages = {roles: b"a+role", roles + "a+role": issued}

    def agent(request):
        request.answer(200 if (request.path, request.headers["authorization"]) == ("/v1", "sesame") else 401, issued)

    def version_1(request):
        request.answer(200 if request.path in pages else 404, pages.get(request.path, b""))

    def version_2(request):
        if (request.command, request.path) == ("PUT", "/latest/api/token"):
            return request.answer(200 if request.headers["x-aws-ec2-metadata-token-ttl-seconds"] else 400, b"sesame")
        version_1(request) if request.headers["x-aws-ec2-metadata-token"] == "sesame" else request.answer(401)

    (work / "token").write_text("sesame\n")
    with Proxy(minio, agent) as service:
        env = NO_KEYS | {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{service.url}/v1"}
        ctl("a container's role works", env | {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "token"})
        ctl("the agent's refusal is reported", env, says=f"credentials at {service.url}: status 401", fails=True)
    with Proxy(minio, version_2) as service:
        env = NO_KEYS | {"AWS_EC2_METADATA_SERVICE_ENDPOINT": service.url}
        ctl("IMDSv2 works", env)
        service.rule = version_1
        ctl("IMDSv1 works", env)
        ctl("IMDSv1 can be forbidden", env | {"AWS_EC2_METADATA_V1_DISABLED": "true"}, says="404", fails=True)

        asked, released = [], threading.Event()

        def silent(request):
            asked.append(request.command)
            released.wait(300)
            request.hang_up()

        service.rule = lambda request: silent(request) if request.command == "PUT" else version_1(request)
        ctl("IMDSv1 works beyond the hop limit", env | {"AWS_METADATA_SERVICE_TIMEOUT": "3"})
        service.rule = silent
        asked.clear()
        settings = f"[default]\nec2_metadata_service_endpoint={service.url}\nmetadata_service_num_attempts=2\n"
        ctl("a silent service is given up", configured(settings), says="instance metadata at", fails=True)
        check_equal("it was asked as often as the profile says", asked, ["PUT", "GET", "GET"])
        released.set()

        def refuse_once(request):
            if request.command != "PUT":
                return request.pass_on()
            service.rule, store.rule = (lambda it: it.answer(503)), Exchange.pass_on
            return request.refuse(403, "AccessDenied")

        service.rule = version_2
        with Proxy(minio) as store:
            flags = {"--wal-archive": "s3://tests/by-role", "--wal-archive-interval": "50ms"}
            own = minio.env | store.env | env | {"AWS_METADATA_SERVICE_TIMEOUT": "60"}
            archiver = Member(CTL, SERVER, str(work / "role.etcd"), flags, env=own).must_be_ready()
            await_archived(archiver)
            store.rule = refuse_once
            archiver.ctl("put", "a", "b")
            await_archived(archiver)
            archiver.end()
            check("valid keys survive a refusal", "AccessDenied" in archiver.log(), archiver.log())


def proxies():
    authority, asked = Authority(str(work), "ca"), []

    def tunnel(request):
        """It leads to the store, whatever the request names."""
        asked.append(request.path)
        if request.headers["proxy-authorization"] != "Basic " + base64.b64encode(b"me:sesame@+").decode():
            return request.answer(407)
        request.hang_up()
        with socket.create_connection(store.server_address) as server:
            request.wfile.write(b"HTTP/1.0 200 Connection established\r\n\r\n")
            other = {server: request.connection, request.connection: server}
            while (ready := select.select(list(other), [], [], 300)[0]) and (data := ready[0].recv(65536)):
                other[ready[0]].sendall(data)

    identity = authority.issue("store", hosts=[*LOOPBACK, "store.test"])
    with Proxy(minio, identity=identity) as store, Proxy(minio, tunnel) as proxy:
        env = store.env | {"AWS_CA_BUNDLE": authority.cert, "HTTPS_PROXY": proxy.url.replace("//", "//me:sesame%40+@")}
        ctl("NO_PROXY works", env | {"NO_PROXY": "127.0.0.0/8"})
        check_equal("the proxy was left out", asked, [])
        hidden = env | {"AWS_ENDPOINT_URL": "https://store.test"}
        ctl("a snapshot goes through the proxy", hidden)
        ctl("and comes back", hidden, "snapshot status s3://tests/saved")
        check_equal("the proxy looks the name up", set(asked), {"store.test:443"})
        wrong = {"AWS_ENDPOINT_URL": "https://other.test", "AWS_MAX_ATTEMPTS": "1"}
        ctl("the server's certificate is checked", env | wrong, says="certificate", fails=True)
        ctl("a refusing proxy stops nothing", env | {"HTTPS_PROXY": proxy.url}, says="status 407")
        ctl("nor does a dead one", env | {"HTTPS_PROXY": f"127.0.0.1:{free_port()}"}, says="connection refused")
        for text, rule in {"closed": lambda r: r.hang_up(), "malformed": lambda r: r.wfile.write(b"?\r\n\r\n")}.items():
            proxy.rule = rule
            ctl("nor does a broken one", env, says=text)


def encryption():
    header = "X-Amz-Server-Side-Encryption"
    ctl("SSE-S3 works", {"ETCDPP_S3_SSE": "AES256"})
    check_equal("the server has encrypted it", minio.request("HEAD", "saved")[2].get(header), "AES256")
    ctl("SSE-KMS works", {"ETCDPP_S3_SSE": "aws:kms", "ETCDPP_S3_SSE_KMS_KEY_ID": "test"})
    check_equal("the server has used KMS", minio.request("HEAD", "saved")[2].get(header), "aws:kms")
    ctl("it can be read", {"ETCDPP_S3_SSE": "aws:kms"}, "snapshot status s3://tests/saved")
    ctl("a typo is refused", {"ETCDPP_S3_SSE": "kms"}, says="ETCDPP_S3_SSE is not", fails=True)


def other_names_in_answers():
    """As `rclone serve s3` has them."""

    def rename(request):
        status, body, headers = request.ask()
        request.answer(status, body.replace(b"MultipartUploadResult", b"MultipartUpload"), headers)

    with Proxy(minio, rename) as proxy:
        ctl("a multipart upload works", proxy.env)


def policies():
    writer = re.search(r"```json\n(.*?)```", PAGE.read_text(), re.S)[1].replace(":::backups", ":::tests")
    env = with_process(issued_json(writer))
    flags = {"--wal-archive": "s3://tests/archive"}
    archiver = Member(CTL, SERVER, str(work / "archiver.etcd"), flags, env=minio.env | env).must_be_ready()
    archiver.ctl("put", "a", "b")
    wait_until("a member archives with the policy", lambda: minio.keys("archive/"), 120, archiver.log)
    archiver.end()
    check("nothing was denied", "AccessDenied" not in archiver.log(), archiver.log())
    ctl("the policy allows snapshots", env, "snapshot save s3://tests/archive/s/ --delete-older-than 1h")
    status = "snapshot status s3://tests/archive/s/"
    ctl("it allows no reading", env, status, says="AccessDenied", fails=True)
    reader = with_process(issued_json(re.sub(r'\["s3:PutObject.*?]', '"s3:GetObject"', writer)))
    ctl("the reader's policy does", reader, status)
    ctl("and allows listing the archive", reader, "archive list s3://tests/archive")


class MinioWithKms(Minio):
    def prepare(self):
        command, settings = super().prepare()
        return command, settings | {"MINIO_KMS_SECRET_KEY": "test:" + base64.b64encode(os.urandom(32)).decode()}


program_named("minio")
enter_own_network()
with tempfile.TemporaryDirectory(prefix="etcdpp-accounts-") as folder, MinioWithKms(folder) as minio:
    work = Path(folder)
    member = Member(CTL, SERVER, str(work / "m1.etcd")).must_be_ready()
    try:
        profiles()
        metadata_services()
        proxies()
        policies()
        encryption()
        # From here on, a snapshot has two parts.
        for number in range(9):
            member.ctl("put", f"key{number}", stdin=os.urandom(1_000_000))
        encryption()
        other_names_in_answers()
        check("the upload had two parts", minio.request("HEAD", "saved")[2]["ETag"].endswith('-2"'))
    finally:
        member.end()
end()
