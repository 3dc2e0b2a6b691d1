"""A program that skips its lab's hard part fails in a bounded number of steps."""

from contextlib import closing

import pytest

from autograder.cluster.runner.runs import seeds_for
from autograder.cluster.scheduler import Scheduler
from autograder.testing import LABS, Verdict, suite_of
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.mutants.runner import HybridRunner


@pytest.mark.slow
@pytest.mark.parametrize("lab", LABS)
def test_a_lazy_program_takes_at_most_twice_the_references_steps(lab, tmp_path, monkeypatch):
    steps, handle_report = 0, Scheduler.handle_report

    def count_step(*arguments):
        nonlocal steps
        steps += 1
        handle_report(*arguments)

    def runs(root):
        """Yield the verdict and the steps of each test."""
        with closing(HybridRunner(root, None)) as runner:
            for name, test in suite_of(lab).items():
                before = steps
                outcome = runner.run(test, seeds_for(name, None, 1)[0], root, inline=True)
                assert outcome.verdict is not Verdict.UNKNOWN, f"{name}: {outcome.seen}"
                assert not outcome.is_stuck, f"{name}: {outcome.seen}"
                yield outcome.verdict, steps - before

    root = apply(read(HERE / lab / "lazy.toml"), SOLUTIONS, tmp_path / "root")
    monkeypatch.setattr(Scheduler, "handle_report", count_step)
    allowance, verdicts = 0, set()
    with closing(runs(root)) as lazy, closing(runs(SOLUTIONS)) as reference:
        for verdict, used in lazy:
            verdicts.add(verdict)
            allowance -= used
            while allowance < 0:  # the reference runs only as far as the comparison needs
                result, earned = next(reference, (None, 0))
                assert result is not None, f"the lazy program took {-allowance:,} steps too many"
                assert result is Verdict.PASS
                allowance += 2 * earned
    assert Verdict.FAIL in verdicts
