"""The Debian package under systemd, with the commands of the manual."""

import json

import manual
from member import check, check_equal
from processes import say

# The reader agrees to apt's questions, and leaves the settings as they are.
READER = 'apt-get() { DEBIAN_FRONTEND=noninteractive command apt-get -y "$@"; }; editor() { test -f "$1"; }'


def installation():
    return manual.blocks("install.md", "The Debian package")[0]


def install(guest):
    say("Installing the package, and starting the service.")
    guest.run(f"{READER}; cd /supplies; {installation()}")


def install_without_start(guest):
    return guest.run(f"{READER}; cd /supplies; {installation().splitlines()[0]}")


def keys(guest, client="etcdppctl"):
    """With their revisions and leases."""
    return json.loads(guest.run(f"{client} get '' --prefix -w json"))["kvs"]


def unit_property(guest, unit, name):
    return guest.run(f"systemctl show -P {name} {unit}").strip()


def service(guest):
    install(guest)
    guest.run("etcdppctl put saved yes")
    saved = keys(guest)

    say("Setting the clock to the next morning, so that the timer makes a backup.")
    # After a jump of the clock, systemd would wait for the random delay too.
    guest.run("mkdir /run/systemd/system/etcdpp-backup.timer.d")
    guest.write("/run/systemd/system/etcdpp-backup.timer.d/at-once.conf", "[Timer]\nRandomizedDelaySec=0\n")
    manual.play(guest, "backup.md", "Nightly snapshots", only="systemctl")
    guest.run("rm /var/backups/etcd/etcd-*.db; date --set 'tomorrow 04:00'")
    guest.await_success("cp /var/backups/etcd/etcd-*.db backup.db")
    guest.await_success("test $(systemctl show -P ActiveState etcdpp-backup) != activating")
    check_equal("the result of the nightly backup", unit_property(guest, "etcdpp-backup", "Result"), "success")

    say("Restoring that backup.")
    guest.run("etcdppctl put saved no")
    manual.play(guest, "backup.md", "Checking a snapshot")
    manual.play(guest, "../runbooks/disaster-recovery.md", "Restore a single member")
    check_equal("the restored keys", keys(guest), saved)

    say("Purging the package.")
    guest.run(f"{READER}; apt-get purge etcdpp")
    check_equal("the processes of the user etcd", guest.attempt("pgrep -u etcd"), (1, ""))
    check_equal("the files that are left", guest.run("find /etc /usr -name '*etcdpp*'"), "")
    guest.run("ls /var/backups/etcd/etcd-*.db")
    install(guest)
    check_equal("the keys after a purge and a new installation", keys(guest), saved)


def takeover(guest):
    say("Installing Debian's etcd, with a key, a lease and a user.")
    guest.run(f"""{READER}; apt-get install /opt/etcd-*.deb
        etcdctl put leased yes --lease "$(etcdctl lease grant 36000 | cut -d' ' -f2)"
        etcdctl user add root:secret; etcdctl user grant-role root root; etcdctl auth enable""")
    as_root = f"{READER}; export ETCDCTL_USER=root:secret ETCDCTL_DIAL_TIMEOUT=1m"
    before, process = keys(guest, f"{as_root}; etcdctl"), unit_property(guest, "etcd", "MainPID")
    install_without_start(guest)
    check_equal("the installation leaves etcd running", unit_property(guest, "etcd", "MainPID"), process)

    def follow(heading, server):
        say(f"Following '{heading}'.")
        manual.play(guest, "takeover.md", heading, as_root)
        check_equal(f"{heading}: the server", guest.run("ps -u etcd -o comm=").split(), [server])
        check_equal(f"{heading}: the keys", keys(guest, f"{as_root}; etcdctl"), before)
        check(f"{heading}: a user is needed", "user name is empty" in guest.attempt("etcdctl get leased")[1])

    follow("From Debian 12's etcd", "etcdppd")
    follow("Back to Debian's etcd", "etcd")
    follow("From Debian 12's etcd", "etcdppd")
    guest.run("sync")
    guest.cut_power()
    guest.start()
    guest.await_success("systemctl is-active etcdppd")
    follow("Removing Debian's etcd", "etcdppd")


def upgrade(guest):
    say("Installing the package of the earlier release.")
    guest.run(f"""{READER}; apt-get install /supplies/released.deb
        echo ETCD_NAME=m1 >> /etc/default/etcdppd
        systemctl enable --now etcdppd etcdpp-backup.timer
        etcdppctl put old yes""")
    before, process = keys(guest), unit_property(guest, "etcdppd", "MainPID")
    members = guest.run("etcdppctl member list")

    say("Upgrading it.")
    printed = install_without_start(guest)
    check("apt sees an upgrade", "1 upgraded" in printed, printed)
    check_equal("the upgrade leaves the member running", unit_property(guest, "etcdppd", "MainPID"), process)
    guest.run("systemctl restart etcdppd")
    guest.run(f"test /proc/{unit_property(guest, 'etcdppd', 'MainPID')}/exe -ef /usr/bin/etcdppd")
    check_equal("the keys after the upgrade", keys(guest), before)
    check_equal("the member keeps its id and its name", guest.run("etcdppctl member list"), members)
    for unit in ("etcdppd", "etcdpp-backup.timer"):
        guest.run(f"systemctl is-enabled {unit}; systemctl is-active {unit}")
    guest.run("etcdppctl put new yes; systemctl start etcdpp-backup")
