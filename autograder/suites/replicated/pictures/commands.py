"""The client's request behind each log entry.

A student chooses the format of the commands, so a picture shows the request that has caused an entry.
It finds that request among the requests that the leader is handling:

1. The command contains the key and the value of exactly one of them, in any structure or text.
2. If the format is opaque, such as Base64, the reply decides: the leader has appended exactly one
   entry since the request arrived, and had no other request that the entry could belong to.

Any other entry stays unknown, such as a barrier at the start of a term, or a batch of requests.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from autograder.base.wording import format_value
from autograder.suites.support.groups.fake_raft import LogEntry
from autograder.suites.support.pictures.open_requests import Received
from autograder.suites.support.pictures.store_labels import pair


class Command(NamedTuple):
    """A get, or with a `value`, a put."""

    key: str
    value: str | None = None
    version: int = 0

    def __str__(self) -> str:
        is_get = self.value is None
        return f"get {format_value(self.key)}" if is_get else f"put {pair(self.key, self.value)}"


class Commands:
    """The meaning of the entries that the leaders have appended."""

    def __init__(self) -> None:
        self._commands: dict[tuple[int, int], Command] = {}  # by index and term
        self._entries: dict[Received, LogEntry] = {}
        # For a request without an entry, each unknown entry since it arrived, and whether it was alone.
        self._unknown: dict[Received, list[tuple[LogEntry, bool]]] = {}

    def of(self, entry: LogEntry) -> Command | None:
        """Return the meaning of an entry, or None if it is unknown."""
        return self._commands.get((entry.index, entry.term))

    def entry_of(self, request: Received) -> LogEntry | None:
        """Return the entry that a request has caused, if it is known."""
        return self._entries.get(request)

    def on_append(self, entry: LogEntry, handling: Sequence[Received]) -> None:
        """Note an entry of a leader that is handling these requests."""
        waiting = {
            request: command
            for request in handling
            if request not in self._entries and (command := command_in(request))
        }
        named = _only_command_in(entry.command, [*waiting.values()])
        for request, command in waiting.items():
            if command == named:
                self._tie(entry, request, command)
                return
        for request in waiting:
            self._unknown.setdefault(request, []).append((entry, len(waiting) == 1))

    def on_result(self, request: Received) -> bool:
        """Note that a request has got its result. Return whether that has explained an entry."""
        match self._unknown.pop(request, []), command_in(request):
            case [(entry, True)], Command() as command if request not in self._entries:
                self._tie(entry, request, command)
                return True
        return False

    def _tie(self, entry: LogEntry, request: Received, command: Command) -> None:
        self._commands[entry.index, entry.term], self._entries[request] = command, entry


def command_in(request: Received) -> Command | None:
    """Return a client's get or put, or None for any other request."""
    match request.body:
        case {"type": "get", "key": str(key)}:
            return Command(key)
        case {"type": "put", "key": str(key), "value": str(value), "version": int(version)}:
            return Command(key, value, version)
    return None


def _only_command_in(encoded: Any, candidates: list[Command]) -> Command | None:
    """Return the candidate whose fields an encoded command contains, if no other one fits as well."""
    text = "\0".join(_scalars(encoded))
    fitting = [each for each in dict.fromkeys(candidates) if _without(text, each) is not None]
    if (
        len(fitting) > 1
    ):  # a put also contains the key of a get, and another put may differ in version
        puts = [each for each in fitting if each.value is not None]
        fitting = [each for each in puts if _word(str(each.version)).search(text)] or fitting
    if len(fitting) != 1:
        return None
    others, rest = [*candidates], _without(text, fitting[0]) or ""
    others.remove(fitting[0])
    is_batch = any(_without(rest, each) is not None for each in others)
    return None if is_batch else fitting[0]


def _without(text: str, command: Command) -> str | None:
    """Remove a command's key and value from a text, or return None if one is missing."""
    for field in (command.key, command.value):
        if field is not None:
            text, found = _word(field).subn("\0", text, count=1)
            if not found:
                return None
    return text


def _word(field: str) -> re.Pattern[str]:
    return re.compile(rf"(?<![^\W_]){re.escape(field)}(?![^\W_])")


def _scalars(encoded: Any) -> Iterator[str]:
    """Yield the strings and numbers in a JSON value. The whole value may be serialized as a string."""
    if isinstance(encoded, str):
        with suppress(ValueError, RecursionError):
            encoded = json.loads(encoded)
    pending = [encoded]
    while pending:
        match pending.pop():
            case dict(fields):
                pending += fields.values()
            case list(items):
                pending += items
            case scalar:
                yield str(scalar)
