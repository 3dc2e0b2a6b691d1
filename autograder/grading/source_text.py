"""Normalization of submitted source text, and lookup of the handout's version of a file."""

from __future__ import annotations

import codecs
import functools
import re

from autograder.base.catalog import given_file
from autograder.base.text_files import declares_encoding, decode_text, encoding_of

_CLASS = re.compile(r"^class[ \t]+(\w+)", re.MULTILINE)
_FUNCTION = re.compile(r"^def[ \t]+(\w+)", re.MULTILINE)


def normalize(data: bytes) -> tuple[bytes, tuple[str, ...]]:
    """Normalize a file's encoding and line endings.

    Returns:
        The text and a note for each conversion. The text has no byte order mark, and every line
            ends in LF. It is UTF-8 unless it declares another encoding, as Python allows.
    """
    notes = []
    if (encoding := encoding_of(data)) == "utf-8-sig":
        data = data.removeprefix(codecs.BOM_UTF8)
        notes.append("had a byte order mark, which was removed")
    elif encoding != "utf-8":
        data = decode_text(data, "replace", keep_newlines=True).encode()
        notes.append(f"was converted from {encoding[:6].upper()} to UTF-8")
    if b"\r" in data:
        data = data.replace(b"\r\n", b"\n").replace(b"\r", b"\n")
        notes.append("had Windows line endings, which were converted")
    # A student cannot save a submission again, and its other characters are in comments and strings.
    if not declares_encoding(data) and data != (
        utf8 := data.decode("utf-8", _CP1252_FALLBACK).encode()
    ):
        data = utf8
        notes.append(
            "was not UTF-8 and was read as Windows-1252, so non-ASCII characters may be wrong"
        )
    return data if data.endswith(b"\n") or not data else data + b"\n", tuple(notes)


def _decode_as_cp1252(error: UnicodeError) -> tuple[str, int]:
    """Handle a UTF-8 decoding error by reading the invalid bytes as Windows-1252."""
    if not isinstance(error, UnicodeDecodeError):
        raise error
    return error.object[error.start : error.end].decode("cp1252", "replace"), error.end


_CP1252_FALLBACK = "windows-1252-instead"
codecs.register_error(_CP1252_FALLBACK, _decode_as_cp1252)


def handout_text(file: str) -> bytes:
    """Return the current stub or provided file of this name, or b"" if there is none."""
    path = given_file(file)
    return normalize(path.read_bytes())[0] if path.is_file() else b""


def defined_names(text: str) -> list[str]:
    """Return the top-level function names and then the class names, without parsing the code."""
    return [*_FUNCTION.findall(text), *_CLASS.findall(text)]


@functools.cache
def main_definition(file: str) -> str:
    """Return the name of the last class in a lab file's stub, or else of its last function.

    This name is used to recognize the file's code when it was submitted under another file name.
    """
    names = defined_names(handout_text(file).decode(errors="replace"))
    return names[-1] if names else ""  # in a handout, the student may have emptied the stub
