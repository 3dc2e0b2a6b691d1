"""The quorum lab's steps can be passed in order, and the failure of step 3 has a useful diagram."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.cluster.runner.outcome import Outcome
from autograder.grading import tests
from autograder.report.diagram_input import Scene
from autograder.report.events.timeline import timeline_for
from autograder.testing import Verdict, run_test, suite_of
from tests.helpers import USUAL_SEED

# Each edit removes the work of one step from the reference.
NO_DISK = "replica.py", "self._journal.add([request.key, request.timestamp, request.value])", "pass"
NO_WRITE_BACK = "clerk.py", "await self._store(key, latest.timestamp, latest.value)", "pass"
ONE_WRITER = (
    "clerk.py",
    "    # BEGIN SOLUTION\n    async def _query",
    """    async def put(self, key, value):
        self._count = getattr(self, "_count", 0) + 1
        await self._store(key, Timestamp(self._count, ""), value)

    async def _query""",
)


def edit_solution(directory: Path, *edits: tuple[str, str, str]) -> None:
    shutil.copytree(REPOSITORY / "solutions" / "quorum", directory / "quorum")
    for name, old, new in edits:
        file = directory / "quorum" / name
        text = file.read_text(encoding="utf-8")
        assert text.count(old) == 1
        file.write_text(text.replace(old, new), encoding="utf-8")


def run_step(directory: Path, module: str, *edits: tuple[str, str, str]) -> list[Outcome]:
    edit_solution(directory, *edits)
    found = tests.tests_in(tests.module_of(LABS["quorum"], module))
    return [run_test(test.function, directory, seed=USUAL_SEED, host="inline") for test in found]


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("module", "edits"),
    [
        ("test_replica", [NO_DISK]),
        ("test_quorums", [NO_DISK, NO_WRITE_BACK, ONE_WRITER]),
        ("test_write_back", [NO_DISK, ONE_WRITER]),
        ("test_availability", [NO_DISK]),
    ],
)
def test_a_step_needs_no_later_step(module: str, edits: list, tmp_path: Path) -> None:
    outcomes = run_step(tmp_path, module, *edits)
    assert {(outcome.verdict, outcome.seen) for outcome in outcomes} == {(Verdict.PASS, "")}


def test_diagram_shows_the_quorums_of_an_inversion(tmp_path: Path) -> None:
    outcome = run_step(tmp_path, "test_write_back", NO_WRITE_BACK, ONE_WRITER)[0]
    scene = Scene(
        title="",
        promise="",
        seen=outcome.seen,
        verdict=outcome.verdict,
        events=outcome.trace.events,
        operations=list(outcome.history),
        evidence=outcome.evidence,
    )
    timeline = timeline_for(scene)
    shown = [timeline.events[number] for number in timeline.select()]

    def routes(text: str) -> set[tuple[str, str]]:
        return {(event.src, event.dest) for event in shown if text in event.text}

    assert routes("store x=new @2") == {("c1", "n1")}
    assert routes("query x → new @2") == {("n1", "c2")}
    assert routes("query x → old @1") == {("n2", "c2"), ("n2", "c3"), ("n3", "c3")}


@pytest.mark.parametrize(
    "edit",
    [
        ("clerk.py", "Query(key)", "Query(key.upper())"),
        ("replica.py", "request.timestamp, request.value)", "request.timestamp, request.key)"),
        ("replica.py", "return StoreOk()", "await self.main()"),
    ],
)
def test_a_failure_of_the_whole_store_names_the_program(edit, tmp_path: Path) -> None:
    edit_solution(tmp_path, edit)
    failure = run_test(
        suite_of("quorum")["test_unreliable_network"], tmp_path, seed=USUAL_SEED, host="inline"
    ).failure
    assert failure.files == (f"quorum/{edit[0]}",)
