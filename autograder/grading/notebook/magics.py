"""Tolerant parsing of the `%%labfile` line in a cell, or `%%writefile` in a released notebook.

`%%labfile server.py` belongs on a cell's first line. In practice, students put comments, imports
and other magics above it, indent it, comment it out, merge two cells, or use the shell's `cat >
server.py`.
"""

from __future__ import annotations

import re
from typing import NamedTuple

MAGIC = "%%labfile"
_MAGICS = (MAGIC, "%%writefile", "%%file")
_WRITE_COMMAND = re.compile(
    r"^[ \t]{0,40}(?:(?P<off>#[ \t]{0,4})?(?:%%?write|%%?lab|%%)file\b(?P<words>.*)"
    r"|!?[ \t]{0,4}cat\b(?P<shell>[^|;&\n]{0,200}))$",
    re.MULTILINE | re.IGNORECASE,
)
_REDIRECTION = re.compile(r"(>>?)[ \t]*(['\"]?)([^\s<>'\"]+)\2")  # of `cat`
_HEREDOC = re.compile(r"<<-?[ \t]*['\"\\]?(\w+)")  # with <<'EOF', the text ends at the line EOF
# The lines that may precede a shell command or a commented-out magic: blank lines, comments,
# magics, shell escapes and imports.
_PREAMBLE = re.compile(r"(?:[ \t]*(?:(?:[#%!]|import\b|from\b).*)?\n)*")
_COMMENT_OR_IMPORT = re.compile(r"^(?:#|import\b|from\b).*\n", re.MULTILINE)
_FUTURE = re.compile(r"^from __future__ import .*\n", re.MULTILINE)
_INDENT = re.compile(r"(?:[ \t]*\n)*([ \t]+)\S")


class Header(NamedTuple):
    """The file name and append flag of a `%%labfile` line, or of a similar command in a cell."""

    name: str  # the path exactly as written
    append: bool


class Piece(NamedTuple):
    """The part of a cell that belongs to one file."""

    header: Header | None  # None if the cell has no command that writes a file
    text: str
    is_off: bool = False  # the command is commented out
    is_low: bool = False  # the command is not on the first line, so Jupyter rejects it


def split_header(source: str) -> tuple[Header | None, str]:
    """Split a cell into its leading `%%labfile` line and the rest, or return (None, source)."""
    first, _, rest = source.lstrip("\r\n\t ").partition("\n")
    magic, *words = first[:1_000].partition(" #")[0].split()[:20] or [""]
    return (_parse_arguments(words), rest) if magic in _MAGICS else (None, source)


def _parse_arguments(words: list[str]) -> Header:
    """Parse the words after `%%labfile`."""
    name = " ".join(word for word in words if word not in ("-a", "--append"))
    return Header(name.strip("'\""), any(word in ("-a", "--append") for word in words))


def split_cell(source: str) -> list[Piece]:
    """Split a cell into one piece per file. A cell that writes no file is one piece without a header."""
    text = _dedent_cell(source.replace("\r\n", "\n"))
    lines = [line for line in _WRITE_COMMAND.finditer(text) if _parse_command(line)]
    magics = [line for line in lines if line["off"] is None and line["shell"] is None]
    shells = [line for line in lines if line["shell"]]
    head = _PREAMBLE.match(text)
    others = [line for line in lines if head and line.start() <= head.end()][:1]
    chosen = magics or (shells if others == shells[:1] else others)
    if not chosen:
        return [Piece(None, source)]
    pieces: list[Piece] = []
    ends = [*(line.start() for line in chosen[1:]), None]
    for line, end in zip(chosen, ends, strict=True):
        body = _command_body(line, text[line.end() + 1 : end])
        if pieces and pieces[-1].header == _parse_command(line):  # a repeated command
            pieces[-1] = pieces[-1]._replace(text=pieces[-1].text + body)
        else:
            pieces.append(Piece(_parse_command(line), body, line["off"] is not None))
    before = text[: chosen[0].start()]
    whole = _prepend_lines("".join(_COMMENT_OR_IMPORT.findall(before)), pieces[0].text)
    return [
        pieces[0]._replace(text=whole, is_low=not before.isspace() and before != ""),
        *pieces[1:],
    ]


def _dedent_cell(source: str) -> str:
    """Remove the first line's indentation if all nonblank lines share it."""
    indent = _INDENT.match(source)
    if indent is None or re.search(rf"^(?!{indent[1]}|[ \t]*$)", source, re.MULTILINE):
        return source
    return re.sub(rf"^{indent[1]}", "", source, flags=re.MULTILINE)


def _parse_command(line: re.Match[str]) -> Header | None:
    """Parse a match of `_WRITE_COMMAND`. Return None for a `cat` without a redirection."""
    if line["shell"] is None:
        return _parse_arguments(line["words"][:1_000].partition(" #")[0].split()[:20])
    target = _REDIRECTION.search(line["shell"])
    return Header(target[3], target[1] == ">>") if target else None


def _command_body(line: re.Match[str], text: str) -> str:
    """Return the text that a command writes, which for `cat <<EOF` ends at the line EOF."""
    heredoc = _HEREDOC.search(line["shell"] or "")
    return (
        re.split(rf"^{heredoc[1]}[ \t]*$", text, maxsplit=1, flags=re.MULTILINE)[0]
        if heredoc
        else text
    )


def _prepend_lines(lines: str, text: str) -> str:
    """Insert `lines` at the start of `text`, but after any `__future__` imports."""
    futures = list(_FUTURE.finditer(text)) if lines else []
    position = futures[-1].end() if futures else 0
    return text[:position] + lines + text[position:]
