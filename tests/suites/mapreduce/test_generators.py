"""Generated MapReduce jobs agree with `sequential.py`, and jobs without progress end early."""

import json
import shutil
import sys
from pathlib import Path
from random import Random
from runpy import run_path
from types import SimpleNamespace

import pytest

from autograder.base.verdict import Verdict
from autograder.suites.mapreduce.apps.pairs import Traced
from autograder.suites.mapreduce.scenarios import generated
from autograder.testing import suite_of
from tests.helpers import run_on
from tests.mutants.mutants import SOLUTIONS, Edit, Mutant, Recipe, apply
from tests.suites.mapreduce.test_explanations import COORDINATOR, WORKER, run

MAP_DONE = "self._maps.complete(request.number)"


@pytest.fixture
def library(tmp_path, monkeypatch) -> SimpleNamespace:
    """The functions of `app.py` and `sequential.py`."""
    # After an inline run, the import hook for `SOLUTIONS` makes `run_path` fail on the originals.
    app = run_path(shutil.copy(SOLUTIONS / "mapreduce/app.py", tmp_path))
    monkeypatch.setitem(sys.modules, "mapreduce.app", SimpleNamespace(**app))
    program = run_path(shutil.copy(SOLUTIONS / "mapreduce/sequential.py", tmp_path))
    return SimpleNamespace(**app | program)


@pytest.mark.parametrize("generate", [generated.plain(4, 40), generated.lookalikes])
def test_the_model_agrees_with_the_sequential_program(generate, library, tmp_path) -> None:
    inputs, app = generate(Random(0)), Traced()
    for name, pairs in inputs:
        (tmp_path / name).write_text(json.dumps(pairs), encoding="utf-8")
    emitted = [list(app.map(name, json.dumps(pairs))) for name, pairs in inputs]
    lines = (
        library.format_line(*pair) for pair in generated.sequential_output(app, emitted).items()
    )
    assert "".join(lines) == library.sequential(app, [name for name, _ in inputs], tmp_path)


def test_the_provided_functions_accept_the_string_that_a_worker_receives(library, tmp_path) -> None:
    app = SimpleNamespace(map=lambda name, text: [(name, text)], reduce=lambda _, values: values[0])
    (tmp_path / "book").write_text("whale")
    (tmp_path / "mr-out-0").write_text("book\twhale\n", newline="\n")
    assert library.read_input(str(tmp_path / "book")) == "whale"
    assert library.sequential(app, ["book"], str(tmp_path)) == "book\twhale\n"
    (tmp_path / "mr-out-0.tmp").write_text("bo")
    assert library.merged(str(tmp_path)) == "book\twhale\n"
    with pytest.raises(TypeError, match="the string 'book'; expected a list"):
        library.sequential(app, "book", str(tmp_path))


@pytest.mark.parametrize(
    ("edit", "test", "verdict", "events"),
    [
        (Edit(COORDINATOR, MAP_DONE, "pass"), "one_input", Verdict.FAIL, 500),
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


EXIT_MEANS_WAIT = [
    Edit(COORDINATOR, "return Exit()", "return Wait()"),
    Edit(COORDINATOR, "else Wait()", "else Exit()"),
    Edit(WORKER, "), Exit):", "), Wait):"),
    Edit(WORKER, "case Wait():", "case Exit():"),
]
NEVER_NOTIFIED = EXIT_MEANS_WAIT[1:]
MAP_TASK_MEANS_WAIT = [
    Edit(COORDINATOR, "else Wait()", "else MapTask(0, '', 0)"),
    Edit(
        WORKER,
        "case MapTask():",
        """case MapTask(n_reduce=0):
                self._commit(f"log-{self._name}", [b"idle"])
                await asyncio.sleep(POLL)
            case MapTask():""",
    ),
]


@pytest.mark.parametrize(
    ("edits", "test"),
    [
        (EXIT_MEANS_WAIT, "everybody_ends_when_messages_are_lost"),
        (NEVER_NOTIFIED, "everybody_ends"),
        (MAP_TASK_MEANS_WAIT, "task_is_kept_for_ten_seconds"),
    ],
)
def test_a_provided_message_may_have_another_meaning(edits, test, tmp_path) -> None:
    check_passes(edits, test, tmp_path)


# With these times, the first report arrives before the last new worker can receive the task.
SLOW_POLLS = [
    Edit(WORKER, "POLL = 0.1", "POLL = 3"),
    Edit(WORKER, "CALL_TIMEOUT = 0.3", "CALL_TIMEOUT = 5"),
    Edit(WORKER, "TRIES = 50", "TRIES = 6"),
]
PINGS_BETWEEN_SLOW_RETRIES = [
    Edit(WORKER, "POLL = 0.1", "POLL = 1"),
    Edit(WORKER, "CALL_TIMEOUT = 0.3", "CALL_TIMEOUT = 19"),
    Edit(WORKER, "TRIES = 50", "TRIES = 3"),
    Edit(WORKER, "import Exit,", "import Noted, Exit,"),
    Edit(WORKER, "import CallTimeout,", "import handler, CallTimeout,"),
    Edit(
        WORKER,
        "async def main(",
        """@handler
    async def ping(self, message: Noted) -> None:
        pass

    async def main(""",
    ),
    Edit(
        COORDINATOR,
        "await self._job_is_over.wait()",
        """while not self._job_is_over.is_set():
            await asyncio.sleep(15)
            for name in self._last_seen:
                self.send(name.partition("-")[0], Noted())""",
    ),
]


@pytest.mark.parametrize("edits", [SLOW_POLLS, PINGS_BETWEEN_SLOW_RETRIES], ids=["polls", "pings"])
def test_a_patient_worker_passes_the_test_of_long_tasks(edits, tmp_path) -> None:
    check_passes(edits, "tasks_that_take_longer", tmp_path)


def check_passes(edits: list[Edit], test: str, tmp_path: Path) -> None:
    mutant = Mutant("mapreduce", "edited", Recipe("", [test], edits))
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of("mapreduce", optional=True)[f"test_{test}"], host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.slow
@pytest.mark.parametrize(
    ("edit", "test"),
    [
        (Edit(WORKER, "in sorted(groups)", "in groups"), "repeated_keys"),
        (Edit(COORDINATOR, "sleep(0.1)", "sleep(1000)"), "everything_at_once"),
    ],
)
def test_a_deviation_is_left_to_its_own_test(edit: Edit, test: str, tmp_path: Path) -> None:
    assert run(tmp_path, edit, test).verdict is Verdict.PASS
