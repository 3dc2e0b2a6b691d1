"""Detection of solution code in files that are distributed to students."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from functools import cache

from autograder.base.catalog import REPOSITORY

SOLUTIONS = REPOSITORY / "solutions"
_MIN_LINE_LENGTH = 25  # shorter lines are too generic to reveal a solution
_RUN_LENGTH = 3  # consecutive solution lines that not even the autograder may contain
_EXCEPT = re.compile(r"except \w+ as \w+:")  # the node library has such lines too
MARKER = re.compile(r"\s*# (BEGIN|END) SOLUTION")


def regions(source: str) -> Iterator[list[str]]:
    """Yield the lines of each solution region in a file, and finally the lines outside all regions."""
    outside: list[str] = []
    inside: list[str] | None = None
    for line in filter(None, map(str.strip, source.splitlines())):
        if match := MARKER.match(line):
            if inside is not None:
                yield inside
            inside = [] if match[1] == "BEGIN" else None
        else:
            (outside if inside is None else inside).append(line)
    yield outside


@cache
def _split_solutions() -> tuple[list[list[str]], str]:
    """Return the solution regions of all files, and the text outside them."""
    files = [path.read_text(encoding="utf-8") for path in sorted(SOLUTIONS.rglob("*.py"))]
    pages = [path.read_text(encoding="utf-8") for path in sorted(SOLUTIONS.rglob("*.md"))]
    found = [list(regions(text)) for text in files]
    inside = [region for each in found for region in each[:-1]]
    return inside, "\n".join(["\n".join(each[-1]) for each in found] + pages)


@cache
def revealing_lines() -> frozenset[str]:
    """Return the solution lines that appear nowhere outside a solution region."""
    inside, outside = _split_solutions()
    lines = {line for region in inside for line in region if len(line) >= _MIN_LINE_LENGTH}
    return frozenset(line for line in lines if line not in outside and not _EXCEPT.fullmatch(line))


@cache
def revealing_runs() -> frozenset[str]:
    """Return the runs of consecutive solution lines that include a revealing line."""
    inside, _ = _split_solutions()
    runs = [
        region[at : at + _RUN_LENGTH]
        for region in inside
        for at in range(len(region) - _RUN_LENGTH + 1)
    ]
    return frozenset("\n".join(run) for run in runs if revealing_lines() & set(run))


def leaks(texts: Mapping[str, str]) -> list[tuple[str, str]]:
    """Return (file name, leaked text) for each leak.

    One revealing line is a leak. In the autograder only a run is, because it may legitimately read
    a log entry the way a server does.
    """
    return [
        (name, found)
        for name, text in texts.items()
        for found in (
            _runs_inside(_strip_whitespace(text))
            if name.startswith("autograder/")
            else inside(revealing_lines(), f"{text}\n{_unescape_json(text)}")
        )
    ]


def inside(fragments: Collection[str], text: str) -> list[str]:
    """Return the strings from `fragments` that occur in `text`."""
    return sorted(each for each in fragments if each in text)


def _runs_inside(text: str) -> list[str]:
    """Return the revealing runs in `text`. Searching is slow, so first look up each run's middle line."""
    lines = set(text.split("\n"))
    return inside([run for run in revealing_runs() if run.split("\n")[1] in lines], text)


def _unescape_json(text: str) -> str:
    """Undo the escaping of quotes and backslashes in a notebook's JSON."""
    return text.replace('\\"', '"').replace("\\\\", "\\")


def _strip_whitespace(text: str) -> str:
    """Remove indentation and empty lines."""
    return "\n".join(filter(None, map(str.strip, text.splitlines())))
