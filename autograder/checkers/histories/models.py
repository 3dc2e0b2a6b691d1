"""The data types that a history can be checked against: built in, or loaded from a user's file."""

from __future__ import annotations

import dataclasses
import json
import runpy
from pathlib import Path
from typing import Any

from msgspec import Struct

from autograder.base.wording import quote_key, short
from autograder.checkers import (
    CasRegister,
    CasStore,
    Counter,
    KeyValue,
    Lock,
    Log,
    Model,
    Operation,
    Register,
    Set,
    VersionedStore,
)
from autograder.checkers.explanations import describe_outcome
from autograder.checkers.histories import edn
from autograder.checkers.histories.entries import BadHistory
from autograder.checkers.histories.multi_register import MultiRegister
from autograder.checkers.histories.parsing import json_object
from autograder.checkers.histories.values import Notation
from autograder.checkers.model import ANY, Outcome
from autograder.checkers.transactions.levels import LEVELS, SYNONYMS, WEAKER


def _key_value_response(operation: Operation) -> Any:
    """Accept an append without a result, because many stores do not return the old value."""
    return ANY if operation.name == "append" and operation.result is None else operation.result


def _describe_key_value(operation: Operation) -> str:
    if _key_value_response(operation) is not ANY:
        return KeyValue.tell(operation)
    key, value = operation.args
    append = f"{operation.client}'s append of {short(value)} to {quote_key(key)}"
    return f"{append} {describe_outcome(operation)}"


def _lock_alone(operation: Operation) -> str:
    if operation.name == "acquire":
        return "but the lock was held from the start"
    return Lock.alone(operation)


def _mutex_alone(operation: Operation) -> str:
    if operation.name == "acquire":
        return "but the mutex was locked from the start"
    return "but the mutex could not have been locked"


def _apply_mutex(locked: bool, operation: Operation) -> Outcome | None:
    acquires = operation.name == "acquire"
    return None if locked == acquires else (acquires, None)


MODELS = {
    "register": Register,
    "cas-register": CasRegister,
    "multi-register": MultiRegister,
    "cas-store": CasStore,
    "key-value": dataclasses.replace(
        KeyValue, response=_key_value_response, tell=_describe_key_value
    ),
    "versioned-store": VersionedStore,
    "lock": dataclasses.replace(Lock, alone=_lock_alone),
    # Knossos' mutex has no owner: any client may release it.
    "mutex": dataclasses.replace(
        Lock,
        name="mutex",
        initial=False,
        apply=_apply_mutex,
        alone=_mutex_alone,
        personal=False,
        claim=None,
    ),
    "counter": Counter,
    "set": Set,
    "log": Log,
}
# Consistency models by name. The last two are the names of Elle's workloads.
TRANSACTIONS = {
    **{name: name for name in LEVELS},
    **SYNONYMS,
    "list-append": "strict-serializable",
    "rw-register": "strict-serializable",
}


def model_named(name: str) -> Model:
    """Return a built-in model, or `MODEL` from `FILE.py:MODEL`. Raises `BadHistory`."""
    if name in MODELS:
        return MODELS[name]
    if name in WEAKER:
        raise BadHistory(f"{name} cannot be checked; the next weaker model is {WEAKER[name]}")
    file, colon, attribute = name.rpartition(":")
    if not colon or not file.endswith(".py"):
        known = ", ".join([*MODELS, *LEVELS])
        raise BadHistory(f"there is no model {name!r}: choose one of {known}, or FILE.py:MODEL")
    if not Path(file).is_file():
        raise BadHistory(f"there is no file {file}")
    try:
        model = runpy.run_path(file).get(attribute)
    except (Exception, SystemExit) as error:
        raise BadHistory(f"{file} cannot be run: {type(error).__name__}: {error}") from None
    if not isinstance(model, Model):
        raise BadHistory(f"{file} has no {attribute} that is an autograder.checkers.Model")
    return model


class Initial(Struct, frozen=True):
    """The text of `--initial`, which is parsed once the notation of the history is known."""

    text: str

    def parse(self, notation: Notation) -> Any:
        """Parse the text as JSON or, for an EDN history, as EDN. Raises `BadHistory`."""
        try:
            return json.loads(self.text, object_pairs_hook=json_object)
        except (ValueError, RecursionError):
            pass
        reader = edn.Reader(self.text)
        try:
            if notation is Notation.EDN and (token := reader.next()) is not None:
                value = reader.value(*token)
                if reader.next() is None:
                    return value
        except edn.BadEdn:
            pass
        raise BadHistory(
            f'--initial {self.text:.80} is not one {notation.value} value, such as 0 or "a" with '
            "its quotes"
        )
