#!/usr/bin/env python3
"""Makes the packages of the build that has the given programs, and uses them as on other machines.

By default it checks the refusal of outdated libraries and what the packages say about themselves, and tries the tarball
in two roots that have nothing else. --validate adds lintian and the validator of SPDX, from PyPI.

--all needs root, debootstrap and some minutes. It adds a Debian with another glibc, the Debian package, the image, and
`cmake --install` from a clone of the last commit.
"""

import argparse
import contextlib
import glob
import json
import os
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import urllib.request
from pathlib import Path

import package_metadata
from certificates import LOOPBACK, Authority
from installed import ROOT, in_root, run, session, session_on_this_machine, tls_flags
from member import check, check_equal, end, read, skip

PROGRAMS = ("etcdppd", "etcdppctl", "waldump", "mvccdump")
OTHER_DEBIAN = ["--variant=minbase", "--include=systemd,libnss-myhostname,libnss-systemd,openssl", "trixie"]
# With this file, OpenSSL loads a module, and does not start if that fails.
OPENSSL_CNF = """config_diagnostics = 1
openssl_conf = start
[start]
providers = modules
[modules]
legacy = legacy
[legacy]
activate = 1
"""


def write(root, name, text):
    path = Path(root + name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    path.write_text(text)


def package(work, pattern):
    (found,) = glob.glob(f"{work}/packages/{pattern}")
    return found


def unpack_tarball(work, root):
    os.makedirs(f"{root}/opt", exist_ok=True)
    run("tar", "-xf", package(work, "*.tar.gz"), "--strip-components=1", "-C", f"{root}/opt")


def apt_that_offers(work: str, suites: dict[str, str]) -> dict[str, str]:
    """The variables for an apt whose only source is a folder, with one version of OpenSSL in each suite."""
    apt, architecture = f"{work}/apt", run("dpkg", "--print-architecture").strip()
    for suite, version in suites.items():
        entry = f"Package: libssl-dev\nVersion: {version}\nArchitecture: {architecture}\nFilename: none\nSize: 1\n"
        write(apt, f"/dists/{suite}/main/binary-{architecture}/Packages", entry)
    write(apt, "/sources.list", "".join(f"deb [trusted=yes] file:{apt} {suite} main\n" for suite in suites))
    write(apt, "/settings", f'Dir::Etc "{apt}";\nAPT::Sandbox::User "root";\n')
    return os.environ | {"APT_CONFIG": f"{apt}/settings"}


def make_packages(work: str, build: str) -> None:
    command = [f"{ROOT}/scripts/package", "--build", build, "--output", f"{work}/packages", "--rebuild=2"]
    present = run("dpkg-query", "--show", "--showformat=${Version}", "libssl-dev")
    for suites, words in (
        ({"bookworm-security": f"{present}+1"}, "apt-get install libssl-dev\n"),
        ({"bookworm": present}, "no list of security updates"),
    ):
        done = subprocess.run(command, env=apt_that_offers(work, suites), capture_output=True, text=True)
        check(f"the refusal says {words!r}", done.returncode == 1 and words in done.stderr, done.stdout + done.stderr)
        check("and leaves no package", not glob.glob(f"{work}/packages/*"))
    # Other updates are no reason to refuse.
    print(run(*command, env=apt_that_offers(work, {"bookworm": f"{present}+1", "bookworm-security": present})), end="")
    check_equal("the checksums", run("sha256sum", "--check", "SHA256SUMS", cwd=f"{work}/packages").count(": OK"), 3)


def metadata(work: str, validate: bool) -> None:
    unpack_tarball(work, f"{work}/tarball")
    tree, deb = Path(work, "tarball/opt"), Path(package(work, "*.deb"))
    versions = run(tree / "etcdppd", "version")
    package_metadata.check_bill(tree, versions)
    (release,) = re.findall(r"Git SHA: etcdpp-(.*)", versions)
    check_equal("the version for apt", run("dpkg-deb", "--field", deb, "Version"), f"{release}+b2\n")
    run("dpkg-deb", "--extract", deb, f"{work}/deb")
    package_metadata.check_confinement(Path(work, "deb/usr/lib/systemd/system"))
    name = package_metadata.check_image(Path(package(work, "*.oci.tar")), run("dpkg", "--print-architecture").split())
    check("the name of the image", re.fullmatch(r"localhost/etcdpp/etcd:3\.7\.\d+-etcdpp\.\d+\.2", name), name)
    bills = sorted(Path(work).rglob(package_metadata.BILL))
    check_equal("each package has a bill of materials", len(bills), 3)
    if validate:
        package_metadata.validate_bills(Path(work), bills)
        package_metadata.lintian(deb)


def in_empty_root(work):
    root = f"{work}/empty"
    unpack_tarball(work, root)
    place = in_root(root, "/opt")
    place.says("etcd Version: 3.7", "etcd", "--version")
    place.says("etcdctl version: 3.7", "etcdctl", "version")
    place.says("etcdutl version: 3.7", "etcdutl", "version")

    def save(_):
        place.says("Snapshot saved", "etcdctl", "snapshot", "save", "saved.db")

    session(place, ["etcd"], "default.etcd", "etcdctl", save)
    place.says("", "etcdutl", "snapshot", "restore", "saved.db", "--data-dir=restored.etcd")
    place.says("hello again", "mvccdump", "get", "restored.etcd", "greeting")

    listed = read(f"{root}/opt/licenses/README")
    for name in ("libc6-dev", "libssl-dev", "liblmdb-dev", "libjemalloc-dev", "libc-ares-dev", "nlohmann-json3-dev"):
        check(f"the license of {name}", name in listed and os.path.getsize(f"{root}/opt/licenses/{name}/copyright"))
    check("no license of what only tests use", "doctest" not in listed, listed)
    for program, words in zip(PROGRAMS, ("data-dir", "lease grant", "frames", "history"), strict=True):
        check(f"the man page of {program}", words in read(f"{root}/opt/man/man1/{program}.1").replace("\\-", "-"))
    for name in ("bash/etcdppctl", "zsh/_waldump", "fish/mvccdump.fish"):
        check(f"the completion {name}", os.path.getsize(f"{root}/opt/completions/{name}"))
    for name in ("LICENSE", "docs", "dist"):
        check_equal(f"the copy of {name}", run("diff", "-r", f"{ROOT}/{name}", f"{root}/opt/{name}"), "")
    check("the backup script is a program", os.access(f"{root}/opt/dist/backup/etcdpp-backup", os.X_OK))


def answer_names():
    """A name server for this network namespace. It knows only first.cluster.test."""
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))

    def answer():
        while True:
            query, client = server.recvfrom(4096)
            question = query[12 : query.index(0, 12) + 5]
            known = question.lower().startswith(b"\5first\7cluster\4test\0")
            rows = [b"\xc0\x0c" + struct.pack(">HHIH4B", 1, 1, 60, 4, 127, 0, 0, 1)] * (known and question[-3] == 1)
            head = struct.pack(">5H", 0x8180 if known else 0x8183, 1, len(rows), 0, 0)
            server.sendto(query[:2] + head + question + b"".join(rows), client)

    threading.Thread(target=answer, daemon=True).start()


