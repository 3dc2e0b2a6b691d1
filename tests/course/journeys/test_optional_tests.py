"""Optional tests appear in every report, and count only if the course gives them points."""

from __future__ import annotations

import csv
import json
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS, Lab, assignment_named
from autograder.course.distribution import export
from autograder.course.distribution.student_points import student_files
from autograder.course.gradescope.results import build_results
from autograder.course.runner import grade_one
from autograder.course.runner.grader_process import JOURNAL
from autograder.course.runner.result_store import decode_record
from autograder.course.settings.course_toml import read_settings
from autograder.course.submission_files import collect
from autograder.grading.course_points import for_practice
from autograder.grading.notebook.live_checks import show_checks
from autograder.grading.tests import list_tests
from tests import warm
from tests.course.journeys.test_three_routes import CONFIG, column, command, nbgrader
from tests.course.term import write
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read

NAME = "replicated-own"
TWIN, UNAIDED = "test_leaders_are_killed_on_own_layers", "test_own_raft_without_fallback"
MILESTONE = """seeds = 1
[labs.replicated]
{}
[labs.replicated.milestones.own]
tests = ["test_own_raft", "test_leaders_are_killed"{}]
"""
COUNTED = MILESTONE.format(f"weights.{TWIN} = 5", f', "{TWIN}"')
BLAME = "Your Raft is at fault"


def solution(root: Path, raft: str) -> Path:
    """Write a correct `replicated` on a Raft that is "correct", "faulty", "stub" or "missing"."""
    mutant = read(HERE / "replicated" / "own_raft_commits_alone.toml")
    sources = {"correct": SOLUTIONS, "stub": GIVEN}
    if raft == "faulty":
        sources[raft] = apply(mutant, SOLUTIONS, root.with_name(f".{root.name}"))
    for lab, source in (("replicated", SOLUTIONS), ("raft", sources.get(raft))):
        for file in LABS[lab].files if source else ():
            write(root, {file: (source / file).read_text("utf-8")})
    shutil.rmtree(root.with_name(f".{root.name}"), ignore_errors=True)
    return root


def other_optional_tests(lab: Lab) -> list[str]:
    """Return the tests that run without points, apart from the hardening tests."""
    return [t.name for t in list_tests(lab, optional=True) if not (t.counts or t.is_hardening)]


def run_pytest(directory: Path, arguments: str, code: int) -> str:
    done = warm.run_pytest("-q", *arguments.split(), cwd=directory)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout


@pytest.mark.nightly
def test_pytest_reports_a_failure_on_the_own_raft_and_passes(tmp_path):
    solution(tmp_path / "labs", "faulty")
    output = run_pytest(tmp_path, "labs/replicated -k own_raft --seeds 1 --pictures out", 0)
    assert BLAME in output
    assert "1 passed" in output
    assert "1 optional failed" in output
    assert (tmp_path / "out" / f"replicated.{UNAIDED}.html").is_file()
    repeat = output.partition("repeat    pytest ")[2].partition("\n")[0]
    assert BLAME in run_pytest(tmp_path, f"{repeat} --state-at end", 0)
    alone = run_pytest(tmp_path, "labs/replicated::test_own_raft --seeds 1", 0)
    assert f"labs/replicated::{UNAIDED} --seed" in alone
    assert "1 failed" in run_pytest(
        tmp_path, "labs/replicated --own-layers -k leaders_are_killed", 1
    )


@pytest.mark.parametrize(
    ("raft", "reason"),
    [("stub", "Raft.__init__ is still a stub"), ("missing", "raft/raft.py is missing")],
)
@pytest.mark.nightly
def test_an_unwritten_raft_is_not_attempted(tmp_path, monkeypatch, capsys, raft, reason):
    monkeypatch.chdir(solution(tmp_path / "labs", raft))
    assert f"not attempted: {reason}" in run_pytest(
        tmp_path, "labs/replicated -k own_raft --seeds 1", 0
    )
    show_checks("replicated", "own_layers")  # does not raise
    output = capsys.readouterr().out
    assert f"NOT ATTEMPTED optional  {TWIN}" in output
    assert "0 of 6 optional tests passed" in output
    show_checks("replicated", "", ["test_own_raft"])
    assert f"NOT ATTEMPTED optional  {UNAIDED}" in capsys.readouterr().out


