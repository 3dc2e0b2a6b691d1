"""The `map` and `reduce` calls of a job, parsed from the lines that `apps/witness.py` prints."""

from __future__ import annotations

import json
import math
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from autograder.testkit import Member
from labs.node.hosts.control import Note


class Call(NamedTuple):
    """A call of `map` for an input or of `reduce` for a key. Times are in seconds."""

    node: str
    kind: str
    name: str
    begin: float
    end: float  # infinite if the call never finished

    def __str__(self) -> str:
        return f"{self.task} on {self.node} at {self.begin:.1f} s"

    @property
    def task(self) -> str:
        """The call's name in failure messages, such as "the map of book-1.txt"."""
        return f"the map of {self.name}" if self.kind == "map" else f"the reduce of {self.name!r}"


class Marker(NamedTuple):
    """A parsed line that marks the beginning or the end of a call."""

    now: float
    event: str
    kind: str
    name: str


def read_calls(members: Iterable[Member], nonce: str) -> list[Call]:
    """Return the calls on all of these workers, ordered by start time."""
    calls = [
        call for member in members for call in _pair_lines(member.id, _parse_lines(member, nonce))
    ]
    return sorted(calls, key=lambda call: call.begin)


def read_arguments(
    members: Iterable[Member], nonce: str, kind: str
) -> list[tuple[str, float, str, Any]]:
    """Return the worker, time and both arguments of each `map` or `reduce` call that logged them."""
    prefix, found = f"@{nonce} {kind} received ", []
    for member in members:
        for note in (note for note in member.log if note.text.startswith(prefix)):
            try:
                name, data = json.loads(note.text.removeprefix(prefix))
                found.append((member.id, note.now / 1e6, str(name), data))
            except (ValueError, TypeError, RecursionError):
                continue  # not printed by the application
    return sorted(found, key=lambda call: call[1])


def _parse_lines(member: Member, nonce: str) -> Iterator[Marker]:
    return parse_notes(member.log, nonce)


def parse_notes(notes: Iterable[Note], nonce: str) -> Iterator[Marker]:
    """Yield the beginnings and ends of calls in a part of a worker's output."""
    prefixes = f"@{nonce} begin ", f"@{nonce} end "
    for note in notes:
        if note.kind == "out" and note.text.startswith(prefixes):
            try:
                _, event, kind, name = note.text.split(" ", 3)
                yield Marker(note.now / 1e6, event, kind, str(json.loads(name)))
            except (ValueError, RecursionError):
                continue  # not printed by the application


def _pair_lines(node: str, lines: Iterable[Marker]) -> list[Call]:
    """Match each `begin` line of one worker with the next `end` line of the same call."""
    calls: list[Call] = []
    for line in lines:
        if line.event == "begin":
            calls.append(Call(node, line.kind, line.name, line.now, math.inf))
            continue
        for n, call in enumerate(calls):
            if (call.kind, call.name, call.end) == (line.kind, line.name, math.inf):
                calls[n] = call._replace(end=line.now)
                break
    return calls


def max_concurrency(found: Iterable[Call]) -> int:
    """Return the largest number of workers that were in a call at the same time."""
    found = list(found)
    at_once = [{call.node for call in found if call.begin <= r.begin < call.end} for r in found]
    return max(map(len, at_once), default=0)


def first_end(found: Iterable[Call], name: str) -> float:
    """Return the earliest time at which a call for this input or key finished."""
    return min((call.end for call in found if call.name == name), default=math.inf)
