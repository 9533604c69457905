#!/usr/bin/env python3
"""Runs every command of the pages about clusters in docs/operations and docs/runbooks, and compares what it prints.

usage: cluster_pages.py <etcdppctl> <etcdppd> [<a function of this file>]          (mvccdump is expected beside etcdppd)

A command is an indented line that begins with "$ ", or with "m1$ " if it belongs to the machine of that member; what it prints
follows. "..." stands for any text, and a member's id for the one that it has here. Each machine is a directory and an address
on loopback. `systemctl` starts and stops its member with the settings in its /etc/default.

What the pages ask of the reader besides: the settings that `member add` prints go into the new member's file, and a change that
is refused because the cluster is not healthy yet is repeated.
"""

import json
import os
import re
import shutil
import socket
import subprocess
import sys
import time

from etcd_tools import etcd_tools
from folders import work_folder
from member import ENV, check, check_equal, end, free_port, read, wait_until
from ports import replace_ports
from repairing import VALUE, database, spoil

CTL, SERVER = map(os.path.abspath, sys.argv[1:3])
PAGES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs", "operations")
WORK = work_folder()
NETWORK = f"127.{os.getpid() % 250 + 1}.{os.getpid() // 250 % 250}."
PORTS = {port: free_port() for port in (2379, 2380, 2390)}
ID = re.compile(r"\b[0-9a-f]{16}\b")
PRELUDE = """
chown() { test "$1 $2" = "-R etcd:"; }
scp() { command cp "$1" "$HOMES/${2%:}/"; }
"""
PATIENCE = 40
DIAGNOSES = ("etcdppctl status", "mvccdump verify", "waldump --verify")


def here(text):
    """With the addresses and ports of this test."""
    return replace_ports(text.replace("10.0.0.", NETWORK), PORTS)


def sections(page):
    """{heading: its lines}"""
    found = {"": []}
    for line in re.sub(r"^```.*?^```$", "", read(os.path.join(PAGES, page)), flags=re.M | re.S).splitlines():
        if line.startswith("#"):
            found[line.lstrip("# ")] = []
        else:
            found[list(found)[-1]].append(line)
    return found


def steps(lines):
    """[(machine, command, expected lines)]"""
    found, open_step = [], False
    for line in lines:
        if command := re.match(r" {4,}(m\d)?\$ (.+)", line):
            found.append((command[1], command[2], []))
            open_step = True
        elif line.startswith("    ") and open_step:
            if found[-1][1].endswith("\\"):
                found[-1] = (found[-1][0], found[-1][1][:-1] + line.strip(), [])
            else:
                found[-1][2].append(line.strip())
        elif line:
            open_step = False
    return found


class BrokenPage(Exception):
    """A command has failed, and those that follow depend on it."""


