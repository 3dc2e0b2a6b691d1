"""The rows of a log: a transcript's output, trace and history, merged in time order."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

import msgspec

from autograder.base.error_codes import ErrorTable
from autograder.base.sanitize import block, line
from autograder.checkers.history import Operation
from autograder.cluster.states import States
from autograder.cluster.trace import Event, Message, Reason
from autograder.cluster.transcript import Entry, Transcript
from autograder.report.states.text import MAX_CHANGES, describe_change
from labs.node.hosts.output import TAG

MAX_DETAIL = 2_000  # characters of a message, an operation or an event
MAX_NAME = 40  # characters of a node ID, which a node can invent as a destination
OUTPUT_KINDS = ("print", "stderr", "warning", "error")
_NOTE_KINDS = {"out": "print", "err": "stderr", "advice": "warning", "fault": "error"}
_EVENT_KINDS = {"deliver": "recv", "told": "probe", "strike": "crash", "jump": "clock"}
_FAULT_PHASES = {"cut": "begins", "heal": "ends"}
_MAX_LEAD = 2_000  # microseconds by which a step can put a node's clock ahead of the cluster's


class Row(NamedTuple):
    """One line of a log. Its text is sanitized, but not escaped.

    Attributes:
        now: The time in microseconds.
        node: The node or client, or "" if the row concerns the whole cluster.
        kind: One word, such as `print`, `send` or `crash`.
        text: The rest of the line.
        column: The column in which the viewer shows the row, if it is not `node`.
        message: The number of the message that the row is about.
    """

    now: int
    node: str
    kind: str
    text: str
    column: str = ""
    message: int | None = None


class _Envelope(msgspec.Struct):
    body: msgspec.Raw


_decode_envelope = msgspec.json.Decoder(_Envelope).decode


def printed_rows(transcript: Transcript) -> list[Row]:
    """Return the output of the student's program, in time order."""
    rows = (row for entry in transcript.entries for row in _note_rows(entry))
    return sorted((row for row in rows if row.kind in OUTPUT_KINDS), key=attrgetter("now"))


def all_rows(
    transcript: Transcript,
    states: States | None = None,
    operations: Sequence[Operation] | None = None,
) -> list[Row]:
    """Return every row, in time order. A step's output and changes precede its messages.

    `operations` replace the transcript's history.
    """
    history = [*transcript.history] if operations is None else operations
    senders = {event.node for event in transcript.trace.events if event.kind == "send"}
    rows, errors = [*_in_causal_order(_recorded_rows(transcript))], transcript.trace.errors
    for operation in history:
        column = "" if operation.client in senders else operation.node
        call = line(f"{operation.name}({', '.join(map(repr, operation.args))})", MAX_DETAIL)
        rows.append(Row(operation.invoked, operation.client, "call", call, column))
        if operation.returned is not None:
            result = line(f"{operation} {_describe_result(operation, errors)}", MAX_DETAIL)
            rows.append(Row(operation.returned, operation.client, "return", result, column))
    clients = {operation.client for operation in history}

    def order(row: Row) -> tuple[int, bool]:
        # A simulated client sends its request in the same microsecond as its call.
        return row.now, row.kind in ("send", "drop") and row.text.partition("->")[0] in clients

    if states is not None:
        rows = [*_state_rows(states), *rows]
    return sorted(rows, key=order)


def _state_rows(states: States) -> Iterator[Row]:
    for index, step in enumerate(states.steps):
        changes, texts = states.changes(index), []
        for field in changes[:MAX_CHANGES]:
            place = field.line(index).partition("  ")[0]
            texts.append(describe_change(states, field, index) + (f"  [{place}]" if place else ""))
        texts += [f"and {len(changes) - MAX_CHANGES} more changes"] * (len(changes) > MAX_CHANGES)
        for text in texts:
            yield Row(step.begin + 1, step.node, "state", text)


def _describe_result(operation: Operation, errors: ErrorTable) -> str:
    if operation.error is None:
        return f"returned {operation.result!r}"
    return f"raised {errors.name(operation.error)}"


def _recorded_rows(transcript: Transcript) -> Iterator[Row]:
    """Yield the rows of the notes and events in the order in which the cluster recorded them."""
    events, done = transcript.trace.events, 0
    for entry in transcript.entries:
        yield from map(_event_row, events[done : entry.position])
        done = entry.position
        yield from _note_rows(entry)
    yield from map(_event_row, events[done:])


def _in_causal_order(rows: Iterable[Row]) -> Iterator[Row]:
    """Delay the events of a node that would otherwise be sorted before the step that led to them.

    A node stamps its output with its own clock, but its disk operations and crashes are stamped with
    the cluster's, which is a few microseconds behind during a step.
    """
    latest: dict[str, int] = {}
    for row in rows:
        if row.kind in ("recv", "drop"):
            yield row
            continue
        lead = latest.get(row.node, 0) - row.now
        if 0 < lead <= _MAX_LEAD and row.kind not in OUTPUT_KINDS:
            yield row._replace(now=row.now + lead)
        else:
            latest[row.node] = row.now
            yield row


def _note_rows(entry: Entry) -> Iterator[Row]:
    note = entry.note
    kind, text = _NOTE_KINDS.get(note.kind, "stderr"), note.text
    if TAG.match(text):
        kind, text = "probe", TAG.sub("", text)
    if note.traceback:
        text += f"\n{note.traceback}"
    if text.isprintable():  # the usual case, which needs no sanitizing
        yield Row(entry.now, entry.node, kind, text)
        return
    for part in block(text, len(text) + 1).removesuffix("\n").split("\n"):
        yield Row(entry.now, entry.node, kind, part)


def _event_row(event: Event) -> Row:
    kind, message = _EVENT_KINDS.get(event.kind, event.kind), event.message
    if event.kind in _FAULT_PHASES:
        text = f"{_FAULT_PHASES[event.kind]}: {event.detail}"
        return Row(event.now, event.node, "fault", line(text, MAX_DETAIL))
    if os.path.isabs(event.program):  # one of the suite's programs
        return Row(event.now, event.node, kind, line(os.path.basename(event.program), MAX_DETAIL))
    if message is None:
        return Row(event.now, event.node, kind, line(event.detail, MAX_DETAIL))
    src, dest = line(message.src, MAX_NAME), line(message.dest, MAX_NAME)
    reason = f" ({event.detail})" if event.detail else ""
    text = f"{src}->{dest} #{message.number}{reason} {_body(message)}"
    # A message to a node that does not exist has no column of its own.
    node = src if kind == "send" or event.reason is Reason.NO_SUCH_NODE else dest
    return Row(event.now, node, kind, text, message=message.number)


def _body(message: Message) -> str:
    try:
        body = _decode_envelope(message.line).body
    except (msgspec.MsgspecError, ValueError, RecursionError):
        body = message.line
    return line(bytes(memoryview(body)[: 4 * MAX_DETAIL]).decode(errors="replace"), MAX_DETAIL)
