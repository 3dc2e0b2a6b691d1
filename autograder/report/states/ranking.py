"""The choice of a node's most telling fields, for places that have room for only a few."""

from __future__ import annotations

import re
from collections.abc import Sequence

from autograder.cluster.states import Field
from labs.node.hosts.control import FieldKind

# Programs usually name these as the papers do. Any other field ranks by how recently it changed.
_WELL_KNOWN = re.compile(
    r"_*(role|state|status|phase|(current_?)?(term|config)|log|entries|commit_?(index|idx)?)",
    re.IGNORECASE,
)


def telling_fields(owner: Field, step: int, count: int) -> list[Field]:
    """Return at most `count` of the fields that a node has after a step, in the program's order."""
    fields = list(owner.values(step))

    def rank(field: Field) -> tuple[bool, bool, bool, int]:
        version = field.version(step)
        assert version is not None
        is_value = version.kind is FieldKind.VALUE
        return is_value, _is_well_known(field), _is_modified(field), version.step

    candidates = essential_fields(fields) or fields
    chosen = set(sorted(candidates, key=rank, reverse=True)[:count])
    return [each for each in fields if each in chosen]


def essential_fields(fields: Sequence[Field]) -> list[Field]:
    """Omit the fields of objects that the program never modifies, such as a fake Raft."""
    modified = {each.parent for each in fields if _is_modified(each)}
    return [each for each in fields if each.parent in modified or _is_well_known(each)]


def _is_well_known(field: Field) -> bool:
    return _WELL_KNOWN.fullmatch(field.name) is not None


def _is_modified(field: Field) -> bool:
    """Return whether a line of the program ever changes a field or one of its items."""
    return any(each.line for each in field.versions)


def last_step_alive(owner: Field, step: int) -> int:
    """Return `step`, or for a node that is down then, the last step before it lost its fields."""
    if any(owner.values(step)):
        return step
    versions = (each.version(step) for each in owner.children.values())
    return max((each.step - 1 for each in versions if each), default=step)