class Machine:
    """One that has the service etcdppd, or etcd."""

    def __init__(self, network, name):
        self.name, self.address, self.root = name, f"{NETWORK}{name[1:]}", os.path.join(network.directory, name)
        self.network, self.process, self.log = network, None, ""
        self.home = os.path.join(network.homes, self.address)
        for directory in ("var/lib", "etc/default"):
            os.makedirs(os.path.join(self.root, directory))
        os.mkdir(self.home)

    def settings(self, unit):
        return os.path.join(self.root, "etc/default", unit)

    def configure(self, unit, text):
        """With this machine's name and address in a text for m1."""
        with open(self.settings(unit), "w", encoding="utf-8") as file:
            for line in here(text).splitlines():
                own = line if line.startswith("ETCD_INITIAL_CLUSTER=") else line.replace(f"{NETWORK}1", self.address).replace("=m1", f"={self.name}")
                file.write(own + "\n")

    def start(self, unit, wait=True):
        if not os.path.exists(self.settings(unit)):  # a new machine, whose file is "as on the others"
            self.configure(unit, self.network.first_settings)
        settings = dict(re.findall(r'^(ETCD_\w+)="?(.*?)"?$', read(self.settings(unit)), re.M)) | self.network.added.pop(self.name, {})
        with open(self.settings(unit), "w", encoding="utf-8") as file:
            file.writelines(f"{name}={value}\n" for name, value in settings.items())
        self.log = os.path.join(self.home, f"log.{time.monotonic_ns()}")
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([SERVER if unit == "etcdppd" else os.path.join(etcd_tools(), "etcd")], stdout=log, stderr=log, cwd=self.home,
                                            env=ENV | settings | {"ETCD_DATA_DIR": os.path.join(self.root, "var/lib/etcd")})
        if wait:
            wait_until(f"{unit} serves on {self.name}", self.serves, PATIENCE, lambda: read(self.log)[-2000:])

    def serves(self):
        return "ready to serve client requests" in read(self.log)

    def stop(self, kill=False):
        if self.process:
            (self.process.kill if kill else self.process.terminate)()
            self.process.wait(PATIENCE)

    def systemctl(self, verb, *arguments):
        unit = arguments[-1]
        if verb == "restart":
            self.stop()
        if verb in ("start", "enable", "restart"):
            self.start(unit, wait="--no-block" not in arguments)
        elif check(f"systemctl {verb} is known", verb in ("stop", "disable")):
            self.stop()


