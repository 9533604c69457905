#!/usr/bin/env python3
"""Tries dist/monitoring and docs/operations/monitoring.md with a real Prometheus.

promtool must fire each alert, and only when its case has come. Then Prometheus scrapes three members: each query of the
dashboard, and each metric of an alert, must have data.

usage: monitoring.py <etcdppctl> <etcdppd>
"""

import contextlib
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request
from pathlib import Path

from certificates import LOOPBACK
from installed import ROOT
from member import check, check_equal, encoded, end, free_port, read, skip, wait_until
from tls_members import TlsMembers

CTL, SERVER = sys.argv[1:3]
RULES = f"{ROOT}/dist/monitoring/alerts.yml"
PAGE = read(f"{ROOT}/docs/operations/monitoring.md")
DAY = 86400
EXPIRY = 'etcdpp_certificate_expiry_timestamp_seconds{file="f"}'
SYNCS = "etcd_disk_wal_fsync_duration_seconds_bucket"


def turns(good, bad):
    """A gauge with a sample per minute, which turns bad after two hours."""
    return f"{good}x119 {bad}x120"


def rises(per_minute, before=0):
    return f"0+{before}x119 {before * 119 + per_minute}+{per_minute}x120"


# For each alert: the minutes after the turn at which it must fire, and its series. They are those of the member "a".
CASES = {
    "MemberDown": (5, {"up": turns(1, 0), 'up{instance="b"}': "1x240", 'up{instance="c"}': "1x240"}),
    "MajorityDown": (1, {"up": turns(1, 0), 'up{instance="b"}': turns(1, 0), 'up{instance="c"}': "1x240"}),
    "NoLeader": (1, {"etcd_server_has_leader": turns(1, 0)}),
    "PeerUnreachable": (
        10,
        {
            'etcd_network_active_peers{Remote="2"}': turns(1, 0),
            'etcd_network_known_peers{Remote="2"}': "1x240",
            'etcd_network_active_peers{Remote="removed"}': "0x240",
            'etcd_network_known_peers{Remote="removed"}': "0x240",
        },
    ),
    "FrequentElections": (10, {"etcd_server_leader_changes_seen_total": rises(1, before=0.2)}),
    "RequestsFail": (
        15,
        {
            'grpc_server_handled_total{grpc_type="unary",grpc_code="OK"}': rises(100, before=100),
            'grpc_server_handled_total{grpc_type="unary",grpc_code="NotFound"}': rises(50, before=50),
            'grpc_server_handled_total{grpc_type="bidi_stream",grpc_code="Unavailable"}': rises(50, before=50),
            'grpc_server_handled_total{grpc_type="unary",grpc_code="Unavailable"}': rises(20, before=5),
        },
    ),
    "MemberDiverged": (0, {"etcdpp_state_diverged": turns(0, 1)}),
    "ShadowDiffers": (0, {"etcdpp_state_diverged": turns(0, 1), "etcdpp_shadow": "1x240"}),
    "MemberRepaired": (0, {"etcdpp_repair_last_timestamp_seconds": turns(0, 7200)}),
    "RepairStalls": (10, {"etcdpp_repair_refilling": turns(0, 1), "etcdpp_repair_waiting": "0x240"}),
    "DataDiffer": (0, {"etcdpp_state_mismatches_total": turns(0, 1)}),
    "Alarm": (0, {'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="1"}': "_x120 1x120"}),
    "DataFilesDeleted": (0, {"etcdpp_data_files_deleted": turns(0, 1)}),
    "DiskHangs": (1, {"etcdpp_wal_write_pending_seconds": turns(1, 30)}),
    "WritesStalled": (1, {"etcdpp_quorum_wait_seconds": turns(1, 30), "etcd_server_is_leader": "1x240"}),
    "DiskFull": (1, {"etcdpp_disk_full": turns(0, 2)}),
    "DisksRefusePuts": (0, {"etcdpp_disk_full_refuses_puts": turns(0, 1)}),
    "DatabaseNearQuota": (
        10,
        {"etcd_mvcc_db_total_size_in_bytes": turns(79, 81), "etcd_server_quota_backend_bytes": "100x240"},
    ),
    "DatabaseFillingUp": (2, {"etcdpp_quota_full_in_seconds": turns(0, 3600)}),
    "ArchiveBehind": (5, {"etcdpp_archive_lag_seconds": turns(5, 90), "etcdpp_archive_interval_seconds": turns(5, 5)}),
    "ArchiveLags": (60, {"etcdpp_archive_waiting_segments": turns(0, 1)}),
    "ArchiveFails": (15, {"etcdpp_archive_failures_total": rises(10)}),
    "ArchiveUnrestorable": (15, {"etcdpp_archive_unrestorable": turns(0, 1)}),
    "ArchiveEncryptionDiffers": (
        60,
        {
            'etcdpp_archive_encryption_info{recipients="none"}': turns(1, 1),
            'etcdpp_archive_encryption_info{recipients="0123abcd"}': turns("_", 1),
        },
    ),
    "ArchiveCleanupFails": (60, {"etcdpp_archive_cleanup_failures_total": rises(10)}),
    "ArchiveHasGap": (0, {"etcdpp_archive_gaps_total": turns(0, 1)}),
    "CertificateExpiresSoon": (1, {EXPIRY: f"{30 * DAY + 7200}x240"}),
    "CertificateExpires": (0, {EXPIRY: turns(31 * DAY, 6 * DAY)}),
    "TlsFileUnusable": (5, {'etcdpp_tls_file_unusable{file="f"}': turns(0, 1)}),
    "CertificateUnsuitable": (
        5,
        {
            'etcdpp_certificate_unsuitable{file="f",problem="wrong_name"}': "_x120 1x120",
            'etcdpp_certificate_unsuitable{file="f",problem="not_allowed"}': "1x240",
        },
    ),
    "ClocksDiffer": (10, {'etcdpp_peer_clock_difference_seconds{To="2"}': turns(0.9, -2)}),
    "AuditLinesDropped": (0, {"etcdpp_audit_dropped_lines_total": turns(0, 1)}),
    "ScrubFoundDamage": (0, {"etcdpp_scrub_damaged": turns(0, 1)}),
    "ScrubOverdue": (120, {"etcdpp_scrub_age_seconds": turns(290, 310), "etcdpp_scrub_interval_seconds": "100x240"}),
    "SlowDisk": (
        35,
        {
            SYNCS + '{le="0.008"}': rises(50, before=100),
            SYNCS + '{le="0.064"}': rises(100, before=100),
            SYNCS + '{le="+Inf"}': rises(100, before=100),
        },
    ),
    "ApplyLags": (
        10,
        {"etcd_server_proposals_committed_total": turns(1000, 1200), "etcd_server_proposals_applied_total": "100x240"},
    ),
    "FewFileDescriptors": (10, {"os_fd_used": turns(79, 81), "os_fd_limit": "100x240"}),
}


