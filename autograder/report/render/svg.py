"""The static diagram: an SVG without scripts. `shapes.js` draws the same, and a test compares them."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Iterator

from autograder.base.sanitize import MAX_SENTENCE, attributes, block, escaped, line
from autograder.report.diagram_input import Scene, cause_fields
from autograder.report.events.spans import Span
from autograder.report.events.state_table import Board, Cell
from autograder.report.render.diagram_data import Drawing, Row
from autograder.report.render.layout import (
    BOX_GAP,
    CELL_HEIGHT,
    CHAR_WIDTH,
    LINE_HEIGHT,
    MARGIN,
    ROW_PADDING,
    TIME_WIDTH,
    Item,
    Label,
    Layout,
    compute_layout,
    wrap_name,
)

WIDTH = 760.0  # pixels; about the width of a printed page
_SPAN_WIDTHS = {
    "operation": 9.0,
    "holds": 3.0,
    "band": 17.0,
    "reign": 17.0,
    "term": 5.0,
}  # pixels, by a span's first CSS class
_MAX_CELL_WIDTH, _MAX_LINE_NAME = 90.0, 7  # pixels; characters
_LOST_FRACTION = 0.7  # a lost message's arrow covers this fraction of the last gap between lanes
_MAX_TAIL_WIDTH = 40.0  # pixels
_SYMBOLS = {
    "start": "m-4 -5l9 5l-9 5z", "crash": "m-5 -5l10 10m0 -10l-10 10",
    "found": "m-8 0a8 8 0 1 0 16 0a8 8 0 1 0 -16 0m8 -4.5v5m0 2.5v1.5",
    "file": "m-4 -4h8v8h-8z", "disk": "m-4 -4h8v8h-8z", "operation": "m-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0",
    "mark": "m0 -5l5 5l-5 5l-5 -5z",
}  # fmt: skip


def render_svg(drawing: Drawing, words: Scene | None = None, style: str = "") -> str:
    """Render a diagram's initially visible rows as a static SVG.

    Args:
        drawing: The content.
        words: A scene whose verdict and failure message appear above the diagram, or None.
        style: CSS to embed, which makes the SVG self-contained.
    """
    title = [] if words is None else [*_heading_lines(words, drawing)]
    layout = compute_layout(drawing, WIDTH)
    top = LINE_HEIGHT * len(title) + (ROW_PADDING if title else 0)
    top += BOX_GAP - min((y for _, y in layout.names), default=0)
    height = top + layout.height
    size = attributes(
        class_="run-svg", viewBox=f"0 {-top:g} {WIDTH:g} {height:g}", width=f"{WIDTH:g}",
        role="img", aria_label=f"Message diagram of {drawing.title}",
    )  # fmt: skip
    paper = _path(f"M0 {-top:g}h{WIDTH:g}v{height:g}H0z", "paper")
    rules = f"<style>{style}</style>{paper}" if style else ""
    heading = (_text(MARGIN, LINE_HEIGHT * (n + 1) - top, *row) for n, row in enumerate(title))
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg"{size}>{rules}{"".join(heading)}'
        f"{''.join(_boxes(drawing, layout))}{''.join(_elements(drawing, layout))}</svg>"
    )


def _heading_lines(scene: Scene, drawing: Drawing) -> Iterator[tuple[str, str]]:
    """Yield the text and CSS class of each line above the diagram."""
    yield f"{scene.verdict.value}  {drawing.title}", "heading"
    promise = block(scene.promise, MAX_SENTENCE).replace("\n", " ")
    seen = block(scene.seen, MAX_SENTENCE).partition("\n")[0]
    fields = [
        ("expected", promise, "said"),
        ("observed", seen, "heading"),
        *((f"{term:<8}", text, "said") for term, text in cause_fields(scene.failure).items()),
        ("handout ", line(scene.rule, MAX_SENTENCE), "said"),
        ("repeat  ", line(scene.command, MAX_SENTENCE), "said"),
    ]
    for term, sentence, look in fields:
        room = int((WIDTH - 2 * MARGIN) / CHAR_WIDTH) - 10
        parts = (part for each in sentence.split("\n") for part in textwrap.wrap(each, room))
        for n, part in enumerate(parts):
            yield f"{term if n == 0 else ' ' * len(term)}  {part}", look


def _boxes(drawing: Drawing, layout: Layout) -> Iterator[str]:
    """Render the box above each lane, and mark the node at fault."""
    at_fault = {row.src for row in drawing.rows if row.has("found")}
    width = layout.apart - BOX_GAP
    for (name, top), (lane, x) in zip(layout.names, layout.lanes.items(), strict=True):
        lines = wrap_name(name, layout.apart)
        y = (top - LINE_HEIGHT * len(lines)) / 2 + 11.5
        texts = (_text(x, y + LINE_HEIGHT * n, text, "name") for n, text in enumerate(lines))
        box = _path(_rounded(x - width / 2, top, width, -top))
        yield f'<g class="box{" at-fault" * (lane in at_fault)}">{box}{"".join(texts)}</g>'


def _elements(drawing: Drawing, layout: Layout) -> Iterator[str]:
    """Yield the SVG elements from back to front."""
    for item in layout.items:
        if not item.folded and drawing.rows[item.row].has("evidence"):
            yield _highlight(item, layout)
    yield from _lifelines(layout)
    for span in drawing.spans:
        yield render_span(span, layout)
    for item in layout.items:
        if not item.folded:
            yield _tail(drawing.rows[item.row], item, layout)
    for item in layout.items:
        if drawing.board and item.board:
            yield from _board(drawing.board, item, layout)
    previous_time = ""
    for item in layout.items:
        has_time = not item.folded and layout.text == TIME_WIDTH
        time = _timestamp(drawing.rows[item.row].at) if has_time else ""
        yield _row(drawing, item, layout, "" if time == previous_time else time)
        previous_time = time or previous_time


def _highlight(item: Item, layout: Layout) -> str:
    """Render the background of a row in the evidence."""
    return _path(f"M0 {item.top:.1f}H{layout.width:g}V{item.bottom:.1f}H0z", "contradicts")


def _lifelines(layout: Layout) -> Iterator[str]:
    for x in layout.lanes.values():
        yield _path(f"M{x:.1f} 0V{layout.height:.1f}", "life")


def _timestamp(at: int) -> str:
    """Format a time in seconds with as many digits as fit."""
    return f"{at / 1e6:.4f}"[:7]


# ---- spans ---------------------------------------------------------------------------------------


def render_span(span: Span, places: Layout) -> str:
    """Render a bar along a lane, or nothing if it starts and ends in the same row or fold."""
    if span.lane not in places.lanes or not places.items:
        return ""
    y0 = places.y(span.first)
    y1 = places.height if span.last < 0 else places.y(span.last)
    if y0 == y1:
        return ""
    width = _SPAN_WIDTHS[span.look.split()[0]]
    x = places.lanes[span.lane] - width / 2 + (width + 4 if span.look == "holds" else 0)
    end = "" if span.last < 0 else "z"
    title = f"<title>{escaped(span.title)}</title>"
    label_y = places.items[places.item(span.first)].end - 3
    label_x = x + (width + 4 if span.look == "holds" else width / 2)
    label = _text(label_x, label_y, span.label, "label") if span.label else ""
    return (
        f'<g class="lasts {span.look}">{title}'
        f"{_path(f'M{x:.1f} {y1:.1f}V{y0:.1f}h{width:g}V{y1:.1f}{end}')}{label}</g>"
    )


# ---- board ---------------------------------------------------------------------------------------


def _board(board: Board, item: Item, layout: Layout) -> Iterator[str]:
    """Render the table of node states, such as Raft logs, below a row."""
    top = item.bottom + BOX_GAP
    middles = {
        number: top + CELL_HEIGHT * (position + 0.5) for position, number in enumerate(item.board)
    }
    for number, y in middles.items():
        yield _text(TIME_WIDTH - MARGIN - 4, y + 4, _line_name(board.name, number), "time")
    for cell in board.at(item.row):
        if cell.lane in layout.lanes:
            yield render_cell(cell, layout.lanes[cell.lane], middles[cell.line], layout.apart - 4)


def _line_name(name: str, line: int) -> str:
    """Label a line of the node state table, as `index 3`, or as `3` if that is too long."""
    text = f"{name} {line}"
    return text if len(text) <= _MAX_LINE_NAME else str(line)


def render_cell(cell: Cell, x: float, y: float, room: float) -> str:
    """Render a cell of the node state table, centered on `x` and `y` and at most `room` pixels wide."""
    width = min(room, _MAX_CELL_WIDTH)
    text = cell.text if len(cell.text) * CHAR_WIDTH < width else cell.short
    box = _path(
        f"M{x - width / 2:.1f} {y - CELL_HEIGHT / 2 + 1:.1f}h{width:.1f}v{CELL_HEIGHT - 2:g}h{-width:.1f}z"
    )
    return f'<g class="cell {cell.look}">{box}{_text(x, y + 4, text)}</g>'


# ---- rows ----------------------------------------------------------------------------------------


def _row(drawing: Drawing, item: Item, layout: Layout, time: str) -> str:
    """Render a row's timestamp, shape and labels."""
    look, title = "fold", ""
    shapes = [_path(f"M{layout.text:g} {item.y:.1f}H{layout.width:g}", "folded")]
    if not item.folded:
        row = drawing.rows[item.row]
        look, title, shapes = row.look, row.title, [*render_shape(row, item, layout)]
    label, *changes = map(_label, item.labels)
    chips = [f'<g class="change">{change}</g>' for change in changes]
    tooltip = f"<title>{escaped(title)}</title>" if title else ""
    timestamp = [_text(TIME_WIDTH - MARGIN - 4, item.y + 4, time, "time")] if time else []
    return f'<g class="row {look}">{tooltip}{"".join([*timestamp, *shapes, label, *chips])}</g>'