def with_tls_and_names(work, root, sources):
    """Two members. One name is in DNS, below a search domain, and the other in /etc/hosts."""
    unpack_tarball(work, root)
    write(root, "/etc/nsswitch.conf", f"hosts: {sources}\npasswd: systemd files\n")
    write(root, "/etc/hosts", "127.0.0.1 localhost second\n")
    write(root, "/etc/resolv.conf", "nameserver 127.0.0.1\nsearch cluster.test\n")
    write(root, "/usr/lib/ssl/openssl.cnf", OPENSSL_CNF)
    os.mkdir(f"{root}/pki")
    authority = Authority(f"{root}/pki", "ca")
    authority.issue("member", hosts=("first", "second"))
    authority.issue("client")
    # The client gets no --cacert, so it has to find the authorities of the system.
    write(root, "/etc/ssl/certs/ca-certificates.crt", read(authority.cert))
    identity = {"ETCDCTL_CERT": "/pki/client.pem", "ETCDCTL_KEY": "/pki/client-key.pem"}
    place = in_root(root, "/opt", ETCDCTL_ENDPOINTS="https://first:2379", **identity)

    def member(name, port):
        return [
            *("etcd", f"--name={name}", "--initial-cluster=first=https://first:2380,second=https://second:2390"),
            *(f"--listen-client-urls=https://127.0.0.1:{port}", f"--advertise-client-urls=https://{name}:{port}"),
            f"--listen-peer-urls=https://127.0.0.1:{port + 1}",
            f"--initial-advertise-peer-urls=https://{name}:{port + 1}",
            *tls_flags("/pki/member", "/pki/member", "/pki/ca.pem"),
        ]

    def look_inside(process):
        place.says("https://second:2389 is healthy", "etcdctl", "endpoint", "health", "--cluster")
        maps = read(f"/proc/{process.pid}/maps")
        check("the server has loaded no library", "etcdppd" in maps and ".so" not in maps, maps)

    with place.serving(*member("second", 2389), wait=False):
        session(place, member("first", 2379), "first.etcd", "etcdctl", look_inside)


