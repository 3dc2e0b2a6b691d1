"""A program that skips its lab's hard part fails in a bounded number of steps."""

from contextlib import closing

import pytest

from autograder.cluster.runner.runs import seeds_for
from autograder.cluster.scheduler import Scheduler
from autograder.testing import LABS, HarnessFault, Verdict, suite_of
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.mutants.runner import HybridRunner


@pytest.mark.slow
@pytest.mark.parametrize("lab", LABS)
def test_a_lazy_program_takes_at_most_twice_the_references_steps(lab, tmp_path, monkeypatch):
    steps, limit, handle_report = 0, float("inf"), Scheduler.handle_report

    def count_step(*arguments):
        nonlocal steps
        steps += 1
        if steps > limit:
            raise HarnessFault(f"the suite has taken over {limit:,} steps")
        handle_report(*arguments)

    def verdicts(root):
        with closing(HybridRunner(root, None)) as runner:
            for name, test in suite_of(lab).items():
                outcome = runner.run(test, seeds_for(name, None, 1)[0], root, inline=True)
                assert outcome.verdict is not Verdict.UNKNOWN, f"{name}: {outcome.seen}"
                assert not outcome.is_stuck, f"{name}: {outcome.seen}"
                yield outcome.verdict

    lazy = apply(read(HERE / lab / "lazy.toml"), SOLUTIONS, tmp_path / "root")
    monkeypatch.setattr(Scheduler, "handle_report", count_step)
    assert set(verdicts(SOLUTIONS)) == {Verdict.PASS}
    steps, limit = 0, 2 * steps
    assert Verdict.FAIL in set(verdicts(lazy))
