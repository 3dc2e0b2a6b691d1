"""The search removes everything that it can and never switches to a different failure."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable

import msgspec

from autograder.base.verdict import Verdict
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.shrinking.same_failure import same_failure
from autograder.cluster.shrinking.search import Candidate, Search, cost_of
from autograder.cluster.trace import Message, Trace

WHOLE = Plan({f"{n:06x}": () if n % 3 else (n,) for n in range(60)}, {0: tuple(range(40))})
NEEDED = {"000007", "00001c"}
FailureOf = Callable[[Plan], str]


def run(plan: Plan, seen: str, place: str = "test_x.py:7") -> Outcome:
    """Build an outcome with one message per round in the plan, which fails if `seen` is not empty."""
    trace = Trace()
    for number in plan.rounds.get(0, ()):
        message = Message(number, "a", "b", "ping", None, None, msgspec.Raw(b"{}"))
        trace.add(number, "send", "a", message)
    verdict = Verdict.FAIL if seen else Verdict.PASS
    return Outcome(1, verdict, seen, 100, 1.0, 0.1, trace, place=place)


def search(failure_of: FailureOf, seconds: float = 60.0, counted: bool = False) -> Candidate | None:
    """Minimize the full plan, where `failure_of` gives the failure message for each plan."""

    def attempt(plan: Plan | None) -> Candidate:
        happened = WHOLE if plan is None else plan
        return Candidate(run(happened, failure_of(happened)), happened, counted)

    return Search(attempt, run(WHOLE, failure_of(WHOLE)), seconds).run()


def broken(plan: Plan) -> str:
    """Return a failure message only if the plan keeps round 17 and two particular losses."""
    return "c1 lost 3" if plan.fates.keys() >= NEEDED and 17 in plan.rounds[0] else ""


def test_only_the_necessary_faults_and_rounds_remain() -> None:
    found = search(broken)
    assert found is not None
    assert found.plan == Plan(dict.fromkeys(sorted(NEEDED), ()), {0: (17,)})


def test_different_failure_is_not_accepted() -> None:
    def failure_of(plan: Plan) -> str:
        return broken(plan) or "c1 waits for ever"

    found = search(failure_of)
    assert found is not None
    assert found.outcome.seen == "c1 lost 3"


def test_counted_rounds_are_kept() -> None:
    found = search(broken, counted=True)
    assert found is not None
    assert found.plan.rounds == WHOLE.rounds
    assert found.plan.fates.keys() == NEEDED


def test_failure_that_does_not_recur_is_not_minimized() -> None:
    answers = iter(["c1 lost 3"])
    assert search(lambda plan: next(answers, "")) is None


def test_the_search_ends_when_its_time_is_up() -> None:
    tried: list[Plan] = []

    def failure_of(plan: Plan) -> str:
        tried.append(plan)
        return broken(plan)

    search(failure_of, seconds=0.05)
    assert len(tried) <= 2 + 5  # of 100 events each


def test_cost_estimate_ignores_real_time() -> None:
    idle, busy = (run(Plan(), "c1 lost 3") for _ in range(2))
    assert cost_of(idle) == cost_of(dataclasses.replace(busy, real_seconds=60.0)) > 0


def test_failures_are_the_same_up_to_names_and_numbers() -> None:
    def same(one: str, other: str, place: str = "test_x.py:7") -> bool:
        return same_failure(run(Plan(), one), run(Plan(), other, place))

    first = "client c1 read version 3 of 'x' ('c1 3') at 0.485 s, which nobody can have written"
    assert same(first, first.replace("c1", "c4").replace("0.485", "12"))
    assert same(f"{first}\nthe nodes printed:\n  0.1 s  n1  hello", first)
    assert not same(first, "client c1 found no 'x' at 0.485 s")
    assert same("T1 read [..., 16, 19] in 2", "T4 read [7] in 13"), (
        "lists of any length, cut or not"
    )
    assert not same("T1 read [..., 16, 19] in 2", "T4 appended 7 to 13")
    assert not same(first, first, "test_x.py:9")
    assert not same("", "")


def test_an_apostrophe_does_not_start_a_quoted_value() -> None:
    one, other = (run(Plan(), f"c1's put of {value!r} was lost") for value in "ab")
    assert same_failure(one, other)
    assert same_failure(run(Plan(), "x is stale\nIt was retried."), run(Plan(), "x is stale"))
    assert not same_failure(one, run(Plan(), "c1's get of 'a' was lost"))


def test_a_few_large_messages_cost_more_than_many_small_ones() -> None:
    large, busy = run(Plan(), "lost"), dataclasses.replace(run(WHOLE, "lost"), events=500)
    line = msgspec.Raw(bytes(10_000_000))
    large.trace.add(0, "send", "a", Message(0, "a", "b", "put", None, None, line))
    assert cost_of(large) > cost_of(busy)
