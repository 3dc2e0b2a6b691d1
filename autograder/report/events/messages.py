"""Diagram events for messages, and the index that links messages to requests and client operations."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Any

import msgspec

from autograder.base.sanitize import block, line
from autograder.base.wording import format_duration, format_value
from autograder.checkers import labels
from autograder.checkers.history import Operation
from autograder.cluster.trace import Message
from autograder.report.diagram_input import Transmission, decode_body
from autograder.report.events.model import MAX_DETAIL, MAX_LABEL, DiagramEvent
from autograder.report.events.operations import call_label

# Limits on the message bodies that a diagram includes, in characters.
_MAX_BODY, _MIN_BODY, _MAX_TOTAL_BODIES = 1_500, 200, 2_000_000
_MAX_DECODED_BYTES = 64_000  # longer messages are not decoded
_MAX_CLIENTS = 100  # from this many clients in one process, a message's client is not inferred
_MAX_FIELDS = 4  # fields in a label
_ENVELOPE_FIELDS = {"type", "msg_id", "in_reply_to"}
_LONG_VALUE, _PREFIX_LENGTH = 20, 6  # a longer string is abbreviated to a prefix
_LATE_MICROS = 100_000  # 200 times the maximum latency of a healthy link
_LOST = "lost"  # the reason in the trace when a fault rule drops a message

# Returns the client or node that first sent a long value, or "" if that is the current sender.
FindOrigin = Callable[[str], str]


class MessageIndex:
    """An index of a run's messages that links replies to requests, and requests to client operations.

    Methods identify a message by `number`, its index in `transmissions`.
    """

    def __init__(self, journeys: Sequence[Transmission], operations: Sequence[Operation]) -> None:
        self.transmissions = journeys
        self.body_limit = max(min(_MAX_TOTAL_BODIES // max(len(journeys), 1), _MAX_BODY), _MIN_BODY)
        self.bodies = [
            {} if len(j.message.line) > _MAX_DECODED_BYTES else decode_body(j.message)
            for j in journeys
        ]
        self._requests = {(j.message.src, j.message.msg_id): n for n, j in enumerate(journeys)
                          if j.message.msg_id is not None}  # fmt: skip
        self._reply_times = dict(self._find_reply_times())
        self.by_sender = _operations_by_sender(
            operations, {transmission.message.src for transmission in journeys}
        )
        self.operations = [self._operation(n, operations) for n in range(len(journeys))]
        for n, transmission in enumerate(journeys):
            if transmission.message.in_reply_to is not None:
                request_index = self.request(transmission.message)
                self.operations[n] = (
                    None if request_index is None else self.operations[request_index]
                )

        self._origins = dict(self._long_values())

    def lane(self, node: str) -> str:
        """Return the lane of a node's events, which is its client's if it runs only one client."""
        clients = self.by_sender.get(node, {})
        return next(iter(clients)) if len(clients) == 1 else node

    def _long_values(self) -> Iterator[tuple[str, str]]:
        """Yield each long string in a message body with its sender, latest message first.

        A dict built from the pairs therefore maps each string to its first sender.
        """
        for number in reversed(range(len(self.transmissions))):
            for value in self.bodies[number].values():
                if isinstance(value, str) and len(value) > _LONG_VALUE:
                    yield value, self.sender(number)

    def sender(self, number: int) -> str:
        """Return the client on whose behalf a request was sent if it is known, or else the sending node."""
        message, operation = self.transmissions[number].message, self.operations[number]
        is_request = operation is not None and message.in_reply_to is None
        return operation.client if operation and is_request else message.src

    def verb(self, number: int) -> str:
        """Return the type of a request, or of the request that a reply answers."""
        message = self.transmissions[number].message
        request_index = self.request(message)
        if message.in_reply_to is not None:
            return "" if request_index is None else self.transmissions[request_index].message.type
        return message.type

    def describe(self, number: int) -> str:
        """Return a message's label."""
        message, sender = self.transmissions[number].message, self.sender(number)
        request_index, operation = self.request(message), self.operations[number]
        verb = "" if request_index is None else self.verb(number)
        matches_operation = operation is not None and operation.name == verb
        key = (
            ""
            if request_index is None or matches_operation
            else labels.key_in(self.bodies[request_index])
        )

        def find_origin(value: str) -> str:
            origin = self._origins.get(value, sender)
            return "" if origin == sender else origin

        return _describe_message(message, self.bodies[number], verb, key, find_origin)

    def _find_reply_times(self) -> Iterator[tuple[int, int]]:
        """Yield the index of each answered request and the arrival time of its reply."""
        for transmission in self.transmissions:
            request_index = self.request(transmission.message)
            if request_index is not None and transmission.arrived:
                yield request_index, transmission.arrived[0]

    def request(self, reply: Message) -> int | None:
        """Return the index of the request that a message answers, or None."""
        if reply.in_reply_to is None:
            return None
        return self._requests.get((reply.dest, reply.in_reply_to))

    def key(self, number: int) -> str:
        """Return the key in a message, or else the key in the request that it answers."""
        own = labels.key_in(self.bodies[number])
        request_index = self.request(self.transmissions[number].message)
        return own or ("" if request_index is None else labels.key_in(self.bodies[request_index]))

    def _operation(self, number: int, operations: Sequence[Operation]) -> Operation | None:
        """Return the client operation that sent a request, or None if it is unknown.

        If the request does not name one, use the only operation in progress that could have sent it.
        """
        sent, message = self.transmissions[number].sent, self.transmissions[number].message
        if message.in_reply_to is not None:
            return None
        if message.operation is not None and 0 <= message.operation < len(operations):
            named = operations[message.operation]
            return named if named.node == message.src and _is_in_progress(named, sent) else None
        clients = self.by_sender.get(message.src, {})
        in_progress = (
            [_operation_at(history, sent) for history in clients.values()]
            if len(clients) < _MAX_CLIENTS
            else []
        )
        key = labels.key_in(self.bodies[number])
        candidates = [op for op in in_progress if op and key in ("", labels.key_of(op))]
        return candidates[0] if len(candidates) == 1 else None

    def is_heartbeat(self, number: int) -> bool:
        """Return whether a message is a heartbeat, which repeats whether or not it is answered."""
        kind, body = self.transmissions[number].message.type, self.bodies[number]
        return "heartbeat" in kind or (kind == "append_entries" and body.get("entries") == [])

    def is_retry(self, number: int, before: dict[str, int]) -> bool:
        """Return whether a request repeats an earlier one whose reply has not arrived.

        `before` records the requests so far; pass the same dict for all messages, in order.
        """
        message = self.transmissions[number].message
        if message.in_reply_to is not None:
            return False
        fields = {name: value for name, value in self.bodies[number].items() if name != "msg_id"}
        operation = self.operations[number]
        if operation is None and message.src in self.by_sender:
            return False  # the earlier request may be from another client
        owner = (operation.client, operation.invoked) if operation else message.src
        signature = f"{owner} {message.dest} {fields}"[:_MAX_BODY]
        last, before[signature] = before.get(signature), number
        if last is None or not fields:
            return False
        sent = self.transmissions[number].sent
        return self._reply_times.get(last, sent) >= sent


