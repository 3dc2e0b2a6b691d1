"""Translation of recorded operations into the conventions of a model.

Recorders write the same outcome in many ways. A missing key may be null or an error, and a failed
compare-and-set may be an error or `false`. Input that fits no convention is rejected with its line, because
a model would report it as a violation of the system under test.
"""

from __future__ import annotations

import dataclasses
import math
import sys
from collections.abc import Callable
from typing import Any

from msgspec import UNSET
from msgspec.structs import replace

from autograder.checkers import Model, Operation
from autograder.checkers.calls import succeeded
from autograder.checkers.histories import edn
from autograder.checkers.histories.edn import Atom
from autograder.checkers.histories.entries import BadHistory
from autograder.checkers.histories.recording import Record, Recording
from autograder.checkers.histories.steps import TXN
from autograder.checkers.histories.values import (
    EXACT,
    SEQUENCE,
    BadValue,
    Notation,
    Vector,
    brief,
    exact,
    fixed,
    name_of,
    pairs_of,
    render,
    source_of,
)
from autograder.checkers.model import ABORTED, MISMATCH, MISSING


class _Unsuitable(Exception):
    """An operation or an initial state that the model cannot represent."""


def adapt(
    recording: Recording, name: str, model: Model, initial: Any
) -> tuple[list[Operation], Model]:
    """Translate a file's operations into the conventions of the model. Raises `BadHistory`.

    Returns one operation for each record, and the model with `initial` as its initial state.
    """
    built_in = name in ADAPTERS
    if not model.keyed and built_in:
        reject_independent_keys(recording, name)
    if model.personal and not recording.has_processes:
        raise BadHistory(f"the model {model.name!r} needs a process in each event")
    operations = _translate(recording, name)
    if initial is not UNSET:
        model = dataclasses.replace(model, initial=_initial_state(recording, name, model, initial))
    if built_in:
        _note_unchecked_echoes(recording, operations)
    if name == "counter":
        return _allow_rounding(operations, model.initial), model
    if name in ("cas-register", "cas-store"):
        return _allow_cas_on_nil(operations, model, recording)
    return operations, model


def _translate(recording: Recording, name: str) -> list[Operation]:
    operations = []
    notation, adapter = recording.notation, ADAPTERS.get(name)
    for record in recording.records:
        try:
            if adapter is None:
                operations.append(_plain_operation(record, notation))
                continue
            operation = exact_operation(record, notation)
            if record.echo is not None:
                operation = _with_echo(record, operation, name)
            operations.append(adapter(operation))
        except (BadValue, _Unsuitable) as error:
            raise record.last.bad(str(error)) from None
    return operations


def exact_operation(record: Record, notation: Notation) -> Operation:
    """Return a record's operation with values that compare by the rules of JSON or EDN.

    See `values.exact`. Raises `BadHistory`.
    """
    operation, entry = record.operation, record.start
    for value in (operation.result, *operation.args):
        if type(value) not in EXACT:
            break
    else:
        return operation
    try:
        args = tuple([exact(arg, notation) for arg in operation.args])
        entry = record.last
        return replace(operation, args=args, result=exact(operation.result, notation))
    except BadValue as error:
        raise entry.bad(str(error)) from None


def _plain_operation(record: Record, notation: Notation) -> Operation:
    """Return a record's operation with ordinary Python values, for a model from a user's file.

    That model decides which values are equal.
    """
    operation = record.operation
    exact_operation(record, notation)  # rejects duplicate keys and deep nesting
    try:
        args, result = edn.to_python(operation.args), edn.to_python(operation.result)
    except TypeError:
        raise _Unsuitable("a map is used as the key of a map") from None
    if operation.name == TXN and result is not None:
        result = [list(edn.to_python(step)) for step in result]
    return replace(operation, args=fixed(args), result=result)


