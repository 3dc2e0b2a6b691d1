"""The messages of a recording, with their labels.

Heartbeats and polls would bury the few messages that matter. So an exchange is *routine* if it only
repeats the previous one between the same two nodes: the same request for the same call, with the same
fate and the same reply. The get that follows a lock's `Maybe` is therefore never routine, and neither
is the poll that finally finds the lock free.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence

from autograder.base.sanitize import line
from autograder.checkers.history import Operation
from autograder.checkers.labels import describe_error, key_in
from autograder.cluster.trace import Message
from autograder.report.diagram_input import Transmission
from autograder.report.events.messages import MessageIndex
from autograder.report.viewer.picture import Label
from autograder.report.viewer.recording import Flight

_MAX_TEXT, _MAX_DESCRIPTION = 18, 200  # characters


def flights_of(
    sent: Sequence[Transmission],
    operations: Sequence[Operation],
    describe: Callable[[Message], Label | None],
    notable: Collection[int],
    holds: Mapping[int, list[int]],
) -> tuple[list[Flight], list[Label]]:
    """Return a flight for each message, and the labels to which they refer.

    Args:
        sent: The messages.
        operations: The run's history.
        describe: A function that returns the lab's label for a message, or None for the generic one.
        notable: The numbers of the messages that are never routine.
        holds: By message number, the times at which a player held and released it.
    """
    labels = [*_labels(sent, operations, describe)]
    repeated = _repeated(sent, labels)
    numbers: dict[Label, int] = {}
    flights = []
    for each, label in zip(sent, labels, strict=True):
        message, number = each.message, each.message.number
        is_routine = (label.is_routine or number in repeated) and number not in notable
        ends = each.arrived or [when for when, _ in each.lost]  # a duplicate has several
        flights.append(
            Flight(
                message.src, message.dest, message.type, numbers.setdefault(label, len(numbers)),
                each.sent, ends[0] if ends else None, bool(each.lost and not each.arrived),
                is_routine, holds.get(number, []), number,
            )
        )  # fmt: skip
    clean = [
        Label(line(e.text, _MAX_TEXT), line(e.description, _MAX_DESCRIPTION), e.kind)
        for e in numbers
    ]
    return flights, clean


def _labels(
    sent: Sequence[Transmission],
    operations: Sequence[Operation],
    describe: Callable[[Message], Label | None],
) -> Iterator[Label]:
    index = None  # it decodes every message, so it is built only if the lab leaves one to it
    for number, each in enumerate(sent):
        if label := describe(each.message):
            yield label
        else:
            index = index or MessageIndex(sent, operations)
            yield _generic_label(index, number)


def _generic_label(index: MessageIndex, number: int) -> Label:
    message, body = index.transmissions[number].message, index.bodies[number]
    detail = index.describe(number)
    if message.in_reply_to is None:
        return Label(f"{message.type} {key_in(body)}".strip(), detail)
    if message.type == "error" and isinstance(code := body.get("code"), int):
        return Label(describe_error(code), detail, "refusal")
    return Label("ok" if message.type.endswith("_ok") else message.type, detail, "ok")


def _repeated(sent: Sequence[Transmission], labels: Sequence[Label]) -> set[int]:
    """Return the numbers of the requests and replies whose exchange repeats the previous one."""
    exchanges: list[list[int]] = []  # the indexes of each request and its reply
    waiting: dict[tuple[str, int | None], list[int]] = {}  # a restarted node reuses its IDs
    for index, each in enumerate(sent):
        message = each.message
        if message.in_reply_to is None:
            exchanges.append([index])
            waiting[message.src, message.msg_id] = exchanges[-1]
        else:
            waiting.get((message.dest, message.in_reply_to), []).append(index)
    previous: dict[tuple[str, str], object] = {}
    repeated: set[int] = set()
    for exchange in exchanges:
        request = sent[exchange[0]].message
        summary = request.operation, [(labels[n].description, bool(sent[n].lost)) for n in exchange]
        if previous.get((request.src, request.dest)) == summary:
            repeated.update(sent[n].message.number for n in exchange)
        previous[request.src, request.dest] = summary
    return repeated
