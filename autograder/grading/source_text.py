"""Normalization of submitted source text, and lookup of the handout's version of a file."""

from __future__ import annotations

import codecs
import functools
import re

from autograder.base.catalog import given_file

_CODING = re.compile(rb"^[ \t\f]*#.*?coding[:=][ \t]*([-\w.]+)")
_CLASS = re.compile(r"^class[ \t]+(\w+)", re.MULTILINE)
_FUNCTION = re.compile(r"^def[ \t]+(\w+)", re.MULTILINE)


def normalize(data: bytes) -> tuple[bytes, tuple[str, ...]]:
    """Normalize a file's encoding and line endings.

    Returns:
        The text and a note for each conversion. The text has no byte order mark, and every line
            ends in LF. It is UTF-8 unless it declares another encoding, as Python allows.
    """
    notes = []
    if encoding := detect_utf16(data):
        data = data.decode(encoding, "replace").encode("utf-8", "replace")
        notes.append("was converted from UTF-16 to UTF-8")
    if data.startswith(codecs.BOM_UTF8):
        data = data.removeprefix(codecs.BOM_UTF8)
        notes.append("had a byte order mark, which was removed")
    if b"\r" in data:
        data = data.replace(b"\r\n", b"\n").replace(b"\r", b"\n")
        notes.append("had Windows line endings, which were converted")
    if not _is_utf8(data) and not declares_encoding(data):
        data = data.decode("utf-8", _CP1252_FALLBACK).encode()
        notes.append(
            "was not UTF-8 and was read as Windows-1252, so non-ASCII characters may be wrong"
        )
    return data if data.endswith(b"\n") or not data else data + b"\n", tuple(notes)


def detect_utf16(data: bytes) -> str | None:
    """Return the UTF-16 codec indicated by a byte order mark or a zero in the first two bytes."""
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    if 0 in data[:2]:
        return "utf-16-le" if data[0] else "utf-16-be"
    return None


def _is_utf8(data: bytes) -> bool:
    try:
        data.decode()
    except UnicodeDecodeError:
        return False
    return True


def declares_encoding(data: bytes) -> bool:
    """Return whether one of the first two lines declares an encoding other than UTF-8."""
    declared = [
        match[1].lower() for line in data.split(b"\n", 2)[:2] if (match := _CODING.match(line))
    ]
    return any(not name.replace(b"_", b"-").startswith(b"utf-8") for name in declared[:1])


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
