"""Shared helpers for the course tests: submissions, results, a fake grader and the CLI."""

from __future__ import annotations

import fcntl
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import IO, Any

import msgspec
import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.failure import Failure, Kind
from autograder.base.verdict import Grade, LabVerdict, Provenance, TestVerdict, Verdict
from autograder.cluster.runner.secret import FILE_VARIABLE, PUBLIC, VARIABLE
from autograder.course.runner import grader_process
from autograder.course.runner.grade_one import GradingResult, GradingStatus, build_partial_grade
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from tests.course.fork_server import run_python
from tests.helpers import STARTUP

LOCK = LABS["lock"]
CONFIG = GradingConfig(seeds=1, sandbox="none", unconfined=True, time_limit=120)
SUBMISSION = Submission({"lock/lock.py": b"x = 1\n"}, ["An example warning."])
SOLVED = (REPOSITORY / "solutions" / "lock" / "lock.py").read_text()
PRELOAD = "tests.course.preload_commands"


def submit(submitted: Path, student: str | bytes, text: str, lab: str = "lock/lock.py") -> Path:
    """Write one file of a student's submission in nbgrader's layout, and return its path."""
    path = submitted / os.fsdecode(student) / lab
    path.parent.mkdir(parents=True)
    path.write_text(text)
    return path


def environment(**more: str) -> dict[str, str]:
    """Return this process's environment with the public seeds in place of any course secret."""
    return {k: v for k, v in os.environ.items() if k != FILE_VARIABLE} | {VARIABLE: PUBLIC} | more


def use_tiny_lock_suite(patch: pytest.MonkeyPatch, *real_tests: str) -> None:
    """Make subprocesses load the plugin `startup/tiny_lock_suite.py`."""
    patch.setenv("PYTHONPATH", str(STARTUP), prepend=os.pathsep)
    patch.setenv("REAL_LOCK_TESTS", " ".join(real_tests))


def build_once(factory: pytest.TempPathFactory, name: str, build: Callable[[Path], None]) -> Path:
    """Return a directory that `build` has created. The workers of a parallel run share it."""
    base = factory.getbasetemp()
    folder = (base.parent if "PYTEST_XDIST_WORKER" in os.environ else base) / name
    with folder.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.with_suffix(".done").exists():
            shutil.rmtree(folder, ignore_errors=True)
            build(folder)
            folder.with_suffix(".done").touch()
    return folder


def autograder(
    *arguments: str | Path, env: Mapping[str, str] | None = None, cwd: Path = REPOSITORY
) -> subprocess.CompletedProcess[str]:
    """Run an `autograder` command to completion."""
    variables = {**(env or environment()), "COLUMNS": "300"}
    return run_python(PRELOAD, ["-m", "autograder", *arguments], cwd, variables)


def make_grade(*verdicts: Verdict, secret: str = "public") -> Grade:
    """Return a lock grade whose first tests have these verdicts and whose other tests pass."""
    tests = [
        msgspec.structs.replace(
            test,
            verdict=verdict,
            points=test.max_points if verdict is Verdict.PASS else 0,
            evidence="" if verdict is Verdict.PASS else "two holders",
            command="" if verdict is Verdict.PASS else f"pytest labs/lock::{test.name} --seed 7",
            failure=Failure(Kind.PROGRESS) if verdict is Verdict.FAIL else None,
        )
        for test, verdict in zip(
            build_partial_grade(LOCK, {}).labs[0].tests,
            [*verdicts, *[Verdict.PASS] * 99],
            strict=False,
        )
    ]
    return Grade("labs", [make_lab_verdict(tests)], [], Provenance("1", "3", "none", {}, secret))


def make_lab_verdict(tests: list[TestVerdict]) -> LabVerdict:
    return LabVerdict("lock", sum(t.points for t in tests), sum(t.max_points for t in tests), tests)


def result(
    *verdicts: Verdict, status: GradingStatus = GradingStatus.GRADED, **more: Any
) -> GradingResult:
    """Return a result that contains `make_grade(*verdicts)`."""
    fields = {"findings": [], "trouble": "", "hand_in": "00", "secret": "public", **more}
    return GradingResult("lock", status, make_grade(*verdicts), **fields)


def result_without_records(*verdicts: Verdict, **more: Any) -> GradingResult:
    """Return a `result` as earlier releases stored it, whose failures have no record."""
    made = result(*verdicts, **more)
    tests = made.grade.labs[0].tests
    tests[:] = [msgspec.structs.replace(test, failure=None) for test in tests]
    return made


class FakeGrader:
    """A replacement for the grading subprocess that runs `program`, with `folder` as its work directory."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, program: str = "") -> None:
        self.program = program
        self.request = ""
        self.environment: dict[str, str] = {}
        self.starts = 0
        self.stdout = subprocess.DEVNULL
        self.folder = Path()
        monkeypatch.setattr(grader_process, "start", self.start)

    def start(
        self, folder: Path, environment: dict[str, str], output: IO[bytes], module: str
    ) -> subprocess.Popen[bytes]:
        """See `grader_process.start`."""
        self.starts += 1
        self.folder, self.environment = folder, environment
        self.request = (folder / grader_process.REQUEST_FILE).read_text()
        return subprocess.Popen(
            [sys.executable, "-c", f"folder = {str(folder)!r}\n{self.program}"],
            stdin=subprocess.PIPE,
            stdout=self.stdout,
            stderr=output,
            start_new_session=True,
        )

    def writes(self, name: str, data: bytes) -> str:
        """Return a program that writes a file in the work directory."""
        return f"open(folder + '/{name}', 'wb').write({data!r})\n"
