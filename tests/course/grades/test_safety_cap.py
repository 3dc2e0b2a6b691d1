"""`safety_cap` gives the same grade on every route. No test here runs a suite."""

import json
import shutil
import tomllib
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest
from nbgrader.api import Gradebook

from autograder.base.failure import Failure, Kind
from autograder.base.verdict import Verdict
from autograder.cli import grade_class
from autograder.course.distribution.student_points import student_files
from autograder.course.files import hash_files
from autograder.course.grades.final_grades import current_grades, open_term
from autograder.course.grades.nbgrader_scores import DATABASE, VERDICTS
from autograder.course.gradescope.policy import gather_facts
from autograder.course.gradescope.results import Plan, build_results, finish_results
from autograder.course.runner import result_store
from autograder.course.settings.course_toml import SettingsError, parse_settings, read_settings
from autograder.grading.course_points import for_practice, with_cap
from autograder.grading.notebook.display import ResultsTable
from autograder.grading.tests import Listing, list_tests
from autograder.report.summary import describe_total
from tests.course.classes import LOCK, result
from tests.course.grades.evidence.steps import run
from tests.course.grades.test_holds import follow_advice, graded, marks
from tests.course.gradescope_mock import Gradescope, user
from tests.course.term import write

CAP, UNSAFE = "safety_cap = 70\n", Failure(Kind.SAFETY, guarantee="mutual exclusion")
FAILED = list_tests(LOCK)[0]
EARNED = 100 - FAILED.points
LATE = '[labs.lock]\ndue = "2026-10-31 23:59Z"\nlate_penalty = "10% per day"\n'
TIME = "2026-11-01T09:00:00.000000+00:00"


def failing(failure=UNSAFE, **more):
    made = result(Verdict.FAIL, **more)
    tests = made.grade.labs[0].tests
    tests[0] = msgspec.structs.replace(tests[0], failure=failure)
    return made


def configure(text):
    Path("course.toml").write_text(f'sandbox = "none"\nunconfined = true\ntimezone = "UTC"\n{text}')
    return read_settings(Path("course.toml"))


@pytest.fixture(autouse=True)
def failures(tmp_path, monkeypatch):
    """The failures that the fake grader reports, one for each run."""
    queue = [UNSAFE]

    def grade(submission, *_):
        return failing(queue.pop(0), hand_in=hash_files(submission.files))

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(grade_class, "grade_files", grade)
    write(Path("submitted/alee/lock"), {"lock.py": "x = 1\n", "timestamp.txt": TIME})
    return queue


def on_gradescope(settings, made, users, hidden=()):
    plan = Plan("lock", settings, gather_facts(settings, "lock"))
    plan = msgspec.json.decode(msgspec.json.encode(plan), type=Plan)

    def autograder(files, metadata):
        Path("metadata.json").write_text(json.dumps(metadata))
        results = build_results(made, plan.settings, "uid", 1, hidden)
        return msgspec.to_builtins(finish_results(results, made, plan, Path("metadata.json")))

    return Gradescope(autograder, users).upload(TIME)


def in_practice(settings, made):
    write(
        Path("lock"), {str(p): data.decode() for p, data in student_files(settings, LOCK).items()}
    )
    decided = {test.name: test for test in made.grade.labs[0].tests}
    lab = for_practice(LOCK, Path()).lab
    return with_cap(Listing.of(lab).verdict(decided, str), lab.safety_cap)


@pytest.mark.parametrize("value", ["0.7", "1", '"70%"', "101", "-5", "false", "nan"])
def test_invalid_values(value):
    for table in "", "[labs.lock]", '[labs.lock.milestones.a]\ntests = ["pace"]':
        with pytest.raises(SettingsError, match="safety_cap: expected a percentage"):
            parse_settings(tomllib.loads(f"{table}\nsafety_cap = {value}"), ".")


def test_labs_and_milestones_inherit_or_override_the_cap():
    settings = configure(
        f'{CAP}[labs.lock]\nsafety_cap = 50\nmilestones.a.tests = ["pace"]\n'
        'milestones.b = { tests = ["pace"], safety_cap = 100 }'
    )
    labs = map(settings.assignment, ["kv", "lock", "lock-a", "lock-b"])
    assert [settings.as_scored(lab).safety_cap for lab in labs] == [70, 50, 50, 100]


