"""Bars along the lanes for operations in progress, held locks, and nodes that are down or paused."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

import msgspec

from autograder.base.sanitize import line
from autograder.report.events.model import DiagramEvent


class Span(msgspec.Struct, frozen=True, array_like=True):
    """A bar along a lane from row `first` to row `last`, or to the end of the run if `last` is -1.

    `look` holds CSS classes, `title` is the tooltip, and `label` is drawn inside the bar.
    """

    lane: int
    first: int
    last: int
    look: str
    title: str
    label: str = ""


# The CSS class of the outage that each event starts, and the events that end it.
_OUTAGE_STARTS = {"crash": "down", "exit": "over", "pause": "paused"}
_OUTAGE_ENDS = {"down": {"start"}, "over": {"start"}, "paused": {"resume", "crash", "exit"}}


def find_spans(found: Sequence[DiagramEvent], lanes: Mapping[str, int]) -> Iterator[Span]:
    """Yield the spans of the events in `found`, for the clients and nodes that have a lane."""
    yield from _operation_spans(found, lanes)
    yield from _lock_spans(found, lanes)
    yield from _outage_spans(found, lanes)


def _operation_spans(events: Sequence[DiagramEvent], lanes: Mapping[str, int]) -> Iterator[Span]:
    calls: dict[str, int] = {}
    for row, event in enumerate(events):
        client = event.operation.client if event.operation else ""
        if event.has("begin"):
            calls[client] = row
        elif event.has("end"):
            yield from _operation_span(lanes, client, calls.pop(client, 0), row, event)
    for client, row in calls.items():
        yield from _operation_span(lanes, client, row, -1, events[row])


def _operation_span(
    lanes: Mapping[str, int], client: str, first: int, last: int, event: DiagramEvent
) -> Iterator[Span]:
    if client in lanes:
        look = [
            word for word in event.look if word in ("operation", "ok", "open", "error", "evidence")
        ]
        yield Span(lanes[client], first, last, " ".join(look), event.title)


def _lock_spans(events: Sequence[DiagramEvent], lanes: Mapping[str, int]) -> Iterator[Span]:
    """Yield a span for each period in which a client could believe that it held a lock."""
    acquired: dict[tuple[str, str], int] = {}
    for row, event in enumerate(events):
        operation = event.operation
        if operation is None or operation.client not in lanes:
            continue
        owner = operation.client, event.key
        if event.has("end", "ok") and operation.name == "acquire" and operation.result is not False:
            acquired[owner] = row
        elif event.has("begin") and operation.name == "release" and owner in acquired:
            yield _lock_span(owner, acquired.pop(owner), row, lanes)
    for owner, row in acquired.items():
        yield _lock_span(owner, row, -1, lanes)


def _lock_span(owner: tuple[str, str], first: int, last: int, lanes: Mapping[str, int]) -> Span:
    client, key = owner
    return Span(lanes[client], first, last, "holds", f"{line(client, 24)} holds {key}")


def _outage_spans(events: Sequence[DiagramEvent], lanes: Mapping[str, int]) -> Iterator[Span]:
    starts: dict[str, int] = {}
    for row, event in enumerate(events):
        if not event.has("mark") or event.src not in lanes:
            continue
        first = starts.get(event.src)
        if first is not None and event.name in _OUTAGE_ENDS[_OUTAGE_STARTS[events[first].name]]:
            yield _outage_span(events[starts.pop(event.src)], first, row, lanes)
        if event.name in _OUTAGE_STARTS:
            starts[event.src] = row
    for row in starts.values():
        yield _outage_span(events[row], row, -1, lanes)


def _outage_span(start: DiagramEvent, first: int, last: int, lanes: Mapping[str, int]) -> Span:
    return Span(lanes[start.src], first, last, f"band {_OUTAGE_STARTS[start.name]}", start.title)
