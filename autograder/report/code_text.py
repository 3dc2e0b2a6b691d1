"""The text of a verdict's `code`: its format, its parser, and its layout in a limited space.

Each function has a heading and numbered lines. Older verdicts list only the lines that ran, unmarked.
"""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from autograder.sanitize import MAX_EVIDENCE, block, line

LEGEND = "the marked lines (>) of"
_CUT = "  ...|"
_MIN_ROWS = 5  # for a second function
_MIN_WIDTH = 30
_FILE = re.compile(r".* ran .*? in (.+):")
_LINE = re.compile(r"(>?) *([0-9]{1,9})\| ?(.*)")
_VALUES = re.compile(r" +(?:\^-|->) (.*)")


class Line(NamedTuple):
    """A line of source code. `values` describes its effects, such as "term = 2 (was 1)"."""

    number: int
    text: str
    ran: bool
    values: str = ""


class Function(NamedTuple):
    """One call of a function, in a file such as "kv/clerk.py"."""

    file: str
    heading: str
    lines: list[Line]


def format_function(function: Function) -> str:
    """Return the text that `parse_excerpt` reads."""
    rows = [function.heading]
    for each in function.lines:
        rows.append(f"{_margin(each)}{each.text}".rstrip())
        rows += [f"{_indent(each)}^- {each.values}"] if each.values else []
    return "\n".join(rows)


def parse_excerpt(code: str) -> list[Function]:
    """Return the sanitized functions of a verdict's `code`, with the most relevant first."""
    functions: list[Function] = []
    for row in block(code, MAX_EVIDENCE).splitlines():
        lines = functions[-1].lines if functions else []
        if functions and (match := _LINE.fullmatch(row)):
            ran = bool(match[1]) or LEGEND not in functions[-1].heading
            lines.append(Line(int(match[2]), match[3], ran))
        elif lines and (match := _VALUES.fullmatch(row)):
            lines[-1] = lines[-1]._replace(values=match[1])
        else:
            functions.append(Function(match[1] if (match := _FILE.match(row)) else "", row, []))
    return functions


def fit_excerpt(code: str, rows: int, width: int) -> str:
    """Lay out a verdict's `code` in at most `rows` rows of `width` columns, and mark each cut."""
    shown: list[str] = []
    for function in parse_excerpt(code):
        if not shown or rows - len(shown) >= _MIN_ROWS:
            shown += _fit(function, rows - len(shown), max(width, _MIN_WIDTH))
    return "\n".join(shown)


def _fit(function: Function, room: int, width: int) -> list[str]:
    lines = function.lines
    last = max((index for index, each in enumerate(lines) if each.ran), default=0)
    kept = sorted(range(len(lines)), key=lambda index: abs(index - last))
    heading = textwrap.wrap(function.heading, width)
    while len(rows := [*heading, *_layout(lines, kept, width)]) > room and kept:
        kept.pop()
    return rows[: max(room, 0)]


def _layout(lines: Sequence[Line], kept: Sequence[int], width: int) -> Iterator[str]:
    for index, each in enumerate(lines):
        if index in kept:
            yield from _rows(each, width)
        elif index == 0 or index - 1 in kept:
            yield _CUT


def _rows(source: Line, width: int) -> list[str]:
    indent = _indent(source)[: width // 2]
    rows = textwrap.wrap(_margin(source) + source.text, width, subsequent_indent=f"{indent}  ")
    if not source.values:
        return rows
    if len(beside := f"{rows[-1]}  <- {source.values}") <= width:
        return [*rows[:-1], beside]
    return [*rows, line(f"{indent}^- {source.values}", width)]


def _margin(source: Line) -> str:
    return f"{'>' if source.ran else ' '}{source.number:>4}| "


def _indent(source: Line) -> str:
    return " " * (len(_margin(source) + source.text) - len(source.text.lstrip()))