def _operations_by_sender(
    operations: Sequence[Operation], senders: Collection[str]
) -> dict[str, dict[str, list[Operation]]]:
    """Group operations by the sender of their messages (the client or its process), then by client."""
    groups: dict[str, dict[str, list[Operation]]] = {}
    for operation in operations:
        sender = operation.client if operation.client in senders else operation.node
        groups.setdefault(sender, {}).setdefault(operation.client, []).append(operation)
    return groups


def _operation_at(operations: Sequence[Operation], time: int) -> Operation | None:
    """Return the operation in progress at `time`, given one client's operations in order."""
    index = bisect_right(operations, time, key=lambda op: op.invoked) - 1
    return operations[index] if index >= 0 and _is_in_progress(operations[index], time) else None


def _is_in_progress(operation: Operation, time: int) -> bool:
    return operation.invoked <= time <= (operation.returned or time)


def _describe_message(
    message: Message, content: dict[str, Any], request_type: str, key: str, find_origin: FindOrigin
) -> str:
    """Return a label such as `put x=a, version 1`, or `get x → a, version 1` for a reply.

    For a reply, `request_type` and `key` describe the request. `key` is empty if the label does not
    need it.
    """
    name, request_type, code = line(message.type, 32), line(request_type, 32), content.get("code")
    request = f"{request_type} {key}".strip()
    if name == "error" and isinstance(code, int):
        error = labels.describe_error(code)
        return f"{request} → {error}" if request_type else error
    fields = _describe_fields(message, name, content, find_origin)
    if request_type and name == f"{request_type}_ok":
        return f"{request} → {fields or 'ok'}"
    return f"{name} {fields}".strip()


