"""The alternative solutions in `designs/`, and the tests that each must pass.

They are model-written, and push the handouts' rules to their limits: they are as slow as allowed, or
send as few or as many messages as allowed. A solution has all the files of a lab, or only some if each
file has its own tests, as in `gossip`.

Each main lab also has a solution that was written from the paper and the chapter, without the handout's
special cases. It must pass the tests with points.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, Lab
from autograder.cluster.runner.decorators import original_name
from autograder.grading import tests as suites

DESIGNS = Path(__file__).parent / "designs"
BY_THE_PAPER = "_by_the_paper"  # ends the name of a solution without any hardening
_INCOMPLETE = {"elections_alone"}  # partial solutions, which other tests use


def _required_tests(root: Path, lab: Lab) -> Iterator[suites.ListedTest]:
    """Yield all of a lab's tests, or for a solution with only some files, the tests of those files."""
    modules = [f"test_{path.stem}" for path in (root / lab.name).glob("*.py")]
    whole = all((root / file).exists() for file in lab.files)
    for path in lab.suite:
        if whole or path.stem in modules:
            tests = suites.tests_in(suites.module_of(lab, path.stem), optional=True)
            # `stacks.py` has the tests that need the labs below.
            tests = (test for test in tests if original_name(test.name) == test.name)
            yield from (
                test for test in tests if test.counts or not root.name.endswith(BY_THE_PAPER)
            )


TRIALS = {
    f"{root.name}-{test.name}": (root, lab, test.function)
    for root in sorted(DESIGNS.iterdir())
    if root.name not in _INCOMPLETE
    for lab in LABS.values()
    if (root / lab.name).is_dir()
    for test in _required_tests(root, lab)
}
by_design = pytest.mark.parametrize(("root", "lab", "test"), TRIALS.values(), ids=TRIALS)