def in_other_debian(work):
    root = f"{work}/other"
    run("cp", "-a", f"{work}/debian/.", root)
    theirs = run("chroot", root, "getconf", "GNU_LIBC_VERSION").strip()
    check("that root has another glibc", theirs != os.confstr("CS_GNU_LIBC_VERSION"), theirs)
    check("and its modules", all(glob.glob(f"{root}/usr/lib/*/{m}") for m in ("libnss_myh*", "ossl-modules/legacy.so")))
    with_tls_and_names(work, root, "files myhostname dns")
    code, said = in_root(root, "/opt", user=4242).run("etcd", "--data-dir=first.etcd")
    check("the names of users are looked up", code == 1 and "belongs to root" in said, (code, said))


def debian_package(work):
    root = f"{work}/fresh"
    run("cp", "-a", f"{work}/debian/.", root)
    shutil.copy(package(work, "*.deb"), f"{root}/etcdpp.deb")
    run("chroot", root, "dpkg", "--install", "/etcdpp.deb")
    check_equal("its files", run("chroot", root, "dpkg", "--verify", "etcdpp"), "")
    units = ("etcdppd.service", "etcdpp-backup.service", "etcdpp-backup.timer")
    with_proc = ("unshare", "--pid", "--fork", f"--root={root}", "--mount-proc")
    run(*with_proc, "systemd-analyze", "verify", "--man=no", *units)
    check("it is not enabled", not glob.glob(f"{root}/etc/systemd/system/*/etcdpp*"))
    for program in PROGRAMS:
        check(f"the man page of {program}", os.path.exists(f"{root}/usr/share/man/man1/{program}.1.gz"))
    for program in PROGRAMS[1:]:
        run("chroot", root, "bash", "-ec", f". /usr/share/bash-completion/completions/{program}; complete -p {program}")
    in_root(root, "/usr/lib/etcdpp/bin").says("etcdutl version", "etcdutl", "version")

    # No systemd runs here, so the member is started as the unit says.
    unit = dict(re.findall(r"^(\w+)=(.*)$", read(f"{root}/usr/lib/systemd/system/etcdppd.service"), re.M))
    user, group = run("chroot", root, "getent", "passwd", unit["User"]).split(":")[2:4]
    name, data = unit["Environment"].split("=")
    session(in_root(root, "/usr/bin", user=user, group=group, **{name: data}), [unit["ExecStart"]], data)

    settings = unit["EnvironmentFile"].removeprefix("-")
    check("the settings are there", "#ETCD_NAME=" in read(root + settings))
    write(root, settings, "ETCD_NAME=mine\n")
    run("tar", "-cf", f"{work}/data.tar", "-C", root, data.lstrip("/"))
    for step in (("--install", "/etcdpp.deb"), ("--remove", "etcdpp"), ("--purge", "etcdpp")):
        run("chroot", root, "dpkg", *step)
        run("tar", "--compare", "--numeric-owner", "-f", f"{work}/data.tar", "-C", root)
        if step[0] != "--purge":
            check_equal(f"the settings after {step[0]}", read(root + settings), "ETCD_NAME=mine\n")
    check(
        "the programs and settings are gone", not any(os.path.exists(root + n) for n in (settings, unit["ExecStart"]))
    )
    check("the user stays", "\netcd:" in read(f"{root}/etc/passwd"))