def test_grade_reports_optional_tests_without_changing_its_exit_code(tmp_path, monkeypatch):
    solution(tmp_path / "labs", "faulty")
    write(tmp_path, {"course.toml": MILESTONE.format("", "")})
    monkeypatch.chdir(tmp_path)
    options = "--course course.toml --seeds 1 --minimize 0 --own-layers --json v.json --html r.html"
    output = command(f"grade labs --lab {NAME} {options}", 0).output
    assert "5 of 5 points" in output
    assert BLAME in output
    [lab] = json.loads(Path("v.json").read_text())["labs"]
    assert [test["verdict"] for test in lab["tests"]] == ["PASS", "PASS"]
    assert [(test["name"], test["verdict"]) for test in lab["optional"]] == [
        (UNAIDED, "FAIL"),
        (TWIN, "FAIL"),
    ]
    page = Path("r.html").read_text("utf-8")
    assert f"::{UNAIDED} --seed" in page
    assert "<svg" in page.partition("This test is optional")[2]


@pytest.fixture
def course(tmp_path, monkeypatch):
    shutil.copytree(GIVEN / "replicated", tmp_path / "labs" / "replicated")
    write(tmp_path, {"course.toml": MILESTONE.format("", ""), "nbgrader_config.py": CONFIG})
    for raft in ("correct", "faulty", "missing"):
        solution(tmp_path / "submitted" / raft / NAME, raft)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(export, "_check_stubs", lambda: None)
    return tmp_path


@pytest.mark.nightly
def test_an_instructor_gives_points_to_a_test_on_own_layers(course):
    grade_class, table = f"grade-class submitted --lab {NAME} --jobs 1", f"results/{NAME}/class.csv"
    command(grade_class, 0)
    assert column(table, "student", "points") == {"correct": 5, "faulty": 5, "missing": 5}
    with open(table, newline="") as file:
        assert [name for name in next(csv.reader(file)) if "test_" in name] == [
            "test_leaders_are_killed",
            "test_own_raft",
        ]
    report = (course / f"results/{NAME}/students/faulty.html").read_text("utf-8")
    assert BLAME in report
    assert "<svg" in report
    check_that_gradescope_lists_the_optional_failure(course)

    write(course, {"course.toml": COUNTED})
    command(grade_class, 1)
    expected = {"correct": 10, "faulty": 5, "missing": 5}
    assert column(table, "student", "points") == expected
    nbgrader(
        course,
        ["generate_assignment", NAME],
        ["autograde", NAME],
        ["generate_feedback", NAME],
        ["export"],
    )
    assert column("grades.csv", "student_id", "score") == expected
    feedback = (course / f"feedback/faulty/{NAME}/replicated.html").read_text("utf-8")
    assert f"Diagram of {UNAIDED}" in feedback


def check_that_gradescope_lists_the_optional_failure(course):
    settings = read_settings(course / "course.toml")
    result = decode_record((course / f"results/{NAME}/students/faulty.json").read_bytes()).result
    results = build_results(result, settings, "none", 0.0)
    entry = results.tests[-1]
    assert (results.score, entry.name, entry.max_score) == (
        5,
        "own raft without fallback (optional)",
        0,
    )
    assert BLAME in entry.output


