"""The rule for a run during which the machine had trouble.

A failure costs points unless the grader itself has observed trouble that a sandboxed node cannot
cause within labs/LIMITS.md (see `hosts/machine.py`).

- A run that was *interrupted*, for example because the kernel killed a node, has no verdict yet. It is
  repeated with the same seed, and is undecided if that keeps happening.
- A run that failed during a *shortage*, such as a full disk, is undecided, whatever its symptom.
- A run that failed at *risk* of a shortage is repeated. It is undecided unless it fails again.

So no failure becomes a pass, and a program that fails only sometimes gains nothing from a repeat.

Repeating every failure, and calling a different result the machine's fault, would need no evidence.
But a program can always find real randomness, and would then never fail.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Generic, NamedTuple, TypeVar

from autograder.cluster.hosts.machine import Trouble

ATTEMPTS = 3  # for a run that keeps being interrupted
ResultT = TypeVar("ResultT")


class Attempt(NamedTuple, Generic[ResultT]):
    """One try at a run: its result, the machine's trouble, and its number of events in virtual time."""

    result: ResultT
    has_passed: bool
    trouble: Trouble
    events: int


def settle(attempt: Callable[[], Attempt[ResultT]]) -> tuple[ResultT, str]:
    """Try a run as often as the rule requires. Return its result, and the trouble that voids it or ""."""
    first, cause = _uninterrupted(attempt)
    if cause or first.has_passed or not first.trouble.risk:
        return first.result, cause
    second, cause = _uninterrupted(attempt)
    return first.result, cause or (first.trouble.risk if second.has_passed else "")


def _uninterrupted(attempt: Callable[[], Attempt[ResultT]]) -> tuple[Attempt[ResultT], str]:
    attempts = [attempt()]
    while attempts[-1].trouble.interruption and len(attempts) < ATTEMPTS:
        attempts.append(attempt())
    last = attempts[-1]
    # Without a sandbox, a node may have signaled itself. It then does so at the same point each time.
    points = {(each.trouble.interruption, each.events) for each in attempts}
    is_own = last.trouble.may_be_own and len(points) == 1
    return last, voiding_cause(last.trouble, has_passed=last.has_passed, is_own=is_own)


def voiding_cause(trouble: Trouble, *, has_passed: bool, is_own: bool) -> str:
    """Return the trouble that voids one run, or "". An interruption that `is_own` does not."""
    shortage = "" if has_passed else trouble.shortage
    return shortage or ("" if is_own else trouble.interruption)


def describe_trouble(cause: str) -> str:
    """Return the message of a test that the machine's trouble has left undecided."""
    return f"the grading machine had trouble: {cause}"