def image(work):
    layout, bundle = f"{work}/layout", f"{work}/bundle"
    os.mkdir(layout)
    run("tar", "-xf", package(work, "*.oci.tar"), "-C", layout)
    tag = run("umoci", "ls", "--layout", layout).strip()
    check("the tag is a version of etcd", re.fullmatch(r"3\.7\.\d+-etcdpp\.\d+\.2", tag), tag)
    run("umoci", "unpack", "--image", f"{layout}:{tag}", bundle)
    root, process = f"{bundle}/rootfs", json.loads(read(f"{bundle}/config.json"))["process"]
    check_equal("its command", process["args"], ["/usr/local/bin/etcd"])
    check_equal("the context of the Containerfile", run("diff", "-r", root, package(work, "*-image/root")), "")

    # The volumes and the command line of kubeadm's static pod.
    pki, node = "/etc/kubernetes/pki/etcd", "127.0.0.2"
    os.makedirs(root + pki)
    authority = Authority(root + pki, "ca", key="RSA-2048")
    for name in ("server", "peer"):
        authority.issue(name, hosts=("node", node, *LOOPBACK), subject="/CN=node", key="RSA-2048")
    authority.issue("client", subject="/CN=kube-apiserver-etcd-client", usage="clientAuth", key="RSA-2048")
    run("chown", "-R", "60:60", root + pki, f"{root}/var/lib/etcd")
    command = f"""etcd --advertise-client-urls=https://{node}:2379 --data-dir=/var/lib/etcd
        --feature-gates=InitialCorruptCheck=true --initial-advertise-peer-urls=https://{node}:2380
        --initial-cluster=node=https://{node}:2380 --listen-client-urls=https://127.0.0.1:2379,https://{node}:2379
        --listen-metrics-urls=http://127.0.0.1:2381 --listen-peer-urls=https://{node}:2380 --name=node
        --snapshot-count=10000 --watch-progress-notify-interval=5s""".split()
    command += tls_flags(f"{pki}/server", f"{pki}/peer", f"{pki}/ca.pem")
    variables = dict(variable.split("=", 1) for variable in process["env"])
    variables |= {"ETCDCTL_ENDPOINTS": "https://127.0.0.1:2379", "ETCDCTL_CACERT": f"{pki}/ca.pem"}
    variables |= {"ETCDCTL_CERT": f"{pki}/client.pem", "ETCDCTL_KEY": f"{pki}/client-key.pem"}

    def probe(server):
        check_equal("its user", os.stat(f"/proc/{server.pid}").st_uid, 60)
        for path in ("livez", "readyz"):
            with urllib.request.urlopen(f"http://127.0.0.1:2381/{path}", timeout=60) as answer:
                check_equal(path, answer.status, 200)

    place = in_root(root, "", directory=process["cwd"], user=60, **variables)
    session(place, command, "/var/lib/etcd", "etcdctl", probe)


def sizes(work):
    etcd = os.path.join(os.environ.get("ETCD_TOOLS", ""), "etcd")
    if not os.path.isfile(etcd):
        print("SKIPPED: the size against etcd's: ETCD_TOOLS has no etcd")
        return
    run("strip", "-o", f"{work}/etcd", etcd)
    ours, theirs = os.path.getsize(f"{work}/empty/opt/etcdppd"), os.path.getsize(f"{work}/etcd")
    print(f"stripped: etcdppd {ours / 1e6:.1f} MB, etcd {theirs / 1e6:.1f} MB")
    check("the server is smaller than etcd", ours < theirs)


