"""Tests that an unexpected `OldRequest` is attributed to the clerk or the server."""

from __future__ import annotations

import pytest

from autograder.suites.exactly_once.harness.store import start
from autograder.testing import Kind
from tests.helpers import run_on
from tests.mutants.mutants import SOLUTIONS, Edit, Mutant, Recipe, apply

SERVER, CLERK = "exactly_once/server.py", "exactly_once/clerk.py"


@pytest.mark.parametrize(
    ("edit", "kind", "fact"),
    [
        (Edit(SERVER, "return PutOk()", "raise OldRequest('no')"), Kind.ERROR, "1: OldRequest"),
        (Edit(CLERK, "return self._number", "return 9 - self._number"), Kind.ERROR, "number 7"),
        (Edit(CLERK, "return self._number", "return 8"), Kind.SAFETY, "the same client ID"),
    ],
)
def test_a_rejected_write_is_an_error_and_a_lost_one_is_unsafe(edit, kind, fact, tmp_path):
    async def test(cluster):
        (clerk,) = (await start(cluster)).clerks
        await clerk.put("k", "a")
        await clerk.put("k", "b")
        await clerk.must_get("k", "b")

    mutant = Mutant("exactly_once", "edited", Recipe("", [], [edit]))
    outcome = run_on(apply(mutant, SOLUTIONS, tmp_path / "root"), test, host="inline")
    assert (outcome.failure.kind, outcome.failure.files) == (kind, (edit.file,))
    assert fact in outcome.seen
