"""The `Shrinker`, which minimizes a limited number of the failures in a test session."""

from __future__ import annotations

from functools import partial

from autograder.base.verdict import Verdict
from autograder.cluster.errors import ClusterError
from autograder.cluster.replay import FaultReplay
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.variants import Test
from autograder.cluster.shrinking.same_failure import same_failure
from autograder.cluster.shrinking.search import Candidate, Search, cost_of, rounds

CPU_BUDGET = 3.0  # estimated CPU seconds per test
MAX_PLAN_LENGTH = 300  # characters; a student may have to type the plan
SMALL_ENOUGH = 12  # a run with at most this many messages and operations is not minimized


class Shrinker:
    """A minimizer of failing runs, which stops after `tests` searches, whether or not they succeed.

    A run without random faults or rounds offers nothing to search, so it does not count.
    """

    def __init__(self, runner: Runner, tests: int, seconds: float = CPU_BUDGET) -> None:
        self._runner = runner
        self.searches_left = tests
        self._seconds = seconds

    def smaller(self, test: Test, failed: Outcome) -> Candidate | None:
        """Return a minimized run for a failure, or None if there is none or the limit is reached."""
        if not self.would_search(failed):
            return None
        attempt = partial(self.attempt, test, failed, skips_variants=failed.variant > 0)
        first = attempt(None)
        if not first.plan.fates and not rounds(first.plan):
            return None
        self.searches_left -= 1
        found = Search(lambda plan: attempt(plan) if plan else first, failed, self._seconds).run()
        if found is None or len(str(found.plan)) > MAX_PLAN_LENGTH:
            return None
        if failed.variant:  # the printed command applies the plan to the earlier variants too
            found = self.attempt(test, failed, found.plan)
        return found if same_failure(found.outcome, failed) else None

    def would_search(self, failed: Outcome) -> bool:
        """Return whether a search is left, and a run is a failure that is neither small nor too slow."""
        size = failed.trace.count("send") + len(failed.history)
        is_long = size > SMALL_ENOUGH or len(failed.trace.script) > 1
        repeats = failed.verdict is Verdict.FAIL and self._runner.settings.clock == "virtual"
        if failed.is_stuck or (failed.failure and failed.failure.stub):
            return False
        return bool(self.searches_left) and repeats and is_long and cost_of(failed) < self._seconds

    def attempt(
        self, test: Test, failed: Outcome, plan: Plan | None, skips_variants: bool = False
    ) -> Candidate:
        """Rerun the test with the same seed and only the faults and rounds in the plan."""
        chance = FaultReplay(failed.seed, plan)
        try:
            if skips_variants:
                outcome = self._runner.repeat_variant(test, failed, chance)
            else:
                outcome = self._runner.run_again(test, failed.seed, chance)
        except (ClusterError, OSError) as reason:  # must not affect the existing verdict
            outcome = Outcome(failed.seed, Verdict.UNKNOWN, str(reason), 0, 0.0, 0.0)
        return Candidate(outcome, chance.recorded_plan(), chance.counted)


def describe_reduction(failed: Outcome, found: Candidate) -> str:
    """Describe how a minimized run compares with the original."""
    before, after = failed.trace.count("send"), found.outcome.trace.count("send")
    return f"this run has {after} messages instead of {before}; omit --plan to repeat the full run"
