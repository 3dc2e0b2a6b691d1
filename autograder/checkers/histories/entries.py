"""Parsing of a history file (JSON, EDN or a Jepsen log, possibly compressed) into entries."""

from __future__ import annotations

import importlib
import io
import json
import re
from collections import Counter
from collections.abc import Iterator
from typing import IO, Any, NamedTuple

from autograder.base.text_files import NotText, decode_text
from autograder.checkers.histories import edn
from autograder.checkers.histories.values import Notation, brief, name_of, pairs_of

MAX_HISTORY_BYTES = 1 << 30  # the maximum size of a history in bytes, after decompression
COMPRESSED = {
    b"\x1f\x8b": "gzip",
    b"BZh": "bz2",
    b"\xfd7zXZ\x00": "lzma",
}  # modules, by magic number
UNSUPPORTED = {
    b"PK\x03\x04": "this is a zip archive: extract the history from it",
    b"\x28\xb5\x2f\xfd": "this file is compressed with zstd: decompress it first",
    b"JEPSEN": "this is Jepsen's binary format: use history.edn or history.txt",
}
# Names that other recorders use. They are never interpreted, but ignoring them can change a verdict.
OTHER_NAMES = {
    "returned": ("return", "end", "ended", "finished", "completed", "returned_at", "end_time"),
    "result": ("output", "response", "results", "reply"),
    "error": ("ok", "success", "status"),
    "time": ("timestamp", "ts"),
}
# The fields that can affect the verdict. All others are skipped.
FIELDS = frozenset({
    "client", "name", "args", "invoked", "returned", "result", "error",
    "process", "type", "f", "key", "value", "time", "index",
}).union(*OTHER_NAMES.values())  # fmt: skip

# An event in Jepsen's history.txt, or in its jepsen.log, where a date and a logger come first.
LOGGED = re.compile(
    r"(?<!\S):?(?P<process>\S+) *\t:(?P<type>invoke|ok|fail|info)(?!\S)"
    r" *(?:\t:?(?P<f>\S+) *\t(?P<value>.*))?"
)
# The same after a terminal has replaced the tabs with spaces.
SPACED = re.compile(
    r"(?<!\S)(?P<process>c?\d+) +:(?P<type>invoke|ok|fail|info)(?!\S)(?: +:?(?P<f>\S+) +(?P<value>.*))?"
)
# A line that starts like an event, and so must not be skipped like the other lines of a log.
EVENT_START = re.compile(r"c?\d+\s+:\S")
STRUCTURED = re.compile(r"[\s\[(]*(?:[{;]|#\S)")
# includes the byte order marks in concatenated files
JSON_GAP = re.compile(r"[\s,\ufeff\x1a\x1e]*")
ERROR_CODE = re.compile(r"[0-9]{1,6}")
NEMESIS = "nemesis"  # the Jepsen process that injects faults


class BadHistory(ValueError):
    """A file that cannot be checked. The message gives the location and the cause."""


class ParsedEntry(NamedTuple):
    """One object of a history file, with values that keep the distinctions of its notation.

    `position` numbers the entries of a line that has several.
    """

    fields: dict[str, Any]
    notation: Notation
    line: int
    position: int | None = None

    @property
    def where(self) -> str:
        """The location for messages, such as `line 17`."""
        position = f", entry {self.position}" if self.position else ""
        return f"line {self.line}{position}"

    def show(self, value: Any) -> str:
        """Render a value of this entry for a message."""
        return brief(value, self.notation)

    def error(self, problem: str) -> BadHistory:
        """Build an error that names this entry."""
        return BadHistory(f"{self.where}: {problem}")


def parse_entries(data: bytes) -> list[ParsedEntry]:
    """Parse a history file, keeping only `FIELDS`. Raises `BadHistory`."""
    try:
        text = decode_text(_decompress(data)).lstrip("\ufeff")
    except NotText as error:
        raise BadHistory(str(error)) from None
    if not STRUCTURED.match(text) and (LOGGED.search(text) or SPACED.search(text)):
        entries = list(_parse_log(text))
    else:
        notation, parse = (
            (Notation.EDN, _parse_edn) if _is_edn(text) else (Notation.JSON, _parse_json)
        )
        entries = [_entry(value, notation, line) for value, line in parse(text)]
    if not entries:
        raise BadHistory("the file contains no entries")
    return _number_shared_lines(entries)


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