def test_a_time_limit_that_ends_only_optional_tests_changes_nothing(course, monkeypatch):
    run_grader = grade_one.run_grader

    def stop_before_the_last_test(directory, *arguments):
        ended = run_grader(directory, *arguments)
        *graded, last = (directory / JOURNAL).read_bytes().splitlines(keepends=True)
        assert UNAIDED.encode() in last
        (directory / JOURNAL).write_bytes(b"".join(graded))
        return replace(ended, code=None)

    monkeypatch.setattr(grade_one, "run_grader", stop_before_the_last_test)
    settings = read_settings(course / "course.toml")
    lab = settings.assignment(NAME)
    result = grade_one.grade_submission(
        course / "submitted/faulty" / NAME, lab, settings.grading_config(lab).resolved()
    )
    assert (result.status, result.trouble) == (grade_one.GradingStatus.GRADED, "")
    assert result.grade.labs[0].points == 5
    assert "stopped the optional tests" in result.findings[0]
    assert "replicated/rsm.py" in result.grade.provenance.files


def test_an_optional_test_with_points_runs_before_those_without(course):
    write(course, {"course.toml": COUNTED})
    options = "--course course.toml --seeds 1 --jobs 1 --journal j"
    command(f"grade submitted/missing/{NAME} --lab {NAME} {options}", 1)
    names = [json.loads(line)["name"] for line in Path("j").read_text().splitlines()]
    assert names[-2:] == [TWIN, UNAIDED]


@pytest.mark.nightly
def test_a_student_sees_the_points_that_the_course_gives(tmp_path):
    small = "test_snapshot_stays_small"
    write(tmp_path, {"course.toml": f"[labs.replicated]\nweights.{small} = 4\nweights.{TWIN} = 0"})
    settings = read_settings(tmp_path / "course.toml")
    lab = settings.assignment("replicated")
    assert sum(test.points for test in list_tests(lab)) == 104
    assert other_optional_tests(lab) == [UNAIDED, TWIN]
    apply(
        read(HERE / "replicated" / "snapshot_keeps_every_command.toml"),
        SOLUTIONS,
        tmp_path / "labs",
    )
    assert "1 optional failed" in run_pytest(
        tmp_path, "labs/replicated -k stays_small --minimize 0", 0
    )
    for name, data in student_files(settings, LABS["replicated"]).items():
        (tmp_path / "labs" / "replicated" / name).write_bytes(data)
    assert "1 failed" in run_pytest(tmp_path, "labs/replicated -k stays_small --minimize 0", 1)
    assert "1 failed" in run_pytest(tmp_path, f"labs/replicated::{small} --minimize 0", 1)
    assert TWIN in run_pytest(tmp_path, "labs/replicated --collect-only", 0)


def test_the_settings_of_optional_tests_reach_practice_runs(tmp_path):
    mine = (
        "from autograder.testing import optional\n@optional\nasync def test_mine(cluster): pass\n"
    )
    toml = f'visible_tests = "visible"\n[labs.replicated]\nleft_out = ["{UNAIDED}"]\n'
    milestone = f'[labs.replicated.milestones.own]\ntests = ["test_pace", "{TWIN}"]\n'
    write(tmp_path, {"course.toml": toml + milestone, "visible/replicated/test_mine.py": mine})
    settings = read_settings(tmp_path / "course.toml")
    files = student_files(settings, LABS["replicated"]).items()
    write(tmp_path / "labs/replicated", {str(name): data.decode() for name, data in files})
    expected = {
        "replicated": ["test_mine"],
        NAME: [TWIN],
    }
    for name, optional in expected.items():
        practice = for_practice(assignment_named(name), tmp_path / "labs").lab
        for lab in (practice, settings.as_scored(settings.assignment(name))):
            assert other_optional_tests(lab) == optional


def test_the_helper_modules_of_a_lower_lab_are_collected(tmp_path):
    files = {
        "raft/raft.py": "from raft import timers\n",
        "raft/timers.py": "from raft.units import SECOND\n",
        "raft/units.py": "SECOND = 1\n",
        "raft/unused.py": "",
    }
    write(solution(tmp_path / "labs", "missing"), files)
    collected = collect(tmp_path, LABS["replicated"]).files
    assert [file for file in collected if file.startswith("raft/")] == [*files][:3]
