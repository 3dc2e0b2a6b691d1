"""Parsing and checking of a job's output files."""

from __future__ import annotations

import re
import stat
from collections.abc import Iterable, Mapping
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

from autograder.base.wording import join_names
from autograder.cluster.runner.violation import attach_record
from autograder.suites.mapreduce import requirements as req
from autograder.testkit import Requirement

_UNESCAPED = {r"\\": "\\", r"\t": "\t", r"\n": "\n", r"\r": "\r"}
MAX_FILE_BYTES = 1 << 26
_MAX_QUOTED_CHARS = 60  # of a key or value in a failure message


class Line(NamedTuple):
    """A line of an output file. `place` describes it by the file's name and its number."""

    file: str
    place: str
    key: str
    value: str


class WrongOutput(AssertionError):
    """An error in a job's output, by default in its format."""

    def __init__(self, sentence: str, broken: Requirement = req.OUTPUT_FORMAT, *names: str) -> None:
        super().__init__(sentence)
        # A wrong assignment can cause the other errors.
        by_worker = req.OUTPUT_FORMAT, req.SORTED_OUTPUT, req.ONE_OUTPUT_FILE
        files = req.WORKER_FILES if broken in by_worker else ()
        attach_record(self, broken.record({"files": files, "subjects": names}))


def check_output(folder: Path, n_map: int, n_reduce: int, expected: Mapping[str, str]) -> None:
    """Raise `WrongOutput` unless the `mr-*` files have valid names and the expected contents."""
    check_names(folder, n_map, n_reduce)
    check_contents(folder, n_reduce, expected)
    check_sorted(folder, n_reduce)


def check_contents(folder: Path, n_reduce: int, expected: Mapping[str, str]) -> None:
    """Raise `WrongOutput` unless the output files that exist contain exactly the expected output."""
    paths = (folder / f"mr-out-{y}" for y in range(n_reduce))
    lines = [line for path in paths if path.exists() for line in read_output(path)]
    found = {line.key: line.value for line in lines}
    first: dict[str, Line] = {}
    # Altered keys can collide even if the partitioning is right.
    for line in lines if found.keys() == expected.keys() else ():
        if (other := first.setdefault(line.key, line)) is not line:
            names = [other.file, line.file]
            where = " and ".join(names)
            raise WrongOutput(
                f"the key {_quote(line.key)} appears in {where}; expected it in only one output file",
                req.ONE_OUTPUT_FILE,
                *names,
            )
    check_values(found, expected)


def check_sorted(folder: Path, n_reduce: int) -> None:
    """Raise `WrongOutput` unless each output file that exists is sorted by key."""
    for path in filter(Path.exists, (folder / f"mr-out-{y}" for y in range(n_reduce))):
        for line, following in pairwise(read_output(path)):
            if following.key < line.key:
                raise WrongOutput(
                    f"{following.place}: the key {_quote(following.key)} comes after {_quote(line.key)}; "
                    "expected the lines to be sorted by key",
                    req.SORTED_OUTPUT,
                    path.name,
                )


def check_names(folder: Path, n_map: int, n_reduce: int) -> None:
    """Raise `WrongOutput` if an output file is missing or an `mr-*` file has an invalid name."""
    check_outputs_exist(folder, n_reduce)
    if names := invalid_names(folder, n_map, n_reduce):
        raise WrongOutput(
            f"found the unexpected file {_quote(names[0])}; expected only mr-X-Y and mr-out-Y "
            f"for {n_map} map tasks and {n_reduce} reduce tasks",
            req.FILE_NAMES,
        )


def check_outputs_exist(folder: Path, n_reduce: int, broken: Requirement = req.PROGRESSES) -> None:
    """Raise `WrongOutput` if an output file is missing."""
    if missing := missing_outputs(folder, n_reduce):
        raise WrongOutput(
            f"{join_names(missing)} {'is' if len(missing) == 1 else 'are'} missing", broken
        )


def invalid_names(folder: Path, n_map: int, n_reduce: int) -> list[str]:
    """Return the names that begin with `mr-` but belong to no task."""
    names = sorted(path.name for path in folder.glob("mr-*"))
    return [name for name in names if not is_task_file(name, n_map, n_reduce)]


def missing_outputs(folder: Path, n_reduce: int) -> list[str]:
    """Return the names of the output files that do not exist."""
    names = (f"mr-out-{y}" for y in range(n_reduce))
    return [name for name in names if not (folder / name).exists()]


