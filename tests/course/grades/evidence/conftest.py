"""A course directory, and a fake grader that reads the first word of the code."""

from __future__ import annotations

import pytest

from autograder.base.verdict import Verdict
from autograder.cli import grade_class
from autograder.course.files import hash_files
from tests.course.classes import result
from tests.course.grades.evidence.steps import CANVAS, configure
from tests.course.term import write


@pytest.fixture(autouse=True)
def course(tmp_path, monkeypatch):
    def grade(submission, *_):
        failures = {b"good": 0, b"flaw": 1}.get(submission.files.get("lock/lock.py", b"")[:4], 99)
        return result(*[Verdict.FAIL] * failures, hand_in=hash_files(submission.files))

    write(tmp_path / "course", {"roster.csv": CANVAS, "submitted/alee/kv/server.py": ""})
    monkeypatch.chdir(tmp_path / "course")
    monkeypatch.setattr(grade_class, "grade_files", grade)
    configure()
