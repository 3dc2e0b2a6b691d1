"""Generated MapReduce jobs agree with `sequential.py`, and jobs without progress end early."""

import json
import sys
from pathlib import Path
from random import Random
from runpy import run_path
from types import SimpleNamespace

import pytest

from autograder.suites.mapreduce import generated
from autograder.suites.mapreduce.apps.pairs import Traced
from autograder.verdict import Verdict
from tests.mutants.mutants import SOLUTIONS, Edit
from tests.suites.test_mapreduce_diagnosis import COORDINATOR, WORKER, run

MAP_STATE = "self._maps[request.number].state ="


@pytest.mark.parametrize("generate", [generated.repeated, generated.lookalikes])
def test_the_model_agrees_with_the_sequential_program(generate, tmp_path, monkeypatch) -> None:
    library = SimpleNamespace(**run_path(str(SOLUTIONS / "mapreduce/app.py")))
    monkeypatch.setitem(sys.modules, "mapreduce.app", library)
    sequential = run_path(str(SOLUTIONS / "mapreduce/sequential.py"))["sequential"]
    inputs, app = generate(Random(0)), Traced(sort=False, named=True)
    for name, pairs in inputs:
        (tmp_path / name).write_text(json.dumps(pairs), encoding="utf-8")
    emitted = [list(app.map(name, json.dumps(pairs))) for name, pairs in inputs]
    lines = (
        library.format_line(*pair) for pair in generated.sequential_output(app, emitted).items()
    )
    assert "".join(lines) == sequential(app, [name for name, _ in inputs], tmp_path)


@pytest.mark.parametrize(
    ("edit", "test", "verdict", "events"),
    [
        (Edit(COORDINATOR, MAP_STATE, MAP_STATE + "="), "one_input", Verdict.FAIL, 500),
        (Edit(COORDINATOR, "= 10.0", "= 1e9"), "workers_share_nothing", Verdict.FAIL, 1500),
        (Edit(COORDINATOR, "over.set()", "over.set"), "one_input", Verdict.PASS, 500),
        (Edit(WORKER, "POLL = 0.1", "POLL = 0"), "killed_while_idle", Verdict.PASS, 1000),
    ],
)
def test_a_loop_costs_few_events(
    edit: Edit, test: str, verdict: Verdict, events: int, tmp_path: Path
) -> None:
    outcome = run(tmp_path, edit, test)
    assert outcome.verdict is verdict
    assert len(outcome.trace.events) < events
