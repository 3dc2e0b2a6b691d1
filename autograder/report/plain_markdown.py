"""The layout of a task's or a rule's Markdown in a terminal. Code spans keep their backticks."""

from __future__ import annotations

import re
from itertools import pairwise

from markdown_it import MarkdownIt
from rich.console import Console, ConsoleOptions, RenderResult
from rich.markdown import Markdown, TableElement

_GLUE = "\ue000"  # replaces the spaces in a code span, at which a line must not break
# A relative link is useless in a terminal. The first group skips code spans.
_RELATIVE_LINK = re.compile(r"(`[^`]+`)|\[([^\[\]]+)\]\((?!https?:)[^)]*\)")


class _UncutTable(TableElement):
    """A table that continues a long word on the next line, where rich would cut it off."""

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        for table in super().__rich_console__(console, options):
            for column in getattr(table, "columns", ()):
                column.overflow = "fold"
            yield table


class _Markdown(Markdown):
    elements = Markdown.elements | {"table_open": _UncutTable}


def markdown_rows(text: str, width: int) -> list[str]:
    """Return the rows of paragraphs, lists, tables and code blocks, with an empty row between blocks."""
    markdown = _Markdown("", hyperlinks=False)
    parser = MarkdownIt(options_update={"html": False}).enable("table")  # rich would drop <key>
    markdown.parsed = parser.parse(_RELATIVE_LINK.sub(r"\1\2", text))
    for opening, block in pairwise(markdown.parsed):
        space = " " if opening.type == "td_open" else _GLUE
        for token in block.children or ():
            if token.type == "code_inline":
                token.content = f"`{token.content.replace(' ', space)}`"
    lines = Console(width=width, legacy_windows=False).render_lines(markdown)
    rows = "\n".join("".join(part.text for part in line).rstrip() for line in lines)
    return re.sub(r"\n{3,}", "\n\n", rows).strip("\n").replace(_GLUE, " ").splitlines()
