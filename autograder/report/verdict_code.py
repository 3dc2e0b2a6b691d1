"""The reader of a verdict's `code`, for verdicts that were stored without an `excerpt`.

Each function has a heading and numbered lines. The oldest verdicts list only the lines that ran, unmarked.
"""

from __future__ import annotations

import re

from msgspec.structs import replace

from autograder.base.sanitize import MAX_EVIDENCE, block
from autograder.base.verdict import Function, Line

_CUT = "  ...|"  # the row that replaces omitted lines
_PLACE = re.compile(r" in (\S+):([0-9]{0,9})")
_LINE = re.compile(r"(>?) *([0-9]{1,9})\| ?(.*)")
_VALUES = re.compile(r" +(?:\^-|->) (.*)")


def parse_excerpt(code: str) -> list[Function]:
    """Return the sanitized functions that the text quotes."""
    functions: list[tuple[str, list[Line]]] = []
    for row in block(code, MAX_EVIDENCE).expandtabs().splitlines():
        lines = functions[-1][1] if functions else []
        if functions and (match := _LINE.fullmatch(row)):
            ran = bool(match[1]) or "\n>" not in code
            lines.append(Line(int(match[2]), match[3], ran))
        elif lines and (match := _VALUES.fullmatch(row)):
            lines[-1] = replace(lines[-1], values=match[1])
        elif row != _CUT:
            functions.append((row, []))
    return [_parse_function(heading, tuple(lines)) for heading, lines in functions]


def _parse_function(heading: str, lines: tuple[Line, ...]) -> Function:
    if not (place := _PLACE.search(heading)):
        return Function("", heading, lines)
    return Function(place[1], heading[: place.end(1)], lines, int(place[2] or 0))