def reject_independent_keys(recording: Recording, name: str) -> None:
    """Raise `BadHistory` if the history uses several keys, which a model without keys would mix up."""
    is_register = name in ("register", "cas-register")
    advice = "pass --model cas-store" if is_register else "check each key separately"
    keys: dict[str, Record] = {}
    for record in recording.records:
        if record.start.key is not UNSET:
            keys.setdefault(brief(record.start.key, recording.notation, 1_000), record)
        if len(keys) > 1:
            first, second = keys
            raise record.start.bad(
                f"the key is {second:.80} here and {first:.80} in {keys[first].start.where}, but the "
                f"model {name} has no keys: {advice}"
            )
        value = record.start.value
        if record.operation.name == "read" and _is_key_with_nil(value, record):
            raise record.start.bad(
                f"the read is invoked with {record.start.show(value)}, which is Jepsen's [key value] "
                f"form for independent keys, but the model {name} has no keys: {advice}"
            )


def _is_key_with_nil(value: Any, record: Record) -> bool:
    is_invocation = record.start.type == "invoke"
    return is_invocation and isinstance(value, SEQUENCE) and len(value) == 2 and value[1] is None


def _is_acknowledgment(value: Any) -> bool:
    name = name_of(value)
    return source_of(value) is True or (isinstance(name, str) and name.lower() == "ok")


def _is_echo(value: Any, operation: Operation) -> bool:
    """Return whether a result only repeats the arguments, with or without the key."""
    args = operation.args
    return value in (args[-1], args, args[1:])


def _with_echo(record: Record, operation: Operation, name: str) -> Operation:
    """Use the value in an update's `ok` event as the operation's result, so that it is validated.

    Appends, counters and versioned stores are skipped, because the value's meaning is unknown there.
    """
    if operation.name == "append" or name in ("counter", "versioned-store"):
        return operation
    return replace(operation, result=exact(record.echo, record.last.notation))


def _note_unchecked_echoes(recording: Recording, operations: list[Operation]) -> None:
    for record, operation in zip(recording.records, operations, strict=True):
        if record.echo is not None and operation.name in ("append", "add", "put"):
            try:
                echo = exact(record.echo, recording.notation)
            except BadValue as error:
                raise record.last.bad(str(error)) from None
            if not _is_acknowledgment(echo) and not _is_echo(echo, operation):
                recording.notes.append(
                    f"the values in the ok events of {operation.name} differ from the arguments, first "
                    f"in {record.last.where}, and were not checked"
                )
                return


def _update(operation: Operation, failure: int = ABORTED) -> Operation:
    """Normalize the result of an operation that returns no data, such as a write, to None.

    `false` from a cas, acquire or release becomes the error `failure`. A successful operation with
    a result other than an acknowledgment or its own arguments raises `_Unsuitable`.
    """
    result = operation.result
    if result is None:
        return operation
    if source_of(result) is False and operation.name in ("cas", "acquire", "release"):
        return replace(
            operation, result=None, error=failure if succeeded(operation) else operation.error
        )
    if not succeeded(operation) or _is_acknowledgment(result) or _is_echo(result, operation):
        return replace(operation, result=None)
    raise _Unsuitable(
        f"{operation} completed with {result!r:.80}, but expected its own argument, null, true or ok"
    )


def _register(operation: Operation) -> Operation:
    if operation.name == "cas" and source_of(operation.result) is False:
        return _update(operation, MISMATCH.code)
    if operation.name != "read":
        return _update(operation)
    missing = operation.error == MISSING.code
    return replace(operation, error=None, result=None) if missing else operation


def _cas_store(operation: Operation) -> Operation:
    if operation.name != "read":
        return _register(operation)
    missing = succeeded(operation) and operation.result is None
    return replace(operation, error=MISSING.code) if missing else operation


