"""`autograder marks` writes one grade per student, and never destroys a cell on a guess."""

from __future__ import annotations

import csv
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

from autograder.base.catalog import LABS
from autograder.cli.marks import marks_command
from autograder.course.files import EMPTY_SUBMISSION_HASH, hash_files
from autograder.course.runner.result_store import Record, ResultStore
from autograder.course.submissions.students import Student, collect_submission
from tests.course import classes
from tests.course.lms.imports import answer, bring_in, pack, run_import
from tests.helpers import write_root

BOOK = Path("gradebook.csv")
CANVAS = """Student,ID,SIS Login ID,Section,{}
    Points Possible,,,,{}
"Lee, Anna",101,alee,A,{}
"Kim, Bo",102,bkim,A,{}
"""


def grade_class(lab: str = "lock", **students: int | dict[str, Any]) -> None:
    """Write `class.json`, with each student's points or fields."""
    rows = [
        {"student": name, "max_points": 100, **(row if isinstance(row, dict) else {"points": row})}
        for name, row in students.items()
    ]
    write_root(Path(), {f"results/{lab}/class.json": json.dumps({"lab": lab, "students": rows})})


def marks(*words: str, lab: str = "lock") -> Result:
    arguments = ["--lab", lab, "--into", str(BOOK), *words]
    return CliRunner().invoke(marks_command, arguments, catch_exceptions=False)


def canvas(anna: str = "", bo: str = "", title: str = "Lock (9)") -> str:
    return CANVAS.format(title, 10, anna, bo)


def backups() -> list[str]:
    return [path.read_text() for path in sorted(Path().glob("*.bak"))]


@pytest.fixture(autouse=True)
def graded_class(in_empty_directory: None) -> None:
    grade_class(alee=90, bkim=50)
    BOOK.write_text(canvas())


@pytest.mark.parametrize("old", ["0", "8", "A-", "see email", "=4+4"])
def test_a_different_value_is_replaced_only_with_a_flag(old: str) -> None:
    BOOK.write_text(canvas(old))
    result = marks()
    assert (result.exit_code, BOOK.read_text()) == (3, canvas(old, "5"))
    assert f"Lee, Anna (alee): {old} -> 9" in result.output
    assert (marks("--overwrite").exit_code, BOOK.read_text()) == (0, canvas("9", "5"))
    assert backups() == [canvas(old), canvas(old, "5")]


def test_an_equal_value_is_left_alone() -> None:
    BOOK.write_text(canvas("9.00", '"5,0"'))
    assert (marks().exit_code, BOOK.read_text(), backups()) == (0, canvas("9.00", '"5,0"'), [])


def test_a_dry_run_shows_the_changes_and_writes_nothing() -> None:
    assert "Kim, Bo (bkim): empty -> 5" in marks("--dry-run").output
    assert (BOOK.read_text(), backups()) == (canvas(), [])


def test_a_link_to_the_gradebook_stays_a_link() -> None:
    BOOK.rename("real.csv")
    BOOK.symlink_to("real.csv")
    marks()
    assert (BOOK.is_symlink(), Path("real.csv").read_text()) == (True, canvas("9", "5"))


@pytest.mark.parametrize("title", ["Raft paper quiz (8)", "Raft warm-up (8)", "Grade"])
@pytest.mark.parametrize("flags", [(), ("--overwrite",)])
def test_a_guessed_column_with_other_values_is_rejected(title: str, flags: tuple[str, ...]) -> None:
    grade_class("raft", alee=90)
    text = CANVAS.format(f"{title},Lab 3 (9)", "5,100", ",", "5,")
    BOOK.write_text(text)
    result = marks(*flags, lab="raft")
    assert (result.exit_code, BOOK.read_text(), "--column" in result.output) == (2, text, True)
    assert marks("--column", "Lab 3", lab="raft").exit_code == 0
    assert BOOK.read_text() == CANVAS.format(f"{title},Lab 3 (9)", "5,100", ",90", "5,")


def test_an_empty_guessed_column_must_be_confirmed_if_there_are_others() -> None:
    BOOK.write_text(CANVAS.format("Lock warm-up (8),Lab 3 (9)", "10,10", ",", ","))
    assert [marks().exit_code, marks().exit_code, marks("--column", "warm-up").exit_code] == [
        3,
        3,
        0,
    ]


@pytest.mark.parametrize(
    "title",
    ["Lab 2: Lock (9)", "Assignment: Lock (Real)", "Lock [Total Pts: 10 Score] |1", "lab2-lock"],
)
def test_a_column_with_only_the_name_of_the_lab_is_not_a_guess(title: str) -> None:
    BOOK.write_text(canvas("1", "", title))
    assert (marks("--overwrite").exit_code, BOOK.read_text()) == (0, canvas("9", "5", title))


def test_a_column_is_named_by_whole_words() -> None:
    BOOK.write_text(CANVAS.format("Lab 10 (8),Lab 1 (9)", "10,10", ",", ","))
    assert "column 'Lab 1 (9)'" in marks("--column", "lab 1").output


