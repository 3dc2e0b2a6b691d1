"""An instructor's released tests give the same verdicts, which a check of names cannot show."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.cluster.runner.variants import Test
from autograder.testing import Verdict, run_test
from tests.mutants.mutants import SOLUTIONS, Mutant, Recipe, apply
from tests.upgrades.released_tests import MISTAKES

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("test", [*dict.fromkeys(test for test, _, _ in MISTAKES.values())])
def test_the_reference_is_accepted(test: Test) -> None:
    outcome = run_test(test, SOLUTIONS, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_mistake_is_rejected(mistake: str, tmp_path: Path) -> None:
    test, edit, message = MISTAKES[mistake]
    mutant = Mutant(Path(edit.file).parent.name, mistake, Recipe("", [test.__name__], [edit]))
    outcome = run_test(test, apply(mutant, SOLUTIONS, tmp_path / "root"), host="inline")
    assert outcome.verdict is Verdict.FAIL, outcome.seen
    assert message in outcome.seen
