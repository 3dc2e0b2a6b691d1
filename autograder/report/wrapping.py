"""The layout of labeled fields, and the wrapping of reports to the terminal's width.

A report is built without wrapping, because the process that runs a test may have no terminal, and is
wrapped by the process that prints it.
"""

from __future__ import annotations

import re
import shutil
import sys
import textwrap
from pathlib import Path

LABEL_WIDTH = 10  # the column at which a field's text starts
_COPIED_FIELDS = ("repeat", "replay", "debugger", "log")  # commands, links and paths
_MIN_TEXT_WIDTH = 20  # however narrow the terminal or deep the indentation
_CARETS = re.compile(r" *[~^]+$")  # a traceback's marks below a line of code
# Code, a traceback's location, and a rule's number with its title.
_UNBREAKABLE = re.compile(r'`[^`]+`|File "[^"]+", line \d+|\d \([A-Z]')
_CODE = re.compile(r">? *\d+\| +")  # the number and indentation of a quoted line
_GLUE = "\0"  # replaces the spaces at which a line must not break


def format_fields(*fields: tuple[str, str | Path | None]) -> str:
    """Put each text, which may have several lines, to the right of its label. Omit empty fields."""
    return "\n".join(
        f"{label:<{LABEL_WIDTH}}" + str(text).replace("\n", "\n" + " " * LABEL_WIDTH)
        for label, text in fields
        if text
    )


def terminal_width(default: int = sys.maxsize) -> int:
    """Return `$COLUMNS` or the terminal's width.

    In a file or a pipe, lines are unlimited by default, so that a search finds any phrase.
    """
    return shutil.get_terminal_size((default, 0)).columns


def wrap_fields(report: str, width: int | None = None, *, strict: bool = False) -> str:
    """Wrap each field of `format_fields` as `wrap` does, except for commands and paths."""
    fields = []
    for field in re.split(r"\n(?=\S)", report):
        label = field[:LABEL_WIDTH]
        text = field[LABEL_WIDTH:].replace("\n" + " " * LABEL_WIDTH, "\n")
        is_copied = label.rstrip() in _COPIED_FIELDS
        fields.append(field if is_copied else wrap(text, width, label=label, strict=strict))
    return "\n".join(fields)


def wrap(text: str, width: int | None = None, *, label: str = "", strict: bool = False) -> str:
    """Break long lines between words. The rest of an indented line is indented a little further.

    Args:
        text: One or more lines.
        width: The maximum length of a line, by default `terminal_width()`.
        label: The start of the first line. All other lines are indented by its length.
        strict: Whether to break even long words, paths, code in backticks and code above carets.
    """
    room = (width or terminal_width()) - len(label)
    lines, wrapped = text.split("\n"), []
    for row, following in zip(lines, [*lines[1:], ""], strict=True):
        is_marked = not strict and (_CARETS.match(row) or _CARETS.match(following))
        wrapped += [row] if is_marked or len(row) <= room else _break_line(row, room, strict)
    return label + f"\n{' ' * len(label)}".join(wrapped)


def _break_line(line: str, width: int, strict: bool) -> list[str]:
    depth = len(line) - len(line.lstrip(" "))
    hanging = code.end() if (code := _CODE.match(line)) else depth
    indent = " " * (hanging + 2 if hanging else 0)
    if not strict:
        line = _UNBREAKABLE.sub(lambda match: match[0].replace(" ", _GLUE), line)
    parts = textwrap.wrap(
        line.lstrip(" "),
        max(width, len(indent) + _MIN_TEXT_WIDTH),
        initial_indent=" " * depth,
        subsequent_indent=indent,
        break_long_words=strict,
        break_on_hyphens=False,
    )
    return [part.replace(_GLUE, " ") for part in parts] or [""]
