"""The positions of everything in a diagram. `layout.js` has the same rules, and a test compares them.

Time runs downward from y = 0, and the boxes with the lanes' names are above that. Each row has its own
strip of the diagram for its shape and labels, so labels never cover each other. A row's height depends
only on its labels, not on the time that passes.
"""

from __future__ import annotations

import textwrap
from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from autograder.report.render.diagram_data import Drawing, Row

# Sizes are in pixels.
TIME_WIDTH = 64.0
MARGIN = 8.0
CHAR_WIDTH = 7.23
LINE_HEIGHT = 15.0
ROW_PADDING = 9.0
CELL_HEIGHT = 18.0
BOX_GAP = 4.0  # between the boxes of two lanes
_NARROW_WIDTH = 520.0  # a narrower diagram has no timestamps
_LINE_NUMBER_WIDTH = 30.0  # replaces `TIME_WIDTH` in a narrow diagram with a board
_MIN_LANE_GAP, _MAX_LANE_GAP = 14.0, 600.0
_LANES_SHARE = 1.0  # the fraction of the width beside the timestamps that the lanes take
_LABEL_WIDTH = 460.0  # a label wraps at this width, unless its arrow is longer
_SYMBOL_ROOM = 16.0  # between a lane and the label beside its symbol
_WRAP_SLACK = 5  # characters by which a line may exceed a label's average
_MAX_LINES = 12  # lines in a label


class Label(NamedTuple):
    """Lines of text, with the top left corner of the block that they form."""

    lines: list[str]
    x: float
    y: float
    centered: bool = True

    @property
    def width(self) -> float:
        """The width of the longest line."""
        return max(map(len, self.lines)) * CHAR_WIDTH

    @property
    def bottom(self) -> float:
        """The y below the last line."""
        return self.y + LINE_HEIGHT * len(self.lines)


class Item(NamedTuple):
    """One displayed row of a diagram: an event, or (if `folded`) hidden events starting at `row`.

    `board` lists the lines of the node state table to draw below it.
    """

    row: int
    folded: bool
    lines: list[str]
    y: float  # of the arrow or symbol
    board: Sequence[int] = ()
    labels: Sequence[Label] = ()  # the event's label, then one for each change of state
    top: float = 0.0
    bottom: float = 0.0  # below the labels, where the board starts
    end: float = 0.0  # below the board and the labels of spans, where the next row starts


@dataclass(frozen=True)
class Layout:
    """The coordinates of a diagram's lanes and rows."""

    width: float
    lanes: dict[int, float]  # x by lane index, for the visible lanes
    names: list[tuple[str, float]]  # the name of each lane, and the y at which its box starts
    text: float  # x at which the timestamps end, and the lanes and labels start
    items: list[Item]
    height: float
    apart: float = 0.0  # the distance between lanes

    def item(self, row: int) -> int:
        """Return the index in `items` of the displayed row that shows or hides the event `row`."""
        return max(bisect_right(self.items, row, key=lambda item: item.row) - 1, 0)

    def y(self, row: int) -> float:
        """Return the vertical position of an event's row, or of the collapsed row that hides it."""
        return self.items[self.item(row)].y if self.items else 0.0


def compute_layout(drawing: Drawing, width: float) -> Layout:
    """Compute the coordinates of the lanes and of the initially visible rows."""
    active = {lane for row in map(drawing.rows.__getitem__, drawing.open)
             for lane in (row.src, row.dest) if lane >= 0}  # fmt: skip
    used = sorted(active.union(drawing.board.lanes if drawing.board else ()))
    left = TIME_WIDTH if width >= _NARROW_WIDTH else _LINE_NUMBER_WIDTH if drawing.board else 0.0
    gap = min(max((width - left) * _LANES_SHARE / max(len(used), 1), _MIN_LANE_GAP), _MAX_LANE_GAP)
    lanes = {lane: left + gap * (position + 0.5) for position, lane in enumerate(used)}
    names = [f"{drawing.lanes[lane].name} {drawing.lanes[lane].id}".strip() for lane in used]
    name_lines = max((len(wrap_name(name, gap)) for name in names), default=0)
    box_top = -LINE_HEIGHT * name_lines - ROW_PADDING
    visible = _visible_items(drawing)
    unplaced = [Item(row, folded, [], 0) for row, folded, _ in visible]
    layout = Layout(width, lanes, [(name, box_top) for name in names], left, unplaced, 0, gap)
    with_span_label = {
        layout.item(span.first)
        for span in drawing.spans
        if span.label and span.lane in lanes
        and (span.last < 0 or layout.item(span.last) != layout.item(span.first))
    }  # fmt: skip
    items, top = [], BOX_GAP
    for index, (row, folded, text) in enumerate(visible):
        event = None if folded else drawing.rows[row]
        labels, y, bottom = _place_row(event, text, top, layout)
        board = [] if folded else _board_lines(drawing, row)
        end = bottom + (CELL_HEIGHT * len(board) + ROW_PADDING if board else 0)
        end += LINE_HEIGHT if index in with_span_label else 0
        items.append(Item(row, folded, labels[0].lines, y, board, labels, top, bottom, end))
        top = end
    return replace(layout, items=items, height=top + ROW_PADDING)


