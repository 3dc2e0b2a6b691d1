"""The student's code in a recording."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple

import msgspec

from autograder.report.diagram_input import Scene


class Edits(NamedTuple):
    """The `lines` that have changed, by file such as "raft/raft.py", `since` a moment such as "3B.4 passed"."""

    since: str
    lines: Mapping[str, Collection[int]]


class Code(msgspec.Struct):
    """The input of the debugger."""


def code_of(scene: Scene, edits: Edits | None = None, is_embedded: bool = False) -> Code | None:
    """Return the input of the debugger, or None if the nodes' state was not recorded."""
    return Code() if scene.states and scene.states.steps else None
