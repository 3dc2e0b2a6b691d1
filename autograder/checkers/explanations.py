"""The messages that explain a counterexample to linearizability."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple, Protocol

from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.checkers.history import Operation
from autograder.checkers.model import Model

_MAX_LISTED = 6  # the maximum number of operations that a message lists
_NO_WAIT = 1  # microseconds by which a cluster separates a response from an immediate invocation


class Wording(Protocol):
    """The phrases that identify operations in a failure message, such as by time or by file line."""

    def when(self, operation: Operation) -> str:
        """Return the text that locates an operation, such as "1.250 to 1.300 s" or "line 17"."""

    def after(self, first: Operation, second: Operation) -> str:
        """Return a phrase such as "right after" for the gap from `first`'s response to `second`."""


class Seconds(NamedTuple):
    """A `Wording` that locates operations by their times, with `digits` decimal places."""

    digits: int

    def when(self, operation: Operation) -> str:
        begin = f"{operation.invoked / 1e6:.{self.digits}f}"
        if operation.returned is None:
            return f"invoked at {begin} s"
        return f"{begin} to {operation.returned / 1e6:.{self.digits}f} s"

    def after(self, first: Operation, second: Operation) -> str:
        gap = second.invoked - (first.returned or 0)
        return f"{duration(gap)} after" if gap > _NO_WAIT else "right after"


def explain_counterexample(
    evidence: tuple[Operation, ...],
    model: Model,
    history: Sequence[Operation] = (),
    wording: Wording | None = None,
) -> str:
    """Describe operations that contradict the model. By default they are located by their times."""
    wording = wording or Seconds(_decimal_places(evidence))
    if len(evidence) == 1 and model.denied and (denied := model.denied(evidence[0], history)):
        return f"{denied}, yet {_describe(evidence[0], model, wording)}"
    if len(evidence) == 1:
        return f"{_describe(evidence[0], model, wording)}, {model.alone(evidence[0])}"
    if model.claim is not None and (claim := model.claim(evidence)):
        return f"{claim}: {_list_operations(evidence, model, wording)}"
    if len(evidence) == 2:
        first, second = evidence
        if first.returned is not None and first.returned <= second.invoked:
            after = wording.after(first, second)
            return f"{_describe(second, model, wording)}, {after} {model.tell(first)}"
        pair = f"{_describe(first, model, wording)}, and {_describe(second, model, wording)}"
        return f"{pair}: these two results contradict each other"
    return f"these operations are not linearizable: {_list_operations(evidence, model, wording)}"


def _list_operations(evidence: tuple[Operation, ...], model: Model, wording: Wording) -> str:
    """List the operations, omitting the middle ones if there are too many."""
    parts = [_describe(operation, model, wording) for operation in evidence[: _MAX_LISTED // 2]]
    if len(evidence) > _MAX_LISTED:
        parts.append(f"{len(evidence) - _MAX_LISTED} more")
    later = evidence[max(_MAX_LISTED // 2, len(evidence) - _MAX_LISTED // 2) :]
    parts += [_describe(operation, model, wording) for operation in later]
    return "; ".join(parts)


def _describe(operation: Operation, model: Model, wording: Wording) -> str:
    return f"{model.tell(operation)} ({wording.when(operation)})"


def _decimal_places(evidence: tuple[Operation, ...]) -> int:
    """Return 3 if milliseconds distinguish all times in the evidence, and 6 otherwise."""
    responses = {op.returned for op in evidence if op.returned is not None}
    times = responses | {op.invoked for op in evidence if op.invoked - _NO_WAIT not in responses}
    return 3 if len({f"{time / 1e6:.3f}" for time in times}) == len(times) else 6


def duration(microseconds: int) -> str:
    """Format a duration in µs, ms or s."""
    if microseconds < 1_000:
        return f"{microseconds} µs"
    if microseconds < 10_000_000:
        return f"{microseconds / 1_000:.0f} ms"
    return f"{microseconds / 1e6:.1f} s"


def describe_outcome(operation: Operation, done: str = "") -> str:
    """Describe the outcome of an update. `done` replaces the default wording for a success."""
    if operation.returned is None:
        return "got no response"
    if operation.error is not None:
        return f"ended with {error_name(operation.error)}"
    if done:
        return done
    result = "" if operation.result is None else f" with {short(operation.result)}"
    return f"was acknowledged{result}"
