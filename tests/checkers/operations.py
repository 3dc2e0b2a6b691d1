"""One-line constructors for the operations of example histories. Times are in milliseconds."""

from __future__ import annotations

from typing import Any

from autograder.base.verdict import Verdict
from autograder.checkers import Model, Operation

# the times of the invocation and the response (None if there was none)
At = tuple[float, float | None]


def op(
    client: str, name: str, *args: Any, at: At, gives: Any = None, error: int | None = None
) -> Operation:
    """Build an operation that returns `gives` or fails with `error`."""
    begin, end = at
    returned = None if end is None else round(end * 1_000)
    return Operation(client, name, args, round(begin * 1_000), returned, gives, error)


# A description, the model, the expected verdict and the operations.
Case = tuple[str, Model, Verdict, list[Operation]]

RIGHT, WRONG = Verdict.PASS, Verdict.FAIL
MAYBE, TIMEOUT, CRASHED, UNAVAILABLE, NO_KEY, EXISTS, MISMATCH = 1001, 0, 13, 11, 20, 21, 22
