"""A warning about the garbage of one test affects neither a verdict nor the rest of the checks."""

from __future__ import annotations

import subprocess
import sys

from autograder.base.catalog import REPOSITORY

CHECK = """
import asyncio, sys
from autograder.grading.notebook import runner
from autograder.grading.notebook.events import Checks

class Leak:
    def pytest_runtest_setup(self):
        asyncio.sleep(0)

names = ("test_lost_reply", "test_lost_refusal")
runner.run(Checks("solutions", "kv", "", sys.argv[1], "labs", 1, names, 1), sys.stdout.buffer, [Leak()])
"""


def test_an_unawaited_coroutine_of_a_suite_does_no_harm(tmp_path) -> None:
    command = [sys.executable, "-c", CHECK, str(tmp_path)]
    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=True)
    assert done.stdout.count('"verdict":"PASS"') == 2, done.stdout
