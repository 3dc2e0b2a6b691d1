"""A leak is found even where Python may not cache bytecode, as in many containers."""

import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read

RUN = """
from autograder.testing import run_test, suite_of
test = suite_of("exactly_once", optional=True)["test_memory_of_skipped_numbers"]
print(run_test(test, "root").seen)
"""


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="the zygote fills its free heap only on Linux")
def test_the_heap_that_compiling_has_freed_hides_no_leak(tmp_path: Path) -> None:
    for package in (REPOSITORY / "autograder", REPOSITORY / "labs", Path(msgspec.__file__).parent):
        shutil.copytree(package, tmp_path / package.name, ignore=shutil.ignore_patterns("*.pyc"))
    shutil.copy(find_spec("typing_extensions").origin, tmp_path)  # the largest that nodes import
    apply(read(HERE / "exactly_once/numbers_without_gaps.toml"), SOLUTIONS, tmp_path / "root")
    command = [sys.executable, "-B", "-c", RUN]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    assert "the server's memory grew by" in done.stdout
