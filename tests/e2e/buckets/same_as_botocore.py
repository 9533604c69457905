#!/usr/bin/env python3
"""For generated AWS files and variables, etcdpp would send the same requests as botocore: to the same endpoints, through
the same proxy, for the same roles, and signed with the same credentials and region. Neither side opens a socket, and the
test has a network of its own.

usage: same_as_botocore.py <etcdppctl> <etcdppd> [--seed N] [--cases N]     (s3_dry_run is expected beside them)
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
import urllib.parse
from collections import Counter
from pathlib import Path
from unittest import mock

from aws_setups import Setup
from member import check, end, skip
from own_network import enter_own_network

VERSION = "1.45.8"
EXPIRY = "2999-01-01T00:00:00Z"


def install(folder):
    if not (folder / "complete").exists():
        pip = [folder / "bin/pip", "install", "--retries=1", "--timeout=10", "--no-compile", f"botocore=={VERSION}"]
        for command in ([sys.executable, "-m", "venv", "--clear", folder], pip):
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            if done.returncode != 0:
                skip(f"botocore cannot be installed from PyPI: {done.stderr[-300:]}")
        (folder / "complete").touch()
    sys.path[:0] = map(str, folder.glob("lib/python3*/site-packages"))


def signer_of(headers):
    """The key id, the region and the service, or None."""
    found = re.search(r"Credential=(\w+)/\d+/([^/]+)/(\w+)/", headers.get("authorization", ""))
    return found and found.groups()


def essence(method, url, headers, body, proxy):
    form = dict(urllib.parse.parse_qsl(body))
    if form.get("RoleSessionName", "").startswith("botocore-session-"):
        form["RoleSessionName"] = "etcdpp"
    # Without a region, botocore uses the global names of the endpoints in us-east-1.
    url = re.sub(r"\b(s3|sts)\.amazonaws\.com/", r"\1.us-east-1.amazonaws.com/", url).replace("aws-global", "us-east-1")
    caller = str(signer_of(headers) or headers.get("authorization")).replace("aws-global", "us-east-1")
    return method, url, proxy or "", caller, headers.get("x-amz-security-token"), form


def made_up_body(method, body, key):
    """The same as in s3_dry_run."""
    issued = {"AccessKeyId": key, "SecretAccessKey": f"{key}/secret", "Expiration": EXPIRY}
    if method == "GET":
        return json.dumps(issued | {"Token": "t"})
    result = "AssumeRoleWithWebIdentityResult" if "WebIdentity" in body else "AssumeRoleResult"
    fields = "".join(f"<{name}>{value}</{name}>" for name, value in (issued | {"SessionToken": "t"}).items())
    return f"<R><{result}><Credentials>{fields}</Credentials></{result}></R>"


def requests_of_botocore(setup, loader):
    requests = []

    def send(http, request):
        headers = {k.lower(): v.decode() if isinstance(v, bytes) else v for k, v in request.headers.items()}
        body, proxy = request.body or "", http._proxy_config.proxy_url_for(request.url)
        requests.append(essence(request.method, request.url, headers, body, proxy))
        content = made_up_body(request.method, body, f"issued{len(requests)}").encode()
        return botocore.awsrequest.AWSResponse(request.url, 200, {}, mock.Mock(stream=lambda: [content]))

    with (
        mock.patch.dict(os.environ, setup.env, clear=True),
        mock.patch("botocore.httpsession.URLLib3Session.send", send),
    ):
        session = botocore.session.Session()
        session.register_component("data_loader", loader)
        session.create_client("s3").delete_object(Bucket=setup.bucket, Key="key")
    return requests


def is_signed_correctly(request):
    headers = request["headers"]
    key, region, service = signer_of(headers)
    names = re.search("SignedHeaders=([^,]+)", headers["authorization"])[1].split(";")
    again = botocore.awsrequest.AWSRequest(request["method"], request["url"], {name: headers[name] for name in names})
    again.context["timestamp"] = headers["x-amz-date"]
    signer = botocore.auth.SigV4Auth(botocore.credentials.Credentials(key, f"{key}/secret"), service, region)
    signature = signer.signature(signer.string_to_sign(again, signer.canonical_request(again)), again)
    return headers["authorization"].endswith(signature)


def compare(seed, setup, program, loader):
    """Returns the kind of the case."""
    done = subprocess.run([program, setup.bucket], env=setup.env, capture_output=True, text=True, timeout=300)
    sent = [json.loads(line) for line in done.stdout.splitlines()]
    ours = [essence(**request) for request in sent]
    detail = "\n".join(map(str, [*setup.texts, setup.env, "etcdpp:", *ours, done.stderr]))
    if "AWS_DEFAULT_PROFILE and [DEFAULT] are ignored" in done.stderr:
        inherited = "AWS_DEFAULT_PROFILE" in setup.env or any("[DEFAULT]" in text for text in setup.texts)
        check(f"seed {seed} has the setting that is ignored", inherited, detail)
        return "not compared: etcdpp names an inherited profile that it ignores"
    try:
        theirs = requests_of_botocore(setup, loader)
    except botocore.exceptions.BotoCoreError as error:
        no_endpoint = (botocore.exceptions.EndpointVariantError, botocore.exceptions.NoRegionError)
        if isinstance(error, no_endpoint) or "does not support FIPS" in str(error):
            return "not compared: botocore has no such endpoint"
        falls_back = done.returncode == 0 and "Warning: falling back" in done.stderr
        check(
            f"seed {seed} is refused, or has a warning",
            done.returncode == 1 or falls_back,
            f"{detail}botocore: {error}",
        )
        return "botocore refuses, etcdpp " + ("falls back" if falls_back else "too")
    check(f"seed {seed} gives botocore's requests", ours == theirs and not done.stderr, f"{detail}botocore: {theirs}")
    check(f"seed {seed} is signed", all(is_signed_correctly(r) for r in sent if signer_of(r["headers"])), detail)
    return "compared: " + " ".join(request[0] for request in theirs)


parser = argparse.ArgumentParser()
parser.add_argument("programs", nargs=2, type=Path)
parser.add_argument("--seed", type=int, default=0)
parser.add_argument("--cases", type=int, default=30)
options = parser.parse_args()
binaries = options.programs[0].resolve().parent
install(binaries.parent / f"botocore-{VERSION}")
enter_own_network()

import botocore.session  # noqa: E402

models, kinds = botocore.loaders.create_loader(), Counter()
for number in range(options.seed, options.seed + options.cases):
    with tempfile.TemporaryDirectory(prefix="etcdpp-aws-") as home:
        kinds[compare(number, Setup(number, Path(home)), binaries / "s3_dry_run", models)] += 1
for kind, count in sorted(kinds.items()):
    print(f"{count:5} {kind}")
end()
