"""The text of a code excerpt, and its layout in a limited space."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.base.verdict import Function, Line, TestVerdict
from autograder.report.verdict_code import parse_excerpt

LEGEND = " (> marks what ran)"
_MIN_WIDTH, _MIN_VALUE_WIDTH = 30, 40
_DOCSTRING = re.compile(r'''(?<=:\n) +"""(?s:.*?)"""''')


def bounded(functions: Sequence[Function]) -> tuple[Function, ...]:
    """Keep the lines of the best ranks, so that the text of an excerpt fits a verdict."""

    def size(function: Function, each: Line | None) -> int:
        return len(_format_line(each) if each else _title(function, True)) + 1

    return _select(functions, MAX_EVIDENCE, size)


def format_excerpt(functions: Sequence[Function]) -> str:
    """Return the text for a verdict's `code`."""
    return "\n".join(
        "\n".join([_title(function, not index), *map(_format_line, function.lines)])
        for index, function in enumerate(functions)
    )


def _title(function: Function, is_first: bool) -> str:
    note = (
        f" ({function.remark})" if function.remark else LEGEND * (is_first and function.focus > 0)
    )
    return f"{function.heading}:{function.focus or ''}{note}"


def _format_line(source: Line) -> str:
    text = f"{_margin(source)}{source.text}".rstrip()
    return f"{text}\n{_indent(source)}^- {source.values}" if source.values else text


def excerpt_of(verdict: TestVerdict) -> list[Function]:
    """Return the sanitized functions that a verdict quotes, with the most relevant first."""
    return [*map(_sanitized, verdict.excerpt)] or parse_excerpt(verdict.code)


def _sanitized(function: Function) -> Function:
    lines = tuple(
        replace(each, text=line(each.text, MAX_SENTENCE), values=line(each.values, MAX_SENTENCE))
        for each in function.lines
        if each.number
    )
    heading, remark = (line(each, MAX_SENTENCE) for each in (function.heading, function.remark))
    return replace(function, heading=heading, remark=remark, lines=lines)


def without_comments(lines: Sequence[str]) -> list[str]:
    """Replace each line of a docstring, and each line with only a comment, by an empty one."""
    text = _DOCSTRING.sub(lambda match: "\n" * match[0].count("\n"), "\n".join(lines), count=1)
    return ["" if each.lstrip().startswith("#") else each for each in text.split("\n")]


def fit_excerpt(functions: Sequence[Function], rows: int, width: int) -> str:
    """Lay out the lines of the best ranks in at most `rows` rows of `width` columns."""
    width = max(width, _MIN_WIDTH)

    def layout(function: Function, each: Line | None) -> list[str]:
        if each is None:
            is_first = (function.heading, function.focus) == (
                functions[0].heading,
                functions[0].focus,
            )
            return textwrap.wrap(_title(function, is_first), width)
        return _rows(each, width)

    kept = _select(functions, rows, lambda function, each: len(layout(function, each)))
    return "\n".join(row for f in kept for each in (None, *f.lines) for row in layout(f, each))


def _select(
    functions: Sequence[Function], room: int, size: Callable[[Function, Line | None], int]
) -> tuple[Function, ...]:
    """Keep each line that fits, by rank and then by nearness to the focus.

    `size` measures a line of a function, or for None its title.
    """
    kept: dict[int, list[int]] = {}
    order = sorted(
        (each.rank, index, abs(each.number - function.focus), position)
        for index, function in enumerate(functions)
        for position, each in enumerate(function.lines)
    )
    for _, index, _, position in order:
        function = functions[index]
        needed = size(function, function.lines[position])
        needed += 0 if index in kept else size(function, None)
        if needed <= room:
            room -= needed
            kept.setdefault(index, []).append(position)
    return tuple(
        replace(functions[index], lines=tuple(functions[index].lines[n] for n in sorted(positions)))
        for index, positions in sorted(kept.items())
    )


def _rows(source: Line, width: int) -> list[str]:
    """Wrap a line. Its values go beside it if there is room for some, or else in a row below."""
    indent = _indent(source)[: width // 2]
    rows = textwrap.wrap(_margin(source) + source.text, width, subsequent_indent=f"{indent}   ")
    beside = f"{rows[-1]}  <- {source.values}" if source.values else rows[-1]
    if len(beside) <= width or width - len(rows[-1]) >= _MIN_VALUE_WIDTH:
        return [*rows[:-1], line(beside, width)]
    return [*rows, line(f"{indent}^- {source.values}", width)]


def _margin(source: Line) -> str:
    return f"{'>' if source.ran else ' '}{source.number:>4}| "


def _indent(source: Line) -> str:
    return " " * (len(_margin(source) + source.text) - len(source.text.lstrip()))
