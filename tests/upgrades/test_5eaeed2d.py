"""Data that release 5eaeed2d wrote keeps its grades, although tests were moved to hardening or removed.

`5eaeed2d.tar.xz` holds, with model-written submissions:

- `plain/`: results of `grade-class` with the suite's own points.
- `class/`: a course with weights, exclusions, milestones and its own tests. Two of the milestones,
  `kv-large` and `mapreduce-network`, have no test with points today.
- `nbgrader/`: a lab and two milestones after grading, with a written question, a comment, extra credit,
  a manual score in a test's cell, feedback for `lock-holders`, and the export `grades.csv`.
- `student/`: a directory with Ben's lock, a notebook that has run, and the progress of `next`.
- `store-data/`: the data of three `store serve`, after one put.

Ada's programs are correct. Ben's lock fails only tests that are now hardening, and was capped for them.
Cleo's lock and Ben's store fail only a test that was removed.
"""

from __future__ import annotations

import logging
import runpy
import shutil
from pathlib import Path

import pytest

from autograder.course.grades.final_grades import (
    current_grades,
    find_database,
    open_term,
    settings_of,
)
from autograder.course.grades.graded_class import open_graded_class
from autograder.course.grades.ledger import read_ledger
from autograder.course.grades.page_stamps import read_cells
from autograder.course.runner.result_store import decode_record
from autograder.course.settings.course_toml import read_settings, warn_once
from autograder.services.store.members import read_members
from autograder.testing import Verdict, run_test
from tests.course.authoring.steps import run
from tests.course.classes import use_tiny_lock_suite
from tests.course.clone import Clone
from tests.course.nbgrader.courses import ACTIVATED, append, scores
from tests.mutants.mutants import SOLUTIONS
from tests.upgrades.archives import extract
from tests.upgrades.test_2e497e52 import lost_from, rows
from tests.upgrades.test_dedae34 import get, serving

PEERS = "n1=127.0.0.1:27131,n2=127.0.0.1:27132,n3=127.0.0.1:27133"
# By course and assignment, the maximum and the grades of Ada, Ben and Cleo.
GRADES = {
    ("plain", "lock"): (100, [100, 80, 99]),
    ("class", "lock"): (107, [107, 85.6, 104]),
    ("class", "lock-holders"): (21, [21, 9, 21]),
    ("class", "lock-release"): (17, [17, 7, 14]),
    ("class", "kv-errors"): (13, [13, 10.4, 0]),
    ("class", "kv-large"): (2, [2, 0, 0]),
    ("class", "mapreduce-network"): (9, [9, 0, 0]),
    ("nbgrader", "lock"): (105, [107, 83, 103]),
    ("nbgrader", "lock-holders"): (25, [27, 13, 22]),
    ("nbgrader", "kv-large"): (2, [2, 0]),
}
NO_POINTS = "kv-large has no test with points, so it cannot be graded"


@pytest.fixture
def data(tmp_path: Path) -> Path:
    return extract("5eaeed2d.tar.xz", tmp_path)


def switch_on_hardening(course: Path) -> None:
    file = course / "course.toml"
    file.write_text(f"hardening = true\n{file.read_text()}")


def final_points(course: Path, name: str) -> list[float]:
    return [float(row["final_points"]) for row in rows(course / "results" / name / "class.csv")]


def test_results_are_read_whole(data: Path) -> None:
    ledgers = list(data.rglob("policy.json"))
    assert len(ledgers) == len(GRADES)
    for ledger in ledgers:
        assert lost_from(ledger, read_ledger(ledger.parent)) == []
        for file in ledger.parent.glob("students/*.json"):
            assert lost_from(file, decode_record(file.read_bytes())) == []


def test_the_settings_open_and_name_each_changed_test_once(
    data: Path, caplog: pytest.LogCaptureFixture
) -> None:
    warn_once.cache_clear()
    with caplog.at_level(logging.WARNING):
        read_settings(data / "class/course.toml")
        settings = read_settings(data / "class/course.toml")

    notes = {message.split()[1]: message for message in caplog.messages}
    assert len(notes) == len(caplog.messages)
    assert NO_POINTS in notes["kv-large"]
    assert "hardening = true under [labs.mapreduce]" in notes["mapreduce-network"]
    assert "Now hardening, and not counted: test_far_away_from_the_store." in notes["lock"]
    assert "lock-holders" not in notes  # it names no single test
    assert notes["lock-release"] == (
        "course.toml: lock-release is worth 14 points at its next grading. "
        "Removed from the suite, and not counted: test_stores_are_independent. "
        "Now hardening, but still counted: test_release_by_another, test_release_twice."
    )
    assert settings.total_points(settings.assignment("lock-release")) == 14


@pytest.mark.parametrize("has_hardening", [False, True])
def test_grades_and_reports_stay_until_they_are_graded_again(
    data: Path, has_hardening: bool
) -> None:
    for course in ("plain", "class", "nbgrader") if has_hardening else ():
        switch_on_hardening(data / course)
    for (course, name), (maximum, points) in GRADES.items():
        results = data / course / "results"
        graded = open_graded_class(name, results, None)
        term = graded.term(settings_of(name, results, database=find_database(results)))

        grades = current_grades(term).statements

        found = [(each.points, each.max_points, each.holds()) for each in grades.values()]
        assert found == [(each, maximum, []) for each in points], (course, name)
        has_reports = course != "nbgrader" or name == "lock-holders"
        for owner, record in graded.records() if has_reports else ():
            submitted, grade = data / course / "submitted", grades[record.student]
            assert graded.page_problem(owner, record, submitted, term, grade) == ""


