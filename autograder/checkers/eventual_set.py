"""The checker for eventually consistent sets.

Every added element must eventually appear in all reads, on every node. The statistics follow
Jepsen's `set-full` checker, which measures how long reads still miss an element after it became
known. This checker is stricter: it also rejects a read with a duplicate element, and a node whose
final read misses an element that other nodes have.

Elements are JSON values and are compared as JSON, so 1 differs from `true`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

import msgspec

from autograder.base.error_codes import error_name
from autograder.base.verdict import Verdict
from autograder.base.wording import at, short
from autograder.checkers.calls import is_definite, succeeded
from autograder.checkers.finding import Finding, Judgement, fail
from autograder.checkers.history import History, Operation, no_answer

QUANTILES = (0.0, 0.5, 0.95, 0.99, 1.0)


_PLAIN_TYPES = frozenset({int, str})  # element types that never equal a value of another type

Key = Any  # an element, or its JSON encoding if Python's equality is too loose for it
Adds = Mapping[Key, Sequence[Operation]]  # the adds of each element, in invocation order

encode = msgspec.json.Encoder(order="sorted").encode


def key_of(element: Any) -> Key:
    """Return a hashable key that is equal for equal elements."""
    return element if type(element) in _PLAIN_TYPES else (encode(element),)


def _keys_of(elements: Sequence[Any]) -> Sequence[Key]:
    plain = _PLAIN_TYPES.issuperset(map(type, elements))  # the common case; there may be millions
    return elements if plain else [*map(key_of, elements)]


class Read(NamedTuple):
    """A successful read and the keys of its elements, in the same order.

    The keys are not kept as a set, which takes about six times the memory of a list.
    """

    operation: Operation
    keys: Sequence[Key]

    @property
    def end(self) -> int:
        """The time of the response."""
        return _response_time(self.operation)


def judge_set(history: History, quiet: int, add: str = "add", what: str = "element") -> Judgement:
    """Check the reads of a set.

    Args:
        history: The adds and reads.
        quiet: The time of the final reads, in microseconds. A read invoked then or later must contain
            every element that was added before `quiet` and was either acknowledged or ever read.
        add: The name of the add operation.
        what: The word for an element in messages.
    """
    adds: dict[Key, list[Operation]] = {}
    for op in history:
        if op.name == add:
            adds.setdefault(key_of(op.args[0]), []).append(op)
    attempts = [op for op in history if op.name == "read"]
    reads = [Read(op, _keys_of(op.result)) for op in attempts if succeeded(op)]
    reads.sort(key=lambda read: read.operation.invoked)
    known = _first_proofs(adds, reads)
    wrong = (
        _find_impossible_read(adds, reads, what)
        or failed_final_read(attempts, quiet)
        or _find_lost_element(adds, known, reads, quiet, what)
    )
    return Judgement(wrong or Finding(Verdict.PASS), _statistics(adds, known, reads, quiet))


def _was_rejected(operation: Operation) -> bool:
    """Return whether an operation failed with a definite error, and so never takes effect."""
    return operation.error is not None and is_definite(operation.error)


def _response_time(operation: Operation) -> int:
    assert operation.returned is not None
    return operation.returned


def failed_final_read(reads: Iterable[Operation], quiet: int) -> Finding | None:
    """Find a read that was invoked at `quiet` or later and did not succeed."""
    for read in reads:
        if read.invoked >= quiet and not succeeded(read):
            problem = no_answer(read, "the final read")
            return fail(
                f"{read.node} {problem} after the network had healed", read, anomaly="unanswered"
            )
    return None


def _find_impossible_read(adds: Adds, reads: Iterable[Read], what: str) -> Finding | None:
    """Find a read with a duplicate element, or with one that cannot have been added yet."""
    not_rejected = (key for key, attempts in adds.items() if not all(map(_was_rejected, attempts)))
    order = sorted(not_rejected, key=lambda key: adds[key][0].invoked)
    possible: set[Key] = set()
    position = 0
    for read in sorted(reads, key=lambda read: read.end):
        while position < len(order) and adds[order[position]][0].invoked <= read.end:
            possible.add(order[position])
            position += 1
        if len(possible.intersection(read.keys)) < len(read.keys):
            return _explain_impossible_read(adds, read, what)
    return None


def _explain_impossible_read(adds: Adds, read: Read, what: str) -> Finding:
    """Report the first impossible element of a read."""
    counts = Counter(read.keys)
    for element, key in zip(read.operation.result, read.keys, strict=True):
        prefix = f"a read on {read.operation.node} returned {what} {short(element)}"
        if (times := counts[key]) > 1:
            how = "twice" if times == 2 else f"{times} times"
            return fail(f"{prefix} {how}", read.operation, anomaly="impossible-element")
        if key not in adds:
            return fail(
                f"{prefix}, which no client sent", read.operation, anomaly="impossible-element"
            )
        first = adds[key][0]
        if first.invoked > read.end:
            return fail(
                f"{prefix} before it was sent", read.operation, first, anomaly="impossible-element"
            )
        if all(map(_was_rejected, adds[key])):
            why = f"although {first.node} rejected it with {error_name(first.error or 0)}"
            return fail(f"{prefix}, {why}", read.operation, *adds[key], anomaly="rejected-update")
    raise AssertionError("the read has no impossible element")


def _find_lost_element(
    adds: Adds, known: Mapping[Key, Operation], reads: Iterable[Read], quiet: int, what: str
) -> Finding | None:
    """Find a final read that misses an element that was acknowledged or that another read returned."""
    order = sorted(known, key=lambda key: _response_time(known[key]))
    for read in reads:
        operation = read.operation
        if operation.invoked < quiet:
            continue
        present = set(read.keys)
        missing = [key for key in order if key not in present and adds[key][0].invoked < quiet]
        if missing:
            added, since = adds[missing[0]][0], known[missing[0]]
            others = f" (and {len(missing) - 1} more)" if missing[1:] else ""
            return fail(
                f"the final read on {operation.node} is missing {what} {short(added.args[0])}{others}, "
                f"although {_describe_proof(since)} {at(since.returned)}",
                *([added, since] if since.name == "read" else [since]),
                operation,
                anomaly="missing-element",
            )
    return None


def _describe_proof(since: Operation) -> str:
    """Describe the response that proved an element was added, such as "n1 acknowledged it"."""
    return (
        f"a read on {since.node} returned it"
        if since.name == "read"
        else f"{since.node} acknowledged it"
    )


def _first_proofs(adds: Adds, reads: Iterable[Read]) -> dict[Key, Operation]:
    """Map each element to the earliest response that proves its presence: an add or a read."""
    known: dict[Key, Operation] = {}
    for key, attempts in adds.items():
        if done := [op for op in attempts if succeeded(op)]:
            known[key] = min(done, key=_response_time)
    seen: set[Key] = set()
    for read in sorted(reads, key=lambda read: read.end):
        new = set(read.keys) - seen
        for key in new:
            if key in adds and (key not in known or read.end < _response_time(known[key])):
                known[key] = read.operation
        seen |= new
    return known


def _statistics(
    adds: Adds, known: Mapping[Key, Operation], reads: Sequence[Read], quiet: int
) -> dict[str, Any]:
    """Count the elements, and measure in milliseconds how long reads still missed them."""
    order = sorted(known, key=lambda key: _response_time(known[key]))
    absent: dict[Key, int] = {}
    so_far: set[Key] = set()
    position = 0
    for read in reads:
        while (
            position < len(order)
            and _response_time(known[order[position]]) < read.operation.invoked
        ):
            so_far.add(order[position])
            position += 1
        for key in so_far.difference(read.keys):
            absent[key] = read.operation.invoked
    latencies = sorted(
        (absent[key] - _response_time(known[key])) / 1000 if key in absent else 0.0 for key in order
    )
    final = [read for read in reads if read.operation.invoked >= quiet]
    due = {key for key in known if adds[key][0].invoked < quiet}
    lost_count = len(set().union(*(due.difference(read.keys) for read in final)))
    return {
        "attempt-count": len(adds),
        "acknowledged-count": sum(any(map(succeeded, attempts)) for attempts in adds.values()),
        "stable-count": len(latencies) - lost_count,
        "lost-count": lost_count,
        "stale-count": sum(op > 0 for op in latencies),
        "stable-latencies": {
            q: latencies[min(int(q * len(latencies)), len(latencies) - 1)] for q in QUANTILES
        }
        if latencies
        else {},
    }
