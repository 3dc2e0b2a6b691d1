"""The table of logs on a test's stage: a window of the indexes that matter, however long the logs are."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from msgspec.structs import replace

from autograder.report.viewer.picture import Chip, Row
from autograder.suites.raft.pictures.labels import entry_chip, name_of, snapshot_chip
from autograder.suites.raft.pictures.logs import Log
from autograder.suites.raft.pictures.observer import Observer

_COLUMNS = 10
_AHEAD = 3  # columns after the failure's index
_STEP = (
    4  # columns by which the window follows a growing log, so that it does not move at each entry
)
_MAX_COMMAND = 4  # characters


class LogTable:
    """The rows of a group's logs.

    The window follows the longest log until it reaches the failure's index, and then stays there.

    Args:
        observer: The observer.
        indexes: The indexes that the failure names, the most important first.
        blamed: The servers whose entries at those indexes are marked.
    """

    def __init__(self, observer: Observer, indexes: list[int], blamed: Collection[str]) -> None:
        self._observer, self._indexes, self._blamed = observer, indexes, blamed
        self._rows: dict[str, tuple[object, Row]] = {}  # each with the state that it shows

    def rows(self, down: Collection[str], *, marks: bool) -> Iterator[Row]:
        """Yield each server's row. With `marks`, mark the entries that the failure names."""
        servers = self._observer.servers
        top = max(max(each.log.end, each.log.snapshot) for each in servers.values())
        last = -(-(top + 1) // _STEP) * _STEP
        if self._indexes:
            last = min(last, self._indexes[0] + _AHEAD)
        first = max(last - _COLUMNS + 1, 1)
        for id, server in servers.items():
            shown = server.log.version, first, id in down, marks
            if id not in self._rows or self._rows[id][0] != shown:
                marked = self._indexes if marks and id in self._blamed else []
                chips = [*_chips(server.log, first, marked)]
                self._rows[id] = shown, Row("log", id, chips, "down" if id in down else "", first)
            yield self._rows[id][1]


def _chips(log: Log, first: int, marked: list[int]) -> Iterator[Chip]:
    last, end = first + _COLUMNS - 1, max(log.end, log.snapshot)
    if 0 < end < first:
        yield Chip(f"← {end}", "more", column=first, title=f"the log ends at index {end}")
        return
    shown = last - 1 if end > last else last
    if log.snapshot >= first:
        chip = replace(snapshot_chip(log), column=first, span=min(log.snapshot, shown) - first + 1)
        is_marked = any(first <= index <= log.snapshot for index in marked)
        yield replace(chip, look=f"{chip.look} bad") if is_marked else chip
    for index in range(max(first, log.snapshot + 1), shown + 1):
        if copy := log.copies.get(index):
            is_applied = index <= log.applied
            chip, command = entry_chip(log, index), copy.entry.command
            text = chip.text if command is None else name_of(command, _MAX_COMMAND)
            if index in marked:
                text = f"{text}✓" if is_applied else text
                yield replace(chip, text=text, look=f"{chip.look} bad")
            else:  # a title for each would double the size of a recording
                yield replace(chip, text=text, title="")
    if end > last:
        yield Chip(f"→ {end}", "more", column=last, title=f"the log goes on to index {end}")