@pytest.mark.parametrize(
    "text",
    [
        "Lock (9),SIS Login ID,Student,ID\n10,,    Points Possible,\n{},alee,Anna,101\n",
        "Student,ID,SIS Login ID,Lock (9)\n    Mögliche Punkte,,,10\nAnna,101,alee,{}\n",
        "Maximum Grade,Username,Identifier,Grade\n10.00,alee,Participant 7,{}\n",
        "Идентификатор,Логин,Оценка,Максимальная оценка\nУчастник7,alee,{},10\n",  # noqa: RUF001
    ],
)
def test_the_maximum_is_found_in_any_order_and_language(text: str) -> None:
    grade_class(alee=90)
    BOOK.write_text(text.format(""), "utf-8")
    assert (marks().exit_code, BOOK.read_text("utf-8")) == (0, text.format("9"))


def test_an_unknown_maximum_is_only_a_warning() -> None:
    BOOK.write_text("Username,Lock\nalee,\nbkim,\n")
    done = marks()
    assert (done.exit_code, "Warning" in done.output) == (0, True)
    assert "Warning" not in marks("--out-of", "100").output
    assert marks("--out-of", "nan").exit_code == 2


def test_an_unreadable_submission_gets_no_zero() -> None:
    grade_class(alee=0, bkim={"points": 0, "trouble": "Nothing could be read of deep.zip"})
    result = marks("--overwrite")
    assert (result.exit_code, BOOK.read_text()) == (3, canvas("0", ""))
    assert "bkim: there is no readable code in deep.zip" in result.output


@pytest.mark.parametrize("other", ["ALee", "101", "Anna Lee", "leeanna 101"])
def test_a_student_who_was_graded_under_two_names_gets_neither_grade(other: str) -> None:
    grade_class("lock", alee=90, bkim=50, **{other: 10})
    result = marks()
    assert (result.exit_code, BOOK.read_text()) == (3, canvas("", "5"))
    assert f"was graded as alee and {other}" in result.output


def test_a_submission_that_was_imported_after_grading_gets_no_grade() -> None:
    download = {"leeanna_LATE_101_1_lock.py": "# first\n", "kimbo_102_2_lock.py": "# Bo\n"}
    run_import(download, canvas())
    grade_class(alee=100)
    student = Student("alee", Path("submitted/alee"))
    files = collect_submission(student.folder, LABS["lock"]).files
    record = Record("alee", "", "none", classes.result(hand_in=hash_files(files)))
    ResultStore(Path("results/lock")).write(student, record)
    output = marks("--dry-run").output
    assert "(alee): empty -> 10" in output
    assert "bkim: submitted, but not graded yet" in output
    assert "no penalty unless noted above: alee" in output
    run_import({"leeanna_101_3_lock.py": "# second\n"}, canvas())
    marked = marks()
    assert (marked.exit_code, BOOK.read_text()) == (3, canvas())
    assert "alee: the submission has changed since it was graded" in marked.output


def test_an_open_question_keeps_a_zero_pending_even_after_another_import() -> None:
    run_import({"lock.py": "# Bo\n"}, canvas())
    bring_in(pack({"leeanna_101_1_lock.py": "# Anna\n"}, "second.zip"), "--roster", "roster.csv")
    grade_class(alee=90, bkim={"points": 0, "hand_in": EMPTY_SUBMISSION_HASH})
    result = marks()
    assert (result.exit_code, BOOK.read_text()) == (3, canvas("9", ""))
    assert "Files without an owner" in result.output
    answer({"lock.py": "-"})
    bring_in("download.zip", "--roster", "roster.csv")
    assert (marks().exit_code, BOOK.read_text()) == (0, canvas("9", "0"))


def test_a_grade_for_files_that_import_withdrew_is_not_written() -> None:
    download = {"leeanna_101_1_lock.py": "# Anna\n", "lock.py": "# not Bo's\n"}
    run_import(download, canvas())
    for owner in ("bkim", "-"):
        answer({"lock.py": owner})
        run_import(download, canvas())
    result = marks()
    assert (result.exit_code, BOOK.read_text()) == (3, canvas("9", ""))
    assert "bkim: import has moved the graded files" in result.output


def test_blackboard_states_are_not_grades() -> None:
    text = "Username,Lock [Total Pts: 10 Score] |66\nalee,{}\nbkim,{}\n"
    BOOK.write_text(text.format("Needs Grading", "In Progress"))
    assert (marks().exit_code, BOOK.read_text()) == (0, text.format(9, 5))


@pytest.mark.parametrize("column", ["ID", "Student", "SIS Login ID"])
def test_a_column_that_identifies_students_is_never_overwritten(column: str) -> None:
    result = marks("--column", column, "--overwrite", "--out-of", "10")
    assert (result.exit_code, BOOK.read_text()) == (2, canvas())


def test_results_of_another_lab_are_rejected() -> None:
    Path("results/lock").rename("results/raft")
    assert "has the results of lock, not raft" in marks("--column", "Lock", lab="raft").output


