#!/usr/bin/env python3
"""`etcdppctl import`: both formats, what it keeps, skips and refuses, an interruption, and the commands of its page.

usage: imports.py <etcdppctl> <etcdppd> [--keys N] [--megabytes N] [--seed N]

Random keys with binary names and values of up to 1 MB go out of one member and into another, in bounded memory. If
ETCD_TOOLS names a real etcd, it is the target of the small files, and its etcdctl prints the responses.
"""

import base64
import hashlib
import json
import os
import random
import re
import subprocess
import tempfile
from pathlib import Path

import page
from member import ENV, Member, check, check_equal, check_memory, encoded, end, read_options, wait_until

OPTIONS = read_options(keys=3000, megabytes=24, seed=0)
BIN = Path(OPTIONS.ctl).parent
ETCD = os.environ.get("ETCD_TOOLS")
PAGE = Path(__file__).resolve().parents[3] / "docs/operations/import.md"
EVERYTHING = {"key": encoded("\0"), "range_end": encoded("\0")}
MAX_IMPORT_MEGABYTES = 150


class Store(Member):
    def __init__(self, name, flags=(), server=OPTIONS.server):
        flags = {"--heartbeat-interval": 10, "--election-timeout": 100, "--quota-backend-bytes": 8 << 30} | dict(flags)
        super().__init__(OPTIONS.ctl, server, os.path.abspath(name), flags, env=ENV | {"TMPDIR": "tmp"})
        self.must_be_ready()

    def fill(self, pairs, lease=0):
        puts = [{"request_put": {"key": encoded(key), "value": encoded(value), "lease": lease}} for key, value in pairs]
        answer = self.call("/v3/kv/txn", {"success": puts})
        assert answer.get("succeeded"), answer

    def each(self):
        request = EVERYTHING | {"limit": 500}
        while kvs := self.call("/v3/kv/range", request).get("kvs"):
            yield from ((base64.b64decode(kv["key"]), base64.b64decode(kv.get("value", ""))) for kv in kvs)
            request["key"] = encoded(base64.b64decode(kvs[-1]["key"]) + b"\0")

    def revision(self):
        return int(self.call("/v3/maintenance/status", {})["header"]["revision"])

    def clear(self):
        self.call("/v3/kv/deleterange", EVERYTHING)

    def command(self, *words, ctl=OPTIONS.ctl):
        return [ctl, f"--endpoints=127.0.0.1:{self.port}", "--command-timeout=120s", *words]

    def load(self, *words, code=0, says="", stdin=b""):
        got, text = self.ctl("import", "--command-timeout=120s", *words, stdin=stdin)
        check(f"import {' '.join(words)} ends with {code} and says {says!r}", got == code and says in text, text)
        return text


def save(name, *command):
    with open(name, "wb") as file:
        subprocess.run(command, stdout=file, check=True, env=ENV)


def lines(*pairs):
    return "".join(json.dumps({"key": key, "lease": 0, "value": value}) + "\n" for key, value in pairs).encode()


def choices(source, target):
    values = {b"/shop/bread": b"fresh", b"/shop/empty": b"", b"/shop/\xff\0\x1b[2J": b"\0\xfe", b"/z": "ä\n".encode()}
    source.fill(values.items())
    source.call("/v3/lease/grant", {"ID": 0x7A1B2C3D4E5F6071, "TTL": 3600})
    source.fill([(b"/shop/lock", b"held")], lease=0x7A1B2C3D4E5F6071)
    source.ctl("snapshot", "save", "backup.db")
    save("export.json", BIN / "mvccdump", "export", "backup.db")
    getter = f"{ETCD}/etcdctl" if ETCD else OPTIONS.ctl
    for name, more in {"get": [], "limit": ["--limit=2"], "names": ["--keys-only"]}.items():
        save(f"{name}.json", *source.command("get", "--prefix", "/", "-wjson", *more, ctl=getter))

    for file in ("export.json", "get.json"):
        before = target.revision()
        text = target.load(file, "--dry-run", says="Would import 4 keys")
        check("no value and no control character is printed", "fresh" not in text and "\x1b" not in text, text)
        check_equal("a dry run writes nothing", target.revision(), before)
        target.fill([(b"/shop/bread", b"newer")])
        target.load(file, "--prefix", "/shop/", says="Imported 2 keys")
        target.load("-", stdin=Path(file).read_bytes(), says="Imported 1 key")
        check_equal("nothing is overwritten or leased", dict(target.each()), values | {b"/shop/bread": b"newer"})
        target.load(file, "--overwrite", "--include-leased", says="does not expire")
        check_equal("unless that is asked for", dict(target.each()), values | {b"/shop/lock": b"held"})
        before = target.revision()
        text = target.load(file, "--overwrite", "-wjson")
        results = sorted(json.loads(line)["result"] for line in text.splitlines() if line.startswith("{"))
        check_equal("a repetition writes nothing", (results, target.revision()), (["leased"] + ["same"] * 4, before))
        target.clear()

    source.ctl("del", "/shop/lock")
    source.load("get.json", "--include-leased", says="Imported 1 key")
    found = source.call("/v3/kv/range", {"key": encoded("/shop/lock")})
    check_equal("a key keeps a lease that lives", found["kvs"][0]["lease"], str(0x7A1B2C3D4E5F6071))


