"""Short descriptions of operations for diagrams and reports."""

from __future__ import annotations

import reprlib
from collections.abc import Mapping
from typing import Any

import msgspec

from autograder.base.error_codes import current_table
from autograder.base.sanitize import block, line
from autograder.base.wording import MAX_VALUE, format_value, safe_repr
from autograder.checkers.history import Operation

SHORT_VERSION, LONG_VERSION = " @", ", version "  # prefixes of a version number
NO_REPLY = "no reply: may have happened or not"

_DISPLAY_NAMES = {"recover": "recovery after the crash"}  # for operations that only tests define

_MAX_MICRO_OPS = 8  # reads and writes listed for a transaction
_LIST_TAIL = 3  # elements shown at the end of a long list
_MAX_FULL = 300  # characters in an argument or result in `describe_in_full`

_full_repr = reprlib.Repr()
_full_repr.maxstring = _full_repr.maxother = _full_repr.maxlong = _MAX_FULL


def describe(operation: Operation) -> str:
    """Describe an operation and its outcome: `put x=1 @3 → ok`."""
    if operation.name == "txn" and operation.result is not None:
        return describe_call(operation)
    return f"{describe_call(operation)} → {describe_outcome(operation)}"


def describe_call(operation: Operation, of: str = SHORT_VERSION) -> str:
    """Describe a call: `put x=1 @3`. A transaction includes its results: `txn w 1 5, r 2 → 6`.

    `of` is the prefix of a version number: `SHORT_VERSION` or `LONG_VERSION`.
    """
    name, args = operation_name(operation), format_arguments(operation)
    match operation.name, args:
        case "put", [key, new, version]:
            return f"{name} {key}={new}{of}{version}"
        case "put", [key, new]:
            return f"{name} {key}={new}"
        case "append", [key, more]:
            return f"{name} {key}+={more}"
        case "txn", _:
            return f"{name} {', '.join(describe_micro_ops(operation))}"
        case _:
            return " ".join([name, *args])


def format_arguments(operation: Operation) -> list[str]:
    """Format an operation's first four arguments, followed by an ellipsis if there are more."""
    more = ["…"] if len(operation.args) > 4 else []
    return [*map(format_value, operation.args[:4]), *more]


def operation_name(operation: Operation) -> str:
    """Return an operation's display name."""
    return _DISPLAY_NAMES.get(operation.name, line(operation.name, MAX_VALUE))


def describe_micro_ops(operation: Operation) -> list[str]:
    """Describe a transaction's reads and writes, with results if known: `w 1 5`, `r 2 → nothing`."""
    has_result = operation.result is not None
    micro_ops = operation.result if has_result else operation.args
    if not isinstance(micro_ops, list | tuple):
        return [format_value(micro_ops)]
    more = ["…"] if len(micro_ops) > _MAX_MICRO_OPS else []
    return [*(_describe_micro_op(item, has_result) for item in micro_ops[:_MAX_MICRO_OPS]), *more]


def _describe_micro_op(micro_op: Any, has_result: bool) -> str:
    match micro_op:
        case ["r", key, value] if has_result:
            return f"r {format_value(key)} → {_describe_read(value)}"
        case ["r", key, _]:
            return f"r {format_value(key)}"
        case [verb, key, new]:
            return f"{format_value(verb)} {format_value(key)} {format_value(new)}"
        case _:
            return format_value(micro_op)


def _describe_read(value: Any) -> str:
    """Describe a value that was read. For a long list, show the end, where such lists differ."""
    if value is None or value == []:
        return "nothing"
    if isinstance(value, list) and len(value) > _LIST_TAIL + 1:
        return f"[…, {', '.join(map(format_value, value[-_LIST_TAIL:]))}]"
    return format_value(value)


def describe_outcome(operation: Operation, of: str = SHORT_VERSION) -> str:
    """Describe an operation's result, its error, or the absence of a reply."""
    if operation.returned is None:
        return NO_REPLY
    if operation.error is not None:
        return describe_error(operation.error) if operation.args else "fails"
    if operation.name == "put":
        return "ok"
    if operation.name == "read" and isinstance(operation.result, list | tuple):
        return format_value(operation.result)  # a pair here is not a value and a version
    return format_result(operation.result, of)


def describe_error(code: int) -> str:
    """Return an error's name, with a note if the operation may have been applied anyway.

    A lab's own error gets no note, because the lab's handout gives its exact meaning.
    """
    table = current_table()
    is_clear = table.has_no_effect(code) or table.declared(code)
    return table.name(code) if is_clear else f"{table.name(code)}: may have happened or not"


def format_result(found: Any, of: str = SHORT_VERSION) -> str:
    """Format a result: `ok` for an empty result, and `1 @3` for a versioned value."""
    if hasattr(found, "__dataclass_fields__") or isinstance(found, msgspec.Struct):
        found = msgspec.structs.asdict(found) if isinstance(found, msgspec.Struct) else vars(found)
    if found is None or found == {}:
        return "ok"
    match found:
        case {"value": stored, "version": version} | (stored, int(version)):
            return f"{format_value(stored)}{of}{format_value(version)}"
        case {"value": stored}:
            return format_value(stored)
        case _:
            return format_value(found)


def describe_in_full(operation: Operation) -> str:
    """Describe a call and its outcome on two lines, with higher length limits than `describe`."""
    args = ", ".join(safe_repr(arg, _full_repr) for arg in operation.args[:8])
    call = f"{line(operation.name, MAX_VALUE)}({block(args, 2 * _MAX_FULL)})"
    if operation.returned is None or operation.error is not None:
        return f"{call}\n{describe_outcome(operation)}"
    return f"{call}\n{block(safe_repr(operation.result, _full_repr), _MAX_FULL)}"


def key_of(operation: Operation) -> str:
    """Return an operation's first argument if it is a string, or else ""."""
    first = operation.args[0] if operation.args else None
    return line(first, MAX_VALUE) if isinstance(first, str) else ""


def key_in(body: Mapping[str, Any]) -> str:
    """Return the key or else the shard that a message body refers to, or "" if there is neither."""
    key, shard = body.get("key"), body.get("shard")
    if isinstance(key, str):
        return line(key, MAX_VALUE)
    return f"shard {shard}" if isinstance(shard, int) else ""
