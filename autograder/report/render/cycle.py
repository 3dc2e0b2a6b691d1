"""A diagram of a dependency cycle between transactions.

Each box lists a transaction's writes and its reads with their results. An arrow points from a
transaction to one that must come after it.
"""

from __future__ import annotations

from collections.abc import Sequence
from importlib.resources import files
from typing import NamedTuple

from autograder.base.sanitize import escaped, line
from autograder.checkers.finding import Dependency
from autograder.checkers.labels import describe_micro_ops

CSS = files("autograder.report.render").joinpath("cycle.css").read_text(encoding="utf-8")
MAX_TRANSACTIONS = 12
# Sizes are in pixels.
_CHAR_WIDTH, _LINE_HEIGHT = 7.85, 19
_MARGIN, _PADDING, _MIN_HEIGHT = 6, 10, 76
_COLUMN_GAP, _ROW_GAP = 88, 52
LEGEND = {
    "ww": "ww: the target of the arrow overwrote a value that its source wrote",
    "wr": "wr: the target of the arrow read a value that its source wrote",
    "rw": "rw: the target of the arrow overwrote a value that its source read",
    "process": "process: one client ran the source of the arrow before its target",
    "realtime": "realtime: the source of the arrow finished before its target began",
}


def cycle_figure(steps: Sequence[Dependency], title: str) -> str:
    """Render a cycle and its legend as HTML, or return "" if `steps` is empty."""
    if not steps:
        return ""
    if len(steps) > MAX_TRANSACTIONS:
        message = f"The cycle has {len(steps)} transactions, too many to draw."
        return f'<p class="cycle-legend">{message}</p>'
    return (
        '<div class="cycle-scroll" tabindex="0" role="region" '
        f'aria-label="{escaped(f"Diagram: {title}")}">{_render_svg(steps)}</div>'
        f'<p class="cycle-legend">{escaped(_legend(steps))}</p>'
    )


def _legend(steps: Sequence[Dependency]) -> str:
    """Explain the kinds of edges that occur in a cycle."""
    kinds = {step.kind for step in steps}
    return "; ".join(meaning for kind, meaning in LEGEND.items() if kind in kinds)


def describe_cycle(steps: Sequence[Dependency]) -> str:
    """Describe a cycle on one line: `T1 -ww x-> T2 -rw y-> T1`."""
    return "".join(f"{step.name} -{_edge_label(step)}-> " for step in steps) + steps[0].name


def _edge_label(step: Dependency) -> str:
    return step.kind if step.key is None else f"{step.kind} {line(str(step.key), 12)}"


class Box(NamedTuple):
    """The position, size and text of a transaction's box."""

    x: float
    y: float
    width: float
    height: float
    lines: list[str]

    @property
    def middle(self) -> tuple[float, float]:
        return self.x + self.width / 2, self.y + self.height / 2


def _render_svg(steps: Sequence[Dependency]) -> str:
    boxes = place_boxes([_box_lines(step) for step in steps])
    description = f"{describe_cycle(steps)}. {_legend(steps)}."
    width = max(box.x + box.width for box in boxes) + _MARGIN
    height = max(box.y + box.height for box in boxes) + _MARGIN
    arrows = "".join(
        _render_arrow(boxes[n], boxes[(n + 1) % len(boxes)], step, len(boxes) == 2)
        for n, step in enumerate(steps)
    )
    return (
        f'<svg class="cycle-svg" width="{width:.0f}" height="{height:.0f}" '
        f'viewBox="0 0 {width:.0f} {height:.0f}" style="min-width: {0.8 * width:.0f}px" role="img" '
        f'aria-label="{escaped(description)}">{"".join(map(_render_box, boxes))}{arrows}</svg>'
    )


def _box_lines(step: Dependency) -> list[str]:
    return [step.name, *describe_micro_ops(step.operation)]


