"""Grading with only the modules that Python has in a browser. `.ci/pyodide` uses real Pyodide."""

from __future__ import annotations

import subprocess
import sys

from autograder.base.catalog import REPOSITORY

PROGRAM = """
import pdb  # on Python 3.14, it could not be imported under a false platform
import sys

sys.platform = "emscripten"
for missing in ("psutil", "pwd", "resource", "xdist"):
    sys.modules[missing] = None

from autograder.base.catalog import LABS, REPOSITORY
from autograder.grading.grade import GradingRequest, grade

[lock] = grade(GradingRequest(REPOSITORY / "solutions", [LABS["lock"]], seeds=1)).labs
print(lock.points, "of", lock.max_points, {test.command.partition(" --host ")[2] for test in lock.tests})
"""


def test_lab_is_graded_inline_without_subprocesses() -> None:
    command = [sys.executable, "-c", PROGRAM]
    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True)
    assert (done.stdout, done.stderr) == ("100 of 100 {'inline'}\n", "")