def _key_value(operation: Operation) -> Operation:
    """Translate an operation for the `KeyValue` model, in which a missing key or null is `""`."""
    if operation.name == "get":
        missing = operation.error == MISSING.code or (
            operation.result is None and succeeded(operation)
        )
        return replace(operation, error=None, result="") if missing else operation
    key, value = operation.args
    if operation.name == "put":
        return (
            _update(operation) if value is not None else replace(_update(operation), args=(key, ""))
        )
    if not isinstance(value, (str, tuple)):
        raise _Unsuitable(f"append takes a string, but got {value!r:.80}")
    is_true = operation.result is not None and source_of(operation.result) is True
    return replace(operation, result=None) if is_true else operation


def _versioned_store(operation: Operation) -> Operation:
    result = operation.result
    if operation.name == "put":
        version = operation.args[2]
        if type(version) is not int:
            raise _Unsuitable(f"the version of a put must be an integer, but is {version!r:.80}")
        return replace(operation, result=None) if result == version + 1 else _update(operation)
    if not succeeded(operation):
        return operation
    if result in (None, ("", 0), (None, 0)):
        return replace(operation, result=None, error=MISSING.code)
    if not isinstance(result, tuple) or len(result) != 2:
        raise _Unsuitable(f"get must return [value, version], but returned {result!r:.80}")
    return operation


def _number(value: Any) -> int | float | None:
    number = source_of(value)
    if type(number) is float and math.isfinite(number):
        return int(number) if number.is_integer() else number
    return number if type(number) is int else None


def _counter(operation: Operation) -> Operation:
    if operation.name == "read":
        number = _number(operation.result)
        return operation if number is None else replace(operation, result=number)
    delta = _number(operation.args[0])
    if delta is None:
        raise _Unsuitable(f"add takes a number, but got {operation.args[0]!r:.80}")
    return replace(_update(operation), args=(delta,))


class _RoundedSum(float):
    """A counter value that equals any number within `tolerance`, to allow for rounding errors.

    The last digits of a floating-point sum depend on the order of the additions.
    """

    tolerance = 0.0

    def __eq__(self, other: object) -> bool:
        return isinstance(other, int | float) and abs(self - other) <= self.tolerance

    __hash__ = float.__hash__


def _allow_rounding(operations: list[Operation], initial: Any) -> list[Operation]:
    numbers = (initial, *(arg for operation in operations for arg in operation.args))
    if not any(isinstance(number, float) for number in numbers):
        return operations
    # Each addition errs by at most half a unit in the last place, in the system and again in the model.
    magnitude = sum(min(abs(number), 1e300) for number in numbers)

    def rounded(number: float) -> _RoundedSum:
        result = _RoundedSum(number)
        result.tolerance = len(numbers) * sys.float_info.epsilon * magnitude
        return result

    return [
        replace(each, result=rounded(each.result))
        if isinstance(each.result, int | float) and abs(each.result) < 1e300
        else each
        for each in operations
    ]


def _members(value: Any) -> Any:
    """Return the members of an EDN set as a sequence, and null as an empty one."""
    source = source_of(value)
    if isinstance(source, edn.Set):
        return exact(source.members, Notation.EDN)
    return Vector() if value is None else value


def _set(operation: Operation) -> Operation:
    if operation.name == "add":
        return _update(operation)
    return (
        replace(operation, result=_members(operation.result)) if succeeded(operation) else operation
    )


def _log(operation: Operation) -> Operation:
    if operation.name == "append":
        return operation if type(operation.result) is int else _update(operation)
    empty = succeeded(operation) and operation.result is None
    return replace(operation, result=Vector()) if empty else operation


def _lock(operation: Operation) -> Operation:
    return _update(operation) if source_of(operation.result) is False else operation


def _multi_register(operation: Operation) -> Operation:
    if any(verb == "append" for verb, _, _ in operation.args):
        raise _Unsuitable("a multi-register has no append: pass a model such as serializable")
    return operation


