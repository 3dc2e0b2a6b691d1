"""The messages and the printed output of a recording.

Heartbeats and polls would bury the few messages that matter. So an exchange is *routine* if it only
repeats the previous one between the same two nodes: the same request for the same call, with the same
fate and the same reply. The get that follows a lock's `Maybe` is therefore never routine, and neither
is the poll that finally finds the lock free.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from autograder.base.sanitize import line
from autograder.checkers.labels import describe_error, key_in
from autograder.play.game import Game
from autograder.report.diagram_input import Transmission, find_transmissions
from autograder.report.events.messages import MessageIndex
from autograder.report.logs.rows import printed_rows
from autograder.report.viewer.picture import Label
from autograder.report.viewer.recording import Flight, Print

MAX_PRINTS = 5_000  # lines; the last ones are kept
_MAX_TEXT, _MAX_DESCRIPTION = 18, 200  # characters


def flights_of(game: Game) -> tuple[list[Flight], list[Label]]:
    """Return all messages so far, and the labels to which they refer."""
    sent = find_transmissions(game.cluster.trace.events)
    labels = [*_labels(game, sent)]
    repeated = _repeated(sent, labels)
    numbers: dict[Label, int] = {}
    flights = []
    for each, label in zip(sent, labels, strict=True):
        message = each.message
        holds = game.in_flight.holds.get(message.number, [])
        is_touched = bool(holds) or message.number in game.in_flight.dropped
        is_routine = (label.is_routine or message.number in repeated) and not is_touched
        ended = each.last if each.arrived or each.lost else None
        number = numbers.setdefault(label, len(numbers))
        route = message.src, message.dest, message.type
        flights.append(
            Flight(
                *route, number, each.sent, ended, bool(each.lost), is_routine, holds, message.number
            )
        )
    clean = [
        Label(line(e.text, _MAX_TEXT), line(e.description, _MAX_DESCRIPTION), e.kind)
        for e in numbers
    ]
    return flights, clean


def _labels(game: Game, sent: Sequence[Transmission]) -> Iterator[Label]:
    index = None  # it decodes every message, so it is built only if the lab leaves one to it
    for number, each in enumerate(sent):
        if label := game.describe(each.message):
            yield label
        else:
            index = index or MessageIndex(sent, [*game.cluster.history])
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


def prints_of(game: Game) -> list[Print]:
    """Return the nodes' output so far."""
    transcript = game.cluster.transcript
    assert transcript is not None
    rows = printed_rows(replace(transcript, entries=transcript.entries[-MAX_PRINTS:]))
    prints = [Print(row.now, row.node, line(row.text, _MAX_DESCRIPTION)) for row in rows]
    if (omitted := len(transcript.entries) - MAX_PRINTS) > 0:
        prints.insert(0, Print(0, "", f"({omitted:,} earlier lines are not kept)"))
    return prints
