"""Decoding and replacement of text files that users write, such as `course.toml`.

Editors and shells save files in different ways, so byte order marks, UTF-16 and Windows line
endings are all accepted.
"""

from __future__ import annotations

import json
import os
import shutil
import tomllib
from pathlib import Path
from typing import Any

import msgspec

_MAX_EXACT_INTEGER = 2.0**53  # below this, a whole float represents exactly one integer


class NotText(ValueError):
    """A file's encoding is unknown. The message gives the line number and the remedy."""


def decode_text(data: bytes) -> str:
    """Decode a file's contents and convert its line endings to LF, or raise `NotText`."""
    try:
        return _normalize_newlines(data.decode(json.detect_encoding(data)))
    except UnicodeDecodeError as error:
        before = error.object[: error.start].decode(error.encoding, "replace")
        number = _normalize_newlines(before).count("\n") + 1
        name = "UTF-16" if error.encoding.startswith("utf-16") else "UTF-8"
        raise NotText(f"line {number} is not {name} text: save the file as UTF-8") from None


def _normalize_newlines(text: str) -> str:
    return text.replace("\r\n", "\n").replace("\r", "\n")


def parse_toml(data: bytes) -> dict[str, Any]:
    """Parse a TOML file. Its comments may be in any encoding, because they do not affect the result.

    Raises:
        NotText: If there are undecodable bytes outside comments.
        tomllib.TOMLDecodeError: If the text is not valid TOML.
    """
    try:
        return tomllib.loads(decode_text(data))
    except NotText:
        try:
            table = tomllib.loads(_normalize_newlines(data.decode(errors="surrogateescape")))
            msgspec.json.encode(table)  # fails if undecodable bytes appear outside comments
        except (UnicodeEncodeError, tomllib.TOMLDecodeError):
            pass
        else:
            return table
        raise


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


def replace_file(file: Path, data: bytes, mode_of: Path | None = None) -> None:
    """Replace a file atomically and keep its mode, so that a full disk never leaves half a file.

    With `mode_of`, the file gets that file's mode instead.
    """
    file.parent.mkdir(parents=True, exist_ok=True)
    staged = file.with_name(f".{file.name}.{os.getpid()}")
    try:
        staged.write_bytes(data)
        if (model := mode_of or file).exists():
            shutil.copymode(model, staged)
        os.replace(staged, file)
    finally:
        staged.unlink(missing_ok=True)
