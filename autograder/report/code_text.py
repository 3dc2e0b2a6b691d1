"""The text of a verdict's `code`: its format, its parser, and its layout in a limited space.

Each function has a heading and numbered lines. Older verdicts list only the lines that ran, unmarked.
"""

from __future__ import annotations

import functools
import re
import textwrap
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from autograder.sanitize import MAX_EVIDENCE, block, line

LEGEND = " (> marks what ran)"
_CUT = "  ...|"
_MIN_LINES = 4  # of a second function that is cut
# A line or a row of values counts as this many lines farther from the focus:
_SECOND, _EARLIER, _NOT_RUN, _MAJOR_VALUES, _MINOR_VALUES = 2, 3, 4, 3, 8
_MAX_VALUE_ROWS = 2
_MIN_WIDTH, _MIN_VALUE_WIDTH = 30, 24
_PLACE = re.compile(r" in (\S+):([0-9]{0,9})")
_DOCSTRING = re.compile(r'''(?<=:\n) +"""(?s:.*?)"""''')
_MAJOR = re.compile(r"\(was |raised | here|took ")
_LINE = re.compile(r"(>?) *([0-9]{1,9})\| ?(.*)")
_VALUES = re.compile(r" +(?:\^-|->) (.*)")


class Line(NamedTuple):
    """A line of code, or a cut if `number` is 0. `values` are its effects, as in "n = 2 (was 1)"."""

    number: int
    text: str
    ran: bool
    values: str = ""


class Function(NamedTuple):
    """One call of a function, in a file such as "kv/clerk.py"."""

    file: str
    heading: str
    lines: list[Line]

    @property
    def focus(self) -> int:
        """The line in the heading, around which the function is cut, or 0 in an older verdict."""
        return int(match[2] or 0) if (match := _PLACE.search(self.heading)) else 0


def format_function(function: Function) -> str:
    """Return the text that `parse_excerpt` reads, cut so that two functions fit a verdict."""
    texts = [_format_line(each) for each in function.lines]
    start, stop, focus = 0, len(texts), function.focus - function.lines[0].number
    while True:
        rows = [*[_CUT] * (start > 0), *texts[start:stop], *[_CUT] * (stop < len(texts))]
        if len(text := "\n".join([function.heading, *rows])) < MAX_EVIDENCE // 2 or start == stop:
            return text
        start, stop = (start + 1, stop) if focus - start >= stop - focus else (start, stop - 1)


def _format_line(source: Line) -> str:
    text = f"{_margin(source)}{source.text}".rstrip()
    return f"{text}\n{_indent(source)}^- {source.values}" if source.values else text


def parse_excerpt(code: str) -> list[Function]:
    """Return the sanitized functions of a verdict's `code`, with the most relevant first."""
    functions: list[Function] = []
    for row in block(code, MAX_EVIDENCE).expandtabs().splitlines():
        lines = functions[-1].lines if functions else []
        if functions and (match := _LINE.fullmatch(row)):
            ran = bool(match[1]) or "\n>" not in code
            lines.append(Line(int(match[2]), match[3], ran))
        elif lines and (match := _VALUES.fullmatch(row)):
            lines[-1] = lines[-1]._replace(values=match[1])
        elif functions and row == _CUT:
            lines.append(Line(0, "", False))
        else:
            functions.append(Function(match[1] if (match := _PLACE.search(row)) else "", row, []))
    return functions


def without_comments(lines: Sequence[str]) -> list[str]:
    """Replace each line of a docstring, and each line with only a comment, by an empty one."""
    text = _DOCSTRING.sub(lambda match: "\n" * match[0].count("\n"), "\n".join(lines), count=1)
    return ["" if each.lstrip().startswith("#") else each for each in text.split("\n")]


def fit_excerpt(code: str, rows: int, width: int) -> str:
    """Lay out a verdict's `code` in at most `rows` rows of `width` columns.

    Comments and blank lines give way first, and then the lines that are farthest from a function's
    focus. A row of dots stands for any lines that are cut.
    """
    functions, width = parse_excerpt(code), max(width, _MIN_WIDTH)
    shown = _whole(functions, width)
    if len(shown) > rows and functions and functions[0].focus:
        shown = _cut(functions[:2], rows, width) or _cut(functions[:1], rows, width) or shown
    return "\n".join(shown if len(shown) <= rows else [*shown[: rows - 1], _CUT] * (rows > 0))


