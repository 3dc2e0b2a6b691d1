"""Recording of the nodes' state, by replaying a run whose verdict is already decided."""

from __future__ import annotations

import sys
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace

from autograder.base.failure import Failure
from autograder.cluster.errors import ClusterError
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.variants import Test
from autograder.cluster.state_log import ALWAYS, StateLog
from autograder.cluster.states import States

MAX_TRACED_EVENTS = 1_500  # about which the statements are recorded, in a longer run
MAX_RECORDED_EVENTS = 50_000  # a longer run has fields only from the first of those events
_LEAD = 10_000  # microseconds before a moment that are always among them
_AFTER = 5  # one in this many of them follows the moment of interest
DIFFERS = (
    "The replay that records state ran differently. The program may depend on object addresses "
    "or garbage collection, or be close to a limit."
)
_NO_ROOM = "The program's recursion left no room on the stack to record it. See the traceback."
_DEEP_STACK = 500  # frames, which is half of Python's limit


def with_states(
    runner: Runner,
    test: Test,
    outcome: Outcome,
    plan: Plan | None = None,
    before_step: Callable[[int], None] | None = None,
    around: Sequence[int] | None = (),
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
        around: The times near which a long run's statements are recorded, or None to record all. By
            default, they are those of the failure.
    """
    if runner.settings.clock != "virtual":
        return replace(outcome, states=States(notice="State is recorded only in virtual time."))
    periods = ALWAYS if around is None else _periods(outcome, around)
    is_long = len(outcome.trace.events) > MAX_RECORDED_EVENTS
    log = StateLog(before_step, periods, recorded_from=max(periods[0][0], 0) * is_long)
    try:
        with without_hooks():
            again = runner.replay(test, outcome, plan, log)
    except (ClusterError, OSError) as reason:
        return replace(outcome, states=States(notice=f"The replay failed: {reason}"))
    if _course(again) == _course(outcome):
        printed = (
            replace(each, trace=outcome.trace, history=outcome.history)
            for each in again.transcripts
        )
        transcripts = outcome.transcripts or (*printed,)
        return replace(outcome, states=log.states, transcripts=transcripts, has_diverged=False)
    notice = _NO_ROOM if _has_deep_stack(outcome.failure) else DIFFERS
    return replace(outcome, states=States(notice=notice), has_diverged=True)


def _has_deep_stack(failure: Failure | None) -> bool:
    frames = failure.traceback.raised.frames if failure and failure.traceback else ()
    return sum(each.omitted for each in frames) > _DEEP_STACK


@contextmanager
def without_hooks() -> Iterator[None]:
    """Ignore `breakpoint()` and finalizers' errors in a replay, because the original run has had its own.

    Tracing takes room on the stack, so a deep recursion can raise such errors only in the replay. pytest
    would report them in place of the test's failure.
    """
    hooks = sys.breakpointhook, sys.unraisablehook
    sys.breakpointhook = sys.unraisablehook = lambda *args, **options: None
    try:
        yield
    finally:
        sys.breakpointhook, sys.unraisablehook = hooks


def _periods(outcome: Outcome, around: Sequence[int]) -> tuple[tuple[int, int], ...]:
    """Return periods around some times, which together have about `MAX_TRACED_EVENTS` events."""
    times = sorted(event.now for event in outcome.trace.events)
    if outcome.events <= MAX_TRACED_EVENTS or not times:
        return ALWAYS
    moments = {*around} or _moments(outcome.failure, times[-1])
    count = len(times) * MAX_TRACED_EVENTS // outcome.events // len(moments) + 1
    periods = []
    for moment in sorted(moments):
        last = min(bisect_right(times, moment) + count // _AFTER, len(times))
        begin = times[last - count] if last > count else 0
        periods.append(
            (min(begin, moment - _LEAD), times[last] if last < len(times) else ALWAYS[0][1])
        )
    return tuple(periods)


def _moments(failure: Failure | None, end: int) -> set[int]:
    if failure is None:
        return {end}
    raised = filter(None, [failure.traceback, *failure.failed_tasks[:1]])
    moments = {each.time for each in failure.rejected[:2]} | {each.time for each in raised}
    return moments | {end if failure.moment is None else failure.moment}


def _course(outcome: Outcome) -> list[tuple[int, str, str, str]]:
    """Summarize a trace without the contents of messages, which may name the run's directory."""
    return [
        (event.now, event.kind, event.node, event.message.type if event.message else "")
        for event in outcome.trace.events
    ]
