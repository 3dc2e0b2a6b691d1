"""The zip that `autograder gradescope` creates, and its behavior on Gradescope."""

from __future__ import annotations

import json
import os
import stat
import subprocess
import sys
import zipfile
from pathlib import Path
from typing import Any

import msgspec
import pytest

from autograder.base.verdict import Verdict
from autograder.course.gradescope.results import build_results
from autograder.course.runner.grade_one import GradingResult, GradingStatus
from autograder.course.settings.course_toml import (
    CourseSettings,
    LabSettings,
    SettingsError,
    parse_settings,
)
from tests.course.bytecode import reuse_bytecode
from tests.course.classes import (
    SOLVED,
    autograder,
    environment,
    make_grade,
    make_lab_verdict,
    result,
    result_without_records,
)
from tests.course.solution_lines import leaks
from tests.course.term import make_course

FIRST, SECOND = (test.name for test in make_grade().labs[0].tests[:2])
COURSE = f"""
seeds = 1
secret_file = "secret"
[labs.lock]
left_out = ["{SECOND}"]
weights.{FIRST} = 50
[labs.kv]
seeds = 7
"""


@pytest.fixture(scope="module")
def package(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("gradescope")
    (folder / "course.toml").write_text(COURSE)
    assert autograder("secret", "new", folder / "secret").returncode == 0
    done = pack(folder, "lock.zip")
    assert done.returncode == 0, done.stderr
    assert "contains the course secret" in done.stdout
    return folder / "lock.zip"


def pack(folder: Path, name: str) -> subprocess.CompletedProcess[str]:
    return autograder(
        "gradescope", "lock", "--out", folder / name, "--course", folder / "course.toml"
    )


def test_zip_is_reproducible(package: Path) -> None:
    # A new interpreter has another hash seed.
    command = [sys.executable, "-m", "autograder", "gradescope", "lock", "--out", "again.zip"]
    subprocess.run(command, cwd=package.parent, env=environment(), check=True)
    assert (package.parent / "again.zip").read_bytes() == package.read_bytes()
    assert stat.S_IMODE(package.stat().st_mode) == 0o600


def test_zip_contains_the_autograder_and_no_solutions(package: Path) -> None:
    with zipfile.ZipFile(package) as opened:
        assert opened.testzip() is None
        entries = {info.filename: info for info in opened.infolist()}
        texts = {name: opened.read(name).decode() for name in entries}
    assert len(entries) == len(set(entries))
    assert {
        "run_autograder",
        "setup.sh",
        "plan.json",
        "secret",
        "autograder/__main__.py",
    } <= entries.keys()
    assert {name.split("/")[0] for name in entries} == {
        "LICENSE", "README.md", "autograder", "labs", "plan.json", "pyproject.toml",
        "requirements.txt", "run_autograder", "secret", "setup.sh",
        "pytest_distributed_systems_course.py",
    }  # fmt: skip
    assert leaks(texts) == []
    modes = {name: info.external_attr >> 16 for name, info in entries.items()}
    assert modes["run_autograder"] & modes["setup.sh"] & 0o111 == 0o111
    assert modes["secret"] & 0o077 == 0
    assert texts["secret"] == (package.parent / "secret").read_text()
    assert str(package.parent) not in texts["plan.json"]


def test_scripts_have_valid_syntax(package: Path) -> None:
    with zipfile.ZipFile(package) as opened:
        for name in ("run_autograder", "setup.sh"):
            done = subprocess.run(["bash", "-n"], input=opened.read(name), capture_output=True)
            assert (done.returncode, done.stderr) == (0, b"")


@pytest.fixture
def home(package: Path, tmp_path: Path) -> Path:
    """A directory laid out like Gradescope's `/autograder`, with the zip unpacked."""
    for name in ("source", "submission", "results"):
        (tmp_path / name).mkdir()
    with zipfile.ZipFile(package) as opened:
        opened.extractall(tmp_path / "source")
        (tmp_path / "run_autograder").write_bytes(opened.read("run_autograder"))
    (tmp_path / "source" / "secret").chmod(0o600)
    tmp_path.chmod(0o755)
    return tmp_path


# Fakes of Ubuntu 22.04's Pythons, and of the programs that setup.sh installs. Each logs its arguments.
FAKE = """#!/bin/bash
echo "${0##*/} $*" >>"$AUTOGRADER_HOME/calls"
install() { mkdir -p "${1%/*}"; cp "$0" "$1"; }
case "${0##*/} $1 $2 $3" in
"python3.11 -c"*) exec "$REAL" -c "import sys, collections
sys.version_info = collections.namedtuple('V', 'major minor micro releaselevel')(3, 11, 0, '$LEVEL')
$2" ;;
*" -c "*) exit 1 ;;
"python3 -m pip install") install "$5/bin/uv" ;;
"uv python install"*) install "$UV_PYTHON_INSTALL_DIR/downloaded" ;;
"uv python find"*) echo "$UV_PYTHON_INSTALL_DIR/downloaded" ;;
*" -m venv "*) install "$3/bin/pip" ;;
esac
"""


@pytest.mark.parametrize(("level", "used"), [("candidate", "downloaded"), ("final", "python3.11")])
def test_setup_downloads_python_unless_a_supported_release_is_installed(
    home: Path, level: str, used: str
) -> None:
    (home / "bin").mkdir()
    for name in ("python3", "python3.11", "python3.12", "python3.13", "python3.14"):
        (home / "bin" / name).write_text(FAKE)
        (home / "bin" / name).chmod(0o755)
    variables = {"AUTOGRADER_HOME": str(home), "REAL": sys.executable, "LEVEL": level}
    variables["PATH"] = f"{home / 'bin'}{os.pathsep}{os.defpath}"
    subprocess.run(["bash", home / "source" / "setup.sh"], env=variables, check=True)
    calls = (home / "calls").read_text().splitlines()
    assert [call for call in calls if " -m venv " in call] == [f"{used} -m venv {home}/venv"]
    assert calls[-1].endswith("-e .")


def run(home: Path) -> dict[str, Any]:
    """Run the script as Gradescope does, and return the parsed results."""
    reuse_bytecode(home / "source")
    done = subprocess.run(
        ["bash", str(home / "run_autograder")],
        env=environment(AUTOGRADER_HOME=str(home), AUTOGRADER_PYTHON=sys.executable),
        cwd="/", capture_output=True, text=True, timeout=300,
    )  # fmt: skip
    assert (done.returncode, done.stderr) == (0, "")
    results: dict[str, Any] = json.loads((home / "results" / "results.json").read_text())
    return results


def test_run_autograder_grades_a_submission(home: Path) -> None:
    (home / "submission" / "lock.py").write_text(SOLVED)
    results = run(home)
    tests = {test["name"]: test for test in results["tests"]}
    first = tests[FIRST.removeprefix("test_").replace("_", " ")]
    assert (first["score"], first["max_score"], first["status"]) == (50, 50, "passed")
    assert SECOND.removeprefix("test_").replace("_", " ") not in tests
    assert results["score"] == sum(test["score"] for test in tests.values())
    assert {test["status"] for test in tests.values()} == {"passed"}  # by lock.py alone
    assert "Not attempted: kv/server.py is missing" in results["output"]
    assert results["execution_time"] > 0
    assert {test["visibility"] for test in tests.values()} == {"after_published"}
    assert {test["output_format"] for test in tests.values()} == {"text"}
    fingerprint = autograder("secret", "show", home / "source" / "secret").stdout.strip()
    assert results["extra_data"]["secret"] == fingerprint != "public"
    assert results["extra_data"]["sandbox"] != "none"
    assert (home / "source" / "secret").read_text().strip() not in json.dumps(results)
    assert os.listdir(home / "results") == ["results.json"]


def test_empty_submission_gets_no_points_and_a_reason(home: Path) -> None:
    results = run(home)
    assert results["score"] == 0
    assert "Nothing was submitted" in results["output"]
    assert {test["status"] for test in results["tests"]} == {"failed"}


def test_run_autograder_rejects_a_missing_sandbox(home: Path) -> None:
    reuse_bytecode(home / "source")
    plan = home / "source" / "plan.json"
    plan.write_text(plan.read_text().replace('"best"', '"none"'))
    done = subprocess.run(
        ["bash", str(home / "run_autograder")],
        env=environment(AUTOGRADER_HOME=str(home), AUTOGRADER_PYTHON=sys.executable),
        capture_output=True, text=True, timeout=100,
    )  # fmt: skip
    assert done.returncode == 1
    assert "not graded without a sandbox" in done.stderr
    assert os.listdir(home / "results") == []


@pytest.fixture(scope="module")
def package_with_tests(tmp_path_factory: pytest.TempPathFactory) -> Path:
    make_course(folder := tmp_path_factory.mktemp("hidden"))
    done = pack(folder, "lock.zip")
    assert done.returncode == 0, done.stderr
    return folder / "lock.zip"


@pytest.mark.parametrize(
    ("damage", "message"),
    [
        ("rm secret", "secret cannot be read"),
        ("echo { >plan.json", "plan.json cannot be read"),
        ("rm -r hidden_tests", "hidden_tests/lock/names.py is missing"),
        ("echo import absent >hidden_tests/lock/names.py", "No module named 'absent'"),
        ("echo raise ImportError >pyseccomp.py", "No sandbox is available"),
    ],
)
def test_broken_image_gives_no_score(
    package_with_tests: Path, tmp_path: Path, damage: str, message: str
) -> None:
    for name in ("submission", "results"):
        (tmp_path / name).mkdir()
    with zipfile.ZipFile(package_with_tests) as opened:
        opened.extractall(tmp_path / "source")
    reuse_bytecode(tmp_path / "source")
    done = subprocess.run(
        ["bash", "-c", f"{damage} && bash run_autograder"],
        env=environment(AUTOGRADER_HOME=str(tmp_path), AUTOGRADER_PYTHON=sys.executable),
        cwd=tmp_path / "source", capture_output=True, text=True, timeout=100,
    )  # fmt: skip
    assert (done.returncode, done.stderr.count("\n")) == (1, 1), done.stderr
    assert message in done.stderr
    assert os.listdir(tmp_path / "results") == []


# --- results.json ---------------------------------------------------------------------------------


def test_failure_shows_expected_observed_and_a_command() -> None:
    results = build_results(result_without_records(Verdict.FAIL), CourseSettings(), "uid", 1.5)
    first, second, *_ = results.tests
    assert (first.score, first.status) == (0, "failed")
    assert f"expected: {make_grade().labs[0].tests[0].promise}" in first.output
    assert "observed: two holders" in first.output
    assert f"repeat: pytest labs/lock::{FIRST} --seed 7" in first.output
    assert (second.score, second.status) == (second.max_score, "passed")
    assert "observed:" not in second.output
    assert results.score == 100 - first.max_score


def test_seeds_are_hidden_until_grades_are_published() -> None:
    results = build_results(result(Verdict.FAIL), CourseSettings(), "uid", 1.5)
    assert {test.visibility for test in results.tests} == {"after_published"}
    assert "--seed" not in results.output
    assert (results.visibility, results.stdout_visibility) == ("visible", "hidden")


def test_course_settings_choose_the_visibility() -> None:
    settings = parse_settings({"gradescope_visibility": "after_due_date"}, ".")
    results = build_results(result(Verdict.FAIL), settings, "uid", 1.5)
    assert {test.visibility for test in results.tests} == {"after_due_date"}
    with pytest.raises(SettingsError, match="expected one of visible, after_due_date"):
        parse_settings({"gradescope_visibility": "later"}, ".")


def test_submission_problem_is_reported_once() -> None:
    grade = msgspec.structs.replace(make_grade(Verdict.FAIL), problems=["two holders"])
    lost = msgspec.structs.replace(result(Verdict.FAIL), grade=grade)
    results = build_results(lost, CourseSettings(), "uid", 1.5)
    assert "two holders" in results.output
    assert "two holders" not in results.tests[0].output


def test_undecided_test_has_no_status_and_is_explained() -> None:
    undecided = result(Verdict.UNKNOWN, status=GradingStatus.TIMED_OUT, trouble="It took too long.")
    results = build_results(undecided, CourseSettings(), "uid", 1.5)
    written = json.loads(msgspec.json.encode(results))
    assert "status" not in written["tests"][0]
    assert written["tests"][0]["name"].endswith(" (undecided)")
    assert "undecided" not in written["tests"][1]["name"]
    assert "That is not your fault" in results.output
    assert "undecided" in results.output
    assert results.extra_data["trouble"] == "It took too long."


def overtime(seconds: float, legacy: bool = False) -> GradingResult:
    """Return a timed-out result in which two tests each spent `seconds` in an infinite loop.

    With `legacy`, the verdicts look like those of earlier releases, where only the message shows
    the loop.
    """
    stopped = result_without_records(
        Verdict.FAIL, Verdict.FAIL, Verdict.UNKNOWN, status=GradingStatus.TIMED_OUT
    )
    old_message = (
        "n1: lock.py:27: computed for over 5 s without a pause: it spins, or needs an await"
    )
    loop: dict[str, Any] = {"evidence": old_message} if legacy else {"infinite_loop": True}
    tests = [
        msgspec.structs.replace(test, real_seconds=seconds, **loop)
        if test.verdict is Verdict.FAIL
        else msgspec.structs.replace(test, real_seconds=1.0)
        for test in stopped.grade.labs[0].tests
    ]
    grade = msgspec.structs.replace(stopped.grade, labs=[make_lab_verdict(tests)])
    return msgspec.structs.replace(stopped, grade=grade)


@pytest.mark.parametrize("legacy", [False, True])
def test_infinite_loops_are_reported_as_the_cause_of_a_timeout(legacy: bool) -> None:
    results = build_results(overtime(seconds=20, legacy=legacy), CourseSettings(), "uid", 1.5)
    assert results.output.startswith("Infinite loops in 2 tests used up the time limit.")
    assert "not your fault" not in results.output
    assert [test.status for test in results.tests[:3]] == ["failed", "failed", None]


def test_loops_are_not_blamed_for_time_that_other_tests_used() -> None:
    results = build_results(overtime(seconds=5), CourseSettings(), "uid", 1.5)
    assert "That is not your fault" in results.output


def test_student_text_is_sanitized_and_bounded() -> None:
    findings = ["\x1b[2J<script>alert(1)</script>\u202e", "x" * 1_000_000]
    results = build_results(result(findings=findings), CourseSettings(), "uid", 1.5)
    assert results.output_format == "text"
    assert "\x1b" not in results.output
    assert "\u202e" not in results.output
    assert len(msgspec.json.encode(results)) < 100_000


def test_missing_sandbox_is_reported() -> None:
    assert "NOT CONFINED" in build_results(result(), CourseSettings(), "none", 1.5).output
    assert "CONFINED" not in build_results(result(), CourseSettings(), "uid", 1.5).output


def test_weights_are_applied() -> None:
    settings = CourseSettings(labs={"lock": LabSettings(weights={FIRST: 7})})
    assert build_results(result(), settings, "uid", 1.5).tests[0].score == 7


def test_zip_of_a_course_without_a_secret_gets_a_new_one(tmp_path: Path) -> None:
    env = environment(AUTOGRADER_SECRET="")
    done = autograder("gradescope", "kv", "--out", "kv.zip", env=env, cwd=tmp_path)
    assert done.returncode == 0
    with zipfile.ZipFile(tmp_path / "kv.zip") as opened:
        assert opened.read("secret") == (tmp_path / "secret-of-course").read_bytes()
