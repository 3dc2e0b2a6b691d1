"""The format of `store.json`: a check of its contents, and corrupted files for tests."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping

import msgspec

from autograder.checkers import Operation
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.suites.storage import requirements as req
from autograder.suites.storage.checks.conformance import describe_difference, quote, unexpected
from autograder.suites.storage.harness.interface import Entry
from autograder.testkit import Requirement, SimulatedDisk
from labs.node import Disk, RPCError

FILE = "store.json"
_NESTING_DEPTH = 100_000 if CAN_FORK else 400  # Python in a browser crashes on deeper nesting


def text_of(entries: Mapping[str, Entry]) -> str:
    """Return the text of a correct file with these entries."""
    plain = {key: entry._asdict() for key, entry in entries.items()}
    return json.dumps(plain, indent=2, ensure_ascii=False, sort_keys=True)


def content_of(disk: SimulatedDisk) -> bytes:
    """Return the bytes of `store.json`, or b"" if it doesn't exist."""
    files = Disk(disk.perform)
    return files.open(FILE).read() if files.exists(FILE) else b""


def describe_content(content: bytes | None) -> str:
    """Complete the sentence "store.json ..." with its text on one line."""
    if not content:
        return "does not exist." if content is None else "is empty."
    return "contains " + quote(re.sub(r"\n *", "", content.decode(errors="replace")))


def is_json(content: bytes | None) -> bool:
    """Return whether a file is one complete JSON value."""
    try:
        json.loads(content or b"")
    except (ValueError, RecursionError):
        return False
    return True


def broken_by_error(error: RPCError, method: str, disk: SimulatedDisk) -> Requirement:
    """Return the requirement that a method broke by raising an error on this disk.

    If a storage reports a complete file as corrupted, that doesn't prove that a crash has lost data.
    """
    requirement = unexpected(error, method)
    file = disk.files().get(FILE)
    if requirement is req.CRASH_SAFE and file and is_json(bytes(file.data)):
        return req.VALID_FILE
    return requirement


def disk_with(content: bytes) -> SimulatedDisk:
    """Return a disk on which `store.json` durably has this content."""
    disk = SimulatedDisk()
    files = Disk(disk.perform)
    with files.open(FILE, "wb") as file:
        file.write(content)
        file.fsync()
    files.sync()
    return disk


def check_complete(
    content: bytes,
    states: Iterable[Mapping[str, Entry]],
    when: str = "",
    calls: Iterable[Operation] = (),
) -> None:
    """Check that a file holds one of these states, in any layout.

    `when` starts the message, and `calls` are the calls that it refers to.
    """
    problems = [problem_with(content, state, any_layout=True) for state in states]
    if all(problems):
        requirement = req.FORMAT if _has_other_format(content) else req.COMPLETE_FILE
        raise requirement.broken(f"{when}{FILE} {problems[0]}", calls)


class _FileEntry(msgspec.Struct, forbid_unknown_fields=True):
    value: object
    version: object


def _has_other_format(content: bytes) -> bool:
    """Return whether a file is neither a store in the required schema nor the start of one."""
    try:
        msgspec.json.decode(content, type=dict[str, _FileEntry])
    except msgspec.ValidationError:
        return True
    except (msgspec.DecodeError, UnicodeError):
        return content[:1] not in b"{\0"
    return False


def problem_with(content: bytes, entries: Mapping[str, Entry], any_layout: bool = False) -> str:
    """Describe how `content` differs from a correct file with these entries, or return "".

    The description completes the sentence "store.json ...".
    """
    if not content:
        return "is missing or empty" if entries else ""
    try:
        text = content.decode()
        parsed = json.loads(text)
    except ValueError as error:
        return f"is not valid UTF-8 JSON ({error}): {quote(content)}"
    if not isinstance(parsed, dict):
        return f"does not contain a JSON object: {quote(content)}"
    plain = {key: entry._asdict() for key, entry in entries.items()}
    if any_layout or parsed != plain:
        return describe_difference(parsed, plain)
    return _first_difference(text.rstrip("\n").split("\n"), text_of(entries).split("\n"))


def _first_difference(actual: list[str], expected: list[str]) -> str:
    """Describe the first line that differs, or return ""."""
    for n, line in enumerate(expected):
        if n >= len(actual):
            return f"has the wrong format: line {n + 1} is missing; expected {quote(line)}"
        if actual[n] != line:
            return (
                f"has the wrong format: line {n + 1} is {quote(actual[n])}; expected {quote(line)}"
            )
    return "" if len(actual) == len(expected) else f"has extra text after line {len(expected)}"


def torn_files(content: bytes) -> Iterator[tuple[str, bytes]]:
    """Yield descriptions and contents of the files that a torn write of a valid file can leave."""
    size = len(content.rstrip())
    yield "it is empty", b""
    for length in sorted({1, size // 3, size // 2, size - 2, size - 1}):
        yield f"its last {len(content) - length} bytes are missing", content[:length]
    yield "its second half is null bytes", content[: size // 2].ljust(size, b"\0")


def invalid_files(content: bytes) -> Iterator[tuple[str, bytes]]:
    """Yield descriptions and contents of other files that no `FileStorage` can write."""
    yield "it contains invalid UTF-8", content.replace(b"one", b"o\xffe")
    yield "its whole text appears twice", content + content
    for text in _INVALID_FILES:
        yield f"it contains {quote(text)}", text.encode()


_VALID_ENTRY = '{"value": "x", "version": 1}'
_INVALID_FILES = (
    *("null", "[]", "17", '"text"', "[" * _NESTING_DEPTH, "no JSON"),
    *('{"a": null}', '{"a": []}', '{"a": "x"}', '{"a": ["x", 1]}', '{"a": {}}'),
    '{"a": {"value": "x", "version": 1, "by": "me"}}',
    *('{"a": {"value": "x"}}', '{"a": {"version": 1}}'),
    *('{"a": {"value": "x", "version": "1"}}', '{"a": {"value": "x", "version": 0}}'),
    *('{"a": {"value": "x", "version": -1}}', '{"a": {"value": "x", "version": 1.5}}'),
    *('{"a": {"value": "x", "version": true}}', '{"a": {"value": "x", "version": null}}'),
    *('{"a": {"value": 1, "version": 1}}', '{"a": {"value": null, "version": 1}}'),
    *(f'{{"a": {_VALID_ENTRY}, "b": null}}', f'{{"a": {_VALID_ENTRY}, "a": {_VALID_ENTRY}}}'),
    f'{{"a": {_VALID_ENTRY}, "b": {_VALID_ENTRY}, "a": {{"value": "y", "version": 2}}}}',
)
