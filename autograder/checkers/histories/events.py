"""Ordering of Jepsen's events, and pairing of each invocation with its completion.

An operation starts with an `invoke` event. It ends with an `ok`, a `fail` (it had no effect) or an `info`
(its outcome is unknown) of the same process.
"""

from __future__ import annotations

from itertools import count, pairwise, repeat
from typing import Any

from msgspec import Struct

from autograder.checkers.histories.entries import OTHER_NAMES, ParsedEntry, or_null
from autograder.checkers.histories.times import Clock, Timestamp, to_microseconds
from autograder.checkers.histories.values import brief, name_of

TYPES = ("invoke", "ok", "fail", "info")


class Event(Struct, gc=False):
    """One Jepsen event: an `invoke`, `ok`, `fail` or `info` entry, with its time parsed.

    `tick` is its position in time, in microseconds.
    """

    entry: ParsedEntry
    time: Timestamp | None
    tick: int


def read_events(entries: list[ParsedEntry], unit: str | None, notes: list[str]) -> list[Event]:
    """Parse events and put them in chronological order. Appends any reordering to `notes`."""
    _check_types_and_processes(entries)
    times = [entry.time for entry in entries if entry.time is not None]
    if times:
        clock = Clock(unit or _default_unit(times))
        events = [Event(entry, clock.parse(entry, "time"), 0) for entry in entries]
        if inversion := _first_inversion(events):
            return _sort_by_time(events, inversion, notes)
        events = _sort_by_index(events, notes)
        if inversion := _first_inversion(events):
            raise inversion[1].entry.bad(f"in the order of the indexes, {_goes_back(*inversion)}")
        _assign_ticks(events)
    else:
        listed = list(map(Event, entries, repeat(None), count()))
        if (events := _sort_by_index(listed, notes)) is not listed:
            _assign_ticks(events)
    if events[0].time is None:
        notes.extend(
            f"the field {name!r} was ignored: rename it to 'time' to order the events by it"
            for name in OTHER_NAMES["time"]
            if name in (events[0].entry.others or ())
        )
    return events


def _check_types_and_processes(entries: list[ParsedEntry]) -> None:
    for entry in [each for each in entries if each.type not in TYPES]:
        raise entry.bad(
            f"the type of this event is {entry.show(entry.type)}, but must be one of "
            f"{', '.join(TYPES)}"
        )
    anonymous = [entry for entry in entries if entry.process is None]
    if 0 < len(anonymous) < len(entries):
        raise anonymous[0].bad("this event has no process, although others have one")


def _default_unit(times: list[Any]) -> str:
    is_fractional = float in map(type, times)
    numbers = (time for time in times if isinstance(time, int | float))
    return "s" if is_fractional and max(numbers) < 1e11 else "ns"


