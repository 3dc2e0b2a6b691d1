"""The checker for eventually consistent counters.

Eventually, every node must count every add exactly once. An add with an unknown outcome may or may
not have taken effect, so a final read must equal the sum of all acknowledged adds plus any subset of
the unknown ones. Earlier reads may be stale, but they must stay within the range that the adds
invoked so far can produce.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from itertools import accumulate

from autograder.base.verdict import Verdict
from autograder.base.wording import at, counted
from autograder.checkers.calls import is_open, succeeded
from autograder.checkers.eventual_set import failed_final_read
from autograder.checkers.finding import Finding, Judgement, fail
from autograder.checkers.history import History, Operation

_MAX_LISTED = 5  # the maximum number of operations of each kind in the evidence


class SubsetSums:
    """The set of all subset sums of some integers, stored as a bit set."""

    def __init__(self, numbers: Iterable[int]) -> None:
        self.least = self.most = 0
        self._bits = 1  # bit i is set if `least + i` is a subset sum
        for number in numbers:
            self.least += min(number, 0)
            self.most += max(number, 0)
            # A negative number lowers `least`, so omitting it shifts the existing sums up.
            self._bits |= self._bits << abs(number)

    def __contains__(self, value: int) -> bool:
        return self.least <= value <= self.most and bool(self._bits >> (value - self.least) & 1)


def judge_counter(history: History, quiet: int) -> Judgement:
    """Check the reads of a counter. Reads invoked at `quiet` (microseconds) or later must be exact."""
    adds = [op for op in history if op.name == "add"]
    reads = [op for op in history if op.name == "read"]
    acknowledged = [op for op in adds if succeeded(op)]
    unknown = [op for op in adds if is_open(op)]
    final_reads = [op for op in reads if op.invoked >= quiet]
    completed = [op for op in reads if succeeded(op)]
    wrong = (
        failed_final_read(final_reads, quiet)
        or _find_out_of_range_read(adds, [op for op in completed if op.invoked < quiet])
        or _find_wrong_final_read(acknowledged, unknown, final_reads)
    )
    return Judgement(
        wrong or Finding(Verdict.PASS), _statistics(acknowledged, unknown, final_reads)
    )


def _find_out_of_range_read(
    adds: Sequence[Operation], reads: Iterable[Operation]
) -> Finding | None:
    """Find a read outside the range that the adds invoked before its response can produce."""
    possible = sorted(filter(_may_have_applied, adds), key=lambda op: op.invoked)
    highest_after = [0, *accumulate(max(_delta(op), 0) for op in possible)]
    lowest_after = [0, *accumulate(min(_delta(op), 0) for op in possible)]
    for read in reads:
        count = bisect_right(possible, read.returned or 0, key=lambda op: op.invoked)
        lowest, highest = lowest_after[count], highest_after[count]
        if not lowest <= read.result <= highest:
            bound = f"at most {highest}" if read.result > highest else f"at least {lowest}"
            return fail(
                f"{read.node} read {read.result} {at(read.returned)}, but the "
                f"{counted(count, 'add')} invoked by then can sum to {bound}",
                *possible[:count][-_MAX_LISTED:],
                read,
                anomaly="impossible-count",
            )
    return None


def _may_have_applied(add: Operation) -> bool:
    return add.error is None or is_open(add)


def _find_wrong_final_read(
    acknowledged: Sequence[Operation],
    unknown: Sequence[Operation],
    final_reads: Sequence[Operation],
) -> Finding | None:
    """Find a final read that is not a possible sum."""
    total, sums = sum(map(_delta, acknowledged)), SubsetSums(map(_delta, unknown))
    wrong = [read for read in final_reads if read.result - total not in sums]
    if not wrong:
        return None
    read = wrong[0]
    right = [op for op in final_reads if op not in wrong]
    difference = read.result - total
    others = f"; {right[0].node} read {right[0].result}" if right else ""
    return fail(
        f"the final read on {read.node} returned {read.result}, which is {abs(difference)} too "
        f"{'high' if difference > 0 else 'low'}: the sum of "
        f"{counted(len(acknowledged), 'acknowledged add')} is {total}"
        f"{_describe_unknown_adds(unknown)}{others}",
        *_suspect_adds(acknowledged, read, difference),
        *unknown[-_MAX_LISTED:],
        *right[:1],
        read,
        anomaly="wrong-total",
    )


def _describe_unknown_adds(unknown: Sequence[Operation]) -> str:
    if not unknown:
        return ""
    amounts = ", ".join(str(_delta(op)) for op in unknown[:_MAX_LISTED])
    more = f" and {len(unknown) - _MAX_LISTED} more" if unknown[_MAX_LISTED:] else ""
    return f", plus any of the adds with an unknown outcome ({amounts}{more})"


def _suspect_adds(
    acknowledged: Sequence[Operation], read: Operation, difference: int
) -> list[Operation]:
    """Pick the adds to show with a final read that is off by `difference`.

    Adds on other nodes are preferred, and among them those whose amount equals the error.
    """
    matching = [op for op in acknowledged if _delta(op) == abs(difference) and op.node != read.node]
    return (matching or [op for op in acknowledged if op.node != read.node] or list(acknowledged))[
        -_MAX_LISTED:
    ]


def _statistics(
    acknowledged: Sequence[Operation],
    unknown: Sequence[Operation],
    final_reads: Sequence[Operation],
) -> dict[str, object]:
    """Return the final reads and the range of acceptable values."""
    total, sums = sum(map(_delta, acknowledged)), SubsetSums(map(_delta, unknown))
    return {
        "final-reads": [op.result for op in final_reads],
        "acceptable": [[total + sums.least, total + sums.most]],
    }


def _delta(add: Operation) -> int:
    value: int = add.args[0]
    return value