def find_programs():
    """Debian's package would start a service, so it is only unpacked, into the build."""
    if shutil.which("prometheus") and shutil.which("promtool"):
        return shutil.which("prometheus"), shutil.which("promtool")
    folder = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(SERVER))), "prometheus")
    if not os.path.exists(folder) and shutil.which("apt-get"):
        with tempfile.TemporaryDirectory(dir=os.path.dirname(folder)) as work:
            subprocess.run(["apt-get", "download", "-qq", "prometheus"], cwd=work, capture_output=True)
            for package in glob.glob(f"{work}/*.deb"):
                subprocess.run(["dpkg", "-x", package, f"{work}/files"], check=True)
                os.rename(f"{work}/files/usr/bin", folder)
    if not os.path.exists(f"{folder}/promtool"):
        skip("prometheus and promtool are not in PATH, and `apt-get download prometheus` does not bring both")
    return f"{folder}/prometheus", f"{folder}/promtool"


def rule_test(alert, minutes, series):
    def labelled(name):
        metric, _, labels = name.rstrip("}").partition("{")
        return f'{metric}{{job="etcd",{"" if "instance=" in labels else member}{labels}}}'

    def firing(minute, *names):
        samples = [{"labels": f'{{alertname="Etcdpp{name}"}}', "value": 1} for name in names]
        query = 'group by (alertname) (ALERTS{alertstate="firing"})'
        return {"expr": query, "eval_time": f"{minute}m", "exp_samples": samples}

    member = 'instance="a",'
    inputs = [{"series": labelled(name), "values": values} for name, values in series.items()]
    expected = [firing(119), firing(120 + minutes, alert)]
    return {"name": alert, "interval": "1m", "input_series": inputs, "promql_expr_test": expected}


def fire_each_alert(promtool, work):
    rules = re.findall(r"- alert: Etcdpp(\w+)\n.*?severity: (\w+)", read(RULES), re.S)
    check_equal("each alert has a case", [name for name, _ in rules], list(CASES))
    check_equal("the page lists each alert", re.findall(r"^\| `Etcdpp(\w+)` \| (\w+) ", PAGE, re.M), rules)
    tests = [rule_test(alert, *case) for alert, case in CASES.items()]
    Path(work, "cases.yml").write_text(json.dumps({"rule_files": [RULES], "tests": tests}))
    for command in (("check", "rules", RULES), ("test", "rules", f"{work}/cases.yml")):
        done = subprocess.run([promtool, *command], capture_output=True, text=True)
        check(f"promtool {command[0]} rules", done.returncode == 0, done.stdout + done.stderr)


