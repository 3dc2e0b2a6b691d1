"""Parsing of Jepsen's `history.txt`, and of the same lines in its `jepsen.log`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from autograder.checkers.histories import edn
from autograder.checkers.histories.entries import NEMESIS, BadHistory, ParsedEntry
from autograder.checkers.histories.values import Notation

# The patterns are compiled on use, because the other formats do not need them.
# An event. In jepsen.log, a date and a logger come first.
LOGGED = (
    r"(?<!\S):?(?P<process>\S++) *\t:(?P<type>invoke|ok|fail|info)(?!\S)"
    r" *(?:\t:?(?P<f>\S+) *\t(?P<value>.*))?"
)
# The same after a terminal has replaced the tabs with spaces.
SPACED = (
    r"(?<!\S)(?P<process>c?\d+) +:(?P<type>invoke|ok|fail|info)(?!\S)"
    r"(?: +:?(?P<f>\S+) +(?P<value>.*))?"
)
# A line that starts like an event, and so must not be skipped like the other lines of a log.
EVENT_START = r"c?\d+\s+:\S"
ERROR_CODE = r"\s*[0-9]{1,6}\s*"


def has_events(text: str) -> bool:
    """Return whether any line of the text is an event."""
    return bool(re.search(LOGGED, text) or re.search(SPACED, text))


def parse(text: str) -> Iterator[ParsedEntry]:
    """Yield the events of a log and skip its other lines. Raises `BadHistory`."""
    logged = re.compile(LOGGED)
    has_tabs = logged.search(text) is not None
    for number, line in enumerate(text.split("\n"), start=1):
        event = logged.search(line) or _spaced_event(line, has_tabs)
        if event is None and re.match(EVENT_START, line):
            raise BadHistory(
                f"line {number}: expected a process, a type (invoke, ok, fail or info), an f and a value"
            )
        if event is None or event["process"] == NEMESIS:
            continue
        process, kind, f, rest = event.groups()
        written, _, error = (rest or "").partition("\t")
        try:
            value = edn.first_value(written)
        except EOFError:
            raise BadHistory(
                f"line {number}: expected a process, a type, an f and a value"
            ) from None
        except edn.BadEdn as bad:
            raise BadHistory(f"line {number}: {str(bad).partition(': ')[2]}") from None
        if event.re is not logged and len(words := written.split()) > 1:
            error = words[-1]
        code = int(error) if error and re.fullmatch(ERROR_CODE, error) else None
        yield ParsedEntry(number, Notation.EDN, process, kind, f, value=value, error=code)


def _spaced_event(line: str, has_tabs: bool) -> re.Match[str] | None:
    """Match an event with spaces. In a log with tabs, its `f` must be a keyword, such as `:read`."""
    event = re.search(SPACED, line)
    if event is None or not has_tabs:
        return event
    return event if event["f"] and line[event.start("f") - 1] == ":" else None
