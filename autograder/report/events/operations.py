"""Diagram events for the calls and returns of client operations."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

import msgspec

from autograder.base.error_codes import ErrorTable
from autograder.base.sanitize import line
from autograder.checkers import labels
from autograder.checkers.history import Operation
from autograder.cluster.trace import Message
from autograder.report.diagram_input import Scene, decode_body
from autograder.report.events.model import BADGES, DiagramEvent, number_evidence, operation_id

_LONG_RESULT = 12  # characters; a result this long is not shown twice in one label


def operation_events(scene: Scene) -> Iterator[DiagramEvent]:
    """Yield an event for the call of each operation, and one for its return if it returned."""
    badges = number_evidence(scene)
    for operation in scene.operations:
        badge = badges.get(operation_id(operation), "")
        look = [
            "operation",
            _outcome_class(operation, scene.errors),
            *(["evidence"] if badge else []),
        ]
        client, text = line(operation.client, 24), f"{badge} {call_label(operation)}".strip()
        call = DiagramEvent(
            at=operation.invoked,
            rank=4,
            look=[*look, "begin"],
            src=operation.client,
            dest="",
            text=text,
            title=f"{client}: {text}",
            detail=labels.describe_in_full(operation),
            key=labels.key_of(operation),
            name=line(operation.name, 60),
            operation=operation,
        )
        yield call
        if operation.returned is not None:
            text = f"{badge} {_result_label(operation)}".strip()
            yield replace(
                call,
                at=operation.returned,
                rank=2 if operation.returned > operation.invoked else 5,  # never before its call
                look=[*look, "end"],
                text=text,
                title=f"{client}: {text}",
            )


def call_label(operation: Operation) -> str:
    """Describe an operation without its result: `put x=a, version 1`."""
    call = msgspec.structs.replace(operation, result=None)
    return labels.describe_call(call, labels.LONG_VERSION)


def _result_label(operation: Operation) -> str:
    """Describe an operation's result. For a transaction, list its reads and writes."""
    if operation.name == "txn" and operation.result is not None:
        return labels.describe_call(operation)
    outcome = labels.describe_outcome(operation, labels.LONG_VERSION)
    return f"{labels.operation_name(operation)} → {outcome}"


def _outcome_class(operation: Operation, errors: ErrorTable) -> str:
    """Return `ok`, `open` (it may have been applied) or `error` (it was not applied)."""
    if operation.returned is None:
        return "open"
    if operation.error is None:
        return "ok"
    return "error" if errors.has_no_effect(operation.error) else "open"


def merge_with_messages(events: Sequence[DiagramEvent]) -> list[DiagramEvent]:
    """Merge each operation's call with its first request, and its return with its last reply.

    A call and its request stay separate if another operation returned between them, because the merged
    row would suggest that the two operations did not overlap.
    """
    merged: list[DiagramEvent | None] = []
    calls: dict[str, int] = {}  # by client, the index of a call that has no request yet
    replies: dict[str, int] = {}  # by client, the index of the last reply
    for event in events:
        client = event.operation.client if event.operation else ""
        index = None
        if event.has("begin"):
            calls[client] = len(merged)
        elif event.has("request"):
            index = calls.pop(client, None)
            if event.has("retry"):  # it has overtaken the first request
                index = None
        elif event.has("end"):
            index, calls = replies.pop(client, None), {}
        elif event.has("reply") and not event.has("lost"):
            replies[client] = len(merged)
        if index is not None and (first := merged[index]) and first.operation is event.operation:
            event, merged[index] = _merge(first, event), None
        merged.append(event)
    return [event for event in merged if event is not None]


def _merge(first: DiagramEvent, second: DiagramEvent) -> DiagramEvent:
    """Merge a call with a request, or a reply with a return."""
    is_call = first.has("begin")
    event, message = (first, second) if is_call else (second, first)
    text = event.text
    result = text.partition("→ ")[2]
    is_other_rpc = not message.name.startswith(event.name) and message.verb != event.name
    if is_call:
        if is_other_rpc:
            text = f'{_describe_caller(event)} and sends "{message.text}"'
    elif _adds_information(message, result) if is_other_rpc else _hides_error(message, event):
        returns = " returns " if event.has("ok") else " → "
        text = f'receives "{message.text}", then {text.replace(" → ", returns, 1)}'
    return replace(
        event,
        at=second.at,
        look=[*event.look, *message.look],
        src=message.src,
        dest=message.dest,
        text=text,
        note=message.note,
        detail=message.detail,
        sent=message.sent,
        verb=message.verb,
        merged=message,
    )


def _describe_caller(call: DiagramEvent) -> str:
    """Describe a call in Python syntax, to distinguish it from a message: `① calls acquire(a)`."""
    assert call.operation is not None
    badge = call.text[:2] if call.text.startswith((*BADGES, "•")) else ""
    arguments = labels.format_arguments(call.operation)
    return f"{badge}calls {labels.operation_name(call.operation)}({', '.join(arguments)})"


def _hides_error(reply: DiagramEvent, end: DiagramEvent) -> bool:
    """Return whether a client turned an error reply into a success or into a different error."""
    error = reply.text.partition("→ ")[2]
    code = decode_body(reply.source).get("code") if isinstance(reply.source, Message) else None
    is_passed_on = end.has("error") and end.operation and end.operation.error == code
    return reply.name == "error" and not is_passed_on and not end.text.endswith(error)


def _adds_information(reply: DiagramEvent, result: str) -> bool:
    """Return whether a reply's label shows anything beyond the operation's `result`.

    It does not if the reply has no fields, or if it repeats a long result.
    """
    return reply.text != reply.name and (len(result) < _LONG_RESULT or result not in reply.text)