def wrap_name(name: str, gap: float) -> list[str]:
    """Wrap a lane's name to fit its box, for lanes that are `gap` apart."""
    return _wrap(name, _characters(gap - 2 * BOX_GAP))


def _place_row(
    row: Row | None, text: str, top: float, layout: Layout
) -> tuple[list[Label], float, float]:
    """Return the labels, the y of the shape, and the bottom of an event's row or of a fold (None)."""
    middle = (layout.text + layout.width) / 2
    if row is None:
        label = _centered(text, middle, top + 7, layout.width, layout)
        return [label], (label.y + label.bottom) / 2, label.bottom + 7
    x0 = layout.lanes.get(row.src, middle)
    x1 = layout.lanes.get(row.dest, x0)
    is_symbol = row.src in layout.lanes and x0 == x1
    if is_symbol and (beside := _beside(text, x0, top + 5, layout)):
        label, y, bottom = beside, (beside.y + beside.bottom) / 2, beside.bottom + 5
    else:
        label = _centered(text, (x0 + x1) / 2, top + 3, max(abs(x1 - x0), _LABEL_WIDTH), layout)
        has_symbol = is_symbol or row.has("found")
        y = label.bottom + (10 if has_symbol else 5)
        bottom = y + (11 if has_symbol else 8)
    labels = [label]
    for lane, change in row.changes:
        labels.append(
            _centered(change, layout.lanes.get(lane, x1), bottom + 1, _LABEL_WIDTH, layout)
        )
        bottom = labels[-1].bottom + 4
    return labels, y, bottom


def _centered(text: str, x: float, y: float, room: float, layout: Layout) -> Label:
    """Center a label on `x` as far as the diagram's edges allow."""
    left, right = layout.text + MARGIN, layout.width - MARGIN
    label = Label(_wrap_evenly(text, min(room, right - left)), x, y)
    return label._replace(x=min(max(x - label.width / 2, left), right - label.width))


def _beside(text: str, x: float, y: float, layout: Layout) -> Label | None:
    """Place a label beside the symbol at `x`, or return None if it would need more than two lines."""
    left, right = x - _SYMBOL_ROOM - layout.text - MARGIN, layout.width - MARGIN - x - _SYMBOL_ROOM
    is_right = right >= min(len(text) * CHAR_WIDTH, left)
    label = Label(_wrap_evenly(text, right if is_right else left), x + _SYMBOL_ROOM, y, False)
    if len(label.lines) > 2:
        return None
    return label if is_right else label._replace(x=x - _SYMBOL_ROOM - label.width)


def _wrap_evenly(text: str, room: float) -> list[str]:
    """Wrap a label into lines of similar length, so that its backing hides less of the lanes."""
    lines = _wrap(text, _characters(room))
    even = max(len(text) // len(lines) + _WRAP_SLACK, *map(len, text.split(" ")))
    shorter = _wrap(text, min(even, _characters(room)))
    return shorter if len(shorter) == len(lines) < _MAX_LINES else lines


def _characters(width: float) -> int:
    return max(int(width / CHAR_WIDTH), 1)


def _board_lines(drawing: Drawing, row: int) -> list[int]:
    return drawing.board.lines(row) if drawing.board and row in drawing.board.rows else []


def _visible_items(drawing: Drawing) -> list[tuple[int, bool, str]]:
    """Return the first row, whether it is a fold, and the label of each visible item, in order."""
    items, begin = [], 0
    for fold, row in zip(drawing.folds, [*drawing.open, -1], strict=True):
        if fold:
            items.append((begin, True, fold))
        if row >= 0:
            items.append((row, False, drawing.rows[row].text))
        begin = row + 1
    return items


def _wrap(label: str, width: int) -> list[str]:
    """Wrap a label, ending it with an ellipsis if it needs too many lines."""
    wrapped = textwrap.wrap(label, width, break_on_hyphens=False)
    lines = [line.rstrip() for line in wrapped if line.strip()] or [""]
    if len(lines) > _MAX_LINES:
        lines = [*lines[: _MAX_LINES - 1], f"{lines[_MAX_LINES - 1][: width - 1]}…"]
    return lines