def is_task_file(name: str, n_map: int, n_reduce: int) -> bool:
    """Return whether a name is that of an intermediate or output file of a job."""
    parts = re.fullmatch(r"mr-(out|0|[1-9][0-9]*)-(0|[1-9][0-9]*)", name)
    if parts is None:
        return False
    return (parts[1] == "out" or int(parts[1]) < n_map) and int(parts[2]) < n_reduce


def read_output(path: Path) -> Iterable[Line]:
    """Parse an output file. Raises `WrongOutput` if a line is malformed or repeats a key."""
    try:
        text = read_file(path).decode()
    except UnicodeDecodeError as error:
        raise WrongOutput(f"{path.name} is not UTF-8: {error.reason}") from None
    *complete, rest = text.split("\n")
    if rest:
        raise WrongOutput(f"{path.name} ends in the middle of a line: {_quote(rest)}")
    lines = [_parse_line(path.name, n, line) for n, line in enumerate(complete, start=1)]
    for line, following in pairwise(sorted(lines, key=lambda line: line.key)):
        if following.key == line.key:
            raise WrongOutput(
                f"{following.place}: the key {_quote(line.key)} is repeated, with the values "
                f"{_quote(line.value)} and {_quote(following.value)}; expected one line per key"
            )
    return lines


def read_file(path: Path) -> bytes:
    """Read an untrusted file, raising `WrongOutput` if it is irregular, too large or unreadable."""
    try:
        status = path.stat()
        if not stat.S_ISREG(status.st_mode) or path.resolve().parent != path.parent.resolve():
            raise WrongOutput(f"{path.name} is not a regular file in the shared directory")
        if status.st_size > MAX_FILE_BYTES:
            raise WrongOutput(
                f"{path.name} has {status.st_size:,} bytes; expected at most {MAX_FILE_BYTES:,}"
            )
        return path.read_bytes()
    except OSError as error:
        raise WrongOutput(f"{path.name} cannot be read: {error.strerror}") from None


def _parse_line(file: str, number: int, line: str) -> Line:
    place = f"{file}, line {number}"
    fields = re.fullmatch(r"([^\t\r]*)\t([^\t\r]*)", line)
    if fields is None:
        raise WrongOutput(
            f"{place}: {_quote(line)} is malformed; expected a key, a tab and a value, as from format_line"
        )
    return Line(file, place, unescape(fields[1]), unescape(fields[2]))


def unescape(text: str) -> str:
    """Undo the escapes of `format_line`."""
    return re.sub(r"\\[\\tnr]", lambda escape: _UNESCAPED[escape[0]], text)


def check_values(found: Mapping[str, str], expected: Mapping[str, str]) -> None:
    """Raise `WrongOutput` for a missing key, an unexpected key or a wrong value."""
    wrong = [key for key in expected if key in found and found[key] != expected[key]]
    missing = [key for key in expected if key not in found]
    extra = [key for key in found if key not in expected]
    if missing:
        instead = f", and has the unexpected key {_quote(extra[0])}" if extra else ""
        raise WrongOutput(
            f"the output lacks the key {_quote(missing[0])}{_count_others(missing, 'missing')}"
            + instead,
            req.RIGHT_VALUES,
        )
    if extra:
        raise WrongOutput(
            f"the output has the unexpected key {_quote(extra[0])}{_count_others(extra, 'unexpected')}",
            req.RIGHT_VALUES,
        )
    if wrong:
        key = wrong[0]
        actual, wanted = _quote_difference(found[key], expected[key])
        raise WrongOutput(
            f"the value of the key {_quote(key)} is {actual}; expected {wanted}"
            f"{_count_others(wrong, 'wrong')}",
            req.RIGHT_VALUES,
        )


def _quote_difference(one: str, other: str) -> tuple[str, str]:
    """Quote two strings, skipping most of a long common prefix."""
    index = next((n for n, (a, b) in enumerate(zip(one, other, strict=False)) if a != b), 0)
    if index < _MAX_QUOTED_CHARS - 20:
        return _quote(one), _quote(other)
    return f"...{_quote(one[index - 20 :])}", f"...{_quote(other[index - 20 :])}"


def _count_others(keys: list[str], adjective: str) -> str:
    others = len(keys) - 1
    return f" ({others} more {'is' if others == 1 else 'are'} {adjective})" if others else ""


def _quote(text: str) -> str:
    return ascii(text if len(text) <= _MAX_QUOTED_CHARS else text[:_MAX_QUOTED_CHARS] + "...")
