"""Each tab of the guide's recipe grades the ordinary week correctly, and prints what it shows."""

from __future__ import annotations

import csv
import json
import shutil
from pathlib import Path
from zipfile import ZipFile

import pytest

from tests.course.guide import follow
from tests.course.journeys.week.downloads import STEALS, STUDENTS, TRUSTS_MAYBE, download
from tests.mutants.prices import committed_rows

pytestmark = [pytest.mark.slow, pytest.mark.snapshot]

GRADES = {each.login: "100" for each in STUDENTS}
GRADES |= {"cdiaz": "80", "jnovak": "80", "hsato": "80", "dwu": "90", "gberg": "0", "krao": "0"}


def column(file: Path, key: str, title: str) -> dict[str, str]:
    """Return a column's filled cells by student."""
    rows = csv.DictReader(file.read_text(encoding="utf-8-sig").splitlines())
    return {row[key].partition("@")[0]: row[title] for row in rows if row[key] and row[title]}


def reuse_verdicts(canvas: Path, directory: Path) -> None:
    """Save the time of grading the same code with the same secret again."""
    path = "results/lock/students"
    shutil.copytree(canvas / path, directory / path, ignore=shutil.ignore_patterns("*.html"))


def recipients(directory: Path, first_id: int) -> set[str]:
    """Return the students to whom the platform would deliver a report with their own grade."""
    with ZipFile(directory / "results/lock/feedback.zip") as archive:
        pages = {
            STUDENTS[int(name.split("_")[1]) - first_id].login: archive.read(name).decode()
            for name in archive.namelist()
        }
    return {
        login
        for login, page in pages.items()
        if f"Grade of {login}" in page and f"Grade: {GRADES[login]} of 100" in page
    }


def test_canvas_needs_only_the_late_time(canvas: Path) -> None:
    assert column(canvas / "gradebook.csv", "SIS Login ID", "Lock (90177)") == GRADES
    assert [code for code in json.loads((canvas / "exit-codes.json").read_text()) if code] == [1]
    assert column(canvas / "exceptions.csv", "student", "submitted_at").keys() == {"dwu"}
    assert recipients(canvas, 48201) == GRADES.keys() - {"gberg", "krao"}


def test_the_examples_scores_are_those_of_the_whole_suite(canvas: Path) -> None:
    points, prices = (
        column(canvas / "results/lock/class.csv", "student", "points"),
        committed_rows(),
    )
    for student, mutant in ("cdiaz", TRUSTS_MAYBE), ("hsato", STEALS):
        assert f"| {points[student]} |" in prices[f"lock/{mutant}"]


def test_moodle_needs_no_time(canvas: Path, tmp_path: Path, pytestconfig: pytest.Config) -> None:
    download("moodle", tmp_path)
    reuse_verdicts(canvas, tmp_path)
    results = follow("instructors_platforms", tmp_path, pytestconfig, "Moodle")
    assert column(tmp_path / "worksheet.csv", "Email address", "Grade") == GRADES
    assert [each.returncode for each in results if each.returncode] == [1]
    assert not column(tmp_path / "exceptions.csv", "student", "submitted_at")
    assert recipients(tmp_path, 812300) == GRADES.keys()


@pytest.mark.nightly
def test_directories_need_only_the_late_time(
    canvas: Path, tmp_path: Path, pytestconfig: pytest.Config
) -> None:
    download("directories", tmp_path)
    reuse_verdicts(canvas, tmp_path)
    results = follow("instructors_platforms", tmp_path, pytestconfig, "Files")
    assert column(tmp_path / "roster.csv", "Username", "Lock") == GRADES
    assert [each.returncode for each in results if each.returncode] == [1]
    assert column(tmp_path / "exceptions.csv", "student", "submitted_at").keys() == {"dwu"}
