"""A check of a key's final value after clients have appended unique strings to it."""

from __future__ import annotations

from collections.abc import Iterable

from autograder.base.wording import short
from autograder.checkers import Operation
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom

_TERMINATOR = ";"  # ends each appended string, and appears nowhere else in it


def unique(clerk: str, number: int) -> str:
    """Return a string that no other append uses."""
    return f"{clerk}:{number}{_TERMINATOR}"


def check_appends(history: Iterable[Operation], key: str, value: str) -> None:
    """Raise `Violation` unless each append to `key` appears in `value` once, in its client's order.

    An append that has not returned may be missing.
    """
    appends = [o for o in history if o.name == "append" and o.args[0] == key]
    offsets = _find_offsets(appends, key, value)
    latest: dict[str, Operation] = {}
    for append in appends:
        offset = offsets.get(append.args[1])
        if offset is None:
            if append.returned is not None:
                raise OperationFailed(
                    Symptom.LOST_APPEND,
                    f"{describe(append)} returned, but its string is missing from the final value",
                    [append],
                )
            continue
        _check_old_value(append, value[:offset])
        before = latest.get(append.client)
        if before is not None and offsets[before.args[1]] > offset:
            raise OperationFailed(
                Symptom.REORDERED,
                f"{describe(before)} returned before {describe(append)} began, "
                "but its string comes later in the final value",
                [before, append],
            )
        latest[append.client] = append


def _find_offsets(appends: list[Operation], key: str, value: str) -> dict[str, int]:
    """Return the offset of each string in `value`. Raise `Violation` for a duplicate or unknown string."""
    known = {append.args[1]: append for append in appends}
    offsets: dict[str, int] = {}
    offset = 0
    for part in value.split(_TERMINATOR):
        text = part + _TERMINATOR if offset + len(part) < len(value) else part
        if text in offsets:
            raise OperationFailed(
                Symptom.APPLIED_TWICE,
                f"{describe(known[text])} was applied twice: {text!r} appears twice in the value",
                [known[text]],
            )
        if text and text not in known:
            raise OperationFailed(
                Symptom.WRONG_VALUE,
                f"the value of {key!r} contains {short(text)}, which no client appended",
                [],
            )
        if text:
            offsets[text] = offset
        offset += len(text)
    return offsets


def _check_old_value(append: Operation, before: str) -> None:
    """Raise `Violation` unless an append returned `before`, the part of the value that precedes it."""
    if append.returned is not None and append.result != before:
        raise OperationFailed(
            Symptom.WRONG_OLD_VALUE,
            f"{describe(append)} returned {short(append.result)}; "
            f"expected {short(before)}, which precedes its string in the final value",
            [append],
        )


def describe(append: Operation) -> str:
    """Describe an append, for example as "c1's append('k', 'c1:0;')"."""
    return f"{append.client}'s {append}"
