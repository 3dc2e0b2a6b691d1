"""The connection between a diagram's rows and the steps of the nodes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from autograder.base.sanitize import line
from autograder.cluster.states import Field, States
from autograder.cluster.trace import Event, Message
from autograder.report.diagram_input import Scene
from autograder.report.events.blame import relevant_nodes
from autograder.report.events.model import MAX_LABEL, DiagramEvent
from autograder.report.states.page_data import Position, page_data, position
from autograder.report.states.suspects import suspects_first

Changes = Sequence[tuple[int, str]]  # the index of a lane, and the text to show on it


def diagram_states(
    scene: Scene, events: Sequence[DiagramEvent], lanes: Sequence[str], size: int
) -> tuple[dict[str, Any] | None, Sequence[Changes]]:
    """Return a diagram's data for `states.js`, in about `size` bytes, and the changes for each row.

    Only a figure that names its fields has changes on its rows.
    """
    states = scene.states or States()
    fields = _named_fields(states, scene.fields)
    if not states.steps:
        return None, [()] * len(events)
    rows = _positions(states, events)
    relevant = relevant_nodes(scene.seen, scene.events, scene.operations, scene.failure)
    data = page_data(states, rows, suspects_first(states, scene.failure, relevant), size, fields)
    return {**data, "lanes": list(lanes)}, list(_change_labels(fields, lanes, rows))


def _positions(states: States, events: Sequence[DiagramEvent]) -> list[Position]:
    """Return the position of each row. A later row never shows an earlier state."""
    rows = [_position(states, event) for event in events]
    for index in reversed(range(len(rows) - 1)):
        # An event without a step must not show the changes of the next event at the same time.
        following = rows[index + 1]
        if rows[index].step < 0 and events[index].at == events[index + 1].at:
            latest = following.cursor if following.step < 0 else following.step - 1
            rows[index] = Position(min(rows[index].cursor, latest))
    found, cursor = [], -1
    for row in rows:
        cursor = max(cursor, row.cursor)
        found.append(Position(cursor, row.step))
    return found


def _position(states: States, event: DiagramEvent) -> Position:
    if event.has("found"):
        last = len(states.steps) - 1
        return Position(last, last if states.last_step(event.src, last) == last else -1)
    message = event.merged or event
    if isinstance(message.source, Message):
        number, src, dest = message.source.number, message.source.src, message.source.dest
        step = None if message.has("lost") else states.step_for_input(dest, message.at, number)
        if step is None and message.sent is not None:
            step = states.step_for_output(src, message.sent)
        return position(states, event.at, step)
    kind = event.source.kind if isinstance(event.source, Event) else ""
    kind = kind or ("call" if event.has("begin") else "")
    return position(states, event.at, states.step_for_event(event.src, event.at, kind))


def _named_fields(states: States, names: Sequence[str]) -> list[Field]:
    """Return the fields of all nodes whose path is one of `names`, or ends with one.

    Raises:
        LookupError: If no node has a field with one of the names.
    """
    found = []
    for name in names:
        matches = [field for owner in states.owners.values() for field in _matches(owner, name)]
        if not matches:
            raise LookupError(f"no node has a field named {name!r}. {states.notice}".strip())
        found += matches
    return found


def _matches(field: Field, name: str) -> Iterator[Field]:
    for child in field.children.values():
        yield from [child] if f".{child.path}".endswith(f".{name}") else _matches(child, name)


def _change_labels(
    fields: Sequence[Field], lanes: Sequence[str], rows: Sequence[Position]
) -> Iterator[Changes]:
    """Yield for each row the new values of some fields. Their first values are not changes."""
    before = -1
    for cursor, _ in rows:
        yield [
            (lanes.index(field.owner), line(f"{field.name} = {new}", MAX_LABEL))
            for field in fields
            if field.owner in lanes and (new := field.text(cursor)) is not None
            if new != (field.text(before) or field.versions[0].text)
        ]
        before = cursor
