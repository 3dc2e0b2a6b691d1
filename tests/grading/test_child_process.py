"""Killing a child process leaves none of its descendants."""

import psutil
import pytest

from autograder.grading import child_process
from autograder.grading.child_process import ChildProcess
from tests.grading.test_parallel import wait_until
from tests.helpers import write_root
from tests.terminal import is_alive

PARENT = """
import subprocess
sleeper = subprocess.Popen(["sleep", "600"], process_group=0)
print(sleeper.pid, flush=True)
sleeper.wait()
"""


@pytest.mark.slow
def test_descendant_in_its_own_group_is_killed_where_the_kernel_would_not(tmp_path, monkeypatch):
    monkeypatch.setattr(child_process, "_KILLS_ORPHANS", False)
    monkeypatch.setenv("PYTHONPATH", str(write_root(tmp_path, {"parent.py": PARENT})))
    with ChildProcess("parent") as parent:
        sleeper = psutil.Process(int(next(parent.lines())))
    wait_until(lambda: not is_alive(sleeper))
