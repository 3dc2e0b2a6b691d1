"""Construction of operations from the entries of a history.

An entry is either a whole operation, with the fields of `Operation`, or one of Jepsen's events.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from msgspec.structs import replace

from autograder.checkers import Operation
from autograder.checkers.calls import is_definite
from autograder.checkers.histories.entries import NEMESIS, BadHistory, ParsedEntry
from autograder.checkers.histories.entry_validation import (
    check_other_names,
    check_outcome,
    error_code,
)
from autograder.checkers.histories.events import TYPES, Event, client_name, pair_events, read_events
from autograder.checkers.histories.steps import TXN, completed_steps, parse_steps
from autograder.checkers.histories.times import Clock, Timestamp, to_microseconds
from autograder.checkers.histories.values import SEQUENCE, Notation, brief, name_of
from autograder.checkers.model import ABORTED, VARIADIC


@dataclass(slots=True)
class Record:
    """An operation and its origin in the file.

    The values in `operation` are as parsed. `start` and `end` are the same entry for a whole operation, and
    for a completion without an invocation. `echo` is the value in the completion of an update.
    `last_tick` is the position in time of the last event, even if that leaves the outcome unknown.
    """

    operation: Operation
    start: ParsedEntry
    end: ParsedEntry | None
    invoked: Timestamp | None
    returned: Timestamp | None
    echo: Any = None
    last_tick: int = 0

    @property
    def last(self) -> ParsedEntry:
        """The completion, or the invocation if there is no completion."""
        return self.end or self.start


@dataclass
class Recording:
    """The operations of a file in order of invocation, and notes on how the file was interpreted."""

    records: list[Record]
    notation: Notation
    notes: list[str] = field(default_factory=list)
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
    entries = [each for each in entries if name_of(each.fields.get("process")) != NEMESIS]
    if not entries:
        raise BadHistory("the file contains no operations of clients")
    recording = Recording([], entries[0].notation)
    reader, first = _OperationReader(arity, keyed), entries[0].fields
    if "invoked" not in first and ("process" in first or name_of(first.get("type")) in TYPES):
        _read_events(recording, read_events(entries, unit, recording.notes), reader)
    else:
        _read_whole_operations(recording, entries, Clock(unit or "s"), reader)
    records = recording.records
    records.sort(key=_interval)
    _check_one_at_a_time(records)
    times = (time for record in records for time in (record.invoked, record.returned))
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
        for name in ("client", "name", "invoked"):
            if entry.fields.get(name) is None:
                raise BadHistory(
                    f"{entry.where} has no {name!r}: an operation has client, name, args, invoked, "
                    "returned and result; an event has process, type, f and value"
                )
        assert invoked is not None
        start, end = ticks[invoked.nanoseconds], returned and ticks[returned.nanoseconds]
        operation = reader.from_entry(entry, start, end)
        recording.records.append(Record(operation, entry, entry, invoked, returned))


def _read_events(recording: Recording, events: list[Event], reader: _OperationReader) -> None:
    recording.has_processes = events[0].process is not None
    recording.has_invocations = any(event.type == "invoke" for event in events)
    available: dict[str, int] = {}  # when each process completed its previous operation
    for invocation, completion in pair_events(events):
        first = invocation or completion
        assert first is not None
        client = first.process or f"client {len(recording.records) + 1}"
        invoked = invocation.tick if invocation else available.get(client, 0)
        if completion is not None:
            available[client] = completion.tick
        recording.records.append(reader.from_events(client, invoked, invocation, completion))


def _check_one_at_a_time(records: list[Record]) -> None:
    latest: dict[str, Record] = {}
    for record in records:
        operation = record.operation
        before = latest.get(operation.client)
        if before is not None and (before.operation.returned or 0) > operation.invoked:
            raise record.start.error(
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
        fields = entry.fields
        name = self._name(entry, "name")
        args, result = fields.get("args"), fields.get("result")
        if args is None:
            args = self._args(entry, name, fields.get("value"))
        elif not isinstance(args, SEQUENCE):
            raise entry.error(f"args is {entry.show(args)}, but must be a list")
        elif name == TXN:
            args = parse_steps(entry, args)
        elif self._arity[name] not in (VARIADIC, len(args)):
            raise entry.error(f"{name} has {len(args)} arguments, but takes {self._arity[name]}")
        if "result" not in fields and returned is not None and self._arity[name] == self._keyed:
            has_key = not self._keyed or "key" in fields or "args" in fields
            result = fields.get("value") if has_key else self._split(entry)[1]
        error = error_code(entry)
        check_outcome(entry, invoked, returned, result, error)
        if error is None:
            check_other_names(entry, self._arity[name] == self._keyed and result is None)
        if name == TXN and returned is not None and error is None:
            result = completed_steps(entry, args, result)
        client = client_name(entry, "client") or ""
        return Operation(client, name, tuple(args), invoked, returned, result, error)

    def from_events(
        self, client: str, invoked: int, invocation: Event | None, completion: Event | None
    ) -> Record:
        first = invocation or completion
        assert first is not None
        start, end = first.entry, completion.entry if completion else None
        name = self._name(start, "f")
        if end is not None and (other := self._name(end, "f")) != name:
            raise end.error(f"this {other} completes the {name} in {start.where}")
        succeeded = completion is not None and completion.type == "ok"
        # Some clients choose the arguments only when they run the operation.
        source = end if end and succeeded and self._lacks_args(name, start, end) else start
        args = self._args(source, name, source.fields.get("value"))
        operation = Operation(client, name, tuple(args), invoked)
        record = Record(operation, start, end, invocation.time if invocation else None, None)
        record.last_tick = (completion or first).tick
        if completion is None or completion.type == "info":
            return record
        record.returned, result, error = completion.time, None, None
        if not succeeded:
            error = completion.entry.fields.get("error")
            error = error if type(error) is int and is_definite(error) else ABORTED
        elif name == TXN:
            result = completed_steps(completion.entry, args, completion.entry.fields.get("value"))
        elif self._arity[name] > self._keyed:
            record.echo = self._completed_value(source, completion.entry, args)
        else:
            result = self._completed_value(source, completion.entry, args)
        record.operation = replace(operation, returned=completion.tick, result=result, error=error)
        return record

    def _name(self, entry: ParsedEntry, field: str) -> str:
        name = name_of(entry.fields.get(field))
        steps = entry.fields.get("value")
        if isinstance(name, str) and name in self._arity:
            return name
        if TXN in self._arity and field == "f" and (name is None or _are_steps(steps)):
            return TXN  # Elle ignores `f`
        if name is None:
            raise entry.error("this event has no 'f', which names the operation")
        hint = "; for transactions, pass a model such as serializable" if name == TXN else ""
        raise entry.error(
            f"this model has no operation {entry.show(name)}, only {', '.join(self._arity)}{hint}"
        )

    def _lacks_args(self, name: str, start: ParsedEntry, end: ParsedEntry) -> bool:
        if start.fields.get("value") is not None:
            return False
        if self._keyed and "key" not in start.fields:
            return "key" in end.fields or _is_pair(end.fields.get("value"))
        return name == TXN or self._arity[name] > self._keyed

    def _split(self, entry: ParsedEntry) -> tuple[Any, Any]:
        """Return the key and the value of an entry of a keyed model."""
        value = entry.fields.get("value")
        if "key" in entry.fields:
            return entry.fields["key"], value
        return (
            (value[0], value[1])
            if isinstance(value, SEQUENCE) and len(value) == 2
            else (value, None)
        )

    def _args(self, entry: ParsedEntry, name: str, value: Any) -> list[Any]:
        if "value" not in entry.fields and self._arity[name] != self._keyed:
            raise entry.error(f"this {name} has neither 'value' nor 'args'")
        if name == TXN:
            return parse_steps(entry, [] if value is None else value)
        count = self._arity[name]
        key: list[Any] = []
        if count == VARIADIC:
            return list(value) if isinstance(value, SEQUENCE) else [value]
        if self._keyed:
            if "key" not in entry.fields and count > 1 and not _is_pair(value):
                if isinstance(value, SEQUENCE) and len(value) == count:
                    return list(value)
                raise entry.error(
                    f"the value of {name} is {entry.show(value)}, but this model expects [key, value] "
                    "or a field 'key'; for a single register, pass --model cas-register"
                )
            *key, value = self._split(entry)
        count -= len(key)
        if count <= 1:
            return [*key, value] if count else key
        if not isinstance(value, SEQUENCE) or len(value) != count:
            raise entry.error(
                f"the value of {name} is {entry.show(value)}, but must be a list of {count} values"
            )
        return [*key, *value]

    def _completed_value(self, start: ParsedEntry, end: ParsedEntry, args: list[Any]) -> Any:
        """Return the value in an `ok` event without its key, which must be that of the invocation."""
        value = end.fields.get("value")
        if value is None:
            value = end.fields.get("result")
        if not self._keyed:
            return value
        expected = brief(args[0], start.notation, 1_000)
        if "key" in end.fields or "key" in start.fields:
            key = end.fields.get("key", args[0])
        elif not _is_pair(value):
            return value
        else:
            key, inner = self._split(end)
            if (
                not _is_pair(start.fields.get("value"))
                and brief(key, end.notation, 1_000) != expected
            ):
                return value  # the invocation had a bare key, so this is a bare result
            value = inner
        if brief(key, end.notation, 1_000) != expected:
            raise end.error(
                f"this completion has the key {end.show(key)}, but its invocation in {start.where} "
                f"has the key {start.show(args[0])}"
            )
        return value


def _is_pair(value: Any) -> bool:
    return isinstance(value, SEQUENCE) and len(value) == 2


def _are_steps(value: Any) -> bool:
    return isinstance(value, SEQUENCE) and all(isinstance(step, SEQUENCE) for step in value)
