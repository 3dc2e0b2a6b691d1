"""A failure's text, record and diagram agree on the moment of the first violation."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import seeds_for
from autograder.report.diagram import Scene, draw
from autograder.testing import suite_of
from tests.helpers import run_on
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read

pytestmark = pytest.mark.slow


def failed_run(directory: Path, name: str) -> Outcome:
    mutant = read(HERE / f"{name}.toml")
    test = mutant.recipe.caught_by[0]
    [seed] = seeds_for(test, None, 1)
    root = apply(mutant, SOLUTIONS, directory / "root")
    return run_on(root, suite_of(mutant.lab, optional=True)[test], seed, "inline")


@pytest.mark.parametrize(
    "mutant",
    [
        "votes_and_stands",
        "candidate_ignores_a_leader_with_another_log",
        "only_heartbeats_restart_the_timer",
    ],
)
def test_a_needless_election_ends_the_run_at_the_quoted_time(tmp_path, mutant):
    outcome = failed_run(tmp_path, f"raft/{mutant}")
    [quoted] = re.findall(r"started an election .*at ([\d.]+) s", outcome.seen)
    assert f"{outcome.failure.moment / 1e6:.3f}" == quoted
    assert outcome.trace.events[-1].now - outcome.failure.moment < 60_000


@pytest.mark.parametrize(
    ("mutant", "label"),
    [
        ("kv/every_error_is_a_missing_key", 'Unavailable", then ① get → KeyDoesNotExist'),
        ("kv/pauses_without_limit", "retry"),
        ("lock/cancel_cleanup_races_reacquire", "='', version 3"),
        ("mapreduce/intermediates_deleted_after_the_report", "remove mr-0-1"),
        ("raft/newest_entry_decides", "applies"),
        ("raft/old_snapshot_is_installed", "snapshot"),
        ("raft/snapshot_in_memory", "napshot"),
        ("raft/gives_up_after_a_minute_of_tries", "AppendEntries"),
        ("replicated/restores_nothing", "② put"),
    ],
)
def test_diagram_highlights_the_moment_of_a_run_that_went_on(tmp_path, mutant, label):
    run = failed_run(tmp_path, mutant)
    scene = Scene(
        mutant,
        seen=run.seen,
        events=run.trace.events,
        operations=[*run.history],
        evidence=run.evidence,
        failure=run.failure,
    )
    drawing = draw(scene).drawing
    [row] = (drawing.rows[n] for n in drawing.open if drawing.rows[n].has("moment"))
    assert label in row.text
    assert row.has("evidence")
    assert abs(row.at - run.failure.moment) < 2_000
