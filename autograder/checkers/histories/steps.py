"""Parsing of the reads, writes and appends (the steps) of the transactions in a history file."""

from __future__ import annotations

from typing import Any

from autograder.base.wording import counted
from autograder.checkers.histories.entries import ParsedEntry
from autograder.checkers.histories.values import SEQUENCE, BadValue, Notation, exact, name_of

TXN = "txn"
VERBS = {"read": "r", "write": "w"}  # other spellings of the steps of a transaction


def parse_steps(entry: ParsedEntry, value: Any) -> list[Any]:
    """Normalize the steps of a transaction to `(verb, key, value)`."""
    steps = []
    for step in value if isinstance(value, SEQUENCE) else [value]:
        verb = name_of(step[0]) if isinstance(step, SEQUENCE) and step else None
        verb = VERBS.get(verb, verb) if isinstance(verb, str) else None
        if verb not in ("r", "w", "append") or len(step) not in ((2, 3) if verb == "r" else (3,)):
            raise entry.bad(
                f"{entry.show(step)} is not a step of a transaction: expected "
                '["r", key, null], ["w", key, value] or ["append", key, value]'
            )
        steps.append((verb, step[1], step[2] if len(step) == 3 else None))
    return steps


def completed_steps(entry: ParsedEntry, args: Any, result: Any) -> list[Any]:
    """Return the steps of a committed transaction, which must match the invoked ones."""
    if result is None:
        if any(verb == "r" for verb, _, _ in args):
            raise entry.bad("this transaction succeeded, but the results of its reads are missing")
        return list(args)
    steps = parse_steps(entry, result)
    if len(steps) != len(args):
        raise entry.bad(
            f"this transaction completed with {counted(len(steps), 'step')}, but was invoked with "
            f"{len(args)}"
        )
    for number, (invoked, completed) in enumerate(zip(args, steps, strict=True), start=1):
        compared = 2 if invoked[0] == "r" else 3
        if not _are_equal(invoked[:compared], completed[:compared], entry.notation):
            raise entry.bad(
                f"step {number} of this transaction completed as {entry.show(completed)}, but was "
                f"invoked as {entry.show(invoked)}"
            )
    return steps


def _are_equal(one: Any, other: Any, notation: Notation) -> bool:
    try:
        return bool(exact(one, notation) == exact(other, notation))
    except BadValue:
        return True  # the adapters report it
