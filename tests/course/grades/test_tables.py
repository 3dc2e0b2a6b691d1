"""The class tables and student reports are complete, and student text in them is inert."""

from __future__ import annotations

import csv
import json
import os
from pathlib import Path
from typing import Any

import msgspec
import openpyxl
import pytest

from autograder.base.verdict import Verdict
from autograder.course.grades.tables import CSV_FILE, JSON_FILE, WORKBOOK, ClassSummary, Tables
from autograder.course.runner.grade_one import GradingResult, GradingStatus
from autograder.course.runner.result_store import Record, ResultStore
from autograder.course.settings.course_toml import CourseSettings, LabSettings
from autograder.course.spreadsheets.cells import escape_cell
from autograder.course.submissions.students import Student
from autograder.report.figure_files import save_file
from tests.course.classes import LOCK, make_grade, make_lab_verdict, result

FIRST, SECOND = (test.name for test in make_grade().labs[0].tests[:2])
WORTH = {test.name: test.max_points for test in make_grade().labs[0].tests}


def export(
    folder: Path, results: dict[str, GradingResult], sandbox: str = "uid", **settings: Any
) -> tuple[ClassSummary, list[dict[str, str]], dict[str, Any]]:
    """Store and export these results, and return the summary, the CSV rows and the JSON."""
    store = ResultStore(folder)
    students = [Student(name, folder / name) for name in results]
    for student in students:
        store.write(student, Record(student.shown, "key", sandbox, results[student.name]))
    lab = LabSettings(**settings)
    summary = Tables(students, LOCK, CourseSettings(labs={"lock": lab}), store).write()
    with (folder / CSV_FILE).open(encoding="utf-8", newline="") as table:
        rows = list(csv.DictReader(table))
    return summary, rows, json.loads((folder / JSON_FILE).read_text(encoding="utf-8"))


def test_each_student_appears_once_in_each_table(tmp_path: Path) -> None:
    results = {"ada": result(), "bob": result(Verdict.FAIL), "eve": result(Verdict.UNKNOWN)}
    summary, rows, exported = export(tmp_path, results)
    lost = WORTH[FIRST]
    assert [(row["student"], row["points"]) for row in rows] == [
        ("ada", "100"), ("bob", str(100 - lost)), ("eve", str(100 - lost)),
    ]  # fmt: skip
    assert [row["undecided_points"] for row in rows] == ["0", "0", str(lost)]
    assert [row[FIRST] for row in rows] == [str(lost), "0", "?"]
    assert exported["lab"] == "lock"
    assert [entry["student"] for entry in exported["students"]] == ["ada", "bob", "eve"]
    assert [entry["points"] for entry in exported["students"]] == [100, 100 - lost, 100 - lost]
    assert (summary.students, summary.full, summary.points, summary.undecided_students) == (
        3,
        1,
        300 - 2 * lost,
        1,
    )
    assert all((tmp_path / "students" / f"{name}.html").is_file() for name in results)


def test_workbook_matches_the_csv_and_has_no_formulas(tmp_path: Path) -> None:
    names = ["ada", "=1+1", "Zoë"]
    _, rows, _ = export(tmp_path, {name: result(Verdict.FAIL) for name in names})
    header, *found = openpyxl.load_workbook(tmp_path / WORKBOOK).active.iter_rows()
    assert [cell.value for cell in header] == list(rows[0])
    assert sorted(row[0].value for row in found) == sorted(names)
    for row, same in zip(found, rows, strict=True):
        points, max_points = (row[list(same).index(name)] for name in ("points", "max_points"))
        assert (points.value, max_points.value) == (int(same["points"]), int(same["max_points"]))
        assert "f" not in {cell.data_type for cell in row}  # a formula


def test_missing_record_is_an_error(tmp_path: Path) -> None:
    store = ResultStore(tmp_path)
    students = [Student(name, tmp_path / name) for name in ("ada", "bob")]
    store.write(students[0], Record("ada", "key", "uid", result()))
    with pytest.raises(OSError, match="the record of bob cannot be read"):
        Tables(students, LOCK, CourseSettings(), store).write()
    assert not (tmp_path / CSV_FILE).exists()


def test_weights_apply_without_regrading(tmp_path: Path) -> None:
    results = {"ada": result(Verdict.PASS, Verdict.FAIL)}
    _, (row,), exported = export(tmp_path, results, weights={FIRST: 60}, left_out=[SECOND])
    max_points = 100 - WORTH[FIRST] - WORTH[SECOND] + 60
    assert (row["points"], row["max_points"], row[FIRST]) == (
        str(max_points),
        str(max_points),
        "60",
    )
    assert SECOND not in row
    assert SECOND not in [test["name"] for test in exported["students"][0]["tests"]]
    assert SECOND not in (tmp_path / "students" / "ada.html").read_text()


# --- earlier runs ---------------------------------------------------------------------------------


def stored_by_an_older_suite() -> GradingResult:
    """Return a result with reordered tests, one test missing and one that has since been removed."""
    before = result(Verdict.FAIL)
    _, second, *others = before.grade.labs[0].tests
    first = before.grade.labs[0].tests[0]
    gone = msgspec.structs.replace(second, name="test_gone")
    cheaper = msgspec.structs.replace(others[0], points=1, max_points=1)
    lab = make_lab_verdict([*reversed(others[1:]), gone, cheaper, first])
    return msgspec.structs.replace(before, grade=msgspec.structs.replace(before.grade, labs=[lab]))


