#!/usr/bin/env python3
"""An archive covers every moment from its start, whatever the log of its member has.

usage: archive_start.py <etcdppctl> <etcdppd>          (mvccdump is expected beside etcdppd)
"""

import glob
import os
import shutil

from member import check, check_equal, free_port, wait_until
from moments import await_archived, databases, moment_of, pieces
from restoring import CTL, PATIENCE, at, keys_in, run, run_parts, save_member, start, succeeds, write


def moments(archive):
    """(time, index, revision) of the first database, and of the pieces after it."""
    first = moment_of(databases(archive)[0])
    return [first, *(it for it in map(moment_of, pieces(archive)) if it[1] > first[1])]


def restored_keys(archive, directory, time):
    shutil.rmtree(at("found"), ignore_errors=True)
    text = succeeds(f"{time} is restored", CTL, "restore", archive, directory, "--to-time", time, "--data-dir", "found")
    return keys_in(at("found")) if "Restored" in text else text


def restored_member():
    """Its log begins with entry 1, and has none of its keys. A write comes at once."""
    archive, directory = at("archive"), at("restored")
    save_member("old")
    succeeds("restore", CTL, "snapshot", "restore", "old.db", "--data-dir", directory)
    member = start(directory, {"--wal-archive": archive}).must_be_ready()
    member.ctl("put", "c", "value")
    await_archived(member)
    noted = moments(archive)
    member.ctl("del", "a")
    check_equal("the first moment", restored_keys(archive, directory, noted[0][0]), ["a", "b"])
    check_equal("the last moment", restored_keys(archive, directory, noted[-1][0]), ["a", "b", "c"])
    text = succeeds("dry run", CTL, "restore", archive, directory, "--dry-run")
    check("the log is known to continue the database", "revisions 3 to 5" in text and "confirms" not in text, text)
    member.end(kill=True)

    (life,) = glob.glob(f"{archive}/*")
    theirs = [f"{life}/notes.part", f"{pieces(archive)[0]}.copy.part"]
    write(unfinished := f"{pieces(archive)[0]}.part")
    for path in theirs:
        write(path)
    member = start(directory, {"--wal-archive": archive}).must_be_ready()
    await_archived(member)
    member.end()
    check("files of others stay in the life", all(map(os.path.exists, theirs)))
    check("what the killed process has left is removed", not os.path.exists(unfinished))
    check_equal("a restart needs no other database", len(databases(archive)), 1)


def restored_again():
    """The same flags give the same ids to a cluster with other keys."""
    archive, directory = at("archive"), at("restored")
    save_member("other", ("x", "y", "z", "zz"))
    shutil.rmtree(directory)
    succeeds("restore", CTL, "snapshot", "restore", "other.db", "--data-dir", directory)
    member = start(directory).must_be_ready()
    for _ in range(12):
        member.ctl("put", "x", "again")
    code, text = run(CTL, "restore", archive, directory, "--to-revision", "4", "--data-dir", "wrong")
    check("its log is not applied to the database of the archive", code == 1 and "different clusters" in text, text)
    member.end()
    member = start(directory, {"--wal-archive": archive}).must_be_ready()
    wait_until("it begins a life", lambda: len(databases(archive)) == 2, PATIENCE, member.log)
    member.end()


def shared_with_another_cluster():
    archive, directory = at("archive"), at("third")
    succeeds("restore", CTL, "snapshot", "restore", "old.db", "--data-dir", directory, "--initial-cluster-token", "new")
    member = start(directory, {"--wal-archive": archive}).must_be_ready()
    wait_until("it begins a life", lambda: len(databases(archive)) == 3, PATIENCE, member.log)
    member.ctl("put", "third", "value")
    succeeds("restore", CTL, "restore", archive, directory, "--to-revision", "4", "--data-dir", "own")
    check_equal("only the life of the named cluster counts", keys_in(at("own")), ["a", "b", "third"])
    member.end()


def member_that_gets_a_snapshot():
    """The entries before the snapshot never reach its log."""
    leader = start(at("leader"), {"--snapshot-count": "5", "--snapshot-catchup-entries": "1"}, own_peer_url=True)
    leader.must_be_ready()
    for n in range(120):
        leader.call("/v3/kv/put", {"key": "YQ==", "value": f"{n:04}"})
    port = free_port()
    check_equal(
        "member add", leader.ctl("member", "add", "m2", "--learner", "--peer-urls", f"http://127.0.0.1:{port}")[0], 0
    )
    archive = at("learner-archive")
    cluster = f"m1=http://127.0.0.1:{leader.peer_port},m2=http://127.0.0.1:{port}"
    flags = {
        "--name": "m2",
        "--initial-cluster": cluster,
        "--initial-cluster-state": "existing",
        "--wal-archive": archive,
    }
    learner = start(at("learner"), flags, peer_port=port, own_peer_url=True).must_be_ready()
    leader.ctl("put", "b", "value")
    wait_until("the learner has the write", lambda: "value" in learner.ctl("get", "b", "--consistency=s")[1], PATIENCE)
    await_archived(learner)
    for time, _, revision in moments(archive):
        expected = ["a", "b"] if revision == 122 else ["a"]
        check_equal("each moment can be restored", restored_keys(archive, at("learner"), time), expected)


run_parts(restored_member, restored_again, shared_with_another_cluster, member_that_gets_a_snapshot)