@pytest.mark.parametrize(
    ("text", "failure", "tests", "grade"),
    [
        ("", UNSAFE, 80, 80),
        ("safety_cap = 100", UNSAFE, EARNED, EARNED),
        ("labs.lock.safety_cap = 100", UNSAFE, EARNED, EARNED),
        (LATE, UNSAFE, 80, 72),
        (CAP, UNSAFE, 70, 70),
        ("safety_cap = 0", UNSAFE, 0, 0),
        ("safety_cap = 99.5", UNSAFE, EARNED, EARNED),
        (CAP, Failure(Kind.PROGRESS), EARNED, EARNED),
        (CAP, Failure(Kind.ERROR, stub="Lock.release"), EARNED, EARNED),
        (f"{CAP}labs.lock.weights.{FAILED.name} = 0", UNSAFE, EARNED, EARNED),
        (f"{CAP}labs.lock.left_out = ['{FAILED.name}']", UNSAFE, EARNED, EARNED),
        (f"{CAP}labs.lock.weights.{FAILED.name} = {FAILED.points + 1}", UNSAFE, 70.7, 70.7),
        (CAP + LATE + 'adjustments.alee = { points = 9, reason = "x" }', UNSAFE, 70, 72),
    ],
)
def test_routes_agree(failures, text, failure, tests, grade):
    settings, failures[0] = configure(text), failure
    graded()
    (row,) = json.loads(Path("results/lock/class.json").read_text())["students"]
    assert (row["points"], row["final_points"], row["pending"]) == (EARNED, grade, [])
    assert ("breaks mutual exclusion" in str(row["explanation"])) == (tests < EARNED)
    assert on_gradescope(settings, failing(failure), [user("alee@x.edu")])["score"] == grade
    assert on_gradescope(settings, failing(failure), [])["score"] == tests
    assert describe_total(in_practice(settings, failing(failure))).startswith(f"{tests} of ")


def test_changing_the_cap_reruns_nothing():
    for text, grade in ("", 80), (CAP, 70), ("safety_cap = 100", EARNED), ("", 80):
        configure(text)
        assert not marks()[0]
        assert graded() == str(grade)
        assert Path("results/lock/class.csv").read_text().endswith(',"mutual exclusion"\n')


@pytest.mark.parametrize("has_records", [True, False])
def test_older_verdict_is_held_until_regraded(failures, monkeypatch, has_records):
    failures.insert(0, None)
    configure("safety_cap = 99.5")
    assert graded() == str(EARNED)
    monkeypatch.setattr(result_store, "suite_version", lambda: "upgraded")
    if not has_records:
        shutil.rmtree("results/lock/students")
        table = Path("results/lock/class.json")
        table.write_text(table.read_text().replace(',"broken_guarantees":null', ""))
    configure(CAP)
    assert "whether the safety cap applies" in marks()[1]
    assert follow_advice() == "70"
    shutil.rmtree("results/lock/students")
    assert marks()[0] == "70"


def test_gradescope_reveals_no_hidden_failure_early():
    settings = configure(f'{CAP}gradescope_visibility = "visible"')
    results = on_gradescope(settings, failing(), [], [FAILED.name])
    safe = on_gradescope(settings, result(), [], [FAILED.name])
    first, second = (
        [each["output"], *(t for t in each["tests"] if t["visibility"] == "visible")]
        for each in (results, safe)
    )
    assert first == second
    assert results["tests"][-1]["name"] == "safety cap"
    assert sum(test["score"] for test in results["tests"]) == 70


@pytest.mark.filterwarnings("ignore::sqlalchemy.exc.SAWarning")  # from nbgrader's `add_submission`
def test_nbgrader_caps_only_the_cells_of_tests(monkeypatch):
    monkeypatch.setattr("nbgrader.api.get_alembic_version", lambda: "0")  # a slow subprocess
    settings = configure(CAP)
    graded()
    shutil.copytree("results/lock", VERDICTS / "lock")
    with Gradebook(f"sqlite:///{DATABASE}") as book:
        book.add_assignment("lock")
        book.add_notebook("lock", "lock")
        cells = {"check-test_locks": 100, "essay": 10}
        for name, points in cells.items():
            book.add_grade_cell(name, "lock", "lock", max_score=points, cell_type="code")
        book.add_student("alee")
        book.add_submission("lock", "alee")
        tests, essay = (book.find_grade(name, "lock", "lock", "alee") for name in cells)
        tests.auto_score, tests.needs_manual_grade, tests.extra_credit = EARNED, False, 1
        essay.manual_score = 10
        for override, grade in (None, 81), (60, 71), (100, 81):
            tests.manual_score = override
            book.db.commit()
            term = open_term(settings, "lock", Path("results"), Path(DATABASE))
            ledger = current_grades(term)
            assert (ledger.statements["alee"].points, list(ledger.problems())) == (grade, [])
            ledger.save(term.arrivals.policy, term.directory)


def test_notebook_caps_only_the_whole_assignment():
    verdicts = {test.name: test for test in failing().grade.labs[0].tests}
    points = {name: test.max_points for name, test in verdicts.items()}
    part = ResultsTable("lock", [], points, verdicts, "done", safety_cap=70)
    assert f"{EARNED} of 100 points; breaks mutual exclusion, which caps" in part.summary()
    assert f"70 of 100 points ({EARNED} before" in replace(part, is_whole=True).summary()


def test_the_default_cap_needs_no_settings_and_is_explained():
    run("grade-class submitted --lab lock")
    (row,) = json.loads(Path("results/lock/class.json").read_text())["students"]
    assert row["final_points"] == 80
    assert "Safety cap of 80%" in Path("results/lock/students/alee.html").read_text()
    shutil.rmtree("results/lock/students")  # the table alone gives the same grade
    assert marks()[0] == "80"
