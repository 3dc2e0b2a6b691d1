"""The choice of a node's most telling fields, for places that have room for only a few."""

from __future__ import annotations

import re

from autograder.cluster.states import Field
from labs.node.hosts.control import FieldKind

# Programs usually name these as the papers do. Any other field ranks by how recently it changed.
_WELL_KNOWN = tuple(
    re.compile(rf"_*(?:{names})", re.IGNORECASE)
    for names in (
        "role|state|status|phase",
        "(?:current_?)?term|(?:current_?)?config",
        "log|entries",
        "commit_?(?:index|idx)?",
    )
)


def telling_fields(owner: Field, step: int, count: int) -> list[Field]:
    """Return at most `count` of the fields that a node has after a step, in the program's order."""
    fields = list(owner.values(step))

    def rank(field: Field) -> tuple[bool, bool, int]:
        version = field.version(step)
        assert version is not None
        is_known = any(pattern.fullmatch(field.name) for pattern in _WELL_KNOWN)
        is_assigned = version.kind is FieldKind.VALUE and any(each.line for each in field.versions)
        return is_known and version.kind is FieldKind.VALUE, is_assigned, version.step

    chosen = set(sorted(fields, key=rank, reverse=True)[:count])
    return [each for each in fields if each in chosen]


def last_step_alive(owner: Field, step: int) -> int:
    """Return `step`, or for a node that is down then, the last step before it lost its fields."""
    if any(owner.values(step)):
        return step
    versions = (each.version(step) for each in owner.children.values())
    return max((each.step - 1 for each in versions if each), default=step)
