"""The ways from a client to the members: directly, or through a proxy.

Each proxy has two ports. At one it ends HTTP/2 and TLS and begins them anew, and at the other it passes TCP on.
"""

import csv
import json
import urllib.request
from dataclasses import dataclass

from catalogue import libraries_of
from certificates import Authority, Identity, join
from member import check_equal, free_port
from processes import await_that


@dataclass
class Certificates:
    ca: Authority
    server: Identity
    client: Identity


def page(port, path):
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=60) as answer:
            return answer.read().decode()
    except OSError:
        return ""


class Direct:
    """`tls` has the Certificates, or is None."""

    def __init__(self, lab, members, tls):
        self.lab, self.members, self.tls = lab, members, tls

    def endpoints(self, _tcp):
        return self.members.urls()

    def await_verdicts(self):
        """Waits until the health checks call exactly those members healthy that run."""

    def check_connections(self, what):
        """Checks that no member has sent the proxy away."""


class Proxy(Direct):
    def __init__(self, lab, members, tls):
        super().__init__(lab, members, tls)
        self.port, self.tcp_port, self.status_port = free_port(), free_port(), free_port()
        self.targets = {name: port for name, (port, _) in members.ports.items()}
        arguments = self.configure(lab.folder / "proxy.conf")
        lab.environment = lab.environment | {"LD_LIBRARY_PATH": libraries_of(lab.programs["proxy"])}
        self.process = lab.start("proxy", "proxy", {}, arguments)
        self.await_verdicts()

    def endpoints(self, tcp):
        return f"{'https' if self.tls else 'http'}://127.0.0.1:{self.tcp_port if tcp else self.port}"

    def await_verdicts(self):
        def agrees():
            assert self.process.poll() is None, f"the proxy has ended; see {self.lab.folder}"
            return self.agrees_with(set(self.members.all))

        await_that(f"{self.lab.folder.name} knows which members run", agrees)


class HaProxy(Proxy):
    def configure(self, path):
        front, back = "proto h2", "proto h2 check-proto h1"
        if tls := self.tls:
            server, client = (join(f"{path}.{n}", it.cert, it.key) for n, it in enumerate((tls.server, tls.client)))
            common = f"ssl alpn h2 verify required ca-file {tls.ca.cert}"
            front, back = f"{common} crt {server}", f"{common} crt {client} check-alpn h2"
        servers = "".join(f"  server {name} 127.0.0.1:{port} {back}\n" for name, port in self.targets.items())
        tracked = "".join(f"  server {it} 127.0.0.1:{port} track etcd/{it}\n" for it, port in self.targets.items())
        path.write_text(f"""\
global
  nbthread 1
  maxconn 4000
defaults
  mode http
  option tcpka
  timeout connect 10s
  timeout check 10s
  timeout client 1h
  timeout server 1h
listen status
  bind 127.0.0.1:{self.status_port}
  stats uri /
listen etcd
  bind 127.0.0.1:{self.port} {front}
  option httpchk GET /health
  default-server check inter 1s
{servers}listen tcp
  mode tcp
  bind 127.0.0.1:{self.tcp_port}
{tracked}""")
        return ["-db", "-f", path]

    def agrees_with(self, running):
        rows = csv.DictReader(page(self.status_port, "/;csv").splitlines())
        passed = {row["svname"] for row in rows if row["status"] == "UP" and row["check_status"].endswith("L7OK")}
        return passed == running


