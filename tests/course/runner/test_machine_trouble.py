"""The machine's trouble holds a grade, names its cause, and is undone by the next grading."""

from __future__ import annotations

import errno
import os
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.verdict import RunStatus, Verdict
from autograder.course.errors import CourseError
from autograder.course.runner import grade_one, grader_process
from autograder.course.runner.batch import grade_all
from autograder.course.runner.grade_one import GradingResult, grade_files
from autograder.course.runner.result_store import ResultStore
from autograder.course.settings.grading_config import probe_sandbox
from autograder.course.submission_files import Submission
from autograder.course.submissions.students import Student
from autograder.report.summary import undecided_suffix
from tests.course.classes import (
    CONFIG,
    LOCK,
    SOLVED,
    SUBMISSION,
    FakeGrader,
    environment,
    make_grade,
    submit,
)
from tests.helpers import write_root

TESTS = """
import os, signal
from autograder.testing import points

@points(1)
async def test_node_is_killed(cluster):
    node = await cluster.start("kv/server.py:KVServer")
    os.kill(node.handle.pid, signal.SIGKILL)
    await cluster.call(node, {"type": "get", "key": "x"})

@points(1)
async def test_worker_is_killed(cluster):
    os.kill(os.getpid(), signal.SIGKILL)

@points(1)
async def test_worker_is_terminated(cluster):
    os.kill(os.getpid(), signal.SIGTERM)

@points(1)
async def test_passes(cluster):
    pass
"""
CLEANER = """
@points(1)
async def test_cleaner(cluster):
    (cluster.root / "kv" / "server.py").unlink(missing_ok=True)
    await cluster.start("kv/server.py:KVServer")
"""


def assert_held(result: GradingResult, cause: str) -> None:
    (lab,) = result.grade.labs
    assert Verdict.FAIL not in {test.verdict for test in lab.tests}
    assert result.undecided
    assert result.is_disturbed
    assert cause in result.trouble.partition("\n")[0]
    assert "internal error" not in undecided_suffix(lab)


def test_killed_nodes_and_workers_are_named(tmp_path: Path) -> None:
    causes = {
        "test_node_is_killed": "n1 got SIGKILL from outside",
        "test_worker_is_killed": "this test got SIGKILL from outside",
        "test_worker_is_terminated": "this test got SIGTERM from outside",
    }
    extra = write_root(tmp_path / "kv", {"test_extra.py": TESTS})
    lab = replace(LABS["kv"], selected=(*causes, "test_passes"), visible_tests=str(extra))
    files = {file: (REPOSITORY / "solutions" / file).read_bytes() for file in lab.files}
    config = replace(CONFIG, sandbox="best", jobs=2).resolved()
    if config.sandbox == "none":
        pytest.skip("needs a sandbox")
    result = grade_files(Submission(files, []), lab, config)
    assert_held(result, causes["test_node_is_killed"])
    *disturbed, passed = result.grade.labs[0].tests
    assert passed.verdict is Verdict.PASS
    for test, cause in zip(disturbed, causes.values(), strict=True):
        assert (test.run, cause in test.evidence) == (RunStatus.DISTURBED, True), test.evidence


def test_pytest_does_not_blame_a_file_that_was_removed_meanwhile(tmp_path: Path) -> None:
    shutil.copytree(REPOSITORY / "solutions" / "kv", tmp_path / "root" / "kv")
    write_root(tmp_path, {"test_extra.py": TESTS + CLEANER})
    options = ["--root=root", "--seeds=1", "-k", "cleaner", "-p", "autograder.plugin"]
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "test_extra.py", *options],
        cwd=tmp_path,
        capture_output=True,
        text=True,
    )
    assert "trouble: kv/server.py was removed while the tests ran" in " ".join(done.stdout.split())


@pytest.mark.parametrize("removed", ["root/lock/lock.py", ""])
def test_failures_are_void_after_a_cleaner(monkeypatch: pytest.MonkeyPatch, removed: str) -> None:
    grader = FakeGrader(monkeypatch)
    grader.program = grader.writes("grade.json", msgspec.json.encode(make_grade(Verdict.FAIL)))
    grader.program += f"import subprocess; subprocess.run(['rm', '-r', folder + '/{removed}'])"
    assert_held(grade_files(SUBMISSION, LOCK, CONFIG), "removed files")


