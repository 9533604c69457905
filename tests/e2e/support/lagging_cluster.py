"""Three members, of which only two have the last key: the vote of a member that loses it decides its fate."""

import pathlib

from member import wait_until
from members import metric
from planned_cluster import PlannedCluster
from repairing import has_keys, put

KEYS = [f"key{n:02}" for n in range(8)]
ALL = ("m1", "m2", "m3")
FENCE = "ffffffffffffffff-ffffffffffffffff.wal"


class LaggingCluster(PlannedCluster):
    def serve(self, *names, flags=()):
        for name in names:
            self.start(name, flags)
        self.await_serving(*names)

    def stop(self, *names, kill=False):
        for name in names:
            self.running[name].end(kill=kill)

    def path(self, name, below=""):
        return pathlib.Path(self.directory(name), below)

    def fill(self, flags=()):
        """Starts all members, and writes all keys but the last."""
        self.serve(*ALL, flags=flags)
        put(self.running["m1"], *KEYS[:-1])
        self.have("at first", KEYS[:-1])

    def write_without_m3(self):
        self.stop("m3")
        put(self.running["m2"], KEYS[-1])

    def have(self, what, keys, names=ALL):
        for name in names:
            has_keys(f"{what}: {name}", self.running[name], keys)

    def make_leader(self, name):
        wanted = self.running[name]
        member_id = int(wanted.call("/v3/maintenance/status", {})["header"]["member_id"])

        def leads():
            for member in self.running.values():
                if member.process.poll() is None and metric(member, "etcd_server_is_leader") == 1:
                    member.call("/v3/maintenance/transfer-leadership", {"targetID": str(member_id)})
            return metric(wanted, "etcd_server_is_leader") == 1

        wait_until(f"{name} leads", leads)
