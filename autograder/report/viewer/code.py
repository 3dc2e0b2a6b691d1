"""The student's code in a recording."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple


class Edits(NamedTuple):
    """The `lines` that have changed, by file such as "raft/raft.py", `since` a moment such as "3B.4 passed"."""

    since: str
    lines: Mapping[str, Collection[int]]
