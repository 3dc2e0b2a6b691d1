"""The search for the first response that makes a history non-linearizable.

It bisects over the prefixes of the history. A check of every probe from the beginning would repeat the
same work each time. So a first bisection skips the part that has passed, up to its last overwrite, and
its probes halve in length. Skipping can hide a violation, so its result is only a guess, with which the
exact bisection begins. A right guess ends that one after two probes.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

import msgspec

from autograder.base.verdict import Verdict
from autograder.checkers import Model, Operation, check
from autograder.checkers.calls import is_open, succeeded


def first_wrong(operations: Sequence[Operation], model: Model, budget: int) -> Operation | None:
    """Return the first impossible response in one key's history, or None if a check is undecided."""
    ends = sorted(
        (each.returned, n) for n, each in enumerate(operations) if each.returned is not None
    )

    def check_rest(start: int, end: int) -> Verdict:
        rest = _since_overwrite(prefix(operations, ends[end]), ends[start][0], model)
        return check(rest, model, budget, 0).verdict

    def check_all(_: int, end: int) -> Verdict:
        return check(prefix(operations, ends[end]), model, budget, 0).verdict

    guess = _bisect(len(ends), check_rest) if model.anew else None
    found = _bisect(len(ends), check_all, () if guess is None else (guess, guess - 1))
    return None if found is None else operations[ends[found][1]]


def prefix(operations: Sequence[Operation], end: tuple[int, int]) -> list[Operation]:
    """Return the history as it was known at `end`, which is a return time and an index."""
    return [
        each if each.returned is not None and (each.returned, n) <= end else _unanswered(each)
        for n, each in enumerate(operations)
        if each.invoked <= end[0]
    ]


def _bisect(
    count: int, probe: Callable[[int, int], Verdict], guesses: Sequence[int] = ()
) -> int | None:
    """Return the first of `count` prefixes that fails, or None if a probe is undecided.

    The last prefix must fail. `probe` gets the first prefix that has not passed, and the one to check.
    """
    low, high = 0, count - 1
    while low < high:
        middle = next((each for each in guesses if low <= each < high), (low + high) // 2)
        verdict = probe(low, middle)
        if verdict is Verdict.UNKNOWN:
            return None
        low, high = (low, middle) if verdict is Verdict.FAIL else (middle + 1, high)
    return low


def _since_overwrite(operations: list[Operation], time: int, model: Model) -> list[Operation]:
    """Drop the operations before the last unconditional overwrite that returned before `time`.

    An overlapping operation loses its response if that may depend on a dropped operation.
    """

    def is_blind(each: Operation) -> bool:
        is_update = each.name not in model.reads and each.name not in model.refusals
        return is_update and each.result is None

    for write in reversed(operations):
        end = write.returned or 0
        if write.name in model.anew and succeeded(write) and is_blind(write) and end < time:
            return [
                each if each.invoked > end or is_blind(each) else _unanswered(each)
                for each in operations
                if is_open(each) or (each.returned or 0) >= write.invoked
            ]
    return operations


def _unanswered(operation: Operation) -> Operation:
    return msgspec.structs.replace(operation, returned=None, result=None, error=None)