def _label(label: Label) -> str:
    """Render a label on a backing that hides the lines behind it."""
    outline = _rounded(label.x - 4, label.y - 1, label.width + 8, label.bottom - label.y + 2)
    x, look = (label.x + label.width / 2, "centered") if label.centered else (label.x, "")
    return _path(outline, "backing") + "".join(
        _text(x, label.y + 11.5 + LINE_HEIGHT * n, text, look) for n, text in enumerate(label.lines)
    )


def render_shape(row: Row, item: Item, places: Layout) -> Iterator[str]:
    """Render an arrow between two lanes, a symbol on one lane, or a line across all lanes."""
    x0, x1 = places.lanes.get(row.src), places.lanes.get(row.dest)
    if x0 is None:
        yield _path(f"M{places.text:g} {item.y:.1f}H{places.width:g}", "through")
        if row.has("found"):
            yield _path(f"M{places.text + 10:.1f} {item.y:.1f}{_SYMBOLS['found']}", "symbol")
    elif x1 is None or x0 == x1:
        kind = next(kind for kind in (*row.look.split()[::-1], "mark") if kind in _SYMBOLS)
        yield _path(f"M{x0:.1f} {item.y:.1f}{_SYMBOLS[kind]}", "symbol")
    else:
        x0 += _tail_width(row, item, places)
        fraction = 1 - (1 - _LOST_FRACTION) * places.apart / abs(x1 - x0)
        yield from _arrow(row, x0, item.y, x1, item.y, fraction)


