"""The entry point for checking a history file against a model."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

import msgspec

from autograder.base.verdict import Verdict
from autograder.checkers import Finding, InvalidHistory, Model, Operation, check
from autograder.checkers.check import DEFAULT_BUDGET
from autograder.checkers.histories.adapters import adapt
from autograder.checkers.histories.entries import BadHistory
from autograder.checkers.histories.evidence_search import with_evidence, with_order
from autograder.checkers.histories.models import TRANSACTIONS, Initial, model_named
from autograder.checkers.histories.operations import read_recording
from autograder.checkers.histories.parsing import parse_entries
from autograder.checkers.histories.recording import Recording
from autograder.checkers.histories.result import Judged
from autograder.checkers.histories.steps import TXN
from autograder.checkers.model import VARIADIC

__all__ = ["Judged", "decide", "judge"]


def judge(
    data: bytes,
    name: str,
    *,
    initial: Any = None,
    unit: str | None = None,
    budget: int = DEFAULT_BUDGET,
    effort: int | None = None,
) -> Judged:
    """Check a history, then find a counterexample, or a valid order if that is cheap.

    The arguments are those of `decide`. The operations in the result have plain Python values.
    """
    judged = decide(data, name, initial=initial, unit=unit, budget=budget)
    few_states = min(budget, 1_000 + 2 * len(judged.operations))
    return with_order(with_evidence(judged, budget, effort), few_states).with_plain_values()


def decide(
    data: bytes,
    name: str,
    *,
    initial: Any = None,
    unit: str | None = None,
    budget: int = DEFAULT_BUDGET,
) -> Judged:
    """Return the verdict on a history without any optional search. Raises `BadHistory`.

    Args:
        data: The contents of the file.
        name: A key of `MODELS` or `TRANSACTIONS`, or `FILE.py:MODEL`.
        initial: The initial state as a value or as an `Initial`, or None for the model's default.
        unit: The unit of numeric times, or None for the default of the file's form.
        budget: The number of states that a search may visit.
    """
    if name in TRANSACTIONS:
        from autograder.checkers.histories import transactions  # slow to import

        if initial is not None:
            raise BadHistory(
                f"--initial does not apply to {name}, where every key starts empty: add a transaction "
                "that writes the initial values, or pass --model multi-register"
            )
        level = TRANSACTIONS[name]
        recording = read_recording(parse_entries(data), {TXN: VARIADIC}, False, unit)
        return _decide(
            recording,
            transactions.adapt_transactions(recording, level),
            lambda operations: transactions.check_transactions(
                recording, operations, level, budget
            ),
        )
    blank = model_named(name)
    recording = read_recording(parse_entries(data), blank.operations, blank.keyed, unit)
    if isinstance(initial, Initial):
        state = initial.parse(recording.notation)
    else:
        state = msgspec.UNSET if initial is None else initial
    adapted, model = adapt(recording, name, blank, state)

    def check_operations(operations: list[Operation]) -> Judged:
        with _blaming_input(recording, operations, model):
            finding = check(operations, model, budget, 0)
        return Judged(operations, model.name, finding, recording, model)

    return _decide(recording, adapted, check_operations)


def _decide(
    recording: Recording,
    operations: list[Operation],
    check_operations: Callable[[list[Operation]], Judged],
) -> Judged:
    if not any(each.returned is not None and each.error is None for each in operations):
        recording.notes.append("no operation succeeded, so the history is weak evidence")
    judged = check_operations(operations)
    if recording.has_invocations or judged.finding.verdict is not Verdict.PASS:
        return judged
    # Without invocations, each operation above began as early as its process allows, so a failure is
    # certain. A pass is certain only if it also holds when each operation began as late as possible.
    late = sorted(
        (
            (msgspec.structs.replace(each, invoked=record.last_tick), record)
            for each, record in zip(operations, recording.records, strict=True)
        ),
        key=lambda pair: pair[0].invoked,
    )
    narrow = check_operations([operation for operation, _ in late])
    if narrow.finding.verdict is Verdict.PASS:
        return replace(
            narrow,
            recording=msgspec.structs.replace(recording, records=[record for _, record in late]),
        )
    sentence = (
        "the history has no invoke events, and it is valid only if some operations overlapped: "
        "record the invocations too"
    )
    return replace(judged, finding=Finding(Verdict.UNKNOWN, sentence), order=())


@contextmanager
def _blaming_input(
    recording: Recording, operations: list[Operation], model: Model
) -> Iterator[None]:
    """Report an exception of a model as `BadHistory`, with the operation that causes it if possible."""
    try:
        yield
    except InvalidHistory as error:
        raise BadHistory(str(error)) from None
    except MemoryError:
        raise
    except Exception as error:  # the values are arbitrary, and the model may be a user's
        for operation, record in zip(operations, recording.records, strict=True):
            try:
                model.apply(model.initial, operation)
            except Exception as own:
                raise record.start.bad(
                    f"a {model.name} cannot execute {operation}: {type(own).__name__}: {own}"
                ) from None
        raise BadHistory(
            f"a {model.name} cannot execute these operations: {type(error).__name__}: {error}"
        ) from None
