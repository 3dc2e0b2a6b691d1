"""An instant grader, and the other patches that make the commands fast and repeatable."""

from __future__ import annotations

import platform
import re
from collections.abc import Callable
from contextlib import nullcontext
from datetime import datetime
from functools import cache
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile, ZipInfo

import pytest

from autograder.base.catalog import LABS, REPOSITORY, Lab
from autograder.base.failure import Failure, Kind
from autograder.base.verdict import Grade, LabVerdict, Provenance, TestVerdict, Verdict
from autograder.cluster.runner.secret import NO_SECRET
from autograder.course.files import hash_files
from autograder.course.runner.grade_one import GradingResult, GradingStatus
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from autograder.grading.provenance import suite_version
from autograder.grading.source_text import handout_text
from autograder.grading.tests import tests_by_module
from tests.course.journeys.whole_term.model import POINTS, STUB, Run


def solution(student: str, lab: str, version: int, with_other_lab: bool) -> dict[str, bytes]:
    """Return files that `FakeGrader` recognizes, by name."""
    if version == STUB:
        handout = REPOSITORY / "labs" / LABS[lab].files[0]
        return {handout.name: handout.read_bytes()}
    code = f"SOLUTION = '{student} version {version}'\n".encode()
    if not with_other_lab:
        return {Path(LABS[lab].files[0]).name: code}
    with ZipFile(data := BytesIO(), "w") as archive:
        for each in POINTS:
            archive.writestr(ZipInfo(f"labs/{LABS[each].files[0]}"), code)
    return {"labs.zip": data.getvalue()}


class FakeGrader:
    """A replacement for `grade_files` that logs its runs, each with the code's author."""

    def __init__(self) -> None:
        self.runs: list[tuple[str, Run]] = []

    def __call__(
        self, submission: Submission, lab: Lab, config: GradingConfig, pictures: Path | None = None
    ) -> GradingResult:
        points = {t: n for t, n in POINTS[lab.name].items() if t in (lab.selected or [t])}
        secret, passed = config.fingerprint(), set()
        if code := re.search(
            r"(\w+) version (\d+)", submission.files.get(lab.files[0], b"").decode()
        ):
            run = Run(
                int(code[2]), config.seeds, "" if secret == NO_SECRET else secret, frozenset(points)
            )
            self.runs.append((code[1], run))
            passed = set(filter(run.passes, points))
        tests = [_verdict(test, points[test], test in passed) for test in points]
        total = LabVerdict(lab.name, sum(t.points for t in tests), sum(points.values()), tests)
        origin = Provenance(suite_version(), platform.python_version(), config.sandbox, {}, secret)
        grade, digest = Grade("labs", [total], [], origin), hash_files(submission.files)
        warnings = list(submission.warnings)
        return GradingResult(lab.name, GradingStatus.GRADED, grade, warnings, "", digest, secret)


def _verdict(test: str, points: int, passed: bool) -> TestVerdict:
    verdict = Verdict.PASS if passed else Verdict.FAIL
    failure = None if passed else Failure(Kind.PROGRESS)
    earned = points if passed else 0
    return TestVerdict(test, earned, points, verdict, "", "", 0, "", 0, 0, failure=failure)


def install(patch: pytest.MonkeyPatch, grader: FakeGrader, now: Callable[[], datetime]) -> None:
    patch.setattr("autograder.cli.grade_class.grade_files", grader)
    patch.setattr("autograder.course.submissions.collection_times.now", now)
    for module in "autograder.base.atomic_files", "labs.node.disk":
        patch.setattr(f"{module}.flush", lambda descriptor: None)
    patch.setattr("autograder.grading.tests.tests_by_module", cache(tests_by_module))
    for module in ("python_files", "selection"):
        name = f"autograder.course.submission_files.{module}.handout_text"
        patch.setattr(name, cache(handout_text))
    patch.setattr("autograder.course.grades.tables.writing_workbook", lambda _: nullcontext(len))
