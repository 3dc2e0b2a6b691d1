"""A run's log as the table that the viewer's Log draws, searches and filters."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable, Sequence

import msgspec

from autograder.base.sanitize import line
from autograder.report.logs.rows import MAX_DETAIL, MAX_NAME, OUTPUT_KINDS, Row

MAX_COLUMNS = 30  # further nodes share one more column
_ROW_CHARACTERS = 40  # that a row counts besides its text
_GROUPS = {  # the filters and the kinds of row that each one shows
    "output": OUTPUT_KINDS,
    "messages": ("send", "recv", "drop"),
    "state": ("state",),
    "operations": ("call", "return"),
    "faults": ("start", "exit", "crash", "pause", "resume", "slow", "clock", "fault"),
    "disk": ("disk", "file"),
    "": ("verdict",),  # always shown
}


class LogTable(msgspec.Struct, kw_only=True):
    """The rows of a log in order of time, as parallel lists, which compress well.

    Attributes:
        columns: The names of the columns.
        groups: The name of the filter for each kind of row, or "" if it is always shown.
        notice: An explanation if rows are omitted, or "".
        delay: The microseconds since the previous row, or since 0.
        node: See `Row`, also for `kind` and `text`.
        column: An index into `columns`, or -1 for a row that spans all of them.
        message: The number of the message that the row is about, or -1.
    """

    columns: list[str]
    groups: dict[str, str]
    notice: str
    delay: list[int]
    node: list[str]
    column: list[int]
    kind: list[str]
    text: list[str]
    message: list[int]


def log_table(rows: Sequence[Row], moment: int, size: int) -> LogTable:
    """Return the rows around a moment that fit in about `size` characters."""
    middle = bisect_right(rows, moment, key=lambda row: row.now)
    later = _count_fitting(rows[middle:], size // 4)
    first = middle + later - _count_fitting(reversed(rows[: middle + later]), size)
    kept = [*map(_sanitized, rows[first : first + _count_fitting(rows[first:], size)])]
    notice = f"{len(rows) - len(kept):,} more are only in the text file that --logs saves."
    names = sorted({row.column or row.node for row in kept} - {""}, key=_column_order)
    column = {name: min(index, MAX_COLUMNS) for index, name in enumerate(names)}
    kinds = {row.kind for row in kept}
    known = {kind: name for name, members in _GROUPS.items() for kind in members if kind in kinds}
    times = [0, *(row.now for row in kept)]
    return LogTable(
        columns=names[:MAX_COLUMNS] + ["others"] * (len(names) > MAX_COLUMNS),
        groups=known | dict.fromkeys(sorted(kinds - known.keys()), "test"),
        notice=notice if len(kept) < len(rows) else "",
        delay=[row.now - before for row, before in zip(kept, times, strict=False)],
        node=[row.node for row in kept],
        column=[column.get(row.column or row.node, -1) for row in kept],
        kind=[row.kind for row in kept],
        text=[row.text for row in kept],
        message=[-1 if row.message is None else row.message for row in kept],
    )


def _count_fitting(rows: Iterable[Row], room: int) -> int:
    count = 0
    for row in rows:
        room -= _ROW_CHARACTERS + min(len(row.text), MAX_DETAIL)
        if room < 0:
            break
        count += 1
    return count


def _column_order(name: str) -> tuple[bool, str]:
    """Sort clients after servers, and `n2` before `n10`."""
    is_client = re.fullmatch(r"[cp]\d+|test", name) is not None
    return is_client, re.sub(r"\d+", lambda digits: digits[0].zfill(9), name)


def _sanitized(row: Row) -> Row:
    node, kind, column = (line(name, MAX_NAME) for name in (row.node, row.kind, row.column))
    return Row(row.now, node, kind, line(row.text, MAX_DETAIL), column, row.message)
