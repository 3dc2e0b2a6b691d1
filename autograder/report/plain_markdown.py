"""The layout of a task's or a rule's Markdown in a terminal. Code spans keep their backticks."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence

from autograder.report.wrapping import wrap

_FENCED = re.compile(r"(?ms)^ *```[^\n]*\n(.*?)\n *```$")
_CONTINUATION = re.compile(r"\n *(?![ |]|- |\d+\. )")  # of a paragraph or a list item
_MARKER = re.compile(r" *(?:- |\d+\. )?")
_MARKUP = re.compile(r"(`[^`]+`)|\*\*|\[([^\[\]]+)\]\((https?:[^)]+)?[^)]*\)")
_TABLE_RULE = re.compile(r"[|:\s-]+")


def markdown_rows(text: str, width: int) -> list[str]:
    """Return the rows of paragraphs, lists, tables and code blocks, with an empty row between blocks."""
    rows: list[str] = []
    for number, part in enumerate(_FENCED.split(text)):
        if number % 2:
            rows += [*textwrap.indent(part, "    ").split("\n"), ""]
            continue
        for block in filter(str.strip, re.split(r"\n{2,}", part)):
            lines = _MARKUP.sub(_plain, _CONTINUATION.sub(" ", block.strip("\n"))).split("\n")
            is_table = lines[0].lstrip().startswith("|")
            rows += [*(_table(lines, width) if is_table else _prose(lines, width)), ""]
    return rows[:-1]


def _plain(markup: re.Match[str]) -> str:
    code, link, address = markup.groups("")
    return code or (f"{link} ({address})" if address else link)


def _prose(lines: Sequence[str], width: int) -> Iterator[str]:
    for line in lines:
        marker = match[0] if (match := _MARKER.match(line)) else ""
        yield from wrap(line.removeprefix(marker), width, label=marker).split("\n")


def _table(lines: Sequence[str], width: int) -> Iterator[str]:
    """Align a table's columns, or write each row as a list item if the table is too wide."""
    rows = [
        [cell.strip() for cell in line.strip().strip("|").split("|")]
        for line in lines
        if not _TABLE_RULE.fullmatch(line)
    ]
    widths = [max(map(len, column)) for column in zip(*rows, strict=False)]
    aligned = ["  " + "   ".join(map(str.ljust, row, widths)).rstrip() for row in rows]
    if all(len(row) <= width for row in aligned):
        yield from aligned
    else:
        yield from _prose([f"- {': '.join(row)}" for row in rows[1:]], width)
