"""Decoding of text files that users write, such as `course.toml`.

Editors and shells save files in different ways, so byte order marks, UTF-16 and Windows line
endings are all accepted. A legacy code page is not, because the same bytes spell different names in each.
"""

from __future__ import annotations

import json
import re
from typing import Any

_MAX_EXACT_INTEGER = 2.0**53  # below this, a whole float represents exactly one integer
_CODING = re.compile(rb"^[ \t\f]*#.*?coding[:=][ \t]*([-\w.]+)")


class NotText(ValueError):
    """A file's encoding is unknown. The message gives the `problem`, with its line, and the remedy."""

    def __init__(self, problem: str) -> None:
        super().__init__(problem)
        self.problem = problem

    def __str__(self) -> str:
        return f"{self.problem}: save the file as UTF-8"


def encoding_of(data: bytes) -> str:
    """Return the Unicode codec that a file's first bytes indicate, which by default is `utf-8`."""
    return json.detect_encoding(data)


def decode_text(data: bytes, errors: str = "strict", *, keep_newlines: bool = False) -> str:
    """Decode a file's contents and convert its line endings to LF, or raise `NotText`.

    `errors` is as in `bytes.decode`.
    """
    try:
        text = data.decode(encoding_of(data), errors)
    except UnicodeDecodeError as error:
        before = error.object[: error.start].decode(error.encoding, "replace")
        number = _normalize_newlines(before).count("\n") + 1
        name = "UTF-16" if error.encoding.startswith("utf-16") else "UTF-8"
        raise NotText(f"line {number} is not {name} text") from None
    return text if keep_newlines else _normalize_newlines(text)


def _normalize_newlines(text: str) -> str:
    return text.replace("\r\n", "\n").replace("\r", "\n")


def declares_encoding(source: bytes) -> bool:
    """Return whether one of a Python file's first two lines declares an encoding other than UTF-8."""
    lines = re.split(rb"\r\n?|\n", source, maxsplit=2)[:2]
    declared = [match[1].lower() for line in lines if (match := _CODING.match(line))]
    return any(not name.replace(b"_", b"-").startswith(b"utf-8") for name in declared[:1])


def floats_to_ints(data: Any) -> Any:
    """Recursively convert whole floats to integers, because users write 3.0 where 3 is expected."""
    if isinstance(data, dict):
        return {name: floats_to_ints(value) for name, value in data.items()}
    if isinstance(data, list):
        return [floats_to_ints(value) for value in data]
    return (
        int(data)
        if isinstance(data, float) and abs(data) < _MAX_EXACT_INTEGER and data == int(data)
        else data
    )