def _whole(functions: Sequence[Function], width: int) -> list[str]:
    kept = {each: _MAX_VALUE_ROWS for function in functions for each in function.lines}
    return [row for function in functions for row in _layout(function, kept, width)]


def _only_code(function: Function) -> Function:
    pairs = zip(function.lines, without_comments([e.text for e in function.lines]), strict=False)
    return function._replace(lines=[each for each, text in pairs if text or not each.number])


def _cut(functions: Sequence[Function], room: int, width: int) -> list[str]:
    """Return the rows that fit, or none if too little of a function would remain."""
    if len(rows := _whole(functions, width)) <= room:
        return rows
    ranked = sorted(
        (
            distance + rank * _SECOND + function.heading.startswith("earlier") * _EARLIER,
            value_rows,
            each,
        )
        for rank, function in enumerate(functions)
        for distance, value_rows, each in _distances(_only_code(function))
    )
    for count in range(min(len(ranked), room * (1 + _MAX_VALUE_ROWS)), 0, -1):
        kept = {each: value_rows for _, value_rows, each in ranked[:count]}
        if any(len(kept.keys() & e.lines) < min(len(e.lines), _MIN_LINES) for e in functions[1:]):
            break
        if len(rows := [row for e in functions for row in _layout(e, kept, width)]) <= room:
            return rows
    return []


def _distances(function: Function) -> Iterator[tuple[float, int, Line]]:
    """Yield how far from the focus each line counts, with each number of rows for its values."""
    lines = function.lines
    focus = next((index for index, e in enumerate(lines) if e.number >= function.focus), 0)
    is_reached = [each.ran or each.text.lstrip().startswith("except") for each in lines]
    for index, each in enumerate(lines):
        between = is_reached[min(index, focus) : max(index, focus)]
        distance = sum(between) + between.count(False) / 4
        distance += 0 if is_reached[index] else min(_NOT_RUN, 2 * len(between))
        yield distance, 0, each
        is_major = index == 0 or _MAJOR.search(each.values)
        yield distance + (_MAJOR_VALUES if is_major else _MINOR_VALUES), 1, each
        yield distance + 2 * _MINOR_VALUES, _MAX_VALUE_ROWS, each


def _layout(function: Function, kept: Mapping[Line, int], width: int) -> Iterator[str]:
    yield from textwrap.wrap(function.heading, width)
    for is_kept, lines in groupby(function.lines, kept.__contains__):
        rows = [row for each in lines for row in _rows(each, kept.get(each, 0), width)]
        yield from rows if is_kept or len(rows) == 1 else [_CUT]


@functools.lru_cache(maxsize=1024)
def _rows(source: Line, value_rows: int, width: int) -> list[str]:
    """Wrap a line. Its values go beside it if they fit, or else in up to `value_rows` rows below."""
    if not source.number:
        return [_CUT]
    indent = _indent(source)[: width // 2]
    wrap = functools.partial(textwrap.wrap, width=width, subsequent_indent=f"{indent}   ")
    rows = wrap(_margin(source) + source.text)
    beside = f"{rows[-1]}  <- {source.values}" if source.values else rows[-1]
    if len(beside) > width and value_rows:
        below = wrap(f"{indent}^- {source.values}")
        last = " ".join([*below[value_rows - 1 : value_rows], *map(str.strip, below[value_rows:])])
        return [*rows, *below[: value_rows - 1], *filter(None, [line(last, width)])]
    has_room = len(beside) <= width or width - len(rows[-1]) >= _MIN_VALUE_WIDTH
    return [*rows[:-1], line(beside, width)] if has_room else rows


def _margin(source: Line) -> str:
    return f"{'>' if source.ran else ' '}{source.number:>4}| "


def _indent(source: Line) -> str:
    return " " * (len(_margin(source) + source.text) - len(source.text.lstrip()))
