#!/usr/bin/env python3
"""Runs the tests of libs/backup/objects/src/store_test.cc on a directory and on a bucket of a real MinIO.

usage: both_stores.py <etcdppctl> <etcdppd>          (objects_test is expected beside them)
"""

import subprocess
import sys
import tempfile
from pathlib import Path

from buckets import Minio
from member import check, check_equal, end

with tempfile.TemporaryDirectory(prefix="etcdpp-stores-") as work, Minio(work) as minio:
    tests = [Path(sys.argv[1]).with_name("objects_test"), "--test-case=store:*"]
    done = subprocess.run(tests, env=minio.env | {"TEST_BUCKET_PORT": str(minio.port)}, timeout=600, check=False)
    check_equal("the tests pass", done.returncode, 0)
    check("they have used the bucket", minio.keys())
    check_equal("no parts are left", minio.unfinished_uploads(), [])
end()
