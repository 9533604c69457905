"""What the tests of repairs share: damage to the files of a member, and what a repair leaves."""

import json
import pathlib
import re
import shutil

from member import check, encoded, wait_until

VALUE = "BALANCE=1000"
# Such a member could be elected, but does not campaign while a test looks at another one.
PATIENT = {"--election-timeout": 50_000, "--initial-election-tick-advance": "false"}


def put(member, *keys):
    for key in keys:
        request = {"key": encoded(key), "value": encoded(f"{key}:{VALUE}")}
        wait_until(f"{key} is written", lambda request=request: "header" in member.call("/v3/kv/put", request))


def has_keys(what, member, keys):
    answers = []

    def read():
        answers.append(member.call("/v3/kv/range", {"key": "AA==", "range_end": "AA=="}))
        return "header" in answers[-1]

    wait_until(f"{what}: a read succeeds", read)
    found = {kv["key"]: kv["value"] for kv in answers[-1].get("kvs", [])}
    check(f"{what}: all keys are there", found == {encoded(key): encoded(f"{key}:{VALUE}") for key in keys}, found)


def database(directory):
    return pathlib.Path(directory, "member/etcdpp/data.lmdb")


def segment(directory):
    return max(pathlib.Path(directory, "member/wal").glob("0*.wal"))


def spoil(path, key):
    """Changes the value of a key in place, wherever the first megabytes of the file have it."""
    wanted = f"{key}:{VALUE}".encode()
    with open(path, "r+b") as file:
        data = file.read(4 << 20)
        check(f"{path} has {key}", wanted in data)
        for found in re.finditer(re.escape(wanted), data):
            file.seek(found.end() - 4)
            file.write(b"9")


def lose_log(directory):
    shutil.rmtree(pathlib.Path(directory, "member/wal"))


def set_aside(directory):
    return sorted(pathlib.Path(directory, "member").glob("damaged-*"))


def reports(directory):
    return [json.loads((folder / "report.json").read_text()) for folder in set_aside(directory)]


def refusal(what, member):
    """The error with which the start ends."""
    if not check(f"{what}: the start is refused", not member.await_ready(), member.log()):
        member.end()
        return ""
    return json.loads(member.log().splitlines()[-1]).get("error", "")