class Prometheus:
    """It has the configuration of the page, with other addresses and a quicker pace."""

    def __init__(self, program, work, targets):
        settings = re.sub(r"targets: .*", f"targets: {targets}", re.search(r"```yaml\n(.*?)```", PAGE, re.S)[1])
        pace = "global: {scrape_interval: 1s, evaluation_interval: 1s}\n"
        Path(work, "prometheus.yml").write_text(pace + settings)
        shutil.copy(RULES, work)
        self.address, self.log = f"127.0.0.1:{free_port()}", f"{work}/log"
        flags = ("--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={self.address}")
        with open(self.log, "w") as log:
            self.process = subprocess.Popen([program, *flags], cwd=work, stdout=log, stderr=log)

    def ask(self, path, **parameters):
        url = f"http://{self.address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        with urllib.request.urlopen(url, timeout=60) as answer:
            return json.load(answer)["data"]

    def series(self, query):
        """The labels of each result that is a number."""
        with contextlib.suppress(OSError):
            return [row["metric"] for row in self.ask("query", query=query)["result"] if row["value"][1] != "NaN"]
        return []

    def close(self):
        self.process.kill()
        self.process.wait()


def dashboard_queries():
    """Each query, and the labels that its legend needs."""
    panels = json.loads(read(f"{ROOT}/dist/monitoring/dashboard.json"))["panels"]
    for target in (target for panel in panels for target in panel.get("targets", ())):
        query = target["expr"].replace("$job", "etcd").replace("$__rate_interval", "5m")
        yield query, re.findall(r"{{(\w+)}}", target.get("legendFormat", ""))


def alert_queries(prometheus):
    """Each selector of a rule, and the labels that its texts need."""
    for rule in (rule for group in prometheus.ask("rules")["groups"] for rule in group["rules"]):
        check_equal(f"{rule['name']} can be evaluated", rule.get("lastError", ""), "")
        labels = re.findall(r"\$labels\.(\w+)", json.dumps(rule["annotations"]))
        yield from ((selector, labels) for selector in re.findall(r"\w+{.*?}", rule["query"]))


def scrape(cluster, prometheus):
    def firing(state):
        return {row["alertname"] for row in prometheus.series(f'ALERTS{{alertstate="{state}"}}')}

    def answered(queries):
        """Rates need some load between two scrapes."""
        for member in cluster.all.values():
            cluster.call(member, "/v3/kv/put", {"key": encoded("key"), "value": encoded("value")})
        for query, labels in list(queries):
            if any(set(labels) <= set(row) for row in prometheus.series(query)):
                queries.remove((query, labels))
        time.sleep(0.3 if queries else 0)
        return not queries

    up = [("sum(up) == 3", [])]
    if not wait_until("three members are scraped", lambda: answered(up), 120, lambda: read(prometheus.log)):
        return
    queries = list(dashboard_queries())
    check("the dashboard has queries", len(queries) > 25, queries)
    wait_until("each query of the dashboard has data", lambda: answered(queries), 120, lambda: queries)
    check_equal("no alert fires for a sound cluster", firing("firing"), set())

    first, _, last = cluster.all.values()
    alarm = {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": cluster.status_of(first)["header"]["member_id"]}
    cluster.call(first, "/v3/maintenance/alarm", alarm)
    cluster.install(cluster.ca.issue("renewed", hosts=LOOPBACK, usage="serverAuth"))
    # Only a shadow has that metric, and shadow_faults.py checks it.
    queries = [query for query in alert_queries(prometheus) if not query[0].startswith("etcdpp_shadow{")]
    wait_until("each metric of an alert exists", lambda: answered(queries), 120, lambda: queries)
    cluster.install(cluster.ca.issue("sound", hosts=LOOPBACK))
    last.end(kill=True)

    def noticed():
        time.sleep(0.3)
        return "EtcdppAlarm" in firing("firing") and {"EtcdppMemberDown", "EtcdppPeerUnreachable"} <= firing("pending")

    wait_until("a real alarm and a dead member are noticed", noticed, 120, lambda: prometheus.series("ALERTS"))


class MonitoredMembers(TlsMembers):
    def start(self, name):
        address = f"127.0.0.1:{free_port()}"
        own = {"--listen-metrics-urls": f"http://{address}", "--wal-archive": f"{self.folder}/{name}.archive"}
        own["--audit-log"] = f"{self.folder}/{name}.audit"
        os.mkdir(own["--wal-archive"])
        super().start(name, own).metrics_address = address
        return self.all[name]


def main():
    program, promtool = find_programs()
    with tempfile.TemporaryDirectory(prefix="etcdpp-monitoring-") as work:
        fire_each_alert(promtool, work)
        with MonitoredMembers(CTL, SERVER) as cluster:
            targets = [member.metrics_address for member in cluster.all.values()]
            with contextlib.closing(Prometheus(program, work, targets)) as prometheus:
                scrape(cluster, prometheus)
    end()


main()
