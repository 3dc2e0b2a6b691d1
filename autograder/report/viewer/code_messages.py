"""The messages that the code panel links to: who sent each one, and who handled it or why nobody did."""

from __future__ import annotations

from collections.abc import Callable, Collection

import msgspec

from autograder.base.sanitize import line
from autograder.cluster.execution import Origin
from autograder.report.diagram_input import Scene, decode_body
from autograder.report.states.calls import last_in_step

_MAX_BODY, _MAX_NAME = 300, 40  # characters
_MAX_DECODED = 20_000  # bytes
_ENVELOPE = "type", "msg_id", "in_reply_to"


class MessageRow(msgspec.Struct, array_like=True):
    """A message. Times are in microseconds.

    Attributes:
        src: The sender.
        dest: The recipient.
        type: Its type.
        body: Its fields, in words.
        sent: The time at which it was sent.
        sender: A link to the statement that sent it.
        request: The number of the request that it answers, or 0.
        ended: The time at which it first arrived or was lost, or None.
        handler: A link to the last statement that its arrival ran.
        loss: The reason why it was lost, or "".
    """

    src: str
    dest: str
    type: str
    body: str
    sent: int
    sender: int
    request: int
    ended: int | None = None
    handler: int = -1
    loss: str = ""


def message_rows(
    scene: Scene, numbers: Collection[int], link: Callable[[Origin], int]
) -> dict[int, MessageRow]:
    """Describe the messages with some numbers."""
    assert scene.states is not None
    execution, rows = scene.states.execution, dict[int, MessageRow]()
    requests: dict[tuple[str, int | None], int] = {}
    faults: list[str] = []  # of the network, which have begun and not ended
    for event in scene.events:
        if event.kind == "cut":
            faults.append(event.detail)
        elif event.kind == "heal" and event.detail in faults:
            faults.remove(event.detail)
        if (message := event.message) is None or message.number not in numbers:
            continue
        if (row := rows.get(message.number)) is None:
            fields = (
                decode_body(message) if len(message.line) <= _MAX_DECODED else {"size": "large"}
            )
            body = ", ".join(
                f"{name}={each!r}" for name, each in fields.items() if name not in _ENVELOPE
            )
            request = (
                requests.get((message.dest, message.in_reply_to), 0) if message.in_reply_to else 0
            )
            src, dest, type = (
                line(each, _MAX_NAME) for each in (message.src, message.dest, message.type)
            )
            sender = link(execution.senders.get(message.number))
            row = MessageRow(src, dest, type, line(body, _MAX_BODY), event.now, sender, request)
            rows[message.number], requests[message.src, message.msg_id] = row, message.number
        if event.kind == "deliver" and (row.ended is None or row.loss):
            receivers = execution.receivers.get(message.number)
            row.ended, row.loss = event.now, ""
            row.handler = link(last_in_step(receivers[0]) if receivers else None)
        elif event.kind == "drop" and row.ended is None:
            reason = (
                "; ".join(faults) if event.detail in ("", "lost") else f"{row.dest}: {event.detail}"
            )
            row.ended, row.loss = event.now, line(reason or "the network lost it", _MAX_BODY)
    return rows
