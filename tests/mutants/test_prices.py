"""Common mistakes and lazy programs get the scores in `prices.md`."""

import pytest

from autograder.testing import LABS, Verdict
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.mutants.prices import committed_rows, measure_row, row_of, verdicts
from tests.tiers import sampled

pytestmark = pytest.mark.slow
ROWS = committed_rows()
SAMPLE = (
    "kv/no_pause",
    "lock/maybe_taken_for_acquired",
    "mapreduce/intermediates_written_in_place",
)
CHANGED = "if this price is intended, run `make prices` and commit the table"


@pytest.mark.parametrize(
    "mutant", sampled([name for name in ROWS if not name.endswith("/lazy")], *SAMPLE)
)
def test_a_mistake_has_its_price(mutant, tmp_path):
    assert measure_row(mutant, tmp_path) == ROWS[mutant], CHANGED


@pytest.mark.parametrize("lab", sampled(LABS, "kv"))
def test_a_lazy_program_has_its_price_within_twice_the_references_steps(lab, tmp_path):
    lazy = read(HERE / lab / "lazy.toml")
    tests, lazy_steps = zip(*verdicts(lab, apply(lazy, SOLUTIONS, tmp_path / "root")), strict=True)
    assert any(test.verdict is Verdict.FAIL for test in tests)
    assert row_of(lazy, tests) == ROWS[str(lazy)], CHANGED

    tests, reference_steps = zip(*verdicts(lab, SOLUTIONS), strict=True)
    assert all(test.verdict is Verdict.PASS for test in tests)
    assert sum(lazy_steps) <= 2 * sum(reference_steps)
