"""Makes the packages for arm64, and runs their programs in qemu-user, with pages of 4 and 64 KiB.

usage: tests/toolchains/run arm64

BIN names the folder of this machine's programs.

With pages of 64 KiB, qemu 7.2 maps only the part of a file that exists already, so LMDB cannot create a database. That
server therefore gets an existing file with room. A server of this machine, to which large_pages.c reports that page
size, creates it. The unit tests run only with 4 KiB: they are not static, and qemu maps only a part of the last large
page of the dynamic loader.
"""

import json
import os
import shlex
import subprocess
import tempfile
from pathlib import Path

import package_metadata
from installed import ROOT, run, session_on_this_machine
from member import Member, check, check_equal, end, skip, wait_until
from members import Members

NATIVE = Path(os.environ.get("BIN", f"{ROOT}/build/release/bin")).resolve()
BUILD, SYSROOT = Path(ROOT, "build/packaged-arm64"), Path(ROOT, "build/sysroot-arm64")
PAGE_SIZES = (4096, 65536)
UNIT_TESTS = ("base/base_test", "wal/wal_test", "backend/backend_test", "mvcc/mvcc_test", "mvcc/watch_test")
VALUE_SIZES = (10, 2500, 4000, 70_000, 1_000_000)


def emulator(page_size: int) -> list[str]:
    """qemu keeps a record of each mapped page. The limit of addresses makes LMDB's map, and so that work, smaller."""
    return ["prlimit", "--core=0", f"--as={28 << 30}", "qemu-aarch64", "-p", str(page_size)]


def make_packages(work: Path) -> Path:
    command = [f"{ROOT}/scripts/package", "--allow-outdated-libraries", "--output", work]
    subprocess.run([*command, "--arch=arm64"], check=True)
    subprocess.run([*command, "--build", NATIVE.parent, "image"], check=True)
    run("tar", "-xf", *work.glob("*.tar.gz"), "-C", work)
    (tree,) = work.glob("*-linux-arm64")
    package_metadata.check_bill(tree, run("qemu-aarch64", tree / "etcdppd", "version"))
    package_metadata.check_image(*work.glob("*-linux.oci.tar"), ["amd64", "arm64"])
    check_equal("the Debian package", run("dpkg-deb", "--field", *work.glob("*.deb"), "Architecture"), "arm64\n")
    return tree


def with_prefix(prefix: list[str], programs: Path, folder: Path) -> Path:
    """Fills the folder with scripts that start the programs through another command."""
    folder.mkdir()
    for name in ("etcdppd", "etcdppctl", "waldump", "mvccdump"):
        (folder / name).write_text(f'#!/bin/sh\nexec {shlex.join([*prefix, str(programs / name)])} "$@"\n')
        (folder / name).chmod(0o755)
    return folder


def emulated(tree: Path, page_size: int) -> Path:
    facts = run(*emulator(page_size), SYSROOT / "lib/ld-linux-aarch64.so.1", "--list-diagnostics")
    check("programs see that page size", f"dl_pagesize={page_size:#x}\n" in facts)
    return with_prefix(emulator(page_size), tree, tree.parent / f"arm64-{page_size}")


def told_of_large_pages(work: Path) -> Path:
    library = work / "large_pages.so"
    run("gcc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("large_pages.c"))
    return with_prefix(["env", f"LD_PRELOAD={library}"], NATIVE, work / "amd64-65536")


def put_values(member: Member, prefix: str) -> dict[str, str]:
    values = {f"{prefix}/{size}": os.urandom(size // 2).hex() for size in VALUE_SIZES}
    for key, value in values.items():
        check_equal(f"put {key}", member.ctl("--command-timeout=60s", "put", key, stdin=value.encode()), (0, "OK\n"))
    return values


def check_values(member: Member, values: dict[str, str]) -> None:
    _, said = member.ctl("--command-timeout=60s", "get", "--prefix", "")
    check("all values are there", said == "".join(f"{key}\n{values[key]}\n" for key in sorted(values)), said[:300])


def hashes_agree(cluster: Members) -> bool:
    code, said, _ = cluster.run(cluster.ctl, "endpoint", "hashkv", "-w", "json")
    return code == 0 and len({entry["HashKV"]["hash"] for entry in json.loads(said)}) == 1


def mixed_cluster(programs: Path) -> None:
    flags, servers = {"--election-timeout": 5000}, {"m1": programs / "etcdppd"}
    with Members(NATIVE / "etcdppctl", NATIVE / "etcdppd", flags=flags, servers=servers) as cluster:
        values = {}
        for leader in [status["header"]["member_id"] for status in cluster.status()]:
            cluster.run(cluster.ctl, "move-leader", f"{leader:x}")
            wait_until("each member leads once", lambda wanted=leader: cluster.leader() == wanted)
            for name, member in cluster.all.items():
                values |= put_values(member, f"{leader}/{name}")
        check_equal("the number of values", len(values), 9 * len(VALUE_SIZES))
        for member in cluster.all.values():
            check_values(member, values)
        wait_until("the hashes are equal", lambda: hashes_agree(cluster))


def move_directory(data: Path, route: list[Path], cannot_grow: Path) -> None:
    """Each server reads what the others wrote, writes to database and log, and is killed. Repairs are off."""
    values, database = {}, data / "member/etcdpp/data.lmdb"
    for number, programs in enumerate(route):
        if programs == cannot_grow:
            os.truncate(database, 64 << 20)
        member = Member(NATIVE / "etcdppctl", programs / "etcdppd", data, {"--self-repair": "off"}).must_be_ready()
        try:
            check_values(member, values)
            values |= put_values(member, f"{number}/database")
            commits = ("snapshot", "save", f"{data}.db") if programs == cannot_grow else ("defrag",)
            check_equal(commits[0], member.ctl("--command-timeout=60s", *commits)[0], 0)
            values |= put_values(member, f"{number}/log")
        finally:
            member.end(kill=True)
        run(programs / "mvccdump", "verify", data)
        check_equal("the page size of the file", int.from_bytes(database.read_bytes()[40:44], "little"), 4096)


def checksums_in_hardware(tree: Path, data: Path) -> None:
    """The emulator can list the instructions that a program reaches."""
    trace = tree.parent / "trace"
    run("qemu-aarch64", "-d", "op", "-D", trace, tree / "waldump", "--verify", data)
    check("waldump uses the instruction for CRC-32C", "call crc32c_64" in trace.read_text())


def unit_tests() -> None:
    subprocess.run(["cmake", "--build", BUILD, "--target", *map(os.path.basename, UNIT_TESTS)], check=True)
    for test in UNIT_TESTS:
        print(test, flush=True)
        command = [*emulator(4096), "-L", SYSROOT, BUILD / "libs" / test, "--no-intro"]
        check_equal(test, subprocess.call(command, cwd=ROOT, timeout=1800), 0)


def main() -> None:
    if os.uname().machine != "x86_64":
        skip("this test needs the programs of an amd64 machine")
    with tempfile.TemporaryDirectory(prefix="etcdpp-arm64-") as folder:
        work = Path(folder)
        tree = make_packages(work)
        small, large = (emulated(tree, size) for size in PAGE_SIZES)
        print("the README's session with TLS", flush=True)
        session_on_this_machine(small, tls=True)
        print("a cluster with two amd64 members", flush=True)
        mixed_cluster(small)
        print("a data directory moves between architectures and page sizes", flush=True)
        move_directory(work / "data", [told_of_large_pages(work), large, NATIVE, small, large, small, NATIVE], large)
        checksums_in_hardware(tree, work / "data")
    unit_tests()
    end()


if __name__ == "__main__":
    main()