def test_late_student_does_not_replace_other_rows(tmp_path: Path) -> None:
    export(tmp_path, {"ada": result(), "eve": result(Verdict.FAIL)})
    before = (tmp_path / CSV_FILE).read_text().splitlines()
    summary, rows, exported = export(tmp_path, {"bob": result()})
    assert [row["student"] for row in rows] == ["ada", "bob", "eve"]
    assert [entry["student"] for entry in exported["students"]] == ["ada", "bob", "eve"]
    assert {*before} < {*(tmp_path / CSV_FILE).read_text().splitlines()}
    assert (summary.students, summary.full, summary.kept) == (1, 1, 2)


def test_result_of_an_older_suite_is_matched_by_test_name(
    tmp_path: Path,
) -> None:
    export(tmp_path, {"ada": stored_by_an_older_suite()})
    summary, (ada, bob), _ = export(tmp_path, {"bob": result(Verdict.FAIL)})
    assert (ada["test_gone"], bob["test_gone"]) == (str(WORTH[SECOND]), "")
    assert (ada.pop(SECOND), bob.pop(SECOND)) == ("?", str(WORTH[SECOND]))
    third = [*WORTH][2]
    assert {test: ada[test] for test in WORTH if ada.get(test) != bob.get(test)} == {third: "1"}
    assert int(ada["max_points"]) == 100 - WORTH[third] + 1
    assert int(ada["points"]) == int(ada["max_points"]) - WORTH[FIRST]
    assert ada["undecided_points"] == "0"
    assert ada["trouble"].startswith(f"Graded before the suite had {SECOND}. Grade")
    assert (summary.undecided_students, bob["trouble"]) == (0, "")


def test_damaged_record_from_an_earlier_run_is_reported(tmp_path: Path) -> None:
    export(tmp_path, {"ada": result(), "eve": result()})
    (tmp_path / "students" / "eve.json").write_text("half a rec")
    summary, rows, _ = export(tmp_path, {"bob": result()})
    assert [row["student"] for row in rows] == ["ada", "bob"]
    assert summary.damaged == [str(tmp_path / "students" / "eve.json")]


def test_report_includes_stored_diagrams(tmp_path: Path) -> None:
    save_file(
        ResultStore(tmp_path).pictures(Student("ada", tmp_path)), "lock", FIRST, "<p>a picture</p>"
    )
    export(tmp_path, {"ada": result(Verdict.FAIL), "bob": result(Verdict.FAIL)})
    pages = [(tmp_path / "students" / f"{name}.html").read_text() for name in ("ada", "bob")]
    assert ["<p>a picture</p>" in page for page in pages] == [True, False]
    assert all("two holders" in page for page in pages[1:])


FORMULAS = [
    "=1+1", "+1", "-1", "@SUM(A1)", "\t=1", "\r=1", "\n=1", " =1", "\x00=1", "\u200b=1",
    "\uff1dcmd|' /C calc'!A0", "|calc", "%0A=1", '"=1', "\ufeff=1",
]  # fmt: skip


@pytest.mark.parametrize("text", FORMULAS)
def test_no_cell_starts_like_a_formula(text: str, tmp_path: Path) -> None:
    hostile = result(findings=[text], trouble=text)
    _, rows, _ = export(tmp_path, {text.replace("/", "-").replace("\x00", "0"): hostile})
    (row,) = rows
    begins = {cell.lstrip()[:1] for cell in row.values()}
    assert not begins & set("=+-@|%\t\r\n\uff0b\uff0d\uff1d\uff20")
    assert row["findings"].endswith(text[-1])


def test_ordinary_cells_are_not_escaped() -> None:
    for text in ("12", "Ada Lovelace", "o'neill", "x=1", "a-b", ""):
        assert escape_cell(text) == text


def test_warnings_are_escaped_in_html(tmp_path: Path) -> None:
    hostile = "<script>alert(1)</script><img src=x onerror=alert(2)>"
    export(tmp_path, {"ada": result(Verdict.FAIL, findings=[hostile])})
    page = (tmp_path / "students" / "ada.html").read_text()
    assert "&lt;script&gt;alert(1)" in page
    assert "<script>alert" not in page
    assert "<img" not in page
    assert f"pytest labs/lock::{FIRST} --seed 7" in page


def test_invalid_utf8_in_a_name_is_escaped(tmp_path: Path) -> None:
    _, (row,), exported = export(tmp_path, {os.fsdecode(b"caf\xe9"): result()})
    assert row["student"] == exported["students"][0]["student"] == "caf\\xe9"


def test_all_outputs_flag_a_missing_sandbox(tmp_path: Path) -> None:
    _, (row,), exported = export(tmp_path, {"ada": result()}, sandbox="none")
    assert (row["sandbox"], row["unconfined"]) == ("none", "yes")
    assert exported["students"][0]["unconfined"] is True
    assert "NOT CONFINED" in (tmp_path / "students" / "ada.html").read_text()


def test_sandboxed_results_are_not_flagged(tmp_path: Path) -> None:
    results = {"ada": result(status=GradingStatus.TIMED_OUT)}
    _, (row,), exported = export(tmp_path, results, sandbox="landlock")
    assert (row["sandbox"], row["unconfined"]) == ("landlock", "no")
    assert exported["students"][0]["unconfined"] is False


def test_summary_counts_all_undecided_students_and_lists_the_first(tmp_path: Path) -> None:
    results = {f"s{n:02}": result(Verdict.UNKNOWN, trouble=f"at {n}\nmore") for n in range(30)}
    summary, _, _ = export(tmp_path, results)
    assert summary.undecided_students == 30
    assert len(summary.undecided) == 20
    assert summary.undecided[3] == "s03: at 3"