def _tail_width(row: Row, item: Item, layout: Layout) -> float:
    """Return the signed width of a message's tail, or 0 if its arrow starts in its own row."""
    x0, x1 = layout.lanes.get(row.src), layout.lanes.get(row.dest)
    rows_in_flight = layout.item(item.row) - layout.item(row.cause)
    if x0 is None or x1 is None or x0 == x1 or rows_in_flight < (1 if row.has("late") else 2):
        return 0
    return math.copysign(min(layout.apart / 4, _MAX_TAIL_WIDTH), x1 - x0)


def _tail(row: Row, item: Item, layout: Layout) -> str:
    """Render the line from the row where a message was sent to its arrow, or nothing.

    Tails are separate from their rows so that they pass behind the labels of other rows.
    """
    if not (width := _tail_width(row, item, layout)):
        return ""
    x, y = layout.lanes[row.src], layout.y(row.cause)
    curve = _path(f"M{x:.1f} {y:.1f}Q{x + width / 2:.1f} {item.y:.1f} {x + width:.1f} {item.y:.1f}")
    dot = _path(f"M{x:.1f} {y:.1f}h0", "sent")
    return f'<g class="tail {row.look}">{curve}{dot}</g>'


def _arrow(row: Row, x0: float, y0: float, x1: float, y1: float, fraction: float) -> Iterator[str]:
    """Render a message. A duplicate has two arrowheads, and a lost message ends early in a cross."""
    if row.has("lost") or row.has("pending"):
        x1, y1 = x0 + fraction * (x1 - x0), y0 + fraction * (y1 - y0)
    yield _path(f"M{x0:.1f} {y0:.1f}L{x1:.1f} {y1:.1f}")
    angle = math.atan2(y1 - y0, x1 - x0)
    if row.has("lost"):
        yield _path(f"M{x1 - 5:.1f} {y1 - 5:.1f}l10 10m0 -10l-10 10", "head")
    else:
        yield _path(_arrowhead(x1, y1, angle) + ("z" if row.has("request") else ""), "head")
    if row.has("copy"):
        yield _path(_arrowhead(x1 - 7 * math.cos(angle), y1 - 7 * math.sin(angle), angle), "head")


def _arrowhead(x: float, y: float, angle: float) -> str:
    left, right = (f"{x - 9 * math.cos(angle + turn):.1f} {y - 9 * math.sin(angle + turn):.1f}"
                   for turn in (-0.4, 0.4))  # fmt: skip
    return f"M{left}L{x:.1f} {y:.1f}L{right}"


# ---- elements ------------------------------------------------------------------------------------


def _rounded(x: float, y: float, width: float, height: float) -> str:
    """Return the outline of a rectangle with rounded corners."""
    across, down = f"{width - 8:.1f}", f"{height - 8:.1f}"
    return f"M{x + 4:.1f} {y:.1f}h{across}q4 0 4 4v{down}q0 4 -4 4h-{across}q-4 0 -4 -4v-{down}q0 -4 4 -4z"


def _path(d: str, class_: str = "") -> str:
    extra = {"class_": class_} if class_ else {}
    return f"<path{attributes(**extra, d=d)}/>"


def _text(x: float, y: float, content: str, class_: str = "") -> str:
    """Render a text element, escaping its content."""
    extra = {"class_": class_} if class_ else {}
    return f"<text{attributes(**extra, x=f'{x:.1f}', y=f'{y:.1f}')}>{escaped(content)}</text>"
