"""The steps of the disaster recovery runbook, for the members of a Members cluster."""

import re
import shutil

from restoring import CTL, printed, succeeds


def destroy(members, *names):
    members.stop(*names, kill=True)
    for name in names:
        shutil.rmtree(members.directory(name))


def restore_first(members, *arguments, ctl=CTL):
    """Restores m1 with its old flags and token. Returns the commands that this prints for the other members."""
    command = (ctl, "restore", *arguments, *members.identity("m1"))
    others = printed(succeeds("m1 is restored", *command), "etcdppctl")
    return {re.search(r"--name (\w+)", other)[1]: other for other in others}


def paste(command):
    return succeeds("the printed command runs", "sh", "-c", command)


def header(member):
    """The cluster ID, member ID, revision and Raft term that clients see. It needs no quorum."""
    return {name: int(value) for name, value in member.call("/v3/maintenance/status", {})["header"].items()}