ADAPTERS: dict[str, Callable[[Operation], Operation]] = {
    "register": _register,
    "cas-register": _register,
    "multi-register": _multi_register,
    "cas-store": _cas_store,
    "key-value": _key_value,
    "versioned-store": _versioned_store,
    "lock": _lock,
    "mutex": _lock,
    "counter": _counter,
    "set": _set,
    "log": _log,
}


def _allow_cas_on_nil(
    operations: list[Operation], model: Model, recording: Recording
) -> tuple[list[Operation], Model]:
    """Make null an ordinary value if a compare-and-set relies on that, as it may in Knossos.

    Otherwise the models follow Maelstrom: a compare-and-set on an empty register fails with error 20.
    """
    if not any(
        operation.name == "cas"
        and (operation.args[-2] is None or record.operation.error != operation.error)
        for record, operation in zip(recording.records, operations, strict=True)
    ):
        return operations, model
    nil, keys = Atom(render(None, recording.notation), None), int(model.keyed)

    def with_nil(operation: Operation) -> Operation:
        key, values = operation.args[:keys], operation.args[keys:]
        found_nil = operation.name == "read" and succeeded(operation) and operation.result is None
        if found_nil or (operation.error == MISSING.code and operation.name != "write"):
            return replace(operation, name="read", args=key, error=None, result=nil)
        return replace(operation, args=(*key, *(nil if each is None else each for each in values)))

    initial = nil if model.initial is None else model.initial
    return list(map(with_nil, operations)), dataclasses.replace(model, initial=initial)


def _initial_state(recording: Recording, name: str, model: Model, initial: Any) -> Any:
    notation = recording.notation
    try:
        value = exact(initial, notation)
        if name not in ADAPTERS:
            return fixed(edn.to_python(initial))
        if name == "multi-register":
            return _initial_registers(recording, initial)
        if model.keyed and isinstance(initial, dict | edn.Map):
            recording.notes.append(
                "--initial is the value of every key, not a map from keys to values"
            )
        return _checked_state(name, value)
    except (BadValue, _Unsuitable, TypeError) as error:
        raise BadHistory(
            f"--initial {brief(initial, notation)} is not a state of the model {name}: {error}"
        ) from None


def _checked_state(name: str, value: Any) -> Any:
    if name == "counter":
        return _expect(_number(value), int | float, "a number")
    if name == "set":
        return frozenset(_expect(_members(value), tuple, "a list"))
    if name == "log":
        return _expect(value, tuple, "a list")
    if name == "mutex":
        return _expect(source_of(value), bool, "true or false")
    if name == "lock":
        return None if value is None else str(_expect(name_of(value), str | int, "a client"))
    if name == "versioned-store":
        version = value[1] if isinstance(value, tuple) and len(value) == 2 else None
        _expect(version, int, "[value, version]")
    return "" if name == "key-value" and value is None else value


def _expect(value: Any, kind: Any, description: str) -> Any:
    if not isinstance(value, kind):
        raise _Unsuitable(f"expected {description}")
    return value


def _initial_registers(recording: Recording, initial: Any) -> frozenset[tuple[Any, Any]]:
    """Match the keys of `--initial` to the history's. JSON has to write the keys `:x` and 1 as strings."""
    notation = recording.notation
    used = {exact(step[1], notation) for each in recording.records for step in each.operation.args}
    by_name = {str(name_of(key)): key for key in sorted(used, key=repr)}
    if not isinstance(initial, SEQUENCE) or any(
        not isinstance(p, SEQUENCE) or len(p) != 2 for p in initial
    ):
        initial = pairs_of(_expect(initial, dict | edn.Map, "a map from keys to values"))
    state = {}
    for written, value in initial:
        key = exact(written, notation)
        key = key if key in used or not isinstance(key, str) else by_name.get(key, key)
        if key not in used:
            recording.notes.append(f"no transaction uses the key {key!r:.80} of --initial")
        state[key] = exact(value, notation)
    return frozenset(state.items())
