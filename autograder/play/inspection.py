"""The fields and timers of one node over a whole game, for the player who selects that node."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from autograder.cluster.states import SECTIONS, Field, States
from labs.node.hosts.control import TIMERS, FieldKind


class Inspection(msgspec.Struct, tag="inspection", tag_field="is"):
    """A node's state. Each list of versions has their times, in microseconds, and None for an absence.

    Attributes:
        fields: The name of each field, and its descriptions.
        timers: The purpose of each timer, and the times at which it is next due.
        notice: An explanation if the state is incomplete, or "".
    """

    fields: list[tuple[str, list[tuple[int, str | None]]]]
    timers: list[tuple[str, list[tuple[int, int | None]]]]
    notice: str


def inspect_node(states: States, node: str) -> Inspection:
    """Return the recorded state of a process, which includes the clients that run in it."""
    owners = [states.owners[id] for id, process in states.processes.items() if process == node]
    sections = [each.children[TIMERS] for each in owners if TIMERS in each.children]

    def versions(field: Field) -> list[tuple[int, str | None]]:
        return [(states.steps[each.step].begin, each.text) for each in field.versions]

    values = [field for owner in owners for field in _values(owner)]
    # A Raft runs inside the suite's server, and its author knows `_log` better than `raft._log`.
    parts = {field.path.partition(".")[0] + "." for field in values}
    prefix = parts.pop() if len(parts) == 1 else ""
    fields = [(field.path.removeprefix(prefix), versions(field)) for field in values]
    timers = [
        (name, [(time, _first_due(text)) for time, text in versions(timer)])
        for section in sections
        for name, timer in section.children.items()
    ]
    return Inspection(fields, timers, states.notice)


def _values(part: Field) -> Iterator[Field]:
    """Yield the fields that a node or any of its parts has had, apart from tasks and timers."""
    for child in part.children.values():
        kinds = {each.kind for each in child.versions if each.text is not None}
        if FieldKind.PART in kinds:
            yield from _values(child)
        elif FieldKind.VALUE in kinds and child.name not in SECTIONS:
            yield child


def _first_due(times: str | None) -> int | None:
    """Read the recorder's list of due times, such as `1.500000, 1.600000 s`."""
    return None if times is None else round(float(times.split()[0].rstrip(",")) * 1e6)
