"""An API server and a controller manager on loopback. There is no kubelet, so Pods stay pending."""

import json
import secrets
import ssl
import subprocess
import urllib.request

from member import free_port
from processes import await_that


class ApiServer:
    def __init__(self, lab, members, flags):
        self.lab, self.token = lab, secrets.token_hex(16)
        port, folder = free_port(), lab.folder
        self.url = f"https://127.0.0.1:{port}"
        self.key, self.config = folder / "accounts.key", folder / "kubeconfig"
        self.certificate = folder / "api" / "apiserver.crt"
        subprocess.run(["openssl", "genrsa", "-out", self.key, "2048"], check=True, capture_output=True)
        (folder / "tokens.csv").write_text(f"{self.token},admin,1,system:masters\n")
        config = {
            "clusters": [
                {"name": "lab", "cluster": {"server": self.url, "certificate-authority": "api/apiserver.crt"}}
            ],
            "users": [{"name": "admin", "user": {"token": self.token}}],
            "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "admin"}}],
            "current-context": "lab",
        }
        self.config.write_text(json.dumps({"apiVersion": "v1", "kind": "Config"} | config))
        usual = {
            "etcd-servers": members.urls(),
            "bind-address": "127.0.0.1",
            "advertise-address": "127.0.0.1",
            "secure-port": port,
            "endpoint-reconciler-type": "none",
            "cert-dir": self.certificate.parent,
            "token-auth-file": folder / "tokens.csv",
            "service-account-issuer": "https://localhost",
            "service-account-key-file": self.key,
            "service-account-signing-key-file": self.key,
            "service-cluster-ip-range": "10.96.0.0/16",
        }
        self.process = lab.start("kube-apiserver", "kube-apiserver", usual | flags)
        await_that("the API server is ready", self.is_ready)

    def request(self, path, body=None, method=None):
        """A GET, or a POST of `body`. Unlike kubectl, this never repeats a request. It raises OSError."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(), headers, method=method)
        https = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.certificate))
        return urllib.request.build_opener(urllib.request.ProxyHandler({}), https).open(request, timeout=120)

    def is_ready(self):
        assert self.process.poll() is None, "the API server has ended; see kube-apiserver.log"
        try:
            with self.request("/readyz"):
                return True
        except OSError:
            return False

    def kubectl(self, *words, stdin=""):
        return self.lab.run("kubectl", "--kubeconfig", self.config, *words, stdin=stdin)

    def items(self, kinds, *words):
        return json.loads(self.kubectl("get", kinds, "-ojson", *words))["items"]

    def start_controllers(self, leader_elect=False):
        flags = {
            "kubeconfig": self.config,
            "secure-port": 0,
            "leader-elect": str(leader_elect).lower(),
            "service-account-private-key-file": self.key,
            "root-ca-file": self.certificate,
            "flex-volume-plugin-dir": self.lab.folder / "plugins",
        }
        process = self.lab.start("kube-controller-manager", "kube-controller-manager", flags)
        await_that("the controllers work", lambda: self.items("serviceaccounts"))
        return process