class Network:
    """The machines m1, m2, ... and one more, on which etcdppctl runs."""

    def __init__(self, name):
        self.directory = os.path.join(WORK, name)
        self.homes = os.path.join(self.directory, "home")
        os.makedirs(os.path.join(self.homes, "desk"))
        self.machines = {name: Machine(self, name) for name in ("m1", "m2", "m3", "m4")}
        self.environment = ENV | {"HOMES": self.homes, "PATH": ":".join([os.path.dirname(CTL), os.path.dirname(SERVER), os.environ["PATH"]])}
        self.added, self.first_settings = {}, ""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for machine in self.machines.values():
            machine.stop(kill=True)

    def found(self, unit, settings):
        """Starts a cluster of three members."""
        self.first_settings = settings
        for machine in list(self.machines.values())[:3]:
            machine.configure(unit, settings)

    def shell(self, machine, command):
        command, cwd = here(command), os.path.join(self.homes, "desk")
        if machine:
            command = re.sub(r"(?<![\w/])/(var/lib|etc/default|etc/etcd)/", lambda place: f"{machine.root}/{place[1]}/", command)
            cwd = machine.home
        if re.search(r"(?<![\w/])/(var|etc|usr|home|root)\b", command):
            sys.exit(f"this command would touch the machine of this test: {command}")
        done = subprocess.run(["bash", "-c", PRELUDE + command], cwd=cwd, env=self.environment, text=True, timeout=120, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        # The client warns of requests that it repeats.
        return done.returncode, re.sub(r'^{"level":"warn".*\n', "", done.stdout, flags=re.M) if done.returncode == 0 else done.stdout

    def run(self, machine, command):
        """Repeats what needs a healthy cluster until there is one."""
        deadline = time.monotonic() + PATIENCE
        while True:
            code, printed = self.shell(machine, command)
            if not (code and re.search("unhealthy|in sync with leader", printed) and time.monotonic() < deadline):
                break
            time.sleep(0.5)
        if not check(f"{command} succeeds", code == 0, printed):
            raise BrokenPage(command)
        if added := re.search(r"member (?:add|replace) (\w+)\b", command):
            self.added[added[1]] = dict(re.findall(r'^(ETCD_\w+)="(.*)"$', printed, re.M))
        return printed

    def diagnose(self, machine, command, expected):
        """Repeats a command until it reports the expected state. Exit code 1 means that it has found a problem."""
        def reported():
            code, printed = self.shell(machine, command)
            return code in (0, 1) and matches(expected, re.sub(r"(?m)^ +", "", printed), {})

        if not wait_until(f"{command} prints {expected}", reported, 3 * PATIENCE, lambda: self.shell(machine, command)):
            raise BrokenPage(command)

    def start_all(self):
        members = list(self.machines.values())[:3]
        for machine in members:
            machine.start("etcdppd", wait=False)
        wait_until("all members serve", lambda: all(machine.serves() for machine in members), PATIENCE)
        return members

    def play(self, lines, on=None):
        """Runs the commands. `on` plays what the page shows for m1 on another machine."""
        ids = {}

        def moved(text):
            if not on:
                return text
            swap = {"m1": on, on: "m1", "10.0.0.1": f"10.0.0.{on[1]}", f"10.0.0.{on[1]}": "10.0.0.1"}
            keep = re.search(r"--initial-cluster \S+", text)
            text = re.sub(r"\bm\d\b|\b10\.0\.0\.\d\b", lambda found: swap.get(found[0], found[0]), text)
            return re.sub(r"--initial-cluster \S+", keep[0], text) if keep else text

        found = steps(lines)
        for name, command, expected in found:
            machine = self.machines.get(moved(name)) if name else None
            command = ID.sub(lambda member: ids.get(member[0], member[0]), moved(command))
            if command.startswith("systemctl "):
                machine.systemctl(*command.split()[1:])
            elif command.startswith("export "):
                variable, value = here(command[7:]).split("=")
                self.environment[variable] = value
            elif command.startswith(DIAGNOSES):
                self.diagnose(machine, command, expected)
            else:
                printed = self.run(machine, command)
                check(f"{command} prints what the page says", matches([moved(line) for line in expected], printed, ids), f"{expected}\n{printed}")
        return len(found)


def matches(expected, printed, ids):
    """Whether each expected line is there, and no other unless there is a line "...". The order of members and endpoints is any.
    An id that the page has not shown before is learnt from what is printed. Some commands fill up short ids with spaces."""
    lines = [re.sub(" +", " ", line) for line in printed.splitlines() if line]
    wanted = [re.sub(" +", " ", line) for line in expected if line and line != "..."]
    if len(lines) != len(wanted) and "..." not in expected:
        return False
    for line in wanted:
        pattern = re.escape(here(line)).replace(r"\.\.\.", ".*")
        unknown = [member for member in ID.findall(line) if member not in ids]
        pattern = ID.sub(lambda member: f" *{ids.get(member[0], '([0-9a-f]+)')}", pattern)
        found = next((match for candidate in lines if (match := re.fullmatch(pattern, candidate))), None)
        if not found:
            return False
        ids.update(zip(unknown, found.groups()))
    return True


def running_and_replacing(settings):
    page, members = sections("cluster.md"), sections("members.md")
    with Network("cluster") as network:
        network.found("etcdppd", settings)
        check_equal("commands to start a cluster", network.play(page["Starting"]), 7)
        check_equal("commands when a member stops", network.play(page["When a member stops"]), 4)
        upgrade = sections("upgrade.md")
        check_equal("commands before an upgrade", network.play(upgrade["Before you begin"]), 1)
        check_equal("commands to upgrade a member", network.play(upgrade["Upgrading each member"]), 2)
        network.machines["m3"].stop(kill=True)
        check_equal("commands to replace a lost member", network.play(members["Replacing a failed member"]), 5)
        ids = dict(reversed(line.split(", ")[:3:2]) for line in network.run(None, "etcdppctl member list").splitlines())
        moving = [line.replace("464758dbf5024b7f", ids["m1"]) for line in members["Moving a member to another machine"]]
        check_equal("commands to move a member", network.play(moving), 6)
        check_equal("the members at the end", sorted(line.split(", ")[2] for line in network.run(None, "etcdppctl member list").splitlines()), ["m2", "m3", "m4"])
        check_equal("commands to change an address", network.play(members["Changing the address of a member"]), 5)
        moved = f"{NETWORK}2:{PORTS[2390]}"
        check("the member listens there", socket.create_connection(moved.split(":"), 5).close() is None)
        wait_until("the others connect to it there", lambda: re.search(r'"updated member"(.*\n)+.*"stream-reader-type"', read(network.machines["m3"].log)), PATIENCE)
        check("everything is there", "meanwhile" in network.run(None, "etcdppctl get written"))


def migrating(settings):
    page = sections("cluster-migration.md")
    with Network("migration") as network:
        network.found("etcd", settings)
        for name in ("m1", "m2", "m3"):
            network.machines[name].start("etcd", wait=False)
        check_equal("commands before a migration", network.play(page["Before you begin"]), 3)
        check_equal("commands to hold the version", network.play(page["Holding the version"]), 1)
        network.run(None, "etcdppctl put kept yes")
        for heading, count in (("Migrating each member", 5), ("Rolling back to etcd", 5), ("Migrating by replacing members", 8)):
            for name in ("m1", "m2", "m3"):
                check_equal(f"{heading}: commands for {name}", network.play(page[heading], on=name), count)
            hashes = network.run(None, "etcdppctl endpoint hashkv").splitlines()
            check(f"{heading}: all members have the same keys", len(hashes) == 3 and len({line.split(", ", 1)[1] for line in hashes}) == 1, hashes)
            check(f"{heading}: the keys are kept", "yes" in network.run(None, "etcdppctl get kept"))
        check_equal("commands before a return to etcd 3.6", network.play(page["Downgrading the cluster version"]), 2)
        network.run(None, "etcdppctl downgrade cancel")


def losing_the_majority(settings):
    page, disaster = sections("../runbooks/quorum-loss.md"), sections("../runbooks/disaster-recovery.md")
    with Network("lost") as network:
        network.found("etcdppd", settings)
        m1, m2, m3 = network.start_all()
        network.run(None, "ETCDCTL_ENDPOINTS=10.0.0.1:2379 etcdppctl put kept yes")
        for machine in (m1, m2):
            machine.stop(kill=True)
        check_equal("commands to find the missing members", network.play(page["Check"]), 2)
        problems = json.loads(network.shell(None, "etcdppctl status -w json 2>/dev/null")[1])["problems"]
        check_equal("the runbook in JSON", problems[0]["runbook"], "docs/runbooks/quorum-loss.md")
        check_equal("commands to bring a member back", network.play(page["Restart the missing members"]), 1)
        network.run(None, "ETCDCTL_ENDPOINTS=10.0.0.3:2379 etcdppctl put kept longer")
        for machine in (m1, m2):
            machine.stop(kill=True)
        check_equal("commands to go on with one member", network.play(page["Force a new cluster from one survivor"]), 10)
        check("the setting is used once", "FORCE" not in read(m3.settings("etcdppd")))
        check("the survivor has all keys", "longer" in network.run(None, "etcdppctl get kept"))
        for machine in (m1, m2):
            shutil.rmtree(os.path.join(machine.root, "var/lib/etcd"))
            network.run(None, f"etcdppctl member add {machine.name} --peer-urls http://10.0.0.{machine.name[1]}:2380")
            machine.start("etcdppd")
        check_equal("the cluster has three members again", network.run(None, "etcdppctl member list").count("started"), 3)
        check_equal("commands to verify the cluster", network.play(page["Verify"]), 2)
        for machine in (m1, m2, m3):
            machine.stop()
        check_equal("commands to begin again from a directory", network.play(page["Rebuild from data directories"]), 2)
        check("there is a directory for each new member", all(os.path.isdir(os.path.join(m3.home, f"new/{name}.etcd")) for name in ("m1", "m2", "m3")))
        check_equal("commands to get the keys of a stopped member", network.play(disaster["Restore from a snapshot"]), 3)
        for name in ("m1", "m2", "m3"):
            check_equal(f"commands to restore {name}", network.play(disaster["Restore each member"], on=name), 3)
        check_equal("commands to start again", network.play(disaster["Start the members"] + disaster["Verify"]), 5)
        check("the keys are kept", "longer" in network.run(None, "ETCDCTL_ENDPOINTS=10.0.0.2:2379 etcdppctl get kept"))


def repairing_corruption(settings):
    page = sections("../runbooks/data-corruption.md")
    with Network("corruption") as network:
        network.found("etcdppd", settings)
        m1, m2, m3 = network.start_all()
        at_m3 = "ETCDCTL_ENDPOINTS=10.0.0.3:2379 etcdppctl --command-timeout 30s"
        network.run(None, f"{at_m3} put account account:{VALUE}")
        m3.stop()
        spoil(database(f"{m3.root}/var/lib/etcd"), "account")
        check_equal("commands to repair a database", network.play(page["Check"] + page["Repair corrupt files"] + page["Verify"]), 9)
        check("the value is repaired", VALUE in network.run(None, f"{at_m3} get account"))

        # m3 diverges: it is restored from a snapshot that has the same revision as the others', but another value.
        network.run(m3, f"{at_m3} snapshot save rescued.db")
        for machine in (m1, m2, m3):
            machine.stop()
            shutil.rmtree(f"{machine.root}/var/lib/etcd")
        network.start_all()
        network.run(m1, f"{at_m3} put account right && {at_m3} snapshot save rescued.db && scp rescued.db 10.0.0.2:")
        for machine in (m1, m2, m3):
            machine.stop()
            network.play(sections("../runbooks/disaster-recovery.md")["Restore each member"], on=machine.name)
        network.start_all()
        check_equal("commands to repair a diverged member", network.play(page["Repair a diverged member"] + page["Verify"]), 5)
        check("m3 has the value of the majority", "right" in network.run(None, f"{at_m3} get account"))

        network.run(None, """curl -sf 10.0.0.1:2379/v3/maintenance/alarm -d '{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": 1}'""")
        check_equal("commands to clear the alarm", network.play(page["Clear the CORRUPT alarm"]), 2)
        network.run(None, f"{at_m3} put writable again")


def rescuing_deleted_files(settings):
    page = sections("../runbooks/deleted-data-directory.md")
    with Network("deleted") as network:
        network.found("etcdppd", settings)
        network.run(network.start_all()[2], "rm -r /var/lib/etcd/member")
        check_equal("commands to rescue the data", network.play(page["Check"] + page["Save the data"] + page["Bring the member back"]), 4)
        network.diagnose(None, "etcdppctl status", ["...m3 does not answer, and does not run...", "..."])
        check_equal("commands to replace the member", network.play(sections("members.md")["Replacing a failed member"] + page["Verify"]), 6)


def tuning(settings):
    page = sections("../runbooks/slow-disks-and-tuning.md")
    with Network("tuning") as network:
        network.found("etcdppd", settings)
        m1 = network.start_all()[0]
        check_equal("commands to find a slow disk", network.play(page["Check"]), 3)
        network.run(m1, "mkdir /var/lib/etcd/ssd")
        check_equal("commands to move the WAL", network.play(page["Move the WAL to a dedicated disk"] + page["Verify"]), 6)
        left = network.run(m1, "ls /var/lib/etcd/member")
        check("the member uses the moved WAL, and needed no repair", "wal" not in left and "damaged" not in left, left)
        check_equal("commands to raise the timeouts", network.play(page["Raise the Raft timeouts"] + page["Verify"]), 3)


def turning_tls_on(settings):
    page, names = sections("security.md") | sections("../runbooks/certificate-rotation.md"), ("m1", "m2", "m3")
    with Network("tls") as network:
        def on_each(heading, count):
            for name in names:
                check_equal(f"{heading}: commands for {name}", network.play(page[heading], on=name), count)

        def refused(what, command, cause):
            code, printed = network.shell(None, command)
            check(f"{what} is refused with its cause", code != 0 and cause in printed, printed)

        network.found("etcdppd", settings)
        for name in names:
            network.machines[name].start("etcdppd", wait=False)
        network.run(None, "ETCDCTL_ENDPOINTS=10.0.0.1:2379 etcdppctl --command-timeout 30s put kept yes")
        network.environment["ETCDCTL_COMMAND_TIMEOUT"] = "60s"  # on a busy machine, an election may follow a restart
        check_equal("commands to make the authority", network.play(page["Creating a CA"]), 2)
        on_each("Issuing member certificates", 3)
        network.run(None, "openssl verify -x509_strict -CAfile ca.pem member.pem operator.pem")  # as Python 3.13 does
        on_each("Enabling TLS", 5)
        check_equal("commands to move the clients", network.play(page["Switching the clients to TLS"]), 5)
        on_each("Disabling plaintext connections", 4)
        check("no plain URL is left", "http:" not in network.run(None, "etcdppctl member list"))
        refused("a client without TLS", 'env -i "$(command -v etcdppctl)" --endpoints 10.0.0.1:2379 --command-timeout 60s get kept', "the member speaks TLS")

        on_each("Check", 2)
        network.run(None, "cp operator.pem old-operator.pem")
        processes = [network.machines[name].process for name in names]
        check_equal("commands to make a new authority", network.play(page["Rotate the CA"]), 4)
        on_each("Trust both CAs", 2)
        on_each("Renew a member certificate", 3)
        check_equal("commands to renew a client", network.play(page["Renew a client certificate"]), 1)
        network.run(None, "openssl verify -x509_strict -CAfile ca.pem member.pem operator.pem")
        on_each("Remove the old CA", 2)
        check_equal("commands to verify the rotation", network.play(page["Verify"]), 2)
        check("no member was restarted", all(process.poll() is None for process in processes))
        refused("the old client", "ETCDCTL_CERT=old-operator.pem ETCDCTL_KEY=old-operator.pem etcdppctl get kept", "--cert")
        refused("the old authority", "ETCDCTL_CACERT=old-ca.pem etcdppctl get kept", "unknown authority")
        network.machines["m1"].systemctl("restart", "etcdppd")
        check("the keys are kept", "yes" in network.run(None, "ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 etcdppctl get kept"))

        network.environment["ETCDCTL_DIAL_TIMEOUT"] = "60s"  # a busy machine leaves little time for bcrypt
        check_equal("commands to turn authentication on", network.play(page["Users and roles"]), 9)
        refused("a client without a user", "etcdppctl get kept", "user name is empty")
        refused("a foreign key", 'etcdppctl --user "shop:$(cat shop.password)" get kept', "permission denied")
        network.run(None, "mv root.password lost.password")
        check_equal("commands to replace a lost password", network.play(page["Resetting the root password"]), 2)
        network.run(network.machines["m1"], "scp root.password desk:")
        network.run(None, 'etcdppctl --user "root:$(cat root.password)" user list')
        refused("the lost password", 'etcdppctl --user "root:$(cat lost.password)" get kept', "authentication failed")


def main():
    settings = re.search(r"^```sh\n# /etc/default/etcdppd on m1\n(.*?)^```", read(os.path.join(PAGES, "cluster.md")), re.M | re.S)[1]
    tests = [running_and_replacing, losing_the_majority, repairing_corruption, rescuing_deleted_files, tuning, turning_tls_on]
    if etcd_tools():
        tests.append(migrating)
    else:
        print("SKIPPED: cluster-migration.md, because etcd cannot be built without Go")
    for test in tests:
        if len(sys.argv) > 3 and sys.argv[3] != test.__name__:
            continue
        try:
            test(settings)
        except BrokenPage as command:
            print(f"{test.__name__} ends at: {command}")
    end()


main()
