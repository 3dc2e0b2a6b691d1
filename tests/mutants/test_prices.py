"""Common mistakes and lazy programs get the scores in `prices.md`."""

from contextlib import closing

import pytest

from autograder.cluster.scheduler import Scheduler
from autograder.testing import LABS, Verdict
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.mutants.prices import committed_rows, measure_row, row_of, verdicts

pytestmark = pytest.mark.slow
ROWS = committed_rows()
CHANGED = "if this price is intended, run `make prices` and commit the table"


@pytest.mark.parametrize("mutant", [name for name in ROWS if not name.endswith("/lazy")])
def test_a_mistake_has_its_price(mutant, tmp_path):
    assert measure_row(mutant, tmp_path) == ROWS[mutant], CHANGED


@pytest.mark.parametrize("lab", LABS)
def test_a_lazy_program_has_its_price_within_twice_the_references_steps(lab, tmp_path, monkeypatch):
    steps, handle_report = 0, Scheduler.handle_report

    def count_step(*arguments):
        nonlocal steps
        steps += 1
        handle_report(*arguments)

    monkeypatch.setattr(Scheduler, "handle_report", count_step)
    lazy = read(HERE / lab / "lazy.toml")
    tests = [*verdicts(lab, apply(lazy, SOLUTIONS, tmp_path / "root"))]
    assert any(test.verdict is Verdict.FAIL for test in tests)
    assert row_of(lazy, tests) == ROWS[str(lazy)], CHANGED

    lazy_steps, steps = steps, 0
    with closing(verdicts(lab, SOLUTIONS)) as reference:
        while 2 * steps < lazy_steps:  # the reference runs only as far as the comparison needs
            test = next(reference, None)
            assert test, f"the lazy program took {lazy_steps:,} steps, and the reference {steps:,}"
            assert test.verdict is Verdict.PASS