def _describe_fields(
    message: Message, name: str, content: dict[str, Any], find_origin: FindOrigin
) -> str:
    """Describe the first fields of a body, except the envelope and IDs that the sender generated."""
    id_prefix = f"{message.src}-"  # the prefix of IDs that the sender generated
    fields = {
        field: value
        for field, value in content.items()
        if field not in _ENVELOPE_FIELDS and not str(value)[:_MAX_BODY].startswith(id_prefix)
    }
    names = sorted([*fields][:_MAX_FIELDS], key=lambda field: (field != "key", field != "value"))
    parts = [
        _describe_field(
            "" if field in (name, "key", "value") else field, fields[field], find_origin
        )
        for field in names
    ]
    if names[:2] == ["key", "value"]:
        parts[:2] = [f"{parts[0]}={parts[1]}"]
    return ", ".join([*parts, *(["…"] if len(fields) > _MAX_FIELDS else [])])


def _describe_field(name: str, value: Any, find_origin: FindOrigin) -> str:
    """Describe a field as `name=value`, or by its value alone if `name` is empty."""
    text = format_value(value)
    if isinstance(value, str) and len(value) > _LONG_VALUE:
        prefix = value[:_PREFIX_LENGTH]
        text = f"{prefix}…" if prefix.isalnum() else format_value(f"{prefix}…")
        if origin := find_origin(value):
            text += f" (from {line(origin, 24)})"
    elif name == "version":
        return f"version {text}"
    return f"{line(name, 16)}={text}" if name else text


def _format_body(message: Message, limit: int) -> str:
    """Return a message's body as indented JSON of at most `limit` characters."""
    raw = bytes(message.line)
    try:
        whole = (
            msgspec.json.decode(raw, type=dict[str, msgspec.Raw])
            if len(raw) <= _MAX_DECODED_BYTES
            else {}
        )
        pretty = msgspec.json.format(bytes(whole["body"]), indent=2)
    except (msgspec.DecodeError, KeyError, RecursionError):
        pretty = raw[: 4 * _MAX_BODY]
    return block(pretty.decode(errors="replace"), limit)


def message_events(mail: MessageIndex) -> Iterator[DiagramEvent]:
    """Yield an event for each delivery or loss of a message, and for each message still in flight."""
    before: dict[str, int] = {}
    for number, transmission in enumerate(mail.transmissions):
        retry = ["retry"] if mail.is_retry(number, before) else []
        retry_note = [] if mail.is_heartbeat(number) else retry
        for copy, when in enumerate(transmission.arrived, 1):
            late = when - transmission.sent > _LATE_MICROS
            notes = [*retry_note, *(["duplicate"] if copy > 1 else [])]
            if late:
                notes.append(f"delayed by {format_duration(when - transmission.sent)}")
            looks = [*(["copy"] if copy > 1 else []), *(["late"] if late else []), *retry]
            yield _message_event(mail, number, when, notes, looks)
        for when, why in transmission.lost:
            note = _LOST if why in ("", _LOST) else f"{_LOST}: {line(why, MAX_DETAIL)}"
            yield _message_event(mail, number, when, [*retry_note, note], ["lost", *retry])
        if not transmission.arrived and not transmission.lost:
            yield _message_event(mail, number, transmission.sent, ["still in flight"], ["pending"])


def _message_event(
    messages: MessageIndex, number: int, when: int, notes: list[str], looks: list[str]
) -> DiagramEvent:
    transmission, operation = messages.transmissions[number], messages.operations[number]
    message = transmission.message
    kind = "request" if message.in_reply_to is None else "reply"
    lanes = [message.src, message.dest]
    if operation is not None:
        lanes[kind == "reply"] = operation.client
    text, note = line(messages.describe(number), MAX_LABEL), ", ".join(notes)
    if operation and kind == "request" and message.type == operation.name:
        text = call_label(operation)
    route = f"{line(message.type, 32)}, {line(message.src, 24)} to {line(message.dest, 24)}"
    return DiagramEvent(
        when,
        1,
        ["message", kind, *looks],
        lanes[0],
        lanes[1],
        text,
        f"{route}: {note}" if note else route,
        note,
        _format_body(message, messages.body_limit),
        messages.key(number),
        line(message.type, 60),
        transmission.sent,
        operation,
        messages.verb(number),
        message,
    )