def refusals(target):
    good = lines(*((f"/good/{number}", "v") for number in range(2000)))
    secret = json.dumps({"kind": "Secret", "apiVersion": "v1", "data": {"password": "***"}})
    before = target.revision()
    for text, says in [
        (good + good[:30], "line 2001: the JSON is cut off"),
        (Path("get.json").read_bytes()[:-12], "cut off"),
        (good + Path("limit.json").read_bytes(), '"more": true'),
        (good + lines(("/registry/secrets/shop/db", "***")), "stars"),
        (good + lines(("/other/secrets/shop/db", secret)), "stars"),
        (good + lines(("/s", "*** (9 bytes; --show-secrets shows them)")), "stars"),
        (good + b'{"key":"/bare"}', "has no value"),
        (Path("names.json").read_bytes(), "--allow-empty-values"),
        (b"", "no keys"),
        (Path("backup.db").read_bytes(), "not JSON"),
    ]:
        target.load("-", "--overwrite", stdin=text, code=1, says=says)
    target.load("absent.json", code=1, says="No such file")
    target.load("tmp", code=1, says="directory")
    target.load("get.json", "--prefix", "/none", code=1, says="--prefix")
    target.load(code=128)
    check_equal("a refused file writes nothing", target.revision(), before)
    check_equal("no copy of a pipe stays", os.listdir("tmp"), [])
    target.load("names.json", "--allow-empty-values", says="Imported")
    target.load("-", "--overwrite", stdin=lines(("/twice", "1"), ("/twice", "2"), ("/stars", "***")))
    check_equal("the last of two values wins", dict(target.each())[b"/twice"], b"2")
    target.clear()


def low_limits():
    pairs = [(f"/low/{number}", "v" * (3000 if number % 3 else 10)) for number in range(40)]
    with Store("low", {"--max-txn-ops": 5, "--max-request-bytes": 8000}) as store:
        store.load("-", stdin=lines(*pairs[:20], ("/large", "v" * 9000), *pairs[20:]), code=1, says="too large")
        check("all other keys fit low limits", dict(store.each()) == {k.encode(): v.encode() for k, v in pairs})


def page_commands(source, target):
    env = ENV | {"PATH": f"{BIN}:{os.environ['PATH']}", "ETCDCTL_COMMAND_TIMEOUT": "120s"}
    for command, expected in page.steps(PAGE.read_text()):
        command = command.replace("old:2379", f"127.0.0.1:{source.port}").replace(
            "new:2379", f"127.0.0.1:{target.port}"
        )
        done = subprocess.run(["bash", "-o", "pipefail", "-c", command], capture_output=True, text=True, env=env)
        check(
            f"{command} is as on the page",
            not done.returncode and re.fullmatch(page.pattern(expected), done.stdout),
            done,
        )


def random_pairs():
    """A few values take half of the bytes, and have up to 1 MB."""
    dice = random.Random(OPTIONS.seed)
    total = OPTIONS.megabytes * 10**6
    large = set(dice.sample(range(OPTIONS.keys), OPTIONS.megabytes))
    for number in range(OPTIONS.keys):
        size = dice.randint(0, total // OPTIONS.keys)
        if number in large:
            size = 1 << 20 if number % 2 else dice.randint(0, 1 << 17)
        yield dice.randbytes(dice.randrange(1, 40)) + b"/%d" % number, dice.randbytes(size)


def digest(pairs):
    sums = [hashlib.sha256(b"%d:%b%b" % (len(key), key, value)).digest() for key, value in pairs]
    return len(sums), hashlib.sha256(b"".join(sorted(sums))).hexdigest()


def peak_megabytes(command):
    """The peak of the program alone. That of wait4() would include this script, from before the exec."""
    process, peak = subprocess.Popen(command, stdout=subprocess.DEVNULL, env=ENV), [0]

    def has_ended():
        found = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text())
        peak[0] = max(peak[0], int(found[1]) // 1024 if found else 0)
        return process.poll() is not None

    wait_until("the import ends", has_ended, 3600)
    check_equal("the import succeeds", process.returncode, 0)
    return peak[0]


def round_trip():
    with Store("many") as source:
        batch, size, total = [], 0, 0
        for key, value in random_pairs():
            if len(batch) == 128 or size + len(value) > 1_200_000:
                source.fill(batch)
                batch, size = [], 0
            batch.append((key, value))
            size, total = size + len(value), total + len(value)
        source.fill(batch)
        source.end()
    save("many-export.json", BIN / "mvccdump", "export", "many")
    # `get` itself would need several times the size of its response in memory.
    with open("many-get.json", "w") as response:
        for number, (key, value) in enumerate(random_pairs()):
            response.write("," if number else '{"header":{},"kvs":[')
            response.write(json.dumps({"key": encoded(key), "value": encoded(value)}))
        response.write("]}\n")
    wanted = digest(random_pairs())
    for file in ("many-export.json", "many-get.json"):
        with Store(f"{file}.etcd") as target:
            process = subprocess.Popen(target.command("import", file), stdout=subprocess.DEVNULL, env=ENV)
            wait_until("the import begins", lambda: target.revision() > 2, 3600)
            process.kill()
            process.wait()
            peak = peak_megabytes(target.command("import", file))
            check_equal(f"{file}: after an interruption, all keys are unchanged", digest(target.each()), wanted)
            check_memory("the memory is bounded", 0 < peak < MAX_IMPORT_MEGABYTES, peak, OPTIONS.ctl)
            print(f"{file}: {wanted[0]} keys, {total} bytes of values, peak memory {peak} MB", flush=True)
        os.remove(file)


def main():
    with tempfile.TemporaryDirectory(prefix="etcdpp-import-") as work:
        os.chdir(work)
        os.mkdir("tmp")
        with Store("source") as source, Store("target", server=f"{ETCD}/etcd" if ETCD else OPTIONS.server) as target:
            choices(source, target)
            refusals(target)
            page_commands(source, target)
        low_limits()
        round_trip()
    end()


main()
