"""A lab that the caller has imported through `sys.path` does not affect the nodes' modules."""

import subprocess
import sys

import pytest

SCRIPT = """
import sys
from autograder.testing import GIVEN, REPOSITORY, run_test, suite_of
sys.path.append(str(GIVEN))
import mapreduce.sequential
for root in (REPOSITORY / "solutions", GIVEN):
    print(run_test(suite_of("mapreduce")["test_one_input"], root, host="inline").verdict.name)
assert sys.modules["mapreduce"] is mapreduce
"""


@pytest.mark.slow
def test_each_inline_run_loads_its_own_solution():
    output = subprocess.check_output([sys.executable, "-c", SCRIPT], text=True, timeout=120)
    assert output.split() == ["PASS", "FAIL"]
