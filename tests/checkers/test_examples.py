"""Verdicts on fixed examples from the literature and from key/value stores and locks."""

from __future__ import annotations

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import (
    Counter,
    KeyValue,
    Lock,
    Log,
    Model,
    Operation,
    Register,
    Set,
    VersionedStore,
    check,
)
from autograder.checkers.check import split_by_key
from autograder.checkers.search import search
from autograder.checkers.timeline import timeline
from tests.checkers.cases.others import APPENDS, OTHERS
from tests.checkers.cases.registers import REGISTERS
from tests.checkers.cases.versions import VERSIONS
from tests.checkers.operations import RIGHT, WRONG


@pytest.mark.parametrize(
    ("model", "verdict", "history"),
    [pytest.param(*case[1:], id=case[0]) for case in REGISTERS + VERSIONS + APPENDS + OTHERS],
)
def test_check_and_search_return_the_expected_verdict(
    model: Model, verdict: Verdict, history: list[Operation]
) -> None:
    assert check(history, model).verdict is verdict
    found = {search(part, model, 1_000).verdict for part in split_by_key(timeline(history), model)}
    assert (WRONG if WRONG in found else RIGHT) is verdict


@pytest.mark.parametrize("model", [VersionedStore, KeyValue, Lock, Register, Set, Log, Counter])
def test_empty_history_is_linearizable(model: Model) -> None:
    assert check([], model).verdict is RIGHT
