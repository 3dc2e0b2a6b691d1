"""The JSON decoders are safe even if several threads use them for the first time concurrently."""

from __future__ import annotations

import subprocess
import sys

from autograder.base.catalog import REPOSITORY

THREADS = """
import os, sys, threading
from autograder.course.runner import grade_one
from autograder.course.runner import result_store
from autograder.grading.notebook import cells

for _ in range(7):  # each process has its own first use
    if os.fork() == 0:
        break
    assert os.wait()[1] == 0

sys.setswitchinterval(1e-6)
together = threading.Barrier(8)

def read():
    together.wait()
    for decode in (
        result_store.decode_format, result_store.decode_record,
        grade_one.decode_grade, grade_one.decode_test_verdict, cells.parse,
    ):
        try:
            decode(b'{"format": 1}')
        except (ValueError, cells.InvalidNotebook):
            pass

readers = [threading.Thread(target=read) for _ in range(8)]
for reader in readers:
    reader.start()
for reader in readers:
    reader.join()
"""


def test_concurrent_first_use_does_not_crash() -> None:
    done = subprocess.run([sys.executable, "-c", THREADS], cwd=REPOSITORY, capture_output=True)
    assert done.returncode == 0, done.stderr
