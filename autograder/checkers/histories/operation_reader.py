"""Parsing of one operation's name, arguments and result, in the forms that recorders write them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from msgspec import UNSET

from autograder.checkers import Operation
from autograder.checkers.calls import is_definite
from autograder.checkers.histories.entries import ParsedEntry, or_null
from autograder.checkers.histories.entry_validation import (
    check_other_names,
    check_outcome,
    error_code,
)
from autograder.checkers.histories.events import Event
from autograder.checkers.histories.recording import Record
from autograder.checkers.histories.steps import TXN, completed_steps, parse_steps
from autograder.checkers.histories.values import SEQUENCE, Notation, brief
from autograder.checkers.model import ABORTED, VARIADIC


class OperationReader:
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
        if self._keyed and entry.key is not UNSET:
            key, count = (entry.key,), count - 1
        elif self._keyed and _is_pair(value):
            key, count, value = (value[0],), count - 1, value[1]
        elif (
            self._keyed and count > 1 and not (isinstance(value, SEQUENCE) and len(value) == count)
        ):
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