def test_a_copy_of_the_table_alone_keeps_its_grades(data: Path) -> None:
    results = data / "class/results"
    shutil.rmtree(results / "lock-release/students")
    term = open_term(settings_of("lock-release", results), "lock-release", results)

    grades = current_grades(term).statements

    assert [(each.points, each.holds()) for each in grades.values()] == [
        (17, []),
        (7, []),
        (14, []),
    ]


@pytest.mark.slow
def test_grading_one_student_again_keeps_the_other_grades(data: Path) -> None:
    course, name = data / "class", "lock-release"
    shutil.copytree(course / "submitted/ada" / name, course / "late/dan" / name)

    run(course, f"autograder grade-class late --lab {name}")
    (course / "new.csv").write_text(f"Username,{name}\nada,\nben,\ncleo,\ndan,\n")
    run(course, f"autograder marks --lab {name} --into new.csv --out-of 100")
    report = run(course, f"autograder class-report --lab {name}")

    table = rows(course / "results" / name / "class.csv")
    assert final_points(course, name) == [17, 7, 14, 14]
    assert [row["max_points"] for row in table] == ["17", "17", "17", "14"]
    assert [row["test_stores_are_independent"] for row in table] == ["3", "3", "0", ""]
    assert [round(float(row[name])) for row in rows(course / "new.csv")] == [100, 41, 82, 100]
    assert "from 4 submissions" in report


@pytest.mark.slow
def test_a_milestone_without_points_takes_an_adjustment_but_runs_no_test(data: Path) -> None:
    course = data / "class"
    records = [file.read_bytes() for file in course.glob("results/kv-large/students/*.json")]
    entry = 'ben = { points = 1, reason = "Nearly." }'
    append(course / "course.toml", f"[labs.kv.milestones.large.adjustments]\n{entry}")

    output = run(course, "autograder grade-class submitted --lab kv-large", code=2)

    assert f"Error: {NO_POINTS}" in output
    assert "ben: 0 -> 1" in output
    assert final_points(course, "kv-large") == [2, 1, 0]
    assert [
        file.read_bytes() for file in course.glob("results/kv-large/students/*.json")
    ] == records


@pytest.mark.slow
def test_nbgrader_keeps_grades_comments_and_manual_points_through_the_upgrade(
    data: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    use_tiny_lock_suite(monkeypatch, "test_release_twice")
    course = Clone(data / "nbgrader", ACTIVATED)
    names = "lock", "lock-holders"
    (course.folder / "exchange").chmod(0o777)  # extraction may drop the permissions of other users
    cells = {name: read_cells(course.folder, name) for name in names}
    settings = (course.folder / "course.toml").read_text()
    switch_on_hardening(course.folder)  # so that the cells' points differ from the stored ones

    course.run("-m", "autograder", "add-lab", "lock", "kv")
    log = course.steps(
        *(["generate_assignment", name, "--force"] for name in names),
        *(["release_assignment", name, "--force"] for name in names),
        ["refused", "generate_assignment", "kv-large", "--force"],
        ["refused", "autograde", "kv-large"],
        ["export", "--to=upgraded.csv"],
    )

    assert rows(course.folder / "upgraded.csv") == rows(course.folder / "grades.csv")
    assert {name: read_cells(course.folder, name) for name in names} == cells
    assert log.count(f"ERROR] {NO_POINTS}") == 2

    log = course.steps(
        ["write", "course.toml", settings],
        ["autograde", "lock"],
        ["generate_feedback", "lock", "--student=ben"],
        ["export", "--to=regraded.csv"],
    )

    regraded = {("lock", "ada"): "107.0", ("lock", "ben"): "103.0", ("lock", "cleo"): "104.0"}
    assert scores(course, "regraded.csv") == scores(course) | regraded
    assert "ben: 83 -> 103" in log
    assert "Say why that matters." in course.feedback("ben")

    # Cleo has a manual score of 18 in a cell that drops from 20 points to 11.
    log = course.steps(
        ["write", "course.toml", f"{settings}[labs.lock]\nweights.test_long_hold = 1"],
        ["autograde", "lock-holders"],
        ["export", "--to=held.csv"],
        ["override", "lock-holders", "cleo", "check-test_holders", "10", "lock"],
        ["export", "--to=corrected.csv"],
    )

    assert "cleo: a manual score exceeds the points" in log
    assert scores(course, "held.csv")["lock-holders", "cleo"] == ""
    assert scores(course, "corrected.csv")["lock-holders", "cleo"] == "14.0"


@pytest.mark.slow
def test_own_tests_still_pass_on_the_reference_solution(data: Path) -> None:
    files = list(data.glob("class/course-tests/*/*/test_*.py"))
    assert len(files) == 3
    for file in files:
        [test] = (each for name, each in runpy.run_path(str(file)).items() if name[:5] == "test_")
        outcome = run_test(test, SOLUTIONS, host="inline")
        assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.slow
def test_a_student_who_was_stuck_at_a_moved_test_has_finished(data: Path) -> None:
    student = data / "student"
    work = (student / "labs/lock/lock.py").read_text()

    run(student, "autograder update")
    output = run(student, "autograder next lock")

    assert "Finished: lock" in output
    assert (student / "labs/lock/lock.py").read_text() == work


def test_the_member_lists_are_read_whole(data: Path) -> None:
    names = "n1", "n2", "n3"
    lists = [read_members(data / "store-data" / name, names) for name in names]

    stored = (data / "store-data/n1/store.members").read_text()
    assert lists[0] == lists[1] == lists[2]
    assert [member.id in stored for member in lists[0].values()] == [True] * 3


@pytest.mark.slow
def test_the_store_keeps_its_entry(data: Path) -> None:
    with serving(data / "store-data", PEERS):
        assert get("12A", PEERS) == ("Ann", 1)