def _number_shared_lines(entries: list[ParsedEntry]) -> list[ParsedEntry]:
    counts = Counter(entry.line for entry in entries)
    if len(counts) == len(entries):
        return entries
    seen: Counter[int] = Counter()
    for i, entry in enumerate(entries):
        if counts[entry.line] > 1:
            seen[entry.line] += 1
            entries[i] = entry._replace(position=seen[entry.line])
    return entries


def _is_edn(text: str) -> bool:
    """Return whether the text starts with a keyword as a key, a tag, a list or a comment."""
    return re.match(r"[\s\[]*(?:[(;]|#\S|\{[\s,]*[:;])", text) is not None


def _parse_edn(text: str) -> Iterator[tuple[Any, int]]:
    """Yield the values at the top level, or in a list or vector there, each with its line."""
    reader = edn.Reader(text)
    opened = ""
    try:
        while (token := reader.next()) is not None:
            kind, word = token
            if not opened and kind == "open" and word in "([":
                opened = word
            elif opened and token == ("close", edn.CLOSING[opened]):
                opened = ""
            elif kind != "tag":
                line = reader.line
                yield reader.value(kind, word), line
        if opened:
            raise reader.bad(f"{opened!r} is never closed")
    except edn.BadEdn as error:
        raise BadHistory(str(error)) from None


def _match_event(line: str, has_tabs: bool) -> re.Match[str] | None:
    """Match the Jepsen event in a log line, or return None if the line has none.

    If the log separates fields with tabs, a space-separated line counts only if its operation name
    (`f`) is a keyword, such as `:read`.
    """
    event = LOGGED.search(line) or SPACED.search(line)
    if event is None or event.re is LOGGED or not has_tabs:
        return event
    return event if event["f"] and line[event.start("f") - 1] == ":" else None


def _parse_log(text: str) -> Iterator[ParsedEntry]:
    """Yield the events of a log and skip its other lines."""
    has_tabs = LOGGED.search(text) is not None
    for number, line in enumerate(text.split("\n"), start=1):
        event = _match_event(line, has_tabs)
        if event is None and EVENT_START.match(line):
            raise BadHistory(
                f"line {number}: expected a process, a type (invoke, ok, fail or info), an f and a value"
            )
        if event is None or event["process"] == NEMESIS:
            continue
        written, _, error = (event["value"] or "").partition("\t")
        reader = edn.Reader(written)
        try:
            if (token := reader.next()) is None:
                raise BadHistory(f"line {number}: expected a process, a type, an f and a value")
            value = reader.value(*token)
        except edn.BadEdn as bad:
            raise BadHistory(f"line {number}: {str(bad).partition(': ')[2]}") from None
        if event.re is SPACED and len(words := written.split()) > 1:
            error = words[-1]
        code = int(error) if ERROR_CODE.fullmatch(error.strip()) else None
        yield ParsedEntry(
            {**event.groupdict(), "value": value, "error": code}, Notation.EDN, number
        )


def _parse_json(text: str) -> Iterator[tuple[Any, int]]:
    """Yield the values at the top level, or in an array there, each with its first line."""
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
        yield value, line
    if in_array:
        raise BadHistory(f"line {line}: the file ends here, but '[' is never closed")


def json_object(pairs: list[tuple[str, Any]]) -> dict[str, Any] | edn.Map:
    """Build a JSON object. Duplicate keys are kept, so that they are rejected where they matter."""
    value = dict(pairs)
    return value if len(value) == len(pairs) else edn.Map(list(pairs))


def _entry(value: Any, notation: Notation, line: int) -> ParsedEntry:
    if not isinstance(value, dict | edn.Map):
        raise BadHistory(
            f"line {line}: found {brief(value, notation, 40)}, but expected an object such as "
            '{"client": "a", "name": "read", ...}'
        )
    entry = ParsedEntry({}, notation, line)
    for key, item in pairs_of(value):
        name = name_of(key)
        if isinstance(name, str) and name in FIELDS:
            if name in entry.fields:
                raise entry.error(f"the field {name!r} appears twice")
            entry.fields[name] = item
    return entry
