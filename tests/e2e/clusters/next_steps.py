#!/usr/bin/env python3
"""A member that cannot start or take part names the cause, and the step that it names works. The log follows a renamed
file, and a client of the v2 API learns what to use.

usage: next_steps.py <etcdppctl> <etcdppd>
"""

import json
import os
import re
import shutil
import socket
import subprocess
import sys

from member import ENV, check, check_equal, end, free_port, get, read, wait_until
from members import Members

CTL, SERVER = sys.argv[1:3]


def refusal(what, member, *words):
    """Returns the reason with which the member has ended."""
    check(f"{what}: it does not serve", not member.await_ready(), member.log())
    member.end(kill=True)
    said = next((json.loads(line)["error"] for line in member.log().splitlines() if '"level":"fatal"' in line), "")
    check(f"{what}: it names {words}", all(word in said for word in words), member.log())
    return said


def paste(reason, program):
    command = re.search(rf"`({program} .*?)`", reason)[1]
    path = os.path.dirname(CTL) + os.pathsep + ENV["PATH"]
    return subprocess.run(["sh", "-c", command], env=ENV | {"PATH": path}, capture_output=True, timeout=120).returncode


def rolled_back_and_replaced():
    with Members(CTL, SERVER, start=False) as cluster:

        def run(*names, puts):
            members = [cluster.start(name) for name in names]
            cluster.await_serving(*names)
            for n in range(puts):
                wait_until("a put", lambda n=n: "header" in members[0].call("/v3/kv/put", {"key": f"key{n}"}))
            return members

        def stop(members):
            for member in members:
                check_equal("a member has all puts", member.ctl("--command-timeout=60s", "get", "a")[0], 0)
            for member in members:
                member.end(kill=True)

        stop(run("m1", "m2", "m3", puts=1))
        for name in ("m1", "m2"):
            shutil.copytree(cluster.directory(name), cluster.directory(name + ".copy"))
        stop(run("m1", "m2", "m3", puts=5))
        lost_term = max(int(term) for term in re.findall(r"at term (\d+)", cluster.all["m3"].log()))
        for name in ("m1", "m2"):
            shutil.rmtree(cluster.directory(name))
            os.rename(cluster.directory(name + ".copy"), cluster.directory(name))
        # In a later term than any of the lost ones, m3 cannot win an election, and the two logs differ in a term.
        while True:
            members = run("m1", "m2", puts=0)
            if int(members[0].call("/v3/maintenance/status", {})["raftTerm"]) > lost_term:
                break
            stop(members)
        for _ in range(9):
            wait_until("a put of the new history", lambda: "header" in members[0].call("/v3/kv/put", {"key": "bmV3"}))

        said = refusal("another history", cluster.start("m3"), "older copies", "keep it")
        os.rename(cluster.directory("m3"), cluster.directory("m3.kept"))
        wait_until("the printed command replaces it", lambda: paste(said, "etcdppctl") == 0, 120)
        wait_until("both know", lambda: all("unstarted" in one.ctl("member", "list")[1] for one in members))
        refusal("a new cluster's settings", cluster.start("m3"), "--initial-cluster-state=existing")
        third = cluster.start("m3", {"--initial-cluster-state": "existing"})
        check("with that setting, it joins", third.await_ready(), third.log())


def ports_and_places():
    with Members(CTL, SERVER, count=1, start=False) as cluster, socket.create_server(("127.0.0.1", 0)) as holder:
        port = holder.getsockname()[1]
        for flag in ("--listen-client-urls", "--listen-peer-urls", "--listen-metrics-urls"):
            refusal("a port in use", cluster.start("m1", {flag: f"http://127.0.0.1:{port}"}), flag, f"sport = :{port}")
        url = f"https://127.0.0.1:{free_port()}"
        refusal(
            "no certificate", cluster.start("m1", {"--listen-metrics-urls": url}), f"{url} of --listen-metrics-urls"
        )
        refusal(
            "no cluster", cluster.start("m1", {"--initial-cluster-state": "existing"}), "--initial-cluster-state=new"
        )

        member = cluster.start("m1", {"--name": "typo"})
        refusal("a name that is not listed", member, f"this one is typo={cluster.peer_url('m1')}")
        files = {"--listen-metrics-urls": url, "--cert-file": cluster.folder, "--key-file": cluster.folder}
        refusal("no PEM file", cluster.start("m1", files), "--cert-file", "correct the flag")
        with open(f"{cluster.folder}/settings.yml", "w") as settings:
            settings.write(f"election-timeout: 1\ndata-dir: {cluster.directory('m1')}\n")
        member = cluster.start("m1", {"--config-file": settings.name, "--election-timeout": "2000"})
        hidden = '"setting":"--election-timeout"'
        check("a refusal names what the file hides", not member.await_ready() and hidden in member.log(), member.log())

        audit = {"--audit-log": f"{cluster.folder}/no such/audit.log"}
        paste(refusal("a missing directory", cluster.start("m1", audit), "--audit-log"), "install")
        check("it starts after the printed command", cluster.start("m1", audit).await_ready())


def read_only_places():
    if subprocess.run(["unshare", "-rm", "true"], capture_output=True).returncode != 0:
        return print("SKIPPED: read-only directories, because `unshare -rm` is not allowed")
    with Members(CTL, SERVER, count=1, start=False) as cluster:
        sealed, program = f"{cluster.folder}/sealed", f"{cluster.folder}/in-sandbox"
        os.mkdir(sealed)
        with open(program, "w") as script:
            mount = f"mount -t tmpfs -o ro none {sealed}"
            script.write(f"""#!/bin/sh\nexec unshare -rm sh -c '{mount} && exec "$0" "$@"' {SERVER} "$@"\n""")
        os.chmod(program, 0o700)
        for flag, path, directory in (
            ("--data-dir", sealed, sealed),
            ("--data-dir", f"{sealed}/a/b", f"{sealed}/a/b"),
            ("--wal-dir", f"{sealed}/wal", f"{sealed}/wal"),
            ("--audit-log", f"{sealed}/audit", sealed),
        ):
            refusal(
                f"{flag} {path}",
                cluster.start("m1", {flag: path}, server=program),
                flag,
                f"`ReadWritePaths={directory}`",
            )
        member = cluster.start("m1", {"--log-outputs": f"{sealed}/log"}, server=program)
        check("--log-outputs", not member.await_ready() and f"`ReadWritePaths={sealed}`" in member.log(), member.log())


def renamed_log_and_v2():
    for rotation in ("false", "true"):
        with Members(CTL, SERVER, count=1, start=False) as cluster:
            path = f"{cluster.folder}/server.log"
            flags = {"--log-outputs": f"stderr,{path}", "--enable-log-rotation": rotation}
            member = cluster.start("m1", flags)
            cluster.await_serving("m1")
            os.rename(path, path + ".1")
            status, text = get(member.port, None, "/v2/machines")
            check("a client of v2 learns what to use", status == 404 and "etcd3" in text, text)
            check("the new file has the next line", "v2 API" in read(path) and "v2 API" not in read(path + ".1"))


rolled_back_and_replaced()
ports_and_places()
read_only_places()
renamed_log_and_v2()
end()
