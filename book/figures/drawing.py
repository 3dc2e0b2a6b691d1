"""A small SVG canvas for illustrations, and the title and caption that surround one.

A canvas of the default width fits a phone. Each tone has the same meaning in every figure:

    plain   an ordinary value or message
    quiet   something absent, down or not involved (dashed)
    first   one of two competing values or groups
    second  the other one
    key     the value or event that decides the outcome (thick)
    wrong   a lie, a loss or a violation (thick and dashed)

The canvas is our own because illustrations must follow the page's theme and be redrawn in the browser,
whose runtime has no room for a plotting library.
"""

from __future__ import annotations

import math
from typing import Literal

from book.figures.page import Figure, Shown, assets, figure_of, once, prose, text

Tone = Literal["plain", "quiet", "first", "second", "key", "wrong"]
Anchor = Literal["start", "middle", "end"]
Point = tuple[float, float]
WIDTH = 330
LINE_HEIGHT = 15
CHAR_WIDTH = 7.2  # an estimate for a wide font
MAX_SCALE = 1.3


class Canvas:
    """Shapes and labels, painted in the order of the calls. The origin is at the top left."""

    def __init__(self, height: float, width: float = WIDTH) -> None:
        self.height, self.width = height, width
        self._parts: list[str] = []

    def label(
        self,
        at: Point,
        words: str,
        tone: Tone = "plain",
        anchor: Anchor = "middle",
        bold: bool = False,
        halo: bool = False,
    ) -> None:
        """Write lines of text, centered vertically on `at`. A halo hides the lines behind them."""
        lines = words.splitlines()
        top = at[1] + 4.5 - LINE_HEIGHT * (len(lines) - 1) / 2
        classes = f"tone-{tone}{' bold' * bold}{' halo' * halo}"
        self._parts += (
            f'<text class="{classes}" x="{at[0]:.1f}" y="{top + LINE_HEIGHT * number:.1f}" '
            f'text-anchor="{anchor}">{text(line)}</text>'
            for number, line in enumerate(lines)
        )

    def box(self, center: Point, size: Point, words: str = "", tone: Tone = "plain") -> None:
        """Draw a labeled rectangle."""
        (x, y), (width, height) = center, size
        self._parts.append(
            f'<rect class="shape tone-{tone}" x="{x - width / 2:.1f}" y="{y - height / 2:.1f}" '
            f'width="{width:.1f}" height="{height:.1f}" rx="4"/>'
        )
        self.label(center, words)

    def circle(self, center: Point, radius: float, words: str = "", tone: Tone = "plain") -> None:
        """Draw a labeled circle."""
        self._parts.append(
            f'<circle class="shape tone-{tone}" cx="{center[0]:.1f}" cy="{center[1]:.1f}" '
            f'r="{radius:g}"/>'
        )
        self.label(center, words)

    def path(
        self,
        commands: str,
        tone: Tone = "plain",
        style: Literal["line", "shape", "solid", "band"] = "line",
    ) -> None:
        """Draw an SVG path as a line, a shape like a box, a solid mark or a band without a border."""
        self._parts.append(f'<path class="{style} tone-{tone}" d="{commands}"/>')

    def line(self, start: Point, end: Point, tone: Tone = "plain") -> None:
        """Draw a straight line."""
        self.path(f"M{start[0]:.1f} {start[1]:.1f}L{end[0]:.1f} {end[1]:.1f}", tone)

    def arrow(self, start: Point, end: Point, tone: Tone = "plain", gap: float = 0) -> None:
        """Draw an arrow that stays `gap` away from both points."""
        length = math.dist(start, end)
        dx, dy = (end[0] - start[0]) / length, (end[1] - start[1]) / length

        def along(distance: float, aside: float = 0) -> Point:
            return start[0] + dx * distance - dy * aside, start[1] + dy * distance + dx * aside

        tip = length - gap
        self.line(along(gap), along(tip - 7), tone)
        head = (along(tip), along(tip - 9, 4), along(tip - 9, -4))
        self.path(f"M{'L'.join(f'{x:.1f} {y:.1f}' for x, y in head)}z", tone, "solid")

    def figure(self, description: str) -> Figure:
        """Return the drawing for `captioned` or `panels`. `description` is its text alternative."""
        return Figure(
            f'<svg class="drawing" viewBox="0 0 {self.width:g} {self.height:g}" role="img" '
            f'style="max-width: {self.width * MAX_SCALE:.0f}px" aria-label="{text(description)}">'
            f"{''.join(self._parts)}</svg>",
            description,
            assets("drawing"),
        )


def captioned(title: str, shown: Shown, caption: str) -> Figure:
    """Put a title above a figure and a caption below it. The title may be empty."""
    figure = figure_of(shown)
    heading = f'<p class="figure-title">{text(title)}</p>' if title else ""
    return Figure(
        f'<figure class="book-figure book-captioned">{heading}{figure.html}'
        f'<figcaption class="figure-note">{prose(caption)}</figcaption></figure>',
        "\n".join(filter(None, [title, figure.words, caption])),
        once([*assets("drawing"), *figure.assets]),
    )


def panels(frames: dict[str, Shown], width: int = 290) -> Figure:
    """Arrange figures under their headings, in as many columns of at least `width` pixels as fit."""
    figures = {heading: figure_of(shown) for heading, shown in frames.items()}
    inside = "".join(
        f"<div><p>{prose(heading)}</p>{figure.html}</div>" for heading, figure in figures.items()
    )
    return Figure(
        f'<div class="figure-panels" style="--panel-width: {width}px">{inside}</div>',
        "\n".join(f"{heading}\n{figure.words}" for heading, figure in figures.items()),
        once([*assets("drawing"), *(asset for each in figures.values() for asset in each.assets)]),
    )
