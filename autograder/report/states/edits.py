"""The lines that a student has changed since the last pass."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple

from autograder.cluster.execution import Function


class Edits(NamedTuple):
    """The changed `lines` of each file, `since` a moment such as "3B.4 passed"."""

    since: str
    lines: Mapping[str, Collection[int]]

    def touch(self, function: Function) -> bool:
        """Return whether one of a function's lines has changed."""
        return any(function.first <= n <= function.last for n in self.lines.get(function.file, ()))
