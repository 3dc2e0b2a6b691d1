"""The text of a code excerpt, and its layout in a limited space."""

from __future__ import annotations

import functools
import re
import textwrap
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from msgspec.structs import replace

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.verdict import Function, Line, TestVerdict
from autograder.report.verdict_code import CUT, parse_excerpt

LEGEND = " (> marks what ran)"
_MIN_LINES = 4  # of a further function that is cut
# A line or a row of values counts as this many lines farther from the focus:
_SECOND, _EARLIER, _NOT_RUN, _MAJOR_VALUES, _MINOR_VALUES = 2, 3, 4, 3, 8
_MAX_VALUE_ROWS = 2
_HELPER_SHARE = 4  # helpers may displace one row in this many
_MIN_WIDTH, _MIN_VALUE_WIDTH = 30, 24
_DOCSTRING = re.compile(r'''(?<=:\n) +"""(?s:.*?)"""''')


def bounded(function: Function, size: int) -> Function:
    """Cut a function around its focus, so that its text has fewer than `size` characters."""
    lines = function.lines
    sizes = [len(_format_line(each)) + 1 for each in lines]
    size -= len(_title(function, True)) + 2 * len(f"\n{CUT}")
    start, stop, focus = 0, len(lines), function.focus - lines[0].number
    while start < stop and sum(sizes[start:stop]) >= size:
        start, stop = (start + 1, stop) if focus - start >= stop - focus else (start, stop - 1)
    cut = (Line(0, "", False),)
    return replace(
        function, lines=cut * (start > 0) + lines[start:stop] + cut * (stop < len(lines))
    )


def format_excerpt(functions: Sequence[Function]) -> str:
    """Return the text for a verdict's `code`."""
    return "\n".join(
        "\n".join([_title(function, not index), *map(_format_line, function.lines)])
        for index, function in enumerate(functions)
    )


def _title(function: Function, is_first: bool) -> str:
    return f"{function.heading}:{function.focus or ''}{LEGEND * (is_first and function.focus > 0)}"


def _format_line(source: Line) -> str:
    text = f"{_margin(source)}{source.text}".rstrip() if source.number else CUT
    return f"{text}\n{_indent(source)}^- {source.values}" if source.values else text


def excerpt_of(verdict: TestVerdict) -> list[Function]:
    """Return the sanitized functions that a verdict quotes, with the most relevant first."""
    return [*map(_sanitized, verdict.excerpt)] or parse_excerpt(verdict.code)


def _sanitized(function: Function) -> Function:
    lines = tuple(
        replace(each, text=line(each.text, MAX_SENTENCE), values=line(each.values, MAX_SENTENCE))
        for each in function.lines
    )
    return replace(function, heading=line(function.heading, MAX_SENTENCE), lines=lines)


def without_comments(lines: Sequence[str]) -> list[str]:
    """Replace each line of a docstring, and each line with only a comment, by an empty one."""
    text = _DOCSTRING.sub(lambda match: "\n" * match[0].count("\n"), "\n".join(lines), count=1)
    return ["" if each.lstrip().startswith("#") else each for each in text.split("\n")]


def fit_excerpt(functions: Sequence[Function], rows: int, width: int) -> str:
    """Lay out an excerpt in at most `rows` rows of `width` columns.

    Comments and blank lines give way first, and then the lines that are farthest from a function's
    focus. A row of dots stands for any lines that are cut. The last functions are omitted if too little
    of them would remain. A helper is shown whole or not at all, in the rows that the other functions'
    code leaves free, or else in up to a quarter of the rows.
    """
    width = max(width, _MIN_WIDTH)
    main = [each for each in functions if not each.is_helper]
    free = rows - len(_whole([*map(_only_code, main)], width))
    helpers: list[str] = []
    for each in (each for each in functions if each.is_helper):
        added = [*_layout([each], dict.fromkeys(each.lines, 1), width, has_legend=False)]
        helpers += added * (len(helpers) + len(added) <= max(free, rows // _HELPER_SHARE))
    return "\n".join([*_fit(main, rows - len(helpers), width), *helpers])


def _fit(functions: Sequence[Function], rows: int, width: int) -> list[str]:
    shown = _whole(functions, width)
    if len(shown) > rows and functions and functions[0].focus:
        cuts = (_cut(functions[:count], rows, width) for count in range(len(functions), 0, -1))
        shown = next(filter(None, cuts), shown)
    return shown if len(shown) <= rows else [*shown[: rows - 1], CUT] * (rows > 0)


def _whole(functions: Sequence[Function], width: int) -> list[str]:
    kept = {each: _MAX_VALUE_ROWS for function in functions for each in function.lines}
    return [*_layout(functions, kept, width)]


def _only_code(function: Function) -> Function:
    pairs = zip(function.lines, without_comments([e.text for e in function.lines]), strict=False)
    return replace(function, lines=tuple(each for each, text in pairs if text or not each.number))


def _cut(functions: Sequence[Function], room: int, width: int) -> list[str]:
    """Return the rows that fit, or none if too little of a function would remain."""
    if len(rows := _whole(functions, width)) <= room:
        return rows
    further = [_only_code(each).lines for each in functions[1:]]
    ranked = [
        (distance + bool(rank) * _SECOND + function.is_earlier * _EARLIER, value_rows, each)
        for rank, function in enumerate(functions)
        for distance, value_rows, each in _distances(_only_code(function))
    ]
    ranked.sort(key=lambda entry: (*entry[:2], entry[2].number))
    for count in range(min(len(ranked), room * (1 + _MAX_VALUE_ROWS)), 0, -1):
        kept = {each: value_rows for _, value_rows, each in ranked[:count]}
        if any(len(kept.keys() & lines) < min(len(lines), _MIN_LINES) for lines in further):
            break
        if len(rows := [*_layout(functions, kept, width)]) <= room:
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
        is_major = index == 0 or each.is_notable
        yield distance + (_MAJOR_VALUES if is_major else _MINOR_VALUES), 1, each
        yield distance + 2 * _MINOR_VALUES, _MAX_VALUE_ROWS, each


def _layout(
    functions: Sequence[Function], kept: Mapping[Line, int], width: int, has_legend: bool = True
) -> Iterator[str]:
    for index, function in enumerate(functions):
        yield from textwrap.wrap(_title(function, has_legend and not index), width)
        for is_kept, lines in groupby(function.lines, kept.__contains__):
            rows = [row for each in lines for row in _rows(each, kept.get(each, 0), width)]
            yield from rows if is_kept or len(rows) == 1 else [CUT]


@functools.lru_cache(maxsize=1024)
def _rows(source: Line, value_rows: int, width: int) -> list[str]:
    """Wrap a line. Its values go beside it if they fit, or else in up to `value_rows` rows below."""
    if not source.number:
        return [CUT]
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
