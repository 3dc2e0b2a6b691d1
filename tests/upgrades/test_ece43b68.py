"""Data that release ece43b68 wrote still opens whole, and its saved games still run.

`ece43b68.tar.xz` holds:

- `class/`: a course with the own lab `vote` from `new-lab`, which has a hidden test. It has the lab's
  source, the added lab, the release, results and `grades.csv`. Ben is late, and Cleo passes one test.
- `nbgrader/`: the same lab and submissions in an nbgrader course, after grading and an export.
- `games/`: the output of "Save as a test" for each lab with a game. `test_my_game.py` makes every kind
  of move. `test_my_game_2.py` exposes the lab's mutant in `EXPOSED_MUTANTS`. Its moves were chosen to
  work with other seeds too, because an upgrade may change the run that a seed gives.
"""

from __future__ import annotations

import runpy
import shutil
from pathlib import Path

import pytest

from autograder.base.own_labs import read_lab, read_record
from autograder.course.distribution.manifest import read_manifest
from autograder.course.distribution.update import LAB_MANIFEST
from autograder.course.grades.last_seen import read_last_seen
from autograder.course.grades.ledger import read_ledger
from autograder.course.runner.result_store import decode_record
from autograder.course.settings.lab_origin import find_source, require_current
from autograder.testing import Outcome, Verdict, run_test
from tests.course.authoring.steps import run
from tests.course.clone import Clone
from tests.course.nbgrader.courses import ACTIVATED, scores
from tests.mutants.mutants import SOLUTIONS
from tests.play.games import mutant_root
from tests.upgrades.archives import extract
from tests.upgrades.test_2e497e52 import lost_from, rows

EXPOSED_MUTANTS = (
    "mapreduce/done_when_given",
    "kv/retry_without_maybe",
    "lock/maybe_taken_for_acquired",
    "raft/committed_at_once",
    "shards/versions_begin_again",
)


@pytest.fixture
def data(tmp_path: Path) -> Path:
    return extract("ece43b68.tar.xz", tmp_path)


def test_an_added_lab_is_read_whole_and_still_matches_its_source(data: Path) -> None:
    for course in data / "class", data / "nbgrader":
        added = course / "added-labs/vote"
        assert lost_from(added / "lab.json", read_record(added)) == []
        found = find_source(added)
        assert found is not None
        source, origin = found
        assert source == course / "vote"
        assert lost_from(added / "origin.json", origin) == []
        lab = read_lab(added)
        assert lab.hidden_tests == str(added / "hidden")
        require_current(lab)


def test_manifests_are_read_whole(data: Path) -> None:
    for directory in data / "class/release/vote", data / "nbgrader/source/vote":
        assert lost_from(directory / LAB_MANIFEST, read_manifest(directory, LAB_MANIFEST)) == []


def test_results_are_read_whole(data: Path) -> None:
    for course in data / "class", data / "nbgrader":
        seen = read_last_seen(course / "results", "vote")
        assert lost_from(course / ".results.arrivals.json", {"vote": seen}) == []
    for results in data / "class/results/vote", data / "nbgrader/autograded/.verdicts/vote":
        assert lost_from(results / "policy.json", read_ledger(results)) == []
        for student in "ada", "ben", "cleo":
            file = results / "students" / f"{student}.json"
            assert lost_from(file, decode_record(file.read_bytes())) == []


@pytest.mark.slow
def test_an_own_lab_has_the_same_grades_before_and_after_regrading(data: Path) -> None:
    course = data / "class"

    def marks() -> list[dict[str, str]]:
        (course / "new.csv").write_text("Username,vote\nada,\nben,\ncleo,\n", "utf-8")
        run(course, "autograder marks --lab vote --into new.csv")
        return rows(course / "new.csv")

    assert marks() == rows(course / "grades.csv")
    shutil.rmtree(course / "results/vote/students")
    run(course, "autograder grade-class submitted --lab vote --allow-lost-points")
    assert marks() == rows(course / "grades.csv")


@pytest.mark.slow
def test_an_own_lab_keeps_its_nbgrader_grades_when_it_is_added_again(data: Path) -> None:
    course = Clone(data / "nbgrader", ACTIVATED)
    course.run("-m", "autograder", "add-lab", "./vote")
    course.steps(
        ["export", "--to=stored.csv"],
        ["generate_assignment", "vote", "--force"],
        ["autograde", "vote", "--student=ben", "--force"],
        ["export", "--to=regraded.csv"],
    )
    assert scores(course, "stored.csv") == scores(course, "regraded.csv") == scores(course)


@pytest.mark.slow
def test_a_student_can_test_the_released_lab(data: Path) -> None:
    directory = shutil.copytree(data / "class/release/vote", data / "student/vote")
    shutil.copy(data / "class/submitted/ada/vote/elector.py", directory)
    assert "3 passed" in run(directory, "pytest --seeds 1")


def run_saved_game(file: Path, root: Path) -> Outcome:
    test = runpy.run_path(str(file))["test_my_game"]
    return run_test(test, root, seed=test.first_seed, host="inline")


@pytest.mark.slow
@pytest.mark.parametrize("lab", ["mapreduce", "kv", "lock", "raft", "replicated", "shards"])
def test_a_saved_game_passes_on_the_reference_solution(data: Path, lab: str) -> None:
    outcome = run_saved_game(data / "games" / lab / "test_my_game.py", SOLUTIONS)
    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.slow
@pytest.mark.parametrize("mutant", EXPOSED_MUTANTS)
def test_a_saved_game_still_exposes_its_bug(data: Path, mutant: str) -> None:
    file = data / "games" / mutant.partition("/")[0] / "test_my_game_2.py"
    assert run_saved_game(file, SOLUTIONS).verdict is Verdict.PASS
    assert run_saved_game(file, mutant_root(mutant, data)).verdict is Verdict.FAIL
