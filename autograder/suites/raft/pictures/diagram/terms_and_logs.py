"""The Raft state in a message diagram: bars for terms, and the *board*, a table of all logs.

A server's terms are drawn along its lane (its line in the diagram), and its log is one column of
the board.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from autograder.base.sanitize import line
from autograder.report.events.model import DiagramEvent
from autograder.report.events.spans import Span
from autograder.report.events.state_table import Board, Cell, View
from autograder.suites.raft.pictures.diagram.focus import Focus, named_entries
from autograder.suites.raft.pictures.diagram.labels import format_command
from autograder.suites.raft.pictures.diagram.periods import EntryPeriod, GroupHistory

_COLOR_COUNT = 6  # consecutive terms get different colors
_MAX_LINES = 5  # log indexes that are visible at once
_SHOW_LOGS_BEFORE = {"leads", "snapshot"}
_LOOKAHEAD_ROWS = 2  # the board is skipped if a log changes again within this many rows
_STRIP_PUNCTUATION = str.maketrans("", "", "'\"[](),")  # a cell has no room for it
_MAX_COMMAND = 5  # characters of a command in a cell

_NOTE = (
    "Each box is a log entry: x t2 is command x from term 2. ✓ marks an applied entry, and ? one that "
    "the server may have lost. Terms and dashed entries are inferred from the messages."
)
_LEGEND_SPANS = [
    ("reign t0", "a leader and its term, inferred from its messages"),
    ("term t1", "a follower or candidate; the color changes with the term"),
]
_LEGEND_CELLS = [
    ("entry t0", "x t1", "a log entry (command and term), inferred from the messages"),
    ("entry doubtful t0", "x t1?", "an entry that the server may have lost"),
    ("entry applied t0", "x t1✓", "an applied entry, or a no-op entry known to be committed"),
    ("broken", "", "an entry that the failure message refers to"),
]


class RowFinder:
    """A mapping from times to the rows of a diagram."""

    def __init__(self, told: Sequence[DiagramEvent]) -> None:
        self._times = [moment.at for moment in told]

    def at(self, time: int) -> int:
        """Return the first row at or after `time`, or the last row if there is none."""
        return min(bisect_left(self._times, time), len(self._times) - 1)

    def until(self, time: int | None) -> int:
        """Return the row at which a period ends, or -1 if it lasts to the end of the run."""
        return -1 if time is None or time >= self._times[-1] else self.at(time)


def _term_colors(group: GroupHistory) -> dict[int, str]:
    """Return the CSS class for each term's color."""
    terms = sorted(
        {period.term for period in group.periods} | {copy.entry.term for copy in group.entries}
    )
    return {term: f"t{number % _COLOR_COUNT}" for number, term in enumerate(terms)}


def term_spans(
    group: GroupHistory, told: Sequence[DiagramEvent], lanes: Mapping[str, int]
) -> Iterator[Span]:
    """Yield a bar for each server and term. It is wide while the server is the leader."""
    rows, colors = RowFinder(told), _term_colors(group)
    for period in group.periods:
        if period.server in lanes:
            look, role = ("reign", "is the leader") if period.leads else ("term", "is")
            title = f"{line(period.server, 24)} {role} in term {period.term}"
            first, last = rows.at(period.begin), rows.until(period.end)
            label = str(period.term) if period.leads else ""
            yield Span(
                lanes[period.server], first, last, f"{look} {colors[period.term]}", title, label
            )


def log_board(
    group: GroupHistory,
    told: Sequence[DiagramEvent],
    lanes: Mapping[str, int],
    chosen: Sequence[int],
    fault: Focus,
) -> Board | None:
    """Build the table of all servers' logs, one line per index, or return None if no entry is known.

    The entries that the failure concerns stay visible and are framed.
    """
    if not group.entries:
        return None
    rows, colors = RowFinder(told), _term_colors(group)
    # Where no state machine reports what it applies, no-op entries get no check mark either.
    reports_applied = any(
        copy.applied is not None and copy.entry.command is not None for copy in group.entries
    )
    cells = [
        cell
        for copy in group.entries
        if copy.server in lanes
        for cell in _entry_cells(
            copy, lanes[copy.server], rows, colors[copy.entry.term], reports_applied
        )
    ]
    board_rows = [*_rows_with_board(cells, told, chosen)]
    views = [*_views(cells, fault.near)]
    visible = {line for view in views for line in view.lines}
    visible_cells = [cell for cell in cells if cell.line in visible and cell.first != cell.last]
    servers = sorted(lanes[server] for server in group.servers if server in lanes)
    visible_cells += _violation_frames(group, rows, lanes, fault)
    return Board(
        "index", visible_cells, views, board_rows, servers, _NOTE, _LEGEND_SPANS, _LEGEND_CELLS
    )