@pytest.mark.parametrize(
    ("module", "function", "number", "cause"),
    [
        (grade_one, "write", errno.ENOSPC, "No space left on device"),
        (grader_process, "start", errno.EAGAIN, "out of processes"),
        (grader_process, "start", errno.EMFILE, "Too many open files"),
    ],
)
def test_grading_that_cannot_start(
    monkeypatch: pytest.MonkeyPatch, module: object, function: str, number: int, cause: str
) -> None:
    def fail(*arguments: object) -> None:
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(module, function, fail)
    assert_held(grade_files(SUBMISSION, LOCK, CONFIG), cause)


def test_file_that_the_machine_cannot_read_is_not_missing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(*arguments: object) -> None:
        raise OSError(errno.EIO, os.strerror(errno.EIO))

    path = submit(tmp_path, "ada", SOLVED)
    monkeypatch.setattr("autograder.course.submission_files.directory._open", fail)
    assert_held(grade_one.grade_submission(path.parent, LOCK, CONFIG), "Input/output error")


def test_lack_of_processes_is_not_a_missing_sandbox(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*arguments: object, **options: object) -> None:
        raise OSError(errno.EAGAIN, os.strerror(errno.EAGAIN))

    monkeypatch.setattr(subprocess, "Popen", fail)
    with pytest.raises(CourseError, match="out of processes"):
        probe_sandbox(["none"])


@pytest.mark.parametrize("name", ["SIGKILL", "SIGTERM", "SIGHUP"])
def test_next_grading_repeats_a_killed_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    submit(tmp_path, "ada", SOLVED)
    ada, store = Student("ada", tmp_path / "ada"), ResultStore(tmp_path / "results")

    def grade() -> GradingResult:
        grade_all([ada], LOCK, CONFIG, store, 1, False, lambda *_: None)
        record = store.read(ada)
        assert record is not None
        return record.result

    kill = f"signal.raise_signal(signal.{name})"
    grader = FakeGrader(monkeypatch, f"import signal; signal.signal(1, signal.SIG_DFL); {kill}")
    assert_held(grade(), f"{name} from outside")
    grader.program = grader.writes("grade.json", msgspec.json.encode(make_grade()))
    assert not grade().undecided
    assert not grade().undecided
    assert grader.starts == 2


def test_reference_is_held_on_a_full_disk_and_then_gets_its_points(tmp_path: Path) -> None:
    unshare = ["unshare", "-m" if sys.platform == "linux" and os.geteuid() == 0 else "-rm"]
    if not shutil.which("unshare") or subprocess.run([*unshare, "true"]).returncode:
        pytest.skip("needs a mount namespace")
    shutil.copytree(REPOSITORY / "solutions" / "mapreduce", tmp_path / "submitted" / "ann")
    milestone = '[labs.mapreduce.milestones.large]\ntests = ["test_leftover_files"]'
    (tmp_path / "course.toml").write_text(f"seeds = 1\n{milestone}\n")
    (tmp_path / "small").mkdir()
    command = [sys.executable, "-m", "autograder", "grade-class", "submitted"]
    command += ["--lab", "mapreduce-large", "--jobs", "1"]
    script = 'mount -t tmpfs -o size=7m tmpfs small && TMPDIR=$PWD/small exec "$@"'

    def run(*prefix: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [*prefix, *command],
            cwd=tmp_path,
            env=environment(COLUMNS="300"),
            capture_output=True,
            text=True,
        )

    full = run(*unshare, "sh", "-c", script, "sh")
    assert full.returncode == 3, full.stdout + full.stderr
    assert "ran out of space" in full.stdout
    record = tmp_path / "results" / "mapreduce-large" / "students" / "ann.json"
    assert "worker.py:" not in record.read_text()
    assert run().returncode == 0
