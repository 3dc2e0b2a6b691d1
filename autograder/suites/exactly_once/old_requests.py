"""Diagnosis of an unexpected `OldRequest`: the sequence numbers show if the clerk or the server erred."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from autograder.checkers import Operation
from autograder.testing import Event, Message, Trace

OLD_REQUEST = 1002  # see `exactly_once/messages.py`


class Body(msgspec.Struct):
    """The fields of a request or an error reply that the diagnosis needs."""

    client: str = ""
    number: int = 0
    code: int = 0


class Envelope(msgspec.Struct):
    """The wire format of a message."""

    body: Body


def explain_old_request(trace: Trace, rejected: Operation) -> str:
    """Explain why the operation `rejected` raised `OldRequest`.

    The clerk is at fault if an earlier operation used the same client ID with this number or a
    higher one.
    """
    sent = list(_sent_messages(trace))
    rejections = [
        message.in_reply_to
        for _, message, body in sent
        if message.dest == rejected.node and body.code == OLD_REQUEST
    ]
    requests = [
        body
        for _, message, body in sent
        if message.src == rejected.node and message.msg_id in rejections[-1:]
    ]
    if not requests:
        return "the clerk raised it although the server sent no such reply"
    request = requests[-1]
    earlier = [
        body.number
        for event, _, body in sent
        if event.now < rejected.invoked and body.client == request.client
    ]
    description = f"request {request.number} of {request.client!r}"
    if max(earlier, default=0) < request.number:
        return f"the server rejected {description} as old, although it was the latest"
    return f"a clerk sent {description}, although that client ID had already used number {max(earlier)}"


def _sent_messages(trace: Trace) -> Iterator[tuple[Event, Message, Body]]:
    """Yield the send event, the message and the decoded body of each well-formed message in the trace."""
    for event in trace.events:
        if event.kind == "send" and event.message is not None:
            try:
                body = msgspec.json.decode(event.message.line, type=Envelope).body
            except msgspec.ValidationError:
                continue  # a student's program can send anything
            yield event, event.message, body
