"""The pictures of a run over time, stored as the changes of each actor and row."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import Generic, TypeVar

from msgspec.structs import replace

from autograder.report.viewer.picture import Actor, Chip, Row

PartT = TypeVar("PartT", Actor, Row)


class Tracks:
    """The values of `Recording.actors` and `Recording.rows`, built from one picture after another."""

    def __init__(self) -> None:
        self._actors, self._rows = _Parts[Actor](), _Parts[Row]()
        self._last: list[Actor | Row] = []

    @property
    def actors(self) -> list[list[tuple[int, Actor | None]]]:
        """The track of each actor."""
        return [*self._actors.tracks.values()]

    @property
    def rows(self) -> list[list[tuple[int, Row | None]]]:
        """The track of each row, without the chips that begin the row's previous version too."""
        return [[*_without_repeats(track)] for track in self._rows.tracks.values()]

    def draw(self, picture: Iterable[Actor | Row], now: int) -> None:
        """Add the picture of a moment."""
        if (parts := [*picture]) == self._last:
            return
        self._last = parts
        self._actors.extend({p.id: p for p in parts if isinstance(p, Actor)}, now)
        self._rows.extend({(p.table, p.label): p for p in parts if isinstance(p, Row)}, now)


def _without_repeats(track: list[tuple[int, Row | None]]) -> Iterator[tuple[int, Row | None]]:
    """Shorten a track, or a growing log would make its recording grow quadratically."""
    before: Sequence[Chip] = ()
    for time, row in track:
        chips = row.chips if row else ()
        pairs = enumerate(zip(before, chips, strict=False))
        kept = next((n for n, (old, new) in pairs if old != new), min(len(before), len(chips)))
        yield time, row and replace(row, chips=chips[kept:], kept=kept)
        before = chips


class _Parts(Generic[PartT]):
    def __init__(self) -> None:
        self.tracks: dict[Hashable, list[tuple[int, PartT | None]]] = {}
        self._shown: dict[Hashable, PartT] = {}

    def extend(self, parts: dict[Hashable, PartT], now: int) -> None:
        """Add each part that has appeared, changed or disappeared to its track."""
        for key in self._shown | parts:
            if parts.get(key) != self._shown.get(key):
                self.tracks.setdefault(key, []).append((now, parts.get(key)))
        self._shown = parts