def _entry_cells(
    copy: EntryPeriod, lane: int, rows: RowFinder, color: str, reports_applied: bool
) -> Iterator[Cell]:
    """Yield the table cells that show a log entry: a new one when it is applied, doubted or confirmed."""
    first, last = rows.at(copy.begin), rows.until(copy.end)
    applied = rows.at(copy.applied) if reports_applied and copy.applied is not None else None
    doubts = [rows.at(each) for each in copy.doubts]
    short, command = f"t{copy.entry.term}", copy.entry.command
    name = "no-op" if command is None else format_command(command).translate(_STRIP_PUNCTUATION)
    text = f"{line(name, _MAX_COMMAND)} {short}"

    def state_at(row: int) -> tuple[str, str]:
        if applied is not None and row >= applied:  # that remains true after a crash
            return "entry applied", "✓"
        return ("entry doubtful", "?") if bisect_right(doubts, row) % 2 else ("entry", "")

    later = (row for row in (*doubts, applied or 0) if first < row and (last < 0 or row < last))
    states = [(next(same), state) for state, same in groupby(sorted({first, *later}), state_at)]
    ends = [*(row for row, _ in states[1:]), last]
    for (begin, (look, mark)), end in zip(states, ends, strict=True):
        yield Cell(lane, copy.index, begin, end, f"{look} {color}", text + mark, short + mark)


def _violation_frames(
    group: GroupHistory, rows: RowFinder, lanes: Mapping[str, int], focus: Focus
) -> Iterator[Cell]:
    """Yield a highlight around each entry that the failure message names, shown once all have appeared."""
    entries = named_entries(group, focus)
    since = max((copy.applied or copy.begin for copy in entries), default=0)
    for copy in entries:
        if copy.server in lanes:
            yield Cell(lanes[copy.server], copy.index, rows.at(since), -1, "broken", "", "")


def _views(cells: Sequence[Cell], near: set[int]) -> Iterator[View]:
    """Yield the log indexes that the table shows, again at each diagram row where they change."""
    cells = [cell for cell in cells if not 0 <= cell.last <= cell.first]  # those appear in no row
    changes = sorted(
        [(cell.first, True, cell.lane, cell.line) for cell in cells]
        + [(cell.last, False, cell.lane, cell.line) for cell in cells if cell.last >= 0]
    )
    logs: dict[int, set[int]] = {}
    ends: dict[int, int] = {}
    visible: list[int] = []
    for row, row_changes in groupby(changes, key=lambda change: change[0]):
        for _, is_added, lane, index in row_changes:
            log = logs.setdefault(lane, set())
            if is_added:
                log.add(index)
                ends[lane] = max(ends.get(lane, 0), index)
            else:
                log.discard(index)
                ends[lane] = max(log, default=0) if index == ends[lane] else ends[lane]
        lines = _visible_indexes(logs, ends, near)
        if lines != visible:
            visible = lines
            yield View(row, lines)


def _visible_indexes(
    logs: Mapping[int, set[int]], ends: Mapping[int, int], near: set[int]
) -> list[int]:
    """Choose up to `_MAX_LINES` log indexes to show in the table.

    Those that the failure concerns (`near`) come first, then the end of each log, then the highest.
    """
    top = max(ends.values())
    wanted = [*sorted(near), *sorted(ends.values(), reverse=True)]
    wanted += [*range(top, max(top - _MAX_LINES, 0), -1)]
    existing = [line for line in dict.fromkeys(wanted) if any(line in log for log in logs.values())]
    return sorted(existing[:_MAX_LINES])


def _rows_with_board(
    cells: Sequence[Cell], events: Sequence[DiagramEvent], selected: Sequence[int]
) -> Iterator[int]:
    """Yield the diagram rows below which the table of logs is drawn.

    These are the selected rows at which a log has changed, unless another change follows soon. The
    logs are always shown before a new leader or a snapshot.
    """
    changes = sorted(
        {cell.first for cell in cells} | {cell.last for cell in cells if cell.last > 0}
    )
    # the number of changes up to each row
    change_counts = [bisect_right(changes, row) for row in selected]
    drawn = 0
    for position, row in enumerate(selected):
        after = min(position + _LOOKAHEAD_ROWS, len(selected) - 1)
        following = [events[item] for item in selected[position + 1 : position + 2]]
        simultaneous = any(
            item.at == events[row].at and not item.has("found") for item in following
        )
        is_settled = change_counts[after] == change_counts[position] or any(
            item.name in _SHOW_LOGS_BEFORE for item in following
        )
        if change_counts[position] > drawn and is_settled and not simultaneous:
            yield row
            drawn = change_counts[position]