class Nginx(Proxy):
    """The free nginx has no active health checks. It avoids a member after a failed call."""

    def configure(self, path):
        security = ""
        if tls := self.tls:
            security = f"""\
    ssl_protocols TLSv1.2 TLSv1.3;
    ssl_certificate {tls.server.cert};
    ssl_certificate_key {tls.server.key};
    ssl_client_certificate {tls.ca.cert};
    ssl_verify_client on;
    grpc_ssl_certificate {tls.client.cert};
    grpc_ssl_certificate_key {tls.client.key};
    grpc_ssl_trusted_certificate {tls.ca.cert};
    grpc_ssl_name localhost;
    grpc_ssl_verify on;"""
        servers = " ".join(f"server 127.0.0.1:{port} fail_timeout=2s;" for port in self.targets.values())
        folders = " ".join(f"{it}_temp_path {it};" for it in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        path.write_text(f"""\
load_module {self.lab.programs["proxy"].parents[1]}/lib/nginx/modules/ngx_stream_module.so;
user root;
daemon off;
master_process off;
pid nginx.pid;
events {{ worker_connections 4096; }}
stream {{
  upstream tcp {{ {servers} }}
  server {{ listen 127.0.0.1:{self.tcp_port}; proxy_pass tcp; proxy_timeout 1h; proxy_socket_keepalive on; }}
}}
http {{
  access_log off;
  {folders}
  upstream etcd {{ {servers} keepalive 16; }}
  server {{ listen 127.0.0.1:{self.status_port}; return 200 up; }}
  server {{
    listen 127.0.0.1:{self.port} http2 {"ssl" if tls else ""};
    client_max_body_size 0;
    client_body_timeout 1h;
    grpc_read_timeout 1h;
    grpc_socket_keepalive on;
{security}
    location / {{ grpc_pass {"grpcs" if tls else "grpc"}://etcd; }}
  }}
}}
""")
        return ["-e", "stderr", "-p", path.parent, "-c", path]

    def agrees_with(self, _running):
        return page(self.status_port, "/") == "up"


def typed(kind, **fields):
    return {"name": kind, "typed_config": {"@type": f"type.googleapis.com/envoy.extensions.{kind}", **fields}}


def loopback(port):
    return {"socket_address": {"address": "127.0.0.1", "port_value": port}}


class Envoy(Proxy):
    # Istio names clusters like this, and Envoy sends the name as the authority of its health checks.
    CALLS = "outbound|2379||etcd"

    def transport(self, side, identity, **fields):
        files = {"certificate_chain": {"filename": identity.cert}, "private_key": {"filename": identity.key}}
        trust = {"trusted_ca": {"filename": self.tls.ca.cert}}
        common = {"tls_certificates": [files], "validation_context": trust, "alpn_protocols": ["h2"]}
        return {"transport_socket": typed(f"transport_sockets.tls.v3.{side}", common_tls_context=common, **fields)}

    def cluster(self, name, health_check, security):
        # Only with TLS does etcd take pings that are this frequent, or that come on a connection without calls.
        pings = {"connection_keepalive": {"interval": "1s" if self.tls else "10s", "timeout": "60s"}}
        kind = "upstreams.http.v3.HttpProtocolOptions"
        protocol = typed(kind, explicit_http_config={"http2_protocol_options": pings})["typed_config"]
        times = {"timeout": "10s", "interval": "1s", "no_traffic_interval": "1s"}
        targets = [{"endpoint": {"address": loopback(port)}} for port in self.targets.values()]
        return {
            "name": name,
            "connect_timeout": "10s",
            "load_assignment": {"cluster_name": name, "endpoints": [{"lb_endpoints": targets}]},
            "health_checks": [times | {"unhealthy_threshold": 1, "healthy_threshold": 1} | health_check],
            "typed_extension_protocol_options": {f"envoy.extensions.{kind}": protocol},
        } | security

    def configure(self, path):
        route = {"match": {"prefix": "/"}, "route": {"cluster": self.CALLS, "timeout": "0s"}}
        manager = typed(
            "filters.network.http_connection_manager.v3.HttpConnectionManager",
            stat_prefix="etcd",
            stream_idle_timeout="0s",
            route_config={"virtual_hosts": [{"name": "etcd", "domains": ["*"], "routes": [route]}]},
            http_filters=[typed("filters.http.router.v3.Router")],
        )
        chain = {"filters": [manager]}
        relay = {"filters": [typed("filters.network.tcp_proxy.v3.TcpProxy", stat_prefix="tcp", cluster="tcp")]}
        by_http = {"http_health_check": {"path": "/readyz", "codec_client_type": "HTTP2" if self.tls else "HTTP1"}}
        for_all, for_checks = {}, {}
        if self.tls:
            chain |= self.transport("DownstreamTlsContext", self.tls.server, require_client_certificate=True)
            for_all = self.transport("UpstreamTlsContext", self.tls.client)
            for_checks = {"transport_socket_matches": [{"name": "checks", "match": {"check": True}} | for_all]}
            by_http["transport_socket_match_criteria"] = {"check": True}
        resources = {
            "listeners": [
                {"address": loopback(self.port), "filter_chains": [chain]},
                {"address": loopback(self.tcp_port), "filter_chains": [relay]},
            ],
            "clusters": [
                self.cluster(self.CALLS, {"grpc_health_check": {}}, for_all),
                self.cluster("tcp", by_http, for_checks),
            ],
        }
        path.write_text(json.dumps({"admin": {"address": loopback(self.status_port)}, "static_resources": resources}))
        return ["--config-yaml", path.read_text(), "--concurrency", "1", "--disable-hot-restart"]

    def agrees_with(self, running):
        lines = page(self.status_port, "/clusters").splitlines()
        return all(
            (f"{cluster}::127.0.0.1:{port}::health_flags::healthy" in lines) == (name in running)
            for cluster in (self.CALLS, "tcp")
            for name, port in self.targets.items()
        )

    def check_connections(self, what):
        if self.tls:
            counters = page(self.status_port, "/stats?filter=upstream_cx_close_notify").splitlines()
            check_equal(f"{what} gets no GOAWAY", [line.split()[-1] for line in counters], ["0", "0"])


PROXY_CLASSES = {"HAProxy": HaProxy, "nginx": Nginx, "Envoy": Envoy}
