"""The fields that a book's figure names, at each row of its diagram."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import msgspec

from autograder.base.sanitize import line
from autograder.cluster.states import Field, States
from autograder.cluster.trace import Event, Message
from autograder.report.diagram_input import Scene
from autograder.report.events.model import MAX_LABEL, DiagramEvent

Changes = Sequence[tuple[int, str]]  # the index of a lane, and the text to show on it


class LaneField(msgspec.Struct, frozen=True):
    """A field below a lane's name, with each description and the row from which it applies."""

    lane: int
    label: str
    versions: list[tuple[int, str]]


class _Position(NamedTuple):
    cursor: int  # the last step whose changes a row shows, or -1
    step: int = -1  # the step in which the row's event happened


def figure_fields(
    scene: Scene, events: Sequence[DiagramEvent], lanes: Sequence[str]
) -> tuple[list[LaneField], Sequence[Changes]]:
    """Return the fields that a scene names, and their changes in each row."""
    states = scene.states or States()
    fields = [each for each in _named_fields(states, scene.fields) if each.owner in lanes]
    if not fields:
        return [], [()] * len(events)
    rows = _positions(states, events)
    shown = [
        LaneField(lanes.index(each.owner), _label(each), [*_versions(states, each, rows)])
        for each in fields
    ]
    return shown, [*_change_labels(fields, lanes, rows)]


def _label(field: Field) -> str:
    is_item = field.name.startswith("[")
    return _label(field.parent) + field.name if is_item and field.parent else field.name.lstrip("_")


def _versions(states: States, field: Field, rows: Sequence[_Position]) -> Iterator[tuple[int, str]]:
    before = ""
    for row, (cursor, _) in enumerate(rows):
        last = states.last_step(field.owner, cursor)
        is_down = last is not None and states.steps[last].is_down
        if (text := field.text(cursor) or ("down" if is_down else "")) != before:
            yield row, (before := text)


def _positions(states: States, events: Sequence[DiagramEvent]) -> list[_Position]:
    """Return the position of each row. A later row never shows an earlier state."""
    rows = [_position(states, event) for event in events]
    for index in reversed(range(len(rows) - 1)):
        # An event without a step must not show the changes of the next event at the same time.
        following = rows[index + 1]
        if rows[index].step < 0 and events[index].at == events[index + 1].at:
            latest = following.cursor if following.step < 0 else following.step - 1
            rows[index] = _Position(min(rows[index].cursor, latest))
    found, cursor = [], -1
    for row in rows:
        cursor = max(cursor, row.cursor)
        found.append(_Position(cursor, row.step))
    return found


def _position(states: States, event: DiagramEvent) -> _Position:
    if event.has("found"):
        last = len(states.steps) - 1
        return _Position(last, last if states.last_step(event.src, last) == last else -1)
    message = event.merged or event
    if isinstance(message.source, Message):
        number, src, dest = message.source.number, message.source.src, message.source.dest
        step = None if message.has("lost") else states.step_for_input(dest, message.at, number)
        if step is None and message.sent is not None:
            step = states.step_for_output(src, message.sent)
        return _position_at(states, event.at, step)
    kind = event.source.kind if isinstance(event.source, Event) else ""
    kind = kind or ("call" if event.has("begin") else "")
    return _position_at(states, event.at, states.step_for_event(event.src, event.at, kind))


def _position_at(states: States, now: int, step: int | None) -> _Position:
    if step is None:
        return _Position(states.step_at(now))
    # Later steps at the same time have rows of their own.
    return _Position(max(step, states.step_at(now - 1)), step)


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
    fields: Sequence[Field], lanes: Sequence[str], rows: Sequence[_Position]
) -> Iterator[Changes]:
    """Yield for each row the new values of some fields. Their first values are not changes."""
    before = -1
    for cursor, _ in rows:
        yield [
            (lanes.index(field.owner), line(f"{field.name} = {new}", MAX_LABEL))
            for field in fields
            if (new := field.text(cursor)) is not None
            if new != (field.text(before) or field.versions[0].text)
        ]
        before = cursor
