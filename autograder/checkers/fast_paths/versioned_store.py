"""The fast path for the versioned store, in which versions reveal the order of the puts.

An acknowledged put with version i leads from version i to i + 1, and a put with no response may do so.
A rejected put observed a different version. A put that ended with Maybe combines both: it may lead to
i + 1 at any time, and it observed a different version before its response. Version 0 is a missing key.
"""

from __future__ import annotations

from typing import Any

from autograder.base.error_codes import MAYBE
from autograder.checkers.calls import is_definite
from autograder.checkers.conflict import Conflict, require_initial_state
from autograder.checkers.fast_paths import numbered_states
from autograder.checkers.fast_paths.numbered_states import StateConstraints
from autograder.checkers.fast_paths.transition_times import TransitionTimes
from autograder.checkers.history import Operation
from autograder.checkers.model import MISMATCH, MISSING, State
from autograder.checkers.timeline import Subhistory

NO_KEY, WRONG_VERSION = MISSING.code, MISMATCH.code
_INVALID_VERSION = -1  # a version that no key has
_PAIR_TYPES = (list, tuple)


def decide(part: Subhistory, initial: State) -> Conflict | None:
    """Return the first conflict, or raise `DoesNotApply` if the store does not start empty."""
    require_initial_state(initial, (None, 0))
    return numbered_states.decide(part, _collect_constraints, _puts_in_range)


def _puts_in_range(part: Subhistory, start: int, stop: int) -> set[int]:
    """Return the puts that may have replaced the versions from `start` to `stop`."""
    operations = part.timeline.operations
    return {
        i
        for i in part.fixed
        if operations[i].name == "put" and start <= _expected_version(operations[i]) <= stop
    }


def _collect_constraints(part: Subhistory, start: int, stop: int) -> StateConstraints:
    """Collect the constraints on each version."""
    operations, last, _ = part.timeline
    constraints = StateConstraints(TransitionTimes(last), lambda i: operations[i].args[1])
    for i in part.free:
        put = operations[i]
        if put.returned is None or put.error is None or not is_definite(put.error):
            constraints.candidates.setdefault(_expected_version(put), []).append((-1, i))
    low, high, observed = constraints.times.low, constraints.times.high, constraints.observed
    for i in part.fixed:
        operation = operations[i]
        if operation.name == "put":
            _record_put(i, operation, constraints)
        elif operation.returned is not None and operation.error is None:
            # `record_read` and `record_value` are inlined, because half of all operations are gets.
            version = _returned_version(operation.result)
            low[version] = i
            first = high.setdefault(version - 1, i)
            if last[i] < last[first]:
                high[version - 1] = i
            known = observed.get(version)
            if known is None or known[1] != operation.result[0]:
                _record_new_value(i, operation, constraints)
        elif operation.error == NO_KEY and operation.returned is not None:
            low[0] = i
    return constraints


def _record_new_value(i: int, get: Operation, constraints: StateConstraints) -> None:
    """Record a value that no earlier get returned for this version."""
    version = _returned_version(get.result)
    if version < 1:
        constraints.mark_impossible(i)
    else:
        constraints.record_value(version, i, get.result[0])


def _record_put(i: int, put: Operation, constraints: StateConstraints) -> None:
    version, error = _expected_version(put), put.error
    if put.returned is None:
        constraints.candidates.setdefault(version, []).append((i, i))
    elif error is None:
        constraints.record_update(version, i)
        if version < 0 or put.result is not None:
            constraints.mark_impossible(i)
    elif error == WRONG_VERSION:
        _record_version_mismatch(i, version, constraints.times)
    elif error == NO_KEY:
        constraints.record_read(0, i)
        if version == 0:
            constraints.mark_impossible(i)
    elif not is_definite(error):
        constraints.candidates.setdefault(version, []).append((i, i))
        if error == MAYBE:
            _record_maybe(i, version, constraints.times)


def _record_version_mismatch(i: int, version: int, times: TransitionTimes) -> None:
    """Require that, at some point during put `i`, the key existed with a different version."""
    times.before(0, i)
    if version == 1:
        times.before(1, i)
    elif version > 1:
        times.others.setdefault(version, []).append(i)


def _record_maybe(i: int, version: int, times: TransitionTimes) -> None:
    """Record the constraint from put `i` ending with `Maybe`: one of its retries was rejected.

    At some point during the put, the key must therefore have had a version other than `version`.
    """
    if version == 0:
        times.before(0, i)
    elif version != _INVALID_VERSION:
        times.others.setdefault(version, []).append(i)


def _expected_version(put: Operation) -> int:
    """Return the version that a put expects, or `_INVALID_VERSION`."""
    version = put.args[2]
    return version if isinstance(version, int) and version >= 0 else _INVALID_VERSION


def _returned_version(result: Any) -> int:
    """Return the version that a get returned, or `_INVALID_VERSION`."""
    well_formed = (
        isinstance(result, _PAIR_TYPES) and len(result) == 2 and isinstance(result[1], int)
    )
    return result[1] if well_formed else _INVALID_VERSION
