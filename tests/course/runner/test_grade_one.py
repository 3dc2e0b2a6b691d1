"""Grading one submission always gives one result, whatever the subprocess does."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import tempfile
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import msgspec
import psutil
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Verdict
from autograder.course.errors import CourseError
from autograder.course.runner import grade_one, grader_process, infinite_loops
from autograder.course.runner.grade_one import (
    GradingStatus,
    build_request,
    grade_files,
    grade_submission,
)
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from autograder.grading.grade import GradingRequest
from autograder.grading.tests import list_tests
from autograder.report.figure_files import figures_in
from tests.course.classes import (
    CONFIG,
    LOCK,
    SUBMISSION,
    FakeGrader,
    environment,
    make_grade,
    submit,
)

TESTS = [test.name for test in list_tests(LOCK)]


def names(result: grade_one.GradingResult) -> list[str]:
    (lab,) = result.grade.labs
    return [test.name for test in lab.tests]


def verdicts(result: grade_one.GradingResult) -> list[Verdict]:
    return [test.verdict for test in result.grade.labs[0].tests]


# --- real subprocess ------------------------------------------------------------------------------


def test_submission_is_sandboxed_and_failure_commands_reproduce(
    tmp_path: Path,
) -> None:
    stub = (REPOSITORY / "labs" / "lock" / "lock.py").read_text()
    submit(tmp_path, "ada", f"{stub}\n\nprint('I am', __file__)\n")
    (tmp_path / "pictures").mkdir()
    config = GradingConfig(seeds=1).resolved()
    result = grade_submission(tmp_path / "ada" / "lock", LOCK, config, tmp_path / "pictures")
    assert (result.status, result.trouble) == (GradingStatus.GRADED, "")
    assert set(verdicts(result)) == {Verdict.FAIL}
    assert names(result) == TESTS
    assert result.grade.provenance.sandbox == config.sandbox != "none"
    test = result.grade.labs[0].tests[0]
    assert test.command == f"pytest labs/lock::{test.name} --seed {test.seed}"
    rerun = subprocess.run(
        [sys.executable, "-m", *test.command.split(), "-v"],
        cwd=REPOSITORY, capture_output=True, text=True, timeout=100,
    )  # fmt: skip
    assert rerun.returncode == 1
    assert test.evidence.partition("\n")[0] in rerun.stdout
    pictures = [path.read_text() for path in (tmp_path / "pictures").iterdir()]
    assert any(test.command in picture for picture in pictures)
    for text in (msgspec.json.encode(result).decode(), *pictures):
        assert f"{tempfile.gettempdir()}/" not in text
        assert str(tmp_path) not in text
    assert "I am labs/lock/lock.py" in test.evidence
    assert figures_in(tmp_path / "pictures").keys() == {("lock", name) for name in TESTS}


def test_empty_submission_is_graded(tmp_path: Path) -> None:
    result = grade_submission(tmp_path, LOCK, CONFIG)
    assert result.status is GradingStatus.GRADED
    assert set(verdicts(result)) == {Verdict.FAIL}
    assert "Nothing was submitted" in result.findings[0]


def test_secret_determines_the_seeds_and_is_not_revealed(tmp_path: Path) -> None:
    actual = {}
    for secret in ("one", "two"):
        (tmp_path / secret).write_text(f"{secret}-of-the-secrets\n")
        config = replace(CONFIG, secret_file=tmp_path / secret)
        actual[secret] = [grade_submission(tmp_path / "nobody", LOCK, config) for _ in range(2)]
    same, rerun, other, _ = (*actual["one"], *actual["two"])
    assert [t.seed for t in same.grade.labs[0].tests] == [t.seed for t in rerun.grade.labs[0].tests]
    assert not {t.seed for t in same.grade.labs[0].tests} & {
        t.seed for t in other.grade.labs[0].tests
    }
    assert same.secret == rerun.secret == same.grade.provenance.secret != other.secret
    assert b"of-the-secrets" not in msgspec.json.encode([same, other])


# --- fake subprocess ------------------------------------------------------------------------------


def test_secret_is_passed_only_in_the_environment(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    (tmp_path / "secret").write_text("mellon")
    fake_grader = FakeGrader(monkeypatch)
    grade_files(SUBMISSION, LOCK, GradingConfig(secret_file=tmp_path / "secret"))
    assert fake_grader.environment["AUTOGRADER_SECRET_FILE"] == str(tmp_path / "secret")
    assert "mellon" not in fake_grader.request
    assert "secret" not in fake_grader.request


def test_request_round_trips_with_a_path_that_is_not_utf8(tmp_path: Path) -> None:
    config = GradingConfig(seeds=2, jobs=3, sandbox="uid", minimize=True)
    request = build_request(tmp_path, LOCK, config, tmp_path / os.fsdecode(b"caf\xe9"))
    assert (request.seeds, request.jobs, request.sandbox, request.minimize) == (2, 3, "uid", 1)
    assert GradingRequest.from_json(request.to_json()) == request


def test_result_contains_the_grade_that_the_subprocess_wrote(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    fake_grader = FakeGrader(monkeypatch)
    grade = make_grade(Verdict.FAIL)
    fake_grader.program = fake_grader.writes("grade.json", msgspec.json.encode(grade))
    result = grade_files(SUBMISSION, LOCK, CONFIG)
    assert result.status is GradingStatus.GRADED
    assert result.grade == grade
    assert result.findings == SUBMISSION.warnings
    assert not fake_grader.folder.exists()


FAULTS = {
    "no verdict": ("", "code 0 and no verdict"),
    "a crash": ("import sys; sys.exit('out of luck')", "out of luck"),
    "a kill": ("import os; os.kill(os.getpid(), 9)", "code -9"),
    "no JSON": ("open(folder + '/grade.json', 'w').write('{')", "no verdict"),
    "another shape": ("open(folder + '/grade.json', 'w').write('{\"labs\": 3}')", "no verdict"),
    "a link to nowhere": ("import os; os.symlink('/none', folder + '/grade.json')", "no verdict"),
    "far too much": ("open(folder + '/grade.json', 'w').truncate(1 << 40)", "is too large"),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_subprocess_failure_leaves_all_tests_undecided(
    fault: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    program, output = FAULTS[fault]
    FakeGrader(monkeypatch, program)
    result = grade_files(SUBMISSION, LOCK, CONFIG)
    assert result.status is GradingStatus.INTERNAL_ERROR
    assert output in result.trouble
    assert set(verdicts(result)) == {Verdict.UNKNOWN}
    assert names(result) == TESTS
    assert result.undecided


def test_crash_output_is_truncated(monkeypatch: pytest.MonkeyPatch) -> None:
    FakeGrader(monkeypatch, "import sys; sys.stderr.write('x' * 10_000_000 + 'last words')")
    result = grade_files(SUBMISSION, LOCK, CONFIG)
    assert result.trouble.endswith("last words")
    assert len(result.trouble) < 3_000


def test_missing_tests_are_undecided_and_duplicates_count_once(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    grade = make_grade()
    first, second, *_ = grade.labs[0].tests
    strange = msgspec.structs.replace(first, name="test_of_its_own", points=1_000)
    lab = msgspec.structs.replace(grade.labs[0], tests=[second, second, strange])
    fake_grader = FakeGrader(monkeypatch)
    fake_grader.program = fake_grader.writes(
        "grade.json", msgspec.json.encode(msgspec.structs.replace(grade, labs=[lab]))
    )
    result = grade_files(SUBMISSION, LOCK, CONFIG)
    assert names(result) == TESTS
    assert result.grade.labs[0].points == second.points
    assert verdicts(result).count(Verdict.PASS) == 1


def test_timeout_keeps_earlier_verdicts_and_kills_all_processes(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    passed = make_grade().labs[0].tests[0]
    fake_grader = FakeGrader(monkeypatch)
    fake_grader.stdout = subprocess.PIPE
    fake_grader.program = (
        fake_grader.writes("journal", msgspec.json.encode(passed) + b'\n{"name": "test_o')
        + "import subprocess, sys, threading\n"
        + "child = subprocess.Popen([sys.executable, '-c', 'import threading; threading.Event().wait()'])\n"
        + "import os\nos.chdir(folder + '/scratch')\n"
        + "for _ in range(2000): os.mkdir('deep'); os.chdir('deep')\n"
        + "print(child.pid, flush=True)\n"
        + "threading.Event().wait()"
    )
    children: list[int] = []

    def wait(process: subprocess.Popen[bytes], limit: float) -> None:
        assert process.stdout is not None
        with process.stdout as output:
            children.append(int(output.readline()))

    monkeypatch.setattr(grader_process, "wait", wait)
    result = grade_files(SUBMISSION, LOCK, GradingConfig(time_limit=4))
    assert result.status is GradingStatus.TIMED_OUT
    assert result.trouble == "Grading took longer than 4 s and was stopped."
    assert verdicts(result) == [Verdict.PASS, *[Verdict.UNKNOWN] * (len(TESTS) - 1)]
    assert result.grade.labs[0].points == passed.points
    assert is_dead(children[0])
    assert not fake_grader.folder.exists()


def test_infinite_loop_at_the_time_limit_fails_its_test(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    nodes: list[psutil.Process] = []

    def wait_for_nodes(process: subprocess.Popen[bytes], limit: float) -> None:
        while not any(map(is_busy, nodes)):
            with suppress(subprocess.TimeoutExpired):
                process.wait(0.1)
            assert process.returncode is None
            nodes[:] = nodes_of(process.pid)

    monkeypatch.setattr(grader_process, "wait", wait_for_nodes)
    monkeypatch.setattr(infinite_loops, "VERDICT_TIMEOUT", 600)
    looping = Submission({"lock/lock.py": b"while True:\n    pass\n"}, [])
    result = grade_files(looping, LOCK, GradingConfig(seeds=1).resolved())
    assert result.status is GradingStatus.TIMED_OUT
    assert verdicts(result)[:2] == [Verdict.FAIL, Verdict.UNKNOWN]
    first, *_, last = result.grade.labs[0].tests
    assert first.infinite_loop
    assert last.evidence == "not run: infinite loops in 1 test used up the time limit"
    assert result.infinite_loop_count == 1
    assert result.trouble.endswith("Infinite loops in 1 test used most of the time.")
    assert nodes
    assert all(is_dead(each.pid) for each in nodes)


def nodes_of(pid: int) -> list[psutil.Process]:
    """Return the running node processes that a grading subprocess's zygotes have forked."""
    try:
        zygotes = psutil.Process(pid).children()
        return [node for zygote in zygotes for node in zygote.children()]
    except psutil.NoSuchProcess:
        return []


