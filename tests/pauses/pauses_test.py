#!/usr/bin/env python3
"""With the library, a program that never waits is paused, and its calls give the same results.

usage: pauses_test.py <library>
"""

import os
import subprocess
import sys

# Writing to /dev/null never blocks, so each voluntary switch is a pause. A busy machine causes only involuntary ones.
BUSY = """
import os, resource, sys, time
def pauses(): return resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw
null, before, deadline = os.open(os.devnull, os.O_WRONLY), pauses(), time.monotonic() + 60
while pauses() < before + 3:
    assert os.write(null, b"abc") == 3
    assert time.monotonic() < deadline, "no pauses within 60 s"
try:
    os.fsync(1000)
except OSError as error:
    print(error.strerror)
"""

folder, library = os.path.split(sys.argv[1])  # a path in LD_PRELOAD cannot contain a space
environment = os.environ | {"LD_LIBRARY_PATH": folder, "LD_PRELOAD": library, "ETCDPP_PAUSES": "1"}
said = subprocess.run([sys.executable, "-c", BUSY], env=environment, stdout=subprocess.PIPE, text=True, check=True)
assert said.stdout == "Bad file descriptor\n", said.stdout
