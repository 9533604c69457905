"""The service loses its power under writes. It starts by itself, needs no repair, and has every acknowledged write."""

import json
import re

from debian_package import install
from member import check_equal, read
from processes import await_that, say

CUTS = 10
WRITERS = 4


def acknowledged(guest):
    return set(re.findall(r"acknowledged (\d{8})", read(guest.console)))


def run(guest):
    install(guest)
    guest.run("sync /etc/systemd/system/multi-user.target.wants")  # `systemctl enable` does not sync its link.
    promised = set()
    for cut in range(1, CUTS + 1):
        for writer in range(WRITERS):
            guest.run(f"setsid --fork write-keys {cut:02}{writer:02} &>/dev/null")
        await_that("the member acknowledges writes", lambda goal=40 * cut: len(acknowledged(guest)) >= goal)
        guest.cut_power()
        promised |= acknowledged(guest)
        guest.start()
        guest.await_success("systemctl is-active etcdppd")
        answer = json.loads(guest.await_success("etcdppctl get '' --prefix -w json 2>/dev/null"))
        stored = {it["key"] for it in answer.get("kvs", []) if it["value"] == it["key"]}
        say(f"Power cut {cut} of {CUTS}: {len(promised)} writes were acknowledged so far, and {len(stored)} are there.")
        check_equal("the lost writes", promised - stored, set())
        check_equal("the failed starts", guest.run("systemctl show -P NRestarts etcdppd"), "0\n")
    check_equal("the files of repairs", guest.run("find /var/lib/etcd -name 'damaged-*'"), "")
    guest.run("systemctl stop etcdppd; mvccdump verify /var/lib/etcd")
