"""Construction of operations from the entries of a history.

An entry is either a whole operation, with the fields of `Operation`, or one of Jepsen's events.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from msgspec import UNSET, Struct

from autograder.checkers import Operation
from autograder.checkers.calls import is_definite
from autograder.checkers.histories.entries import NEMESIS, BadHistory, ParsedEntry, or_null
from autograder.checkers.histories.entry_validation import (
    check_other_names,
    check_outcome,
    error_code,
)
from autograder.checkers.histories.events import TYPES, Event, pair_events, read_events
from autograder.checkers.histories.steps import TXN, completed_steps, parse_steps
from autograder.checkers.histories.times import Clock, Timestamp, to_microseconds
from autograder.checkers.histories.values import SEQUENCE, Notation, brief
from autograder.checkers.model import ABORTED, VARIADIC


class Record(Struct, gc=False):
    """An operation and its origin in the file.

    The values in `operation` are as parsed. `start` and `end` are the same entry for a whole operation, and
    for a completion without an invocation. `last_tick` is the position in time of the last event, even if
    that leaves the outcome unknown. `echo` is the value in the completion of an update, unless it is
    plainly the invocation's.
    """

    operation: Operation
    start: ParsedEntry
    end: ParsedEntry | None
    invoked: Timestamp | None
    returned: Timestamp | None
    last_tick: int = 0
    echo: Any = None

    @property
    def last(self) -> ParsedEntry:
        """The completion, or the invocation if there is no completion."""
        return self.end or self.start


class Recording(Struct):
    """The operations of a file in order of invocation, and notes on how the file was interpreted."""

    records: list[Record]
    notation: Notation
    notes: list[str]
    has_processes: bool = True
    has_invocations: bool = True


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
    reader, first = _OperationReader(arity, keyed), entries[0]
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
    recording: Recording, entries: list[ParsedEntry], clock: Clock, reader: _OperationReader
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


def _read_events(recording: Recording, events: list[Event], reader: _OperationReader) -> None:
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


class _OperationReader:
    """A parser of the names, arguments and results of one model's operations."""

    def __init__(self, arity: Mapping[str, int], keyed: bool) -> None:
        self._arity, self._keyed = arity, keyed

    def from_entry(self, entry: ParsedEntry, invoked: int, returned: int | None) -> Operation:
        name = self._name(entry, entry.name)
        args, result, is_read = entry.args, entry.result, self._arity[name] == self._keyed
        if args is None:
            args = self._args(entry, name)
        elif not isinstance(args, SEQUENCE):
            raise entry.bad(f"args is {entry.show(args)}, but must be a list")
        elif name == TXN:
            args = parse_steps(entry, args)
        elif self._arity[name] not in (VARIADIC, len(args)):
            raise entry.bad(f"{name} has {len(args)} arguments, but takes {self._arity[name]}")
        if result is UNSET:
            result = self._value_read(entry) if is_read and returned is not None else None
        error = error_code(entry)
        check_outcome(entry, invoked, returned, result, error)
        if error is None:
            check_other_names(entry, is_read and result is None)
        if name == TXN and returned is not None and error is None:
            result = completed_steps(entry, args, result)
        return Operation(entry.client or "", name, tuple(args), invoked, returned, result, error)

    def from_events(self, client: str, invocation: Event, completion: Event | None) -> Record:
        start, invoked = invocation.entry, invocation.tick
        name = self._name(start, start.f)
        if completion is None:
            operation = Operation(client, name, self._args(start, name), invoked)
            return Record(operation, start, None, invocation.time, None, invoked)
        end, tick = completion.entry, completion.tick
        if end.f != name and (other := self._name(end, end.f)) != name:
            raise end.bad(f"this {other} completes the {name} in {start.where}")
        if end.type == "info":
            operation = Operation(client, name, self._args(start, name), invoked)
            return Record(operation, start, end, invocation.time, None, tick)
        result = error = echo = None
        if end.type == "fail":
            args = self._args(start, name)
            error = end.error if type(end.error) is int and is_definite(end.error) else ABORTED
        else:
            # Some clients choose the arguments only when they run the operation.
            is_bare = start.value is None or start.value is UNSET
            source = end if is_bare and self._completion_has_args(name, start, end) else start
            args = self._args(source, name)
            if name == TXN:
                result = completed_steps(end, args, or_null(end.value))
            elif self._arity[name] <= self._keyed:
                result = self._completed_value(source, end, args)
            elif is_bare or end.value is not start.value or end.key is not start.key:
                echo = self._completed_value(source, end, args)
        operation = Operation(client, name, args, invoked, tick, result, error)
        return Record(operation, start, end, invocation.time, completion.time, tick, echo)

    def _name(self, entry: ParsedEntry, name: Any) -> str:
        if type(name) is str and name in self._arity:
            return name
        if (
            TXN in self._arity
            and entry.invoked is None
            and (name is None or _are_steps(entry.value))
        ):
            return TXN  # Elle ignores an event's `f`
        if name is None:
            raise entry.bad("this event has no 'f', which names the operation")
        hint = "; for transactions, pass a model such as serializable" if name == TXN else ""
        raise entry.bad(
            f"this model has no operation {entry.show(name)}, only {', '.join(self._arity)}{hint}"
        )

    def _completion_has_args(self, name: str, start: ParsedEntry, end: ParsedEntry) -> bool:
        if self._keyed and start.key is UNSET:
            return end.key is not UNSET or _is_pair(end.value)
        return name == TXN or self._arity[name] > self._keyed

    def _args(self, entry: ParsedEntry, name: str) -> tuple[Any, ...]:
        count, value = self._arity[name], entry.value
        if value is UNSET:
            if count != self._keyed:
                raise entry.bad(f"this {name} has neither 'value' nor 'args'")
            value = None
        if name == TXN:
            return tuple(parse_steps(entry, [] if value is None else value))
        if count == VARIADIC:
            return tuple(value) if isinstance(value, SEQUENCE) else (value,)
        key: tuple[Any, ...] = ()
        if self._keyed:
            count -= 1
            if entry.key is not UNSET:
                key = (entry.key,)
            elif _is_pair(value):
                key, value = (value[0],), value[1]
            elif count <= 0:
                return (value,)
            elif isinstance(value, SEQUENCE) and len(value) == count + 1:
                return tuple(value)
            else:
                raise entry.bad(
                    f"the value of {name} is {entry.show(value)}, but this model expects [key, value] "
                    "or a field 'key'; for a single register, pass --model cas-register"
                )
        if count <= 1:
            return (*key, value) if count else key
        if not isinstance(value, SEQUENCE) or len(value) != count:
            raise entry.bad(
                f"the value of {name} is {entry.show(value)}, but must be a list of {count} values"
            )
        return (*key, *value)

    def _value_read(self, entry: ParsedEntry) -> Any:
        """Return the result of a whole read that has it in `value`, possibly after the key."""
        if not self._keyed or entry.key is not UNSET or entry.args is not None:
            return or_null(entry.value)
        return entry.value[1] if _is_pair(entry.value) else None

    def _completed_value(self, start: ParsedEntry, end: ParsedEntry, args: tuple[Any, ...]) -> Any:
        """Return the value in an `ok` event without its key, which must be that of the invocation."""
        value = end.value
        if value is None or value is UNSET:
            value = or_null(end.result)
        if not self._keyed or end.key is args[0]:
            return value
        if end.key is not UNSET:
            key = end.key
        elif start.key is not UNSET or not _is_pair(value):
            return value
        else:
            key, inner = value
            has_key = value is end.value and _is_same(key, args[0], end.notation)
            if not _is_pair(start.value) and not has_key:
                return value  # the invocation had a bare key, so this is a bare result
            value = inner
        if not _is_same(key, args[0], end.notation):
            raise end.bad(
                f"this completion has the key {end.show(key)}, but its invocation in {start.where} "
                f"has the key {start.show(args[0])}"
            )
        return value


def _is_same(key: Any, other: Any, notation: Notation) -> bool:
    if type(key) is type(other) and type(key) in (str, int):
        return bool(key == other)
    return brief(key, notation, 1_000) == brief(other, notation, 1_000)


def _is_pair(value: Any) -> bool:
    return isinstance(value, SEQUENCE) and len(value) == 2


def _are_steps(value: Any) -> bool:
    return isinstance(value, SEQUENCE) and all(isinstance(step, SEQUENCE) for step in value)
