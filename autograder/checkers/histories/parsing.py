"""Parsing of a history file (JSON, EDN or a Jepsen log, possibly compressed) into entries."""

from __future__ import annotations

import importlib
import io
import json
import re
from collections import Counter
from collections.abc import Iterator
from typing import IO, Any

from autograder.base.text_files import NotText, decode_text
from autograder.checkers.histories import edn, jepsen_log
from autograder.checkers.histories.entries import (
    FIELDS,
    OTHER_FIELDS,
    BadHistory,
    ParsedEntry,
    client_name,
)
from autograder.checkers.histories.plain_events import plain_events
from autograder.checkers.histories.values import Notation, brief, name_of, pairs_of

MAX_HISTORY_BYTES = 1 << 30  # the maximum size of a history in bytes, after decompression
# The modules that decompress a file, by its magic number.
COMPRESSED = {b"\x1f\x8b": "gzip", b"BZh": "bz2", b"\xfd7zXZ\x00": "lzma"}
UNSUPPORTED = {
    b"PK\x03\x04": "this is a zip archive: extract the history from it",
    b"\x28\xb5\x2f\xfd": "this file is compressed with zstd: decompress it first",
    b"JEPSEN": "this is Jepsen's binary format: use history.edn or history.txt",
}
STRUCTURED = re.compile(r"[\s\[(]*(?:[{;]|#\S)")
# includes the byte order marks in concatenated files
JSON_GAP = re.compile(r"[\s,\ufeff\x1a\x1e]*")


def parse_entries(data: bytes) -> list[ParsedEntry]:
    """Parse a history file. Raises `BadHistory`."""
    try:
        text = decode_text(_decompress(data)).lstrip("\ufeff")
    except NotText as error:
        raise BadHistory(str(error)) from None
    if not STRUCTURED.match(text) and jepsen_log.has_events(text):
        entries = list(jepsen_log.parse(text))
    else:
        entries = _parse_edn(text) if _is_edn(text) else list(_parse_json(text))
    if not entries:
        raise BadHistory("the file contains no entries")
    _number_shared_lines(entries)
    return entries


def read_limited(stream: IO[bytes]) -> bytes:
    """Read a stream to its end, or until it has exceeded `MAX_HISTORY_BYTES`."""
    data = io.BytesIO()
    while data.tell() <= MAX_HISTORY_BYTES and (chunk := stream.read(1 << 20)):
        data.write(chunk)
    return data.getvalue()


def _decompress(data: bytes) -> bytes:
    for magic, name in COMPRESSED.items():
        if data.startswith(magic):
            module = importlib.import_module(name)
            try:
                data = read_limited(module.open(io.BytesIO(data)))
            except MemoryError:
                raise
            except Exception as error:  # each module has its own exceptions
                raise BadHistory(f"the compressed file is damaged: {error}") from None
    if len(data) > MAX_HISTORY_BYTES:
        raise BadHistory(f"the history is larger than the limit of {MAX_HISTORY_BYTES >> 30} GiB")
    for magic, problem in UNSUPPORTED.items():
        if data.startswith(magic):
            raise BadHistory(problem)
    return data


def _number_shared_lines(entries: list[ParsedEntry]) -> None:
    lines = [entry.line for entry in entries]
    if len(set(lines)) == len(lines):
        return
    counts, seen = Counter(lines), Counter[int]()
    for entry in entries:
        if counts[entry.line] > 1:
            seen[entry.line] += 1
            entry.position = seen[entry.line]


def _is_edn(text: str) -> bool:
    """Return whether the text starts with a keyword as a key, a tag, a list or a comment."""
    return re.match(r"[\s\[]*(?:[(;]|#\S|\{[\s,]*[:;])", text) is not None


def _parse_edn(text: str) -> list[ParsedEntry]:
    """Parse the maps at the top level, or in a list or vector there."""
    reader = edn.Reader(text)
    entries: list[ParsedEntry] = []
    opened = ""
    try:
        while True:
            entries += plain_events(reader)
            if (token := reader.next()) is None:
                break
            kind, word = token
            if not opened and kind == "open" and word in "([":
                opened = word
            elif opened and token == ("close", edn.CLOSING[opened]):
                opened = ""
            elif kind != "tag":
                line = reader.line
                entries.append(_entry(reader.value(kind, word), Notation.EDN, line))
        if opened:
            raise reader.bad(f"{opened!r} is never closed")
    except edn.BadEdn as error:
        raise BadHistory(str(error)) from None
    return entries


def _parse_json(text: str) -> Iterator[ParsedEntry]:
    """Parse the objects at the top level, or in an array there."""
    decode = json.JSONDecoder(object_pairs_hook=json_object).raw_decode
    at = counted = 0
    line, in_array = 1, False
    while (gap := JSON_GAP.match(text, at)) and (at := gap.end()) < len(text):
        line += text.count("\n", counted, at)
        counted = at
        if text[at] == ("]" if in_array else "["):
            in_array, at = not in_array, at + 1
            continue
        try:
            value, at = decode(text, at)
        except json.JSONDecodeError as error:
            raise BadHistory(
                f"line {line} is not valid JSON: {error.msg.removesuffix(' at')} "
                f"(at line {error.lineno}, column {error.colno})"
            ) from None
        except RecursionError:
            raise BadHistory(f"line {line}: values are nested too deeply") from None
        except ValueError:
            raise BadHistory(f"line {line}: a number has too many digits") from None
        yield _entry(value, Notation.JSON, line)
    if in_array:
        raise BadHistory(f"line {line}: the file ends here, but '[' is never closed")


def json_object(pairs: list[tuple[str, Any]]) -> dict[str, Any] | edn.Map:
    """Build a JSON object. Duplicate keys are kept, so that they are rejected where they matter."""
    value = dict(pairs)
    return value if len(value) == len(pairs) else edn.Map(list(pairs))


def _entry(value: Any, notation: Notation, line: int) -> ParsedEntry:
    is_ordinary = type(value) is dict and value.keys() <= FIELDS
    entry = ParsedEntry(line, notation, **value if is_ordinary else _fields(value, notation, line))
    if entry.name is not None:
        entry.name = name_of(entry.name)
    if entry.client is not None:
        entry.client = client_name(entry.client, notation)
    if entry.process is not None:
        entry.process = client_name(entry.process, notation)
    if entry.type is not None or entry.f is not None:
        entry.type, entry.f = name_of(entry.type), name_of(entry.f)
    return entry


def _fields(value: Any, notation: Notation, line: int) -> dict[str, Any]:
    """Return the known fields of a map, as arguments for `ParsedEntry`."""
    if not isinstance(value, dict | edn.Map):
        raise BadHistory(
            f"line {line}: found {brief(value, notation, 40)}, but expected an object such as "
            '{"client": "a", "name": "read", ...}'
        )
    fields: dict[str, Any] = {}
    for key, item in pairs_of(value):
        name = name_of(key)
        if isinstance(name, str) and (name in FIELDS or name in OTHER_FIELDS):
            known = fields if name in FIELDS else fields.setdefault("others", {})
            if name in known:
                raise BadHistory(f"line {line}: the field {name!r} appears twice")
            known[name] = item
    return fields
