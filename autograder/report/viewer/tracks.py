"""The pictures of a run over time, stored as the changes of each actor and row."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from typing import Any, TypeVar

from autograder.report.viewer.picture import Actor, Row

PartT = TypeVar("PartT", Actor, Row)


class Tracks:
    """The values of `Recording.actors` and `Recording.rows`, built from one picture after another."""

    def __init__(self) -> None:
        self._actors: dict[Hashable, list[tuple[int, Actor | None]]] = {}
        self._rows: dict[Hashable, list[tuple[int, Row | None]]] = {}
        self._last: list[Actor | Row] = []

    @property
    def actors(self) -> list[list[tuple[int, Actor | None]]]:
        """The track of each actor."""
        return [*self._actors.values()]

    @property
    def rows(self) -> list[list[tuple[int, Row | None]]]:
        """The track of each row."""
        return [*self._rows.values()]

    def draw(self, picture: Iterable[Actor | Row], now: int) -> None:
        """Add the picture of a moment."""
        if (parts := [*picture]) == self._last:
            return
        self._last = parts
        _extend(self._actors, {p.id: p for p in parts if isinstance(p, Actor)}, now)
        _extend(self._rows, {(p.table, p.label): p for p in parts if isinstance(p, Row)}, now)


def _extend(
    tracks: dict[Hashable, list[tuple[int, PartT | None]]], parts: dict[Any, PartT], now: int
) -> None:
    """Add each part that has appeared, changed or disappeared to its track."""
    for key in tracks | parts:
        track, part = tracks.setdefault(key, []), parts.get(key)
        if not track or track[-1][1] != part:
            track.append((now, part))
