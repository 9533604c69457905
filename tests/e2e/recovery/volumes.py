#!/usr/bin/env python3
"""The commands that write directories, on mount points, behind links, and below parents that cannot be used.

usage: volumes.py <etcdppctl> <etcdppd>          (mvccdump is expected beside etcdppd)

The test mounts its volumes in a namespace of its own.
"""

import os
import subprocess
import sys

from member import check, check_equal, skip

if sys.argv[3:] != ["--inside"]:
    if subprocess.run(
        "unshare -rm sh -c 'mount -t tmpfs none /tmp && unshare -U true'", shell=True, check=False
    ).returncode:
        skip("this user may not mount a file system in a namespace")
    os.execvp("unshare", ["unshare", "-rm", sys.executable, *sys.argv, "--inside"])

from restoring import CTL, at, keys_in, run, run_parts, save_member, serves_keys, start, succeeds

# Without root's capabilities, the permissions of directories count.
UNPRIVILEGED = ("unshare", "-U")
RESTORES = {
    "snapshot restore": ("snapshot", "restore", at("old.db")),
    "restore": ("restore", at("old"), "--to-revision", "3"),
}
mounted = []


def volume(path):
    os.makedirs(path, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "none", path], check=True)
    mounted.append(path)
    os.mkdir(f"{path}/lost+found", 0)
    return path


def container(*volumes):
    """A root that cannot be written, with these volumes."""
    while mounted:
        subprocess.run(["umount", mounted.pop()], check=True)
    root = volume(at("root"))
    for name in volumes:
        volume(f"{root}/{name}")
    subprocess.run(["mount", "-o", "remount,ro,bind", root], check=True)
    return root


def no_working_files(what, root):
    left = [name for _, folders, names in os.walk(root) for name in folders + names if name.endswith(("ing", ".lock"))]
    check_equal(f"{what}: no working files are left", left, [])


def restores():
    save_member("old")
    layouts = {
        "a volume": (["data"], "data", None),
        "the log within the volume": (["data"], "data", "data/logs/wal"),
        "a volume for the log": (["data", "log"], "data", "log"),
        "the log below a second volume": (["data", "log"], "data/m1", "log/m1"),
        "a volume for the log within the other one": (["data", "data/wal"], "data", "data/wal"),
        "a volume at the usual place of the log": (["data", "data/member/wal"], "data", None),
        "a volume for member": (["data", "data/member"], "data", None),
    }
    for layout, (volumes, data, log) in layouts.items():
        for name, command in RESTORES.items():
            what, root = f"{name}, {layout}", container(*volumes)
            arguments = (*UNPRIVILEGED, CTL, *command, "--data-dir", data, *(("--wal-dir", log) if log else ()))
            if log is None and len(volumes) == 1:
                check("a dry run does not warn", "Warning" not in succeeds(what, *arguments, "--dry-run", cwd=root))
            succeeds(what, *arguments, cwd=root)
            no_working_files(what, root)
        serves_keys(layout, f"{root}/{data}", "ab", {"--wal-dir": f"{root}/{log}"} if log else {})
        check(f"{layout}: a second restore is refused", "nothing is overwritten" in run(*arguments, cwd=root)[1])


def links():
    root = container("disk")
    os.makedirs(f"{root}/disk/deep/empty")
    for link, target in {"to-empty": "deep/empty", "to-absent": "absent", "to-unmounted": "no/disk"}.items():
        os.symlink(f"{root}/disk/{target}", at(link))
    restore = (CTL, *RESTORES["restore"], "--data-dir")
    succeeds("a log that is inside by another name", *restore, "to-empty", "--wal-dir", f"{root}/disk/deep/empty/log")
    serves_keys("a link", at("to-empty"), "ab", {"--wal-dir": at("to-empty/log")})
    succeeds("dots behind a link", *restore, "to-empty/../beside")
    check_equal("they mean what they mean to the member", keys_in(f"{root}/disk/deep/beside"), ["a", "b"])
    succeeds("a link whose directory was moved away", *restore, "to-absent/")
    check_equal("the data are on its disk", keys_in(f"{root}/disk/absent"), ["a", "b"])
    check("a link to a disk that is not there", "leads nowhere" in run(*restore, "to-unmounted")[1])
    for log in ("same", "same/member", "same/member/snap", "."):
        code, text = run(*restore, "same", "--wal-dir", log)
        check(f"the log cannot be in {log}", code == 1 and "--wal-dir" in text and not os.path.exists(at("same")), text)