def install_from_clone(work):
    """While it is built, the clone covers the checkout. So nothing of the checkout is used, and ccache still helps."""
    run("git", "clone", "--quiet", f"file://{ROOT}", f"{work}/clone")
    cache = "-DCMAKE_CXX_COMPILER_LAUNCHER=ccache" if shutil.which("ccache") else ""
    script = f"""mount --bind "$1/clone" "$2"; cd "$2"; cmake --preset release {cache}
        cmake --build --preset release --parallel "$(nproc)" --target {" ".join(PROGRAMS)} etcdpp_compat
        cmake --install build/release --prefix "$1/installed" """
    run("unshare", "--mount", "sh", "-ec", script, "sh", work, ROOT)
    shutil.rmtree(f"{work}/clone")
    session_on_this_machine(f"{work}/installed/bin")


def bootstrap(work, kept):
    root = os.path.abspath(kept or f"{work}/bootstrap")
    if not os.path.exists(f"{root}/etc/debian_version") or os.path.exists(f"{root}/debootstrap"):
        with contextlib.suppress(FileNotFoundError):
            if os.listdir(root):
                sys.exit(f"{root} is neither empty nor a complete Debian; remove it, or name another folder")
        run("unshare", "--mount", "debootstrap", *OTHER_DEBIAN, root)
    os.symlink(root, f"{work}/debian")


def step(what, *arguments):
    print(what.__name__.replace("_", " "), flush=True)
    what(*arguments)


def with_own_network(work, everything):
    """The usual ports are free here, and so is that of DNS."""
    answer_names()
    step(in_empty_root, work)
    # Names can be found in this root only if its nsswitch.conf is ignored.
    step(with_tls_and_names, work, f"{work}/bare", "myhostname")
    for what in (sizes, in_other_debian, debian_package, image) if everything else ():
        step(what, work)
    end()


def obstacle(options, isolated):
    cache = read(f"{options.build}/CMakeCache.txt")
    if re.search(r"^ETCDPP_SANITIZE:\w+=.", cache, re.M):
        return "a sanitizer cannot be linked statically"
    if "(bookworm)" not in read("/etc/os-release") or not glob.glob("/usr/lib/*/libjemalloc_pic.a"):
        return "packages are made on Debian 12, after `scripts/setup --package`"
    if not shutil.which("unshare") or subprocess.run([*isolated, "true"], capture_output=True).returncode != 0:
        return "this needs `unshare` and `ip`, and root or user namespaces"
    if options.all and (os.geteuid() != 0 or not shutil.which("debootstrap")):
        return "--all needs root and debootstrap"
    if options.validate and not shutil.which("lintian"):
        return "--validate needs lintian"
    return None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("etcdppctl")
    parser.add_argument("etcdppd")
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--validate", action="store_true")
    parser.add_argument("--debian", metavar="FOLDER", help="keeps the result of debootstrap there, for the next run")
    parser.add_argument("--no-clone", action="store_true", help="leaves out the build from a clone")
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    options = parser.parse_args()
    options.build = os.path.dirname(os.path.dirname(os.path.abspath(options.etcdppd)))
    if options.inside:
        with_own_network(options.inside, options.all)

    as_root = [] if os.geteuid() == 0 else ["--map-root-user"]
    isolated = ["unshare", *as_root, "--net", "sh", "-c", 'PATH=$PATH:/usr/sbin; ip link set lo up && exec "$@"', "sh"]
    if why := obstacle(options, isolated):
        skip(why)
    with tempfile.TemporaryDirectory(prefix="etcdpp-packages-") as work:
        step(make_packages, work, options.build)
        step(metadata, work, options.validate)
        if options.all:
            step(bootstrap, work, options.debian)
        done = subprocess.run([*isolated, sys.executable, *sys.argv, "--inside", work])
        check_equal("the packages work", done.returncode, 0)
        if options.all and not options.no_clone:
            step(install_from_clone, work)
    end()


main()
