"""Recorded states as the data that `states.js` shows in a diagram or a log page."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from autograder.cluster.states import SECTIONS, Field, States, Version
from autograder.report.states.ranking import last_step_alive, telling_fields

PAGE_BYTES = 3_000_000  # for a page of its own
EMBEDDED_BYTES = 100_000  # for one of many figures in a report
MAX_PINS = 4
_LISTED = 3  # in the data, the kind of a version that `States.changes` returns
_VERSION_BYTES, _STEP_BYTES = 24, 16  # estimates, apart from text


class Position(NamedTuple):
    """The steps that belong to a row of a page.

    Attributes:
        cursor: The last step whose changes the row shows, or -1 if the row has no state.
        step: The step in which the row's event happened, or -1.
    """

    cursor: int = -1
    step: int = -1


def position(states: States, now: int, step: int | None) -> Position:
    """Return the position of an event at a time, given its own step if it has one."""
    if step is None:
        return Position(states.step_at(now))
    # Later steps at the same time have rows of their own.
    return Position(max(step, states.step_at(now - 1)), step)


def page_data(
    states: States,
    rows: Sequence[Position],
    involved: Sequence[str] = (),
    limit: int = PAGE_BYTES,
    only: Sequence[Field] = (),
) -> dict[str, Any]:
    """Return the data for a page. If it would exceed about `limit` bytes, the earliest steps are omitted.

    Args:
        states: The states.
        rows: The position of each of the page's rows.
        involved: The IDs of the nodes that matter most, in order.
        limit: The size.
        only: The fields that a figure shows. If there are any, it has no others and no source lines.
    """
    fields = list(_with_ancestors(only) if only else _descendants(states.owners.values()))
    first = _first_step_that_fits(states, limit)
    if _size(version for field in fields for version in _kept(field, first)) > 2 * limit:
        fields = [each for each in fields if each.parent is None or _is_in_part(each)]
    versions = {field: _kept(field, first) for field in fields}
    fields = [each for each in fields if versions[each] or not each.versions]
    earlier = {each.step for field in fields for each in versions[field][:1] if each.step < first}
    steps = [*sorted(earlier), *range(first, len(states.steps))]
    step_index = {step: index for index, step in enumerate(steps)}
    listed = {(field, step) for step in steps for field in states.changes(step)}
    field_index: dict[Field | None, int] = {field: index for index, field in enumerate(fields)}
    texts: dict[str | None, int] = {None: 0, "": 1}

    def text(value: str | None) -> int:
        return texts.setdefault(value, len(texts))

    def encode(field: Field) -> Iterator[int]:
        yield from (field_index.get(field.parent, -1), text(field.name))
        for step, value, kind, line in versions[field]:
            look = _LISTED if (field, step) in listed else kind
            yield from (step_index[step], text(value), look, text("" if only else line))

    def describe(index: int) -> list[int]:
        step = states.steps[index]
        ran = "" if only else "\n".join(step.ran)
        return [text(step.node), step.begin, text(ran), step.is_down + step.is_exit]

    return {
        "fields": [list(encode(field)) for field in fields],
        "steps": [describe(step) for step in steps],
        "texts": list(texts),
        "first": len(earlier),
        "rows": [step_index[step] if step >= first else -1 for row in rows for step in row],
        "processes": states.processes,
        "pins": [field.path for field in only] or _default_pins(states, involved),
        "focus": next((id for id in involved if id in states.owners), ""),
        "notice": states.notice,
        "isFigure": bool(only),
    }


def _descendants(fields: Iterable[Field]) -> Iterator[Field]:
    for field in fields:
        yield field
        yield from _descendants(field.children.values())


def _with_ancestors(fields: Sequence[Field]) -> Iterable[Field]:
    parents = [field.parent for field in fields if field.parent]
    return dict.fromkeys([*(_with_ancestors(parents) if parents else ()), *fields])


def _is_in_part(field: Field) -> bool:
    parent = field.parent
    assert parent is not None
    return parent.name in SECTIONS or parent.is_part(
        field.versions[0].step if field.versions else 0
    )


def _kept(field: Field, first: int) -> list[Version]:
    """Return a field's versions from a step on, after the one that was current before that step."""
    current = field.version(first - 1)
    later = [version for version in field.versions if version.step >= first]
    return [current, *later] if current and current.text is not None else later


def _size(versions: Iterable[Version]) -> int:
    return sum(_VERSION_BYTES + len(version.text or "") for version in versions)


def _first_step_that_fits(states: States, limit: int) -> int:
    seen: set[str | None] = set()  # a text is stored once
    for index in reversed(range(len(states.steps))):
        new = {field.text(index) for field in states.steps[index].changed} - seen
        seen |= new
        limit -= _STEP_BYTES + _VERSION_BYTES * len(states.steps[index].changed)
        limit -= sum(len(text or "") for text in new)
        if limit < 0:
            return min(index + 1, len(states.steps) - 1)
    return 0


def _default_pins(states: States, involved: Sequence[str]) -> list[str]:
    """Return the paths of a few fields of each program, as its most involved node ranks them."""
    by_program: dict[frozenset[str], list[Field]] = {}
    for id in dict.fromkeys([*involved, *states.owners]):
        if owner := states.owners.get(id):
            program = frozenset(owner.children).difference(SECTIONS)
            if program not in by_program:
                step = last_step_alive(owner, len(states.steps) - 1)
                by_program[program] = telling_fields(owner, step, MAX_PINS)
    return list(dict.fromkeys(field.path for fields in by_program.values() for field in fields))
