"""The serializable data from which both the static and the interactive diagram are drawn."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence

import msgspec

from autograder.base.sanitize import line
from autograder.report.diagram_input import Scene
from autograder.report.events.folding import fold_label
from autograder.report.events.lanes import SHARED_LANE, Lane, assign_lanes
from autograder.report.events.model import DiagramEvent
from autograder.report.events.spans import Span
from autograder.report.events.state_table import Board
from autograder.report.events.timeline import timeline_for
from autograder.report.states.diagram_rows import Changes, LaneField, figure_fields

MAX_EVENTS = 15_000  # events that a diagram includes, around the selected ones
MAX_EMBEDDED_EVENTS = 3_000  # the same on a page that has many diagrams


class Row(msgspec.Struct, frozen=True, array_like=True):
    """One event. `src` and `dest` are lane indexes, or -1 for none, and `look` holds CSS classes.

    `cause` is the row after which a message was sent. `changes` holds the lane and a short text for
    each field that the event changed, such as `held = ['Yes.']`. `message` is a message's number in
    the trace, or -1. See `DiagramEvent` for the other fields.
    """

    at: int
    cause: int
    src: int
    dest: int
    look: str
    text: str
    title: str
    detail: str
    key: str
    name: str
    changes: Changes = ()
    message: int = -1

    def has(self, word: str) -> bool:
        """Return whether the row has a CSS class."""
        return word in self.look.split()


class Drawing(msgspec.Struct, frozen=True, omit_defaults=True):
    """The content of a diagram.

    Attributes:
        title: The name of the run.
        lanes: The lanes, from left to right.
        rows: The included events, in order.
        spans: The bars along the lanes.
        open: The indexes of the rows that are shown first.
        folds: A label for the hidden events before each of those rows and after the last, or "".
        left_out: The number of hidden events that are not included in `rows`.
        board: The table of node states, if the lab has one.
        fields: The fields that a book's figure shows below the lanes' names.
    """

    title: str
    lanes: list[Lane]
    rows: list[Row]
    spans: list[Span]
    open: list[int]
    folds: list[str]
    left_out: int
    board: Board | None = None
    fields: Sequence[LaneField] = ()


def build_drawing(
    scene: Scene, limit: int = MAX_EVENTS, is_folded: Callable[[DiagramEvent], bool] | None = None
) -> Drawing:
    """Build the drawing of a scene with at most `limit` rows.

    By default, the folds hide all but the events that explain a failure. With `is_folded`, they hide the
    events that it accepts.
    """
    timeline = timeline_for(scene)
    events = timeline.events
    if is_folded is None:
        selected = timeline.first_view()
    else:
        selected = [n for n, event in enumerate(events) if not is_folded(event)]
    focus = [event.src for event in events[-1:] if event.has("found") and event.src]
    lanes = assign_lanes(timeline.scene, [*focus, *_participants(events, selected)])
    lane_indexes = {id: index for index, id in enumerate(lanes)}
    indexes = _included_indexes(len(events), selected, limit)
    included = [events[index] for index in indexes]
    first_view = [bisect_left(indexes, index) for index in selected]
    fields, changes = figure_fields(scene, included, list(lanes))
    rows = _build_rows(included, lane_indexes, changes)
    if focus and not scene.at_fault:  # a failure in a lane marks that lane's node as at fault
        rows = [msgspec.structs.replace(row, src=-1) if row.has("found") else row for row in rows]
    return Drawing(
        title=line(scene.title, 120),
        lanes=list(lanes.values()),
        rows=rows,
        spans=list(timeline.spans(included, lane_indexes)),
        open=first_view,
        folds=list(_fold_labels(events, selected)),
        left_out=len(events) - len(indexes),
        board=timeline.board(included, lane_indexes, first_view),
        fields=fields or (),
    )


def _included_indexes(count: int, selected: Sequence[int], limit: int) -> Sequence[int]:
    """Choose the events to embed in a diagram: those `selected`, plus nearby ones up to `limit`."""
    if count <= limit:
        return range(count)
    room, middle = max(limit - len(selected), 0), selected[len(selected) // 2]
    first = min(max(middle - room // 2, 0), count - room)
    return sorted({*selected, *range(first, first + room)})


def _participants(events: Sequence[DiagramEvent], selected: Sequence[int]) -> Iterator[str]:
    """Yield the IDs of the clients and nodes, starting with those in the selected events."""
    for event in (*(events[index] for index in selected), *events):
        yield from filter(None, (event.src, event.dest))


def _build_rows(
    events: Sequence[DiagramEvent], lanes: dict[str, int], changes: Sequence[Changes]
) -> list[Row]:
    times = [event.at for event in events]
    return [
        Row(
            event.at,
            _departure_row(row, event, times),
            _lane_index(event.src, lanes),
            _lane_index(event.dest, lanes),
            " ".join(event.look),
            event.label,
            event.title,
            event.detail,
            event.key,
            event.name,
            changes[row],
            event.message,
        )
        for row, event in enumerate(events)
    ]


def _departure_row(row: int, event: DiagramEvent, times: Sequence[int]) -> int:
    """Return the row at which a message's arrow starts: that of the last event before it was sent.

    A request that is merged with its operation's call starts in its own row.
    """
    if event.sent is None or event.has("begin"):
        return row
    return min(max(bisect_right(times, event.sent) - 1, 0), row)


def _lane_index(id: str, lanes: dict[str, int]) -> int:
    """Return the lane of a client or node, or -1 for an event that concerns all lanes."""
    return lanes.get(id, lanes.get(SHARED_LANE, -1)) if id else -1


def _fold_labels(events: Sequence[DiagramEvent], selected: Sequence[int]) -> Iterator[str]:
    begin = 0
    for end in (*selected, len(events)):
        yield fold_label(events[begin:end]) if begin < end else ""
        begin = end + 1
