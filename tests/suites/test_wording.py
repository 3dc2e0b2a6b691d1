"""Rewording an event or a requirement changes no verdict, and no goal of a game."""

from __future__ import annotations

import ast
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.cluster import Cluster
from autograder.cluster.runner.violation import record_of
from autograder.cluster.trace import Event, Trace
from autograder.suites.support.explanations.causes import cites
from autograder.testing import Failure, Kind, Requirement, Violation, suite_of
from tests.helpers import run_on
from tests.mutants.mutants import HERE, SOLUTIONS, read
from tests.play.games import WAIT, mutant_root, play, reached

SLOW = Requirement(None, Kind.PROGRESS, "It is fast.")


def reword_events(monkeypatch: pytest.MonkeyPatch) -> None:
    """Reverse the description of every event. A program's path and a node's JSON are not ours."""
    record, injected = Trace.record, Cluster.injected

    def record_reworded(trace: Trace, event: Event) -> None:
        is_ours = event.kind not in ("start", "told")
        record(
            trace, msgspec.structs.replace(event, detail=event.detail[::-1]) if is_ours else event
        )

    monkeypatch.setattr(Trace, "record", record_reworded)
    monkeypatch.setattr(Cluster, "injected", lambda cluster, fault: injected(cluster, fault[::-1]))


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    "mutant", ["raft/large_command_fits_no_request", "mapreduce/intermediates_written_in_place"]
)
def test_a_failure_does_not_depend_on_descriptions(
    mutant: str, tmp_path: Path, monkeypatch
) -> None:
    [name, *_] = read(HERE / f"{mutant}.toml").recipe.caught_by
    test, root = (
        suite_of(mutant.partition("/")[0], optional=True)[name],
        mutant_root(mutant, tmp_path),
    )

    def judgment() -> object:
        outcome = run_on(root, test, host="inline")
        assert outcome.failure is not None
        return outcome.events, msgspec.structs.replace(outcome.failure, faults=(), parts=None)

    before = judgment()
    reword_events(monkeypatch)
    assert judgment() == before


def test_a_goal_does_not_depend_on_descriptions(monkeypatch) -> None:
    reword_events(monkeypatch)
    assert len(reached(play("lock", [("lose_reply", "c1"), ("acquire", "c1"), WAIT]))) == 1


def test_a_requirement_is_not_recognized_by_its_sentence() -> None:
    namesake, reworded = (
        Requirement(None, SLOW.kind, SLOW.expected),
        replace(SLOW, expected="Hurry."),
    )
    restated = Violation("in other words").with_record(record_of(reworded.broken("it is slow")))
    assert cites(restated, namesake, SLOW) is SLOW
    assert cites(SLOW.broken("it is slow"), namesake) is None


def test_a_verdict_stores_a_plain_record() -> None:
    async def scenario(cluster: Cluster) -> None:
        raise SLOW.broken("it is slow")

    assert type(run_on(SOLUTIONS, scenario, host="inline").failure) is Failure


def test_no_suite_or_game_reads_a_description() -> None:
    readers = {
        path.relative_to(REPOSITORY / "autograder").as_posix()
        for package in ("suites", "play")
        for path in (REPOSITORY / "autograder" / package).rglob("*.py")
        if ".detail" in (source := path.read_text(encoding="utf-8"))
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Attribute) and node.attr == "detail"
        if isinstance(node.ctx, ast.Load)
    }
    assert readers == {
        "suites/quorum/pictures/diagram.py",  # decodes the JSON body in a row of a diagram
        "suites/quorum/harness/store.py",  # quotes the active faults in a message
    }
