#!/usr/bin/env python3
"""Watchers get their events beside large deletions of other keys and a crowd of watchers, in spite of compactions.

usage: quiet_watchers.py <etcdppctl> <etcdppd>
"""

import os
import sys
import time

from gateway import send
from member import check, check_time, encoded, end
from members import Members

CTL, SERVER = (os.path.abspath(path) for path in sys.argv[1:3])
WATCHERS = 200


def txn(member, operations):
    """Returns the revision."""
    return member.call("/v3/kv/txn", {"success": list(operations)})["header"]["revision"]


def put_all(member, keys):
    return txn(member, ({"request_put": {"key": encoded(key)}} for key in keys))


def under(prefix):
    return {"key": encoded(prefix), "range_end": encoded(prefix + b"~")}


def watch(member, prefixes, **options):
    requests = ({"create_request": under(prefix) | options} for prefix in prefixes)
    return send(member, "/v3/watch", *requests).getresponse()


def check_served(what, member, stream, prefixes):
    began = time.monotonic()
    put_all(member, prefixes)
    member.call("/v3/kv/compaction", {"revision": put_all(member, [b"other"])})
    if not check(f"all watchers get their event {what}", all(b'"events"' in stream.readline() for _ in prefixes)):
        end()
    check_time(f"events {what}", time.monotonic() - began, 0.5)


def main():
    # The election timeout also lengthens that of requests.
    with Members(CTL, SERVER, 1, {"--max-txn-ops": "2000", "--election-timeout": "10000"}) as members:
        member = members.all["m1"]
        prefixes = [b"/m/%04d/" % n for n in range(WATCHERS)]
        watched = [b"/idle/%04d/" % n for n in range(5000)] + prefixes
        quiet = watch(member, watched)
        check("the watchers are created", all(b"created" in quiet.readline() for _ in watched))

        for n in range(100):
            put_all(member, [b"/busy/%d" % n])
        crowd = [watch(member, [b"/busy/"] * 1000, start_revision=1) for _ in range(10)]
        check_served("beside 10,000 watchers from revision 1", member, quiet, prefixes)
        for stream in crowd:
            stream.close()

        # The deleted keys lie on both sides of the watched ones.
        sides = (b"/a/", b"/z/")
        shapes = (("of many keys", 15, 1000, 0), ("that exceeds the event log", 70, 50, 10_000))
        for what, batches, keys, padding in shapes:
            for batch in range(batches):
                put_all(member, (b"%s%d/%d" % (side, batch, n) + b"k" * padding for side in sides for n in range(keys)))
            # Nothing before the deletion is still on its way to the watchers.
            check_served(f"before a deletion {what}", member, quiet, prefixes)
            txn(member, ({"request_delete_range": under(side)} for side in sides))
            check_served(f"after a deletion {what}", member, quiet, prefixes)


main()
end()
