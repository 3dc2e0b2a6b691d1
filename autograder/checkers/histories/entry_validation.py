"""Validation of a history entry that holds a whole operation: its result, error and times.

Such an entry has both the invocation and the response, unlike one of Jepsen's events.
"""

from __future__ import annotations

from typing import Any

from msgspec import UNSET

from autograder.checkers.calls import is_definite
from autograder.checkers.histories.entries import OTHER_NAMES, ParsedEntry
from autograder.checkers.histories.steps import TXN
from autograder.checkers.histories.values import name_of

EMPTY: tuple[Any, ...] = (None, "", 0, [], (), {})  # Go's zero value for a field that was never set
FAILURES = ("fail", "failed", "info", "error", "timeout", "unknown")  # as a `type` or a `status`


def error_code(entry: ParsedEntry) -> int | None:
    """Return the error code of a whole operation, or None if it has none."""
    error = entry.error
    if error is None or error is False or error == "":
        return None
    if type(error) is not int:
        raise entry.bad(
            f"error is {entry.show(error)}, but must be one of the codes in docs/protocol.md, for "
            "example 0 for a timeout or 14 for an operation that had no effect"
        )
    return error


def check_outcome(
    entry: ParsedEntry, invoked: int, returned: int | None, result: Any, error: int | None
) -> None:
    """Reject a whole operation whose times, result and error contradict each other."""
    if returned is not None and returned < invoked:
        raise entry.bad("this operation returned before it was invoked")
    if returned is None and error is not None and is_definite(error):
        raise entry.bad(f"this operation failed with error {error}, but has no 'returned' time")
    if returned is None and result is not None and (result not in EMPTY or entry.returned is UNSET):
        raise entry.bad("this operation has a result, but no 'returned' time")
    if error is not None and result not in EMPTY and entry.name != TXN:
        raise entry.bad(f"this operation has both a result and the error {error}")


def check_other_names(entry: ParsedEntry, lacks_result: bool) -> None:
    """Raise `BadHistory` if an entry gives its outcome in a misnamed field that would be ignored.

    Examples are `end` instead of `returned`, and `output` instead of `result`.
    """
    if entry.others is None and entry.type is None:
        return
    fields = {**(entry.others or {}), "type": entry.type}
    if entry.returned is UNSET:
        ignored = [(name, "returned") for name in OTHER_NAMES["returned"] if fields.get(name)]
    elif entry.returned is None:
        ignored = []
    else:
        ignored = [
            (name, "result")
            for name in OTHER_NAMES["result"]
            if entry.result is UNSET
            and (fields.get(name) is False or (lacks_result and fields.get(name) is not None))
        ]
        ignored += [
            (name, "error")
            for name in ("type", *OTHER_NAMES["error"])
            if (fields.get(name) is False and entry.result is not False)
            or str(name_of(fields.get(name))).lower() in FAILURES
        ]
    for name, expected in ignored:
        codes = " (14 if it had no effect, 0 if that is unknown)" if expected == "error" else ""
        raise entry.bad(
            f"this operation has {name!r}: {entry.show(fields[name])}, which would be ignored; "
            f"use the field {expected!r}{codes}"
        )
