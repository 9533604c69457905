"""What a new user tries first: --version and --help, trial certificates, and all four programs with TLS and a crash."""

import os
import re
import sys
import tempfile

from installed import ROOT, run, session_on_this_machine
from member import check, check_equal, end

BIN = os.path.dirname(os.path.abspath(sys.argv[2]))
PURPOSES = {"etcdppd": "key-value store", "etcdppctl": "client", "waldump": "write-ahead log", "mvccdump": "database"}

release = re.search(r"Git SHA: etcdpp-(\d+\.\d+\.\d+)", run(f"{BIN}/etcdppd", "--version"))[1]
for program, purpose in PURPOSES.items():
    version = run(f"{BIN}/{program}", "--version")
    check(f"{program} --version names the release", release in version, version)
    head = "\n".join(run(f"{BIN}/{program}", "--help").splitlines()[:6])
    check(f"the help of {program} begins with its purpose", purpose in head, head)
    check(f"the help of {program} begins with its usage", re.search(rf"{program} \[", head), head)

with tempfile.TemporaryDirectory(prefix="first hour ") as folder:
    run(f"{ROOT}/scripts/certificates", folder, "m1")
    verdict = run("openssl", "verify", "-x509_strict", "-CAfile", "ca.pem", "m1.pem", cwd=folder)
    check_equal("a strict client accepts the trial CA", verdict, "m1.pem: OK\n")

session_on_this_machine(BIN, tls=True)
end()