def place_boxes(contents: Sequence[list[str]]) -> list[Box]:
    """Arrange boxes clockwise in two columns, starting at the top left."""
    last_right = len(contents) - len(contents) // 2  # the index of the last box on the right
    columns = [[0, *range(len(contents) - 1, last_right, -1)], list(range(1, last_right + 1))]
    if len(contents) == 2:
        columns = [[0], [1]]
    heights = [max(_MIN_HEIGHT, len(lines) * _LINE_HEIGHT + 2 * _PADDING) for lines in contents]
    column_heights = [
        sum(heights[n] for n in indexes) + _ROW_GAP * (len(indexes) - 1) for indexes in columns
    ]
    boxes: dict[int, Box] = {}
    x: float = _MARGIN
    for side, column in enumerate(columns):
        width = max(len(line) for n in column for line in contents[n]) * _CHAR_WIDTH + 2 * _PADDING
        y = _MARGIN + (max(column_heights) - column_heights[side]) / 2
        for n in column:
            boxes[n] = Box(x, y, width, heights[n], contents[n])
            y += heights[n] + _ROW_GAP
        x += width + _COLUMN_GAP
    return [boxes[n] for n in range(len(contents))]


def _render_box(box: Box) -> str:
    texts = "".join(
        f'<text class="{"name" if n == 0 else "micro"}" x="{box.x + _PADDING:.1f}" '
        f'y="{box.y + _PADDING + (n + 0.75) * _LINE_HEIGHT:.1f}">{escaped(content)}</text>'
        for n, content in enumerate(box.lines)
    )
    return (
        f'<g class="cycle-box"><rect x="{box.x:.1f}" y="{box.y:.1f}" width="{box.width:.1f}" '
        f'height="{box.height:.1f}" rx="6"/>{texts}</g>'
    )


def _render_arrow(source: Box, target: Box, step: Dependency, both_ways: bool) -> str:
    """Render a labeled arrow between two boxes. If `both_ways`, leave room for the opposite arrow."""
    (x, y), (to_x, to_y) = source.middle, target.middle
    dx, dy = _unit_vector(to_x - x, to_y - y)
    if both_ways:  # the rightward arrow goes above the leftward one
        y, to_y = y - 15 * dx, to_y - 15 * dx
    x, y = _exit_point(source, x, y, dx, dy, 2)
    to_x, to_y = _exit_point(target, to_x, to_y, -dx, -dy, 4)
    head = (
        f"M{to_x - 8 * dx - 4.5 * dy:.1f} {to_y - 8 * dy + 4.5 * dx:.1f}L{to_x:.1f} {to_y:.1f}"
        f"L{to_x - 8 * dx + 4.5 * dy:.1f} {to_y - 8 * dy - 4.5 * dx:.1f}"
    )
    lift = (-9 if dx > 0 else 19) if both_ways else 4
    return (
        f'<g class="cycle-arrow {step.kind}"><path class="way" d="M{x:.1f} {y:.1f}L{to_x:.1f} {to_y:.1f}"/>'
        f'<path class="head" d="{head}"/>'
        f'<text x="{(x + to_x) / 2:.1f}" y="{(y + to_y) / 2 + lift:.1f}">'
        f"{escaped(_edge_label(step))}</text></g>"
    )


def _unit_vector(x: float, y: float) -> tuple[float, float]:
    length = (x * x + y * y) ** 0.5 or 1
    return x / length, y / length


def _exit_point(
    box: Box, x: float, y: float, dx: float, dy: float, gap: float
) -> tuple[float, float]:
    """Return the point `gap` pixels beyond where a ray from inside a box crosses its border."""
    left, right = (box.x - x, box.x + box.width - x)
    top, bottom = (box.y - y, box.y + box.height - y)
    distances = [(right if dx > 0 else left) / dx] if abs(dx) > 1e-9 else []
    distances += [(bottom if dy > 0 else top) / dy] if abs(dy) > 1e-9 else []
    distance = min(distances) + gap
    return x + distance * dx, y + distance * dy
