"""Delta debugging over the random faults and loop rounds of a failing run.

Faults that the test injects deliberately are kept, so that a correct program passes the minimized
run. The search first removes large chunks of each kind in turn, and smaller chunks once runs are
short (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", TSE 2002).
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator
from typing import NamedTuple

from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.shrinking.same_failure import same_failure

# estimated CPU seconds per node start and per event
_START_COST, _EVENT_COST = (0.02, 0.0001)
_MAX_SIZE_RATIO = 0.75  # a larger result is not worth showing instead of the original
_DEADLINE_FACTOR = 4  # on a busy machine, stop after this multiple of the budget in real time
_LAST_ROUNDS = 1, 10, 30  # a point of a sweep, a short walk and a long one

Part = tuple[int, int] | str  # a round of a loop, or the short name of a message
PartSelector = Callable[[Plan], list[Part]]


def cost_of(outcome: Outcome) -> float:
    """Estimate the CPU seconds of a run, with the same result on every machine."""
    return _START_COST * outcome.trace.count("start") + _EVENT_COST * outcome.length


class Candidate(NamedTuple):
    """One attempt at a smaller failing run: its outcome, and the plan that reproduces it."""

    outcome: Outcome
    plan: Plan
    counted: bool = False  # whether the test called `count_rounds`, so all rounds must stay

    @property
    def size(self) -> int:
        """The number to minimize: messages, operations, steps, losses and duplications, but not delays."""
        trace = self.outcome.trace
        shown = trace.count("send") + len(self.outcome.history) + len(trace.script)
        return shown + len(_lost_or_duplicated(self.plan))

    @property
    def cost(self) -> float:
        """The estimated CPU seconds of the run."""
        return cost_of(self.outcome)


Attempt = Callable[[Plan | None], Candidate]


class Search:
    """A search for the smallest run with the same failure, within a budget of CPU seconds."""

    def __init__(self, attempt: Attempt, failed: Outcome, seconds: float) -> None:
        self._attempt = attempt
        self._failed = failed
        self._seconds = seconds
        self._deadline = time.monotonic() + _DEADLINE_FACTOR * seconds
        self._tried: set[str] = set()
        self.runs, self.cost = 0, 0.0

    def run(self) -> Candidate | None:
        """Return the smallest run found, or None if the failure does not recur or barely shrinks."""
        first = self._try(None)
        if first is None:
            return None
        kinds = (
            (_delayed, _lost_or_duplicated)
            if first.counted
            else (rounds, _delayed, _lost_or_duplicated)
        )
        best, parts, changed = self._keep_last_rounds(first), dict.fromkeys(kinds, 1), True
        while changed and not self._out_of_budget():
            changed = False
            for kind in kinds:
                before, best = best, self._drop_chunks(best, kind, parts[kind])
                finest = parts[kind] >= len(kind(best.plan))
                changed |= best is not before or not finest
                parts[kind] *= 2 if best is before and not finest else 1
        has_fewer_steps = len(best.outcome.trace.script) < len(first.outcome.trace.script)
        return best if has_fewer_steps or best.size <= _MAX_SIZE_RATIO * first.size else None

    def _keep_last_rounds(self, first: Candidate) -> Candidate:
        """Try the end of a generated run alone, because its scenarios are independent of each other."""
        if first.counted or not first.outcome.trace.script:
            return first
        done = rounds(first.plan)
        for kept in (number for number in _LAST_ROUNDS if 2 * number < len(done)):
            if found := self._try(without(first.plan, done[:-kept])):
                return found
        return first

    def _drop_chunks(self, best: Candidate, kind: PartSelector, parts: int) -> Candidate:
        """Try to remove rounds or faults from the plan of `best`, and return the smallest failing run.

        `kind` selects the items, which are split into `parts` chunks and removed one chunk at a time.
        """
        for chunk in _slices(kind(best.plan), parts):
            smaller = without(best.plan, chunk)
            if str(smaller) in self._tried:
                continue
            if self._out_of_budget():
                break
            candidate = self._try(smaller)
            if candidate is not None and candidate.size <= best.size:
                best = candidate
        return best

    def _try(self, plan: Plan | None) -> Candidate | None:
        """Run a plan, and return the candidate if it fails in the same way."""
        candidate = self._attempt(plan)
        self._tried |= {str(plan), str(candidate.plan)}
        self.runs += 1
        self.cost += candidate.cost
        return candidate if same_failure(candidate.outcome, self._failed) else None

    def _out_of_budget(self) -> bool:
        return self.cost >= self._seconds or time.monotonic() > self._deadline


def rounds(plan: Plan) -> list[Part]:
    """Return the loop iterations that a plan runs, as (loop number, round number) pairs."""
    return [(loop, number) for loop, kept in plan.rounds.items() for number in kept]


def _delayed(plan: Plan) -> list[Part]:
    """Return the messages that are delayed but delivered exactly once."""
    return [name for name, delays in plan.fates.items() if len(delays) == 1]


def _lost_or_duplicated(plan: Plan) -> list[Part]:
    """Return the messages that are not delivered exactly once."""
    return [name for name, delays in plan.fates.items() if len(delays) != 1]


def _slices(parts: list[Part], number: int) -> Iterator[list[Part]]:
    """Split a list into at most `number` nonempty chunks of similar length."""
    length = -(-len(parts) // number) or 1
    return (parts[first : first + length] for first in range(0, len(parts), length))


def without(plan: Plan, some: Collection[Part]) -> Plan:
    """Return a copy of a plan without these loop rounds and message faults."""
    gone = set(some)
    return Plan(
        {name: delays for name, delays in plan.fates.items() if name not in gone},
        {
            loop: tuple(number for number in kept if (loop, number) not in gone)
            for loop, kept in plan.rounds.items()
        },
    )