def first_starts():
    """A new member puts its log where links lead, and into mount points. It replaces neither."""
    # The volumes, the links with their targets, --wal-dir, and where the log must be.
    layouts = {
        "--wal-dir is a mount point": (["data", "log"], {}, "log", "log"),
        "member/wal is a mount point": (["data", "data/member/wal"], {}, None, "data/member/wal"),
        "--wal-dir is a link": (["data", "log"], {"data/link": "log"}, "data/link", "log"),
        "the same with a slash": (["data", "log"], {"data/link": "log"}, "data/link/", "log"),
        "--wal-dir is below a link": (["data", "log"], {"data/link": "log"}, "data/link/a/b", "log/a/b"),
        "member/wal is a link": (["data", "log"], {"data/member/wal": "log"}, None, "log"),
        "member is a link": (["data", "log"], {"data/member": "log"}, None, "log/wal"),
    }
    for layout, (volumes, targets, log, place) in layouts.items():
        root = container(*volumes)
        for link, target in targets.items():
            os.makedirs(os.path.dirname(f"{root}/{link}"), exist_ok=True)
            os.symlink(f"{root}/{target}", f"{root}/{link}")
        data = at(f"link for {layout}".replace("/", " "))
        os.symlink(f"{root}/data", data)
        flags = {"--wal-dir": f"{root}/{log}"} if log else {}
        member = start(data, flags).must_be_ready()
        member.ctl("put", "a", "value")
        member.end(kill=True)
        serves_keys(layout, data, "a", flags)
        check(f"{layout}: the log is there", any(name.endswith(".wal") for name in os.listdir(f"{root}/{place}")))
        check(f"{layout}: the links stay", all(map(os.path.islink, [data, *(f"{root}/{link}" for link in targets)])))
    os.symlink(f"{root}/no/disk", at("nowhere"))
    member = start(at("without-disk"), {"--wal-dir": at("nowhere")})
    check("a link to a disk that is not there", not member.ready and "leads nowhere" in member.log(), member.log())


def recover():
    root = container("output")
    succeeds("recover into a volume", *UNPRIVILEGED, CTL, "recover", at("old"), "--output", "output", cwd=root)
    check_equal("it has the member", sorted(os.listdir(f"{root}/output")), ["default.etcd", "lost+found"])
    for command in (("recover", at("old")), *RESTORES.values()):
        text = succeeds(f"a dry run of {command[0]} in a read-only directory", CTL, *command, "--dry-run", cwd=root)
        check("it says that the real run would fail", "without --dry-run this would fail" in text, text)
        code, text = run(CTL, *command, cwd=root)
        check("it does", code == 1 and "Read-only file system" in text, text)


def unlistable_parent():
    box = f"{container('disk')}/disk/box"
    os.mkdir(box, 0o300)
    for name, command in RESTORES.items():
        succeeds(name, *UNPRIVILEGED, CTL, *command, "--data-dir", f"{box}/{name}", "--wal-dir", f"{box}/{name}.log")
    succeeds("recover", *UNPRIVILEGED, CTL, "recover", at("old"), "--output", f"{box}/recovered")
    member = start(at("old")).must_be_ready()
    save = ("--endpoints", f"127.0.0.1:{member.port}", "snapshot", "save", f"{box}/saved.db")
    succeeds("snapshot save", *UNPRIVILEGED, CTL, *save)
    member.end()


def migrate_and_defrag():
    root = container("data", "data/member/etcdpp", "log", "disk")
    log = ("--wal-dir", f"{root}/log/wal")
    member = start(f"{root}/data", dict([log])).must_be_ready()
    member.ctl("put", "a", "value")
    member.end()
    succeeds("defrag in a volume", *UNPRIVILEGED, CTL, "defrag", "--data-dir", "data", cwd=root)
    succeeds("to etcd from a mount point", *UNPRIVILEGED, CTL, "migrate", "--to-etcd", "data", *log, cwd=root)
    database = f"{root}/data/member/snap/db"
    subprocess.run(["mv", database, f"{root}/disk/db"], check=True)
    os.symlink(f"{root}/disk/db", database)
    succeeds("another version", CTL, "migrate", "--data-dir", "data", "--target-version", "3.6", *log, cwd=root)
    succeeds("defrag behind a link", CTL, "defrag", "--data-dir", "data", cwd=root)
    check("the database stays on its disk", os.path.islink(database))
    succeeds("from etcd", *UNPRIVILEGED, CTL, "migrate", "--from-etcd", "data", *log, cwd=root)
    serves_keys("after all that", f"{root}/data", "a", dict([log]))
    while mounted:
        subprocess.run(["umount", mounted.pop()], check=True)


run_parts(restores, links, first_starts, recover, unlistable_parent, migrate_and_defrag)