def is_busy(node: psutil.Process) -> bool:
    try:
        return bool(node.cpu_times().user > 0.5)
    except psutil.NoSuchProcess:
        return False


def test_time_limit_is_enforced(monkeypatch: pytest.MonkeyPatch) -> None:
    FakeGrader(monkeypatch, "import threading; threading.Event().wait()")
    result = grade_files(SUBMISSION, LOCK, GradingConfig(time_limit=0.01))
    assert result.status is GradingStatus.TIMED_OUT
    assert set(verdicts(result)) == {Verdict.UNKNOWN}


def is_dead(pid: int) -> bool:
    try:
        actual = psutil.Process(pid)
        _, alive = psutil.wait_procs([actual], timeout=30)
        return not alive or actual.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


def test_collection_error_is_an_internal_error(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def collect(*_: object) -> None:
        raise MemoryError("none left")

    monkeypatch.setattr(grade_one, "collect_with_dependencies", collect)
    result = grade_submission(tmp_path, LOCK, CONFIG)
    assert result.status is GradingStatus.INTERNAL_ERROR
    assert "none left" in result.trouble
    assert set(verdicts(result)) == {Verdict.UNKNOWN}


def test_full_disk_is_an_internal_error(monkeypatch: pytest.MonkeyPatch) -> None:
    def write(*_: object) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(grade_one, "write", write)
    result = grade_files(SUBMISSION, LOCK, CONFIG)
    assert result.status is GradingStatus.INTERNAL_ERROR
    assert "No space left" in result.trouble


# --- parent watchdog ------------------------------------------------------------------------------


def test_subprocess_exits_with_its_parent(tmp_path: Path) -> None:
    root, folder = tmp_path / "root", tmp_path / "folder"
    shutil.copytree(REPOSITORY / "solutions" / "lock", root / "lock")
    folder.mkdir()
    request = GradingRequest(root, [LOCK], seeds=1000, sandbox="none")
    (folder / grader_process.REQUEST_FILE).write_text(request.to_json())
    started = subprocess.Popen(
        [sys.executable, "-m", "autograder.course.runner.grader_main", str(folder)],
        cwd=REPOSITORY, env=environment(), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
        start_new_session=True,
    )  # fmt: skip
    assert started.stdin is not None
    try:
        started.stdin.close()
        assert started.wait(60) == -signal.SIGKILL
        assert not folder.exists()
    finally:
        try:
            os.killpg(started.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass


# --- options --------------------------------------------------------------------------------------


def test_grading_without_a_sandbox_must_be_allowed() -> None:
    with pytest.raises(CourseError, match="not graded without a sandbox"):
        GradingConfig(sandbox="none").resolved()
    assert GradingConfig(sandbox="none", unconfined=True).resolved().sandbox == "none"


def test_machine_without_a_sandbox_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        "autograder.course.settings.grading_config.SANDBOX_LEVELS", {"mounts": None, "none": None}
    )
    monkeypatch.setattr(
        "autograder.cluster.sandbox.levels.SandboxLevel.confinement", impossible_confinement
    )
    with pytest.raises(CourseError, match="No sandbox is available"):
        GradingConfig().resolved()


def impossible_confinement(*_: object) -> object:
    from labs.node.hosts.confinement import Confinement

    return Confinement(namespaces=True, files="mounts", readable=("/nowhere",))


@pytest.mark.parametrize("text", ["", " \n"])
def test_empty_or_missing_secret_is_rejected(text: str, tmp_path: Path) -> None:
    (tmp_path / "empty").write_text(text)
    for name in ("empty", "missing"):
        with pytest.raises(CourseError, match="secret cannot be read"):
            GradingConfig(sandbox="none", unconfined=True, secret_file=tmp_path / name).resolved()