def _assign_ticks(events: list[Event]) -> None:
    """Give each event a later tick than the one before, so that order breaks ties, as in Jepsen."""
    first = min([event.time.nanoseconds for event in events if event.time], default=0)
    tick = -1
    for event in events:
        tick += 1
        if event.time and (elapsed := (event.time.nanoseconds - first) // 1_000) > tick:
            tick = elapsed
        event.tick = tick


def _first_inversion(events: list[Event]) -> tuple[Event, Event] | None:
    """Find two events whose times contradict the file order, where the difference can matter.

    Jepsen often logs two invocations in the wrong order, and that changes nothing.
    """
    times = [event.time.nanoseconds for event in events if event.time]
    if times == sorted(times):
        return None
    latest: dict[bool, Event] = {}  # among invocations, and among completions
    only_completions = all(event.entry.type != "invoke" for event in events)
    for event in events:
        if event.time is not None:
            invokes = event.entry.type == "invoke"
            other = latest.get(False if only_completions else not invokes)
            if other is not None and _nanoseconds(other) > _nanoseconds(event):
                return other, event
            latest[invokes] = max(latest.get(invokes, event), event, key=_nanoseconds)
    return None


def _nanoseconds(event: Event) -> int:
    assert event.time is not None
    return event.time.nanoseconds


def _sort_by_time(
    events: list[Event], inversion: tuple[Event, Event], notes: list[str]
) -> list[Event]:
    latest: dict[str | None, Event] = {}
    for event in events:
        if event.time is None:
            raise event.entry.bad(
                f"this event has no time, so the events cannot be sorted ({_goes_back(*inversion)})"
            )
        before = latest.get(event.entry.process, event)
        if _nanoseconds(before) > _nanoseconds(event):
            raise event.entry.bad(
                f"the events of one process must be in order, but {_goes_back(before, event)}"
            )
        latest[event.entry.process] = event
    notes.append(f"the events were sorted by time, because {_goes_back(*inversion)}")
    ticks = to_microseconds(event.time for event in events)
    for event in events:  # equal times are concurrent, because the file order is not reliable
        event.tick = ticks[_nanoseconds(event)]
    return sorted(events, key=_nanoseconds)


def _goes_back(before: Event, after: Event) -> str:
    return (
        f"the time goes back from {before.time} in {before.entry.where} "
        f"to {after.time} in {after.entry.where}"
    )


def _sort_by_index(events: list[Event], notes: list[str]) -> list[Event]:
    if any(type(event.entry.index) is not int for event in events):
        return events
    indexes = [event.entry.index for event in events]
    back = next((i for i, (a, b) in enumerate(pairwise(indexes), start=1) if b < a), None)
    if back is None:
        return events
    problem = f"the index goes back in {events[back].entry.where}"
    if len(set(indexes)) < len(indexes):
        notes.append(f"{problem} and is not unique, so the order of the lines was used")
        return events
    if all(event.time is not None for event in events):
        notes.append(f"the events were sorted by time and then by index, because {problem}")
        return sorted(events, key=lambda event: (_nanoseconds(event), event.entry.index))
    notes.append(f"the events were sorted by index, because {problem}")
    return sorted(events, key=lambda event: event.entry.index)


def pair_events(events: list[Event]) -> tuple[list[Event], list[Event | None]]:
    """Return the invocations in order, and the completion of each, if any. Raises `BadHistory`."""
    invocations: list[Event] = []
    completions: list[Event | None] = []
    pending: dict[str | None, int] = {}  # positions in `invocations`, by process or by request
    overlapping = events[0].entry.process is None and any(
        first.entry.type == second.entry.type == "invoke" for first, second in pairwise(events)
    )
    for event in events:
        entry = event.entry
        key = _request(entry) if overlapping else entry.process
        if entry.type == "invoke":
            if key in pending:
                raise entry.bad(_second_invocation(entry, invocations[pending[key]].entry))
            pending[key] = len(invocations)
            invocations.append(event)
            completions.append(None)
        elif key in pending:
            completions[pending.pop(key)] = event
        else:
            owner = "" if entry.process is None else f" of process {entry.process:.40}"
            raise entry.bad(f"this {entry.type} event{owner} has no pending invocation")
    return invocations, completions


def _request(entry: ParsedEntry) -> str:
    """Return the part of an event that its invocation and its completion have in common."""
    value = or_null(entry.value)
    if entry.f in ("read", "get"):
        value = None
    elif isinstance(value, list | tuple):
        value = [step[:2] if _is_read(step) else step for step in value]
    return brief([entry.f, or_null(entry.key), value], entry.notation, 10_000)


def _is_read(step: Any) -> bool:
    return isinstance(step, list | tuple) and len(step) > 1 and name_of(step[0]) in ("r", "read")


def _second_invocation(event: ParsedEntry, first: ParsedEntry) -> str:
    if event.process is None:
        return (
            f"this invocation overlaps an identical one in {first.where}, so their completions "
            "cannot be distinguished: add a process to each event"
        )
    return (
        f"process {event.process:.40} invokes an operation while the one in {first.where} "
        "is still pending"
    )
