"""Recording of the nodes' state, by replaying a run whose verdict is already decided."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace

from autograder.cluster.errors import ClusterError
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.variants import Test
from autograder.cluster.state_log import StateLog
from autograder.cluster.states import States

DIFFERS = (
    "The replay that records state ran differently. The program may depend on object addresses "
    "or garbage collection, or be close to a limit."
)


def with_states(
    runner: Runner,
    test: Test,
    outcome: Outcome,
    plan: Plan | None = None,
    before_step: Callable[[int], None] | None = None,
) -> Outcome:
    """Return an outcome with the states of its last cluster, or with a notice of why it has none.

    An outcome without transcripts also gets the nodes' output in that cluster. Nothing else is taken
    from the replay, so it cannot affect a verdict.

    Args:
        runner: The runner of the original run.
        test: Its test.
        outcome: Its outcome.
        plan: Its plan, if it was minimized.
        before_step: See `StateLog`.
    """
    if runner.settings.clock != "virtual":
        return replace(outcome, states=States(notice="State is recorded only in virtual time."))
    log = StateLog(before_step)
    try:
        with without_breakpoints():
            again = runner.replay(test, outcome, plan, log)
    except (ClusterError, OSError) as reason:
        return replace(outcome, states=States(notice=f"The replay failed: {reason}"))
    if _course(again) == _course(outcome):
        printed = (
            replace(each, trace=outcome.trace, history=outcome.history)
            for each in again.transcripts
        )
        return replace(outcome, states=log.states, transcripts=outcome.transcripts or (*printed,))
    return replace(outcome, states=States(notice=DIFFERS), has_diverged=True)


@contextmanager
def without_breakpoints() -> Iterator[None]:
    """Ignore `breakpoint()` during a replay, because the original run has already stopped there."""
    hook, sys.breakpointhook = sys.breakpointhook, lambda *args, **options: None
    try:
        yield
    finally:
        sys.breakpointhook = hook


def _course(outcome: Outcome) -> list[tuple[int, str, str, str]]:
    """Summarize a trace without the contents of messages, which may name the run's directory."""
    return [
        (event.now, event.kind, event.node, event.message.type if event.message else "")
        for event in outcome.trace.events
    ]
