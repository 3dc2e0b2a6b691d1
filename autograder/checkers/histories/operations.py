"""Construction of operations from the entries of a history.

An entry is either a whole operation, with the fields of `Operation`, or one of Jepsen's events.
"""

from __future__ import annotations

import math
from collections.abc import Mapping

from autograder.checkers.histories.entries import NEMESIS, BadHistory, ParsedEntry
from autograder.checkers.histories.events import TYPES, Event, pair_events, read_events
from autograder.checkers.histories.operation_reader import OperationReader
from autograder.checkers.histories.recording import Record, Recording
from autograder.checkers.histories.times import Clock, to_microseconds


def read_recording(
    entries: list[ParsedEntry], arity: Mapping[str, int], keyed: bool, unit: str | None = None
) -> Recording:
    """Build the operations of a model from entries. Raises `BadHistory`.

    Args:
        entries: The parsed file.
        arity: The number of arguments of each operation of the model.
        keyed: Whether the first argument names one of many independent objects.
        unit: The unit of numeric times, or None for the default of the entries' form.
    """
    entries = [each for each in entries if each.process != NEMESIS]
    if not entries:
        raise BadHistory("the file contains no operations of clients")
    recording = Recording([], entries[0].notation, [])
    reader, first = OperationReader(arity, keyed), entries[0]
    if first.invoked is None and (first.process is not None or first.type in TYPES):
        _read_events(recording, read_events(entries, unit, recording.notes), reader)
    else:
        _read_whole_operations(recording, entries, Clock(unit or "s"), reader)
    times = (time for record in recording.records for time in (record.invoked, record.returned))
    if unit is not None and not any(time and not time.date for time in times):
        recording.notes.append("--unit has no effect, because the history has no numeric times")
    return recording


def _interval(record: Record) -> tuple[int, float]:
    operation = record.operation
    return operation.invoked, math.inf if operation.returned is None else operation.returned


def _read_whole_operations(
    recording: Recording, entries: list[ParsedEntry], clock: Clock, reader: OperationReader
) -> None:
    times = [(clock.parse(entry, "invoked"), clock.parse(entry, "returned")) for entry in entries]
    ticks = to_microseconds(time for pair in times for time in pair)
    for entry, (invoked, returned) in zip(entries, times, strict=True):
        if entry.client is None or entry.name is None or invoked is None:
            name = next(
                each for each in ("client", "name", "invoked") if getattr(entry, each) is None
            )
            raise BadHistory(
                f"{entry.where} has no {name!r}: an operation has client, name, args, invoked, "
                "returned and result; an event has process, type, f and value"
            )
        end = ticks[returned.nanoseconds] if returned else None
        operation = reader.from_entry(entry, ticks[invoked.nanoseconds], end)
        recording.records.append(Record(operation, entry, entry, invoked, returned))
    recording.records.sort(key=_interval)
    _check_one_at_a_time(recording.records)


def _read_events(recording: Recording, events: list[Event], reader: OperationReader) -> None:
    recording.has_processes = events[0].entry.process is not None
    recording.has_invocations = any(event.entry.type == "invoke" for event in events)
    invocations, completions = (
        pair_events(events) if recording.has_invocations else _unpaired(events)
    )
    clients = [
        event.entry.process or f"client {number}" for number, event in enumerate(invocations, 1)
    ]
    recording.records = list(map(reader.from_events, clients, invocations, completions))
    if not recording.has_invocations:
        recording.records.sort(key=_interval)
        _check_one_at_a_time(recording.records)
    elif events[0].time is not None:  # invocations may have the same tick
        recording.records.sort(key=_interval)


def _unpaired(completions: list[Event]) -> tuple[list[Event], list[Event]]:
    """Give each completion an invocation, at the previous completion of its process."""
    invocations = []
    available: dict[str | None, int] = {}
    for event in completions:
        invocations.append(Event(event.entry, None, available.get(event.entry.process, 0)))
        if event.entry.process:
            available[event.entry.process] = event.tick
    return invocations, completions


def _check_one_at_a_time(records: list[Record]) -> None:
    latest: dict[str, Record] = {}
    for record in records:
        operation = record.operation
        before = latest.get(operation.client)
        if before is not None and (before.operation.returned or 0) > operation.invoked:
            raise record.start.bad(
                f"client {operation.client:.40} invokes {operation.name} before its "
                f"{before.operation.name} in {before.start.where} has returned: a client runs one "
                "operation at a time, so give each thread or connection its own name"
            )
        latest[operation.client] = record
