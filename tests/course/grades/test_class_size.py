"""Writing a class's grades reads each submission once, and reads nothing else again for each student."""

from __future__ import annotations

import cProfile
import pstats
from collections import Counter
from pathlib import Path

import pytest

from autograder.course.grades.tables import Tables
from autograder.course.runner.result_store import Record, ResultStore
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.submissions.students import list_students
from tests.course.classes import LOCK, SOLVED, result
from tests.course.lms.imports import run_import


def calls_to_rewrite_tables(directory: Path, size: int) -> Counter[str]:
    """Import and grade a class, and count the calls of each function while its tables are replaced."""
    directory.mkdir()
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(directory)
        roster = "Student,ID,SIS Login ID\n" + "".join(f"S,{n + 1},s{n}\n" for n in range(size))
        run_import({f"s_{n + 1}_{n + 900}_lock.py": SOLVED for n in range(size)}, roster)
    students, _ = list_students(directory / "submitted")
    store = ResultStore(directory / "results" / "lock")
    for student in students:
        store.write(student, Record(student.shown, "key", "uid", result()))
    tables = Tables(students, LOCK, CourseSettings(), store)
    assert tables.write().students == size
    with cProfile.Profile() as profile:
        tables.write()
    calls = Counter[str]()
    for (_, _, name), (_, number, *_) in pstats.Stats(profile).stats.items():
        calls[name] += number
    return calls


def test_another_student_adds_only_one_reading_of_their_files(tmp_path: Path) -> None:
    one, two = (calls_to_rewrite_tables(tmp_path / str(size), size) for size in (1, 2))
    assert (one["collect"], two["collect"]) == (1, 2)
    assert two["tests_by_module"] == one["tests_by_module"] > 0
    assert two["rglob"] == one["rglob"]  # the search for a lab's dependencies
    assert two["load_workbook"] == 1