@pytest.fixture
def nbgrader(tmp_path: Path) -> Iterator[Any]:
    """nbgrader's gradebook, in which the tests gave the same points as in `class.json`."""
    api = pytest.importorskip("nbgrader.api")
    from sqlalchemy import create_engine

    url = f"sqlite:///{tmp_path / 'gradebook.db'}"
    engine = create_engine(url)
    api.Base.metadata.create_all(engine)  # so that nbgrader does not start a migration process
    engine.dispose()
    with api.Gradebook(url) as gradebook:
        for lab in ("kv", "lock"):
            gradebook.add_assignment(lab)
            gradebook.add_notebook(lab, lab)
            for cell, points in (("check-test_a", 60), ("check-test_b", 40)):
                gradebook.add_grade_cell(cell, lab, lab, max_score=points, cell_type="code")
        for student, scores in (("alee", (60, 30)), ("bkim", (50, 0))):
            gradebook.add_student(student)
            gradebook.add_submission("kv", student)
            gradebook.add_submission("lock", student)
            for cell, score in zip("ab", scores, strict=True):
                set_grade(gradebook, student, cell, auto_score=score, needs_manual_grade=False)
        yield gradebook


def set_grade(gradebook: Any, student: str, cell: str, **fields: object) -> None:
    grade = gradebook.find_grade(f"check-test_{cell}", "lock", "lock", student)
    for name, value in fields.items():
        setattr(grade, name, value)
    gradebook.db.commit()


with_nbgrader = pytest.mark.filterwarnings("ignore")  # nbgrader triggers SQLAlchemy's deprecations


@pytest.mark.slow
@with_nbgrader
@pytest.mark.parametrize("also_grade_class", [True, False])
@pytest.mark.parametrize(("penalty", "expected"), [(5.2, "6.68"), (99, "0")])
def test_the_grade_is_the_one_that_nbgrader_exports(
    nbgrader: Any, also_grade_class: bool, penalty: float, expected: str
) -> None:
    from nbgrader.plugins import CsvExportPlugin

    set_grade(nbgrader, "alee", "a", manual_score=0)
    set_grade(nbgrader, "bkim", "b", manual_score=20, extra_credit=2)
    nbgrader.find_submission_notebook("lock", "lock", "bkim").late_submission_penalty = penalty
    nbgrader.db.commit()
    if not also_grade_class:
        Path("results/lock/class.json").unlink()
    result = marks()
    assert (result.exit_code, BOOK.read_text()) == (0, canvas("3", expected))
    assert f"50 from tests, +20 manual, +2 extra credit, -{penalty} late penalty" in result.output
    CsvExportPlugin(assignment=["lock"]).export(nbgrader)
    with open("grades.csv", newline="") as file:
        exported = [float(row["score"]) / 10 for row in csv.DictReader(file)]
    assert exported == pytest.approx([3, float(expected)])


@pytest.mark.slow
@with_nbgrader
@pytest.mark.parametrize(
    ("students", "message"),
    [
        ({"bkim": 70}, "bkim: the tests give 70 of 100 in grade-class, and 50 of 100 in nbgrader"),
        ({"bkim": {"points": 50, "max_points": 105}}, "50 of 105 in grade-class"),
        ({"cy": 10}, "cy: 10 points in grade-class, not graded in nbgrader"),
    ],
)
def test_a_disagreement_stops_the_command(
    nbgrader: Any, students: dict[str, Any], message: str
) -> None:
    grade_class(alee=90, **students)
    result = marks()
    assert (result.exit_code, message in result.output, BOOK.read_text()) == (2, True, canvas())
    assert "from grade-class" in marks("--from", "grade-class", "--dry-run").output
    assert (marks("--from", "nbgrader").exit_code, BOOK.read_text()) == (0, canvas("9", "5"))


@pytest.mark.slow
@with_nbgrader
def test_unfinished_grades_in_nbgrader_are_not_written(nbgrader: Any) -> None:
    set_grade(nbgrader, "alee", "b", needs_manual_grade=True)
    set_grade(nbgrader, "bkim", "a", auto_score=0)
    write_root(Path(), {"submitted/bkim/lock/lock.pdf": "%PDF"})
    result = marks("--from", "nbgrader")
    assert (result.exit_code, BOOK.read_text()) == (3, canvas())
    assert "1 cell to grade" in result.output
    assert "there is no readable code in lock.pdf" in result.output
    set_grade(nbgrader, "alee", "b", manual_score=40, extra_credit=5)
    set_grade(nbgrader, "bkim", "a", manual_score=10)
    result = marks("--from", "nbgrader")
    assert (result.exit_code, BOOK.read_text()) == (3, canvas("10.5", "1"))
    assert "Above the maximum of 10" in result.output
    assert "graded again since its manual points were given" in result.output


@pytest.mark.parametrize(
    ("file", "message"),
    [
        ("gradebook.db", "cannot be read as an nbgrader database"),
        ("autograded/.verdicts/lock/points.json", "Name its database with --nbgrader"),
    ],
)
def test_unreadable_scores_from_nbgrader_are_not_ignored(file: str, message: str) -> None:
    write_root(Path(), {file: "This is not a database."})
    result = marks()
    assert (result.exit_code, message in result.output) == (2, True)
    assert marks("--from", "grade-class").exit_code == 0
