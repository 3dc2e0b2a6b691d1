"""`autograder grade`: its report, JSON and exit codes, including for malformed submissions."""

from __future__ import annotations

import json
import os
import py_compile
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.verdict import Verdict
from autograder.grading.tests import list_tests
from autograder.suites.mapreduce import test_jobs
from tests.helpers import run_on
from tests.tiers import sampled
from tests.warm import run_module

UNCHECKED = py_compile.PycInvalidationMode.UNCHECKED_HASH
QUICK = ("--seeds", "1", "--jobs", "1")
FILES = LABS["mapreduce"].files


def autograder(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    return run_module("autograder", *arguments)


def grade(
    root: Path, *arguments: str | Path, lab: str = "mapreduce"
) -> tuple[int, dict[str, Any], str]:
    """Grade with one seed, and return the exit code, the JSON and the output."""
    file = root.parent / "verdict.json"
    result = autograder("grade", root, "--lab", lab, *QUICK, "--json", file, *arguments)
    assert "Traceback (most recent call last)" not in result.stderr
    return result.returncode, json.loads(file.read_text()), result.stdout


def grade_tests(
    root: Path, tests: list[str], *arguments: str | Path
) -> tuple[int, dict[str, Any], str]:
    """Like `grade`, for a milestone in which these tests share 100 points."""
    weights = "".join(f"weights.{test} = {100 // len(tests)}\n" for test in tests)
    course = root.parent / "course.toml"
    course.write_text(f"[labs.mapreduce]\n{weights}milestones.part.tests = {tests}\n")
    return grade(root, "--course", course, *arguments, lab="mapreduce-part")


@pytest.fixture
def root(tmp_path: Path) -> Path:
    (tmp_path / "root" / "mapreduce").mkdir(parents=True)
    for file in FILES:
        shutil.copy(REPOSITORY / "solutions" / file, tmp_path / "root" / file)
    return tmp_path / "root"


def test_only_the_labs_own_files_are_needed(root: Path) -> None:
    code, verdict, text = grade_tests(root, ["test_word_count", "test_inverted_index"])
    assert (code, verdict["labs"][0]["points"]) == (0, 100)
    assert "mapreduce: 100 of 100 points" in text


@pytest.mark.parametrize("name", sampled(LABS, "kv", "lock"))
def test_stubs_score_zero_with_not_implemented_errors(name: str, tmp_path: Path) -> None:
    file = tmp_path / "verdict.json"
    stubs = shutil.copytree(REPOSITORY / "labs", tmp_path / "root")
    result = autograder("grade", stubs, "--lab", name, *QUICK, "--minimize", "0", "--json", file)
    (lab,) = json.loads(file.read_text())["labs"]
    assert (result.returncode, lab["lab"], lab["points"], lab["max_points"]) == (1, name, 0, 100)
    for test in lab["tests"]:
        assert test["verdict"] == "FAIL"
        assert "NotImplementedError" in test["evidence"].splitlines()[0]
        assert test["failure"]["kind"] != "safety"


@pytest.mark.parametrize("verbose", [False, True])
@pytest.mark.usefixtures("short_lock_suite")
def test_all_labs_are_graded_by_default_with_a_summary_and_a_total(
    tmp_path: Path, verbose: bool
) -> None:
    shutil.copytree(REPOSITORY / "solutions" / "lock", tmp_path / "lock")
    shutil.copytree(REPOSITORY / "labs" / "lease", tmp_path / "lease")
    options = ["--verbose", "--jobs=1"] if verbose else []
    file = tmp_path / "verdict.json"
    result = autograder("grade", tmp_path, "--seeds=1", "--minimize=0", "--json", file, *options)
    labs = json.loads(file.read_text())["labs"]
    assert [(lab["lab"], lab["max_points"]) for lab in labs] == [("lock", 100), ("lease", 100)]
    assert {test["verdict"] for test in labs[1]["tests"]} == {"FAIL"}
    assert ("acquire and release" in result.stdout) == verbose
    assert "lock: 100 of 100 points" in result.stdout
    assert ("::test_acquire_and_release" in result.stdout) == verbose  # the command for a stub
    assert "total: 100 of 200 points" in result.stdout
    assert len(re.findall(r"^graded \d+ of \d+ tests$", result.stderr, re.M)) == 10


def test_failure_has_a_diagram_and_a_command_that_reproduces_it(root: Path, tmp_path: Path) -> None:
    path = root / "mapreduce" / "worker.py"
    read = "read_input(self._folder / task.file)"
    path.write_text(path.read_text().replace(read, f"{read}[:-20]"))
    tests = ["test_empty_inputs", "test_word_count"]
    code, verdict, text = grade_tests(root, tests, "--jobs=2", "--html", tmp_path / "report.html")
    assert code == 1
    failed = [test for test in verdict["labs"][0]["tests"] if test["verdict"] == "FAIL"]
    assert failed
    assert failed[0]["command"] in text
    assert_shown(failed, (tmp_path / "report.html").read_text())
    command = failed[0]["command"].split()
    assert command[0] == "pytest"
    rerun = subprocess.run(
        [sys.executable, "-m", *command], cwd=REPOSITORY, capture_output=True, text=True, timeout=60
    )
    assert rerun.returncode == 1
    assert failed[0]["evidence"].splitlines()[0] in rerun.stdout


def assert_shown(failed: list[dict[str, Any]], page: str) -> None:
    assert all(test["name"] in page for test in failed)
    assert page.count("<svg") >= len(failed)
    assert "src=" not in page
    assert "<link" not in page


def make_huge(path: Path) -> None:
    with path.open("wb") as file:
        file.truncate(100 << 20)


def make_link(path: Path) -> None:
    path.unlink()
    path.symlink_to("/etc/hostname")


def make_folder(path: Path) -> None:
    path.unlink()
    path.mkdir()


def make_fifo(path: Path) -> None:
    path.unlink()
    os.mkfifo(path)


def make_loop(path: Path) -> None:
    path.unlink()
    path.symlink_to(path)


UNUSABLE: dict[str, tuple[Callable[[Path], None], str]] = {
    "missing": (Path.unlink, "mapreduce/worker.py is missing"),
    "huge": (make_huge, "has 104,857,600 bytes, but the limit for a source file is 1,048,576"),
    "link": (make_link, "is a link that points outside the directory"),
    "folder": (make_folder, "is not a regular file"),
    "fifo": (make_fifo, "is not a regular file"),
    "loop": (make_loop, "mapreduce/worker.py cannot be read"),
}


@pytest.mark.parametrize("name", UNUSABLE)
def test_unusable_file_is_reported_once(root: Path, name: str) -> None:
    spoil, sentence = UNUSABLE[name]
    spoil(root / "mapreduce" / "worker.py")
    code, verdict, text = grade(root)
    assert code == 2
    assert len(verdict["problems"]) == 1
    assert sentence in verdict["problems"][0]
    assert verdict["labs"][0]["points"] == 0
    assert sentence in " ".join(text.split())


WRONG = {
    "syntax": ("def (", "w1: mapreduce/worker.py:1: SyntaxError: invalid syntax"),
    "nul": ("x = '\0'", "mapreduce/worker.py:1: this line contains a null byte"),
    "name": ("class Wroker: pass", "mapreduce/worker.py: there is no Worker in this file"),
    "no node": ("class Worker: pass", "mapreduce/worker.py:1: Worker is not a Node"),
    "import": ("import numpie", "mapreduce/worker.py:1"),
    "exit": ("import os; os._exit(0)", "outside the event loop"),
    "arguments": (
        "from labs.node import Node\nclass Worker(Node):\n    def __init__(self): pass",
        "Write __init__(self, coordinator, app, folder)",
    ),
    "depth": ("x = " + "(" * 5000 + ")" * 5000, "mapreduce/worker.py"),
}


@pytest.mark.parametrize("name", WRONG)
def test_broken_file_fails_with_a_clear_first_line(root: Path, name: str) -> None:
    text, sentence = WRONG[name]
    (root / "mapreduce" / "worker.py").write_text(text)
    outcome = run_on(root, test_jobs.test_word_count)
    assert outcome.verdict is Verdict.FAIL
    assert sentence in outcome.seen.splitlines()[0]


def test_submitted_bytecode_is_never_run(root: Path) -> None:
    path = root / "mapreduce" / "worker.py"
    source = path.read_text()
    path.write_text("raise SystemExit('bytecode')")
    compiled = Path(str(py_compile.compile(str(path), invalidation_mode=UNCHECKED)))
    assert compiled.parent == root / "mapreduce" / "__pycache__"
    shutil.copy(compiled, root / "mapreduce" / "messages.pyc")
    path.write_text(source)
    assert run_on(root, test_jobs.test_word_count).seen == ""


def test_editor_artifacts_are_harmless(root: Path) -> None:
    folder = root / "mapreduce"
    for file in FILES:
        text = (root / file).read_text()
        (root / file).write_bytes(b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode())
    (folder / "__init__.py").write_text("raise SystemExit('loaded')")
    (folder / "worker.py~").write_text("old")
    (folder / "__pycache__").mkdir()
    assert run_on(root, test_jobs.test_word_count).seen == ""


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (("grade", "no-such-folder"), "no-such-folder is not a directory"),
        (("grade", "docs"), "docs contains no lab"),
        (("grade", "solutions", "--lab", "paxos"), "'paxos' is not"),
        (
            ("grade", "solutions", "--json", "no/such/x.json"),
            "the directory no/such does not exist",
        ),
        (("grade", "solutions", "--html", "labs"), "--html labs is a directory, not a file."),
        (("grade", "solutions", "--seeds", "0"), "0 is not in the range"),
        (("frobnicate",), "No such command 'frobnicate'"),
    ],
)
def test_invalid_arguments_exit_with_2(arguments: tuple[str, ...], sentence: str) -> None:
    result = autograder(*arguments)
    assert result.returncode == 2
    assert sentence in " ".join(result.stderr.split())
    assert "Traceback" not in result.stderr


def test_internal_error_leaves_tests_undecided_and_exits_with_3(
    root: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TMPDIR", "/nonexistent")
    program = (
        "import tempfile; tempfile.mkdtemp = None\nfrom autograder.__main__ import main; main()"
    )
    result = subprocess.run(
        [sys.executable, "-c", program, "grade", str(root), "--lab", "mapreduce", *QUICK],
        cwd=REPOSITORY, capture_output=True, text=True, timeout=100,
    )  # fmt: skip
    assert result.returncode == 3
    assert "undecided: internal error" in result.stdout


def test_labs_fits_one_screen(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    output = autograder("labs").stdout
    assert len(output.splitlines()) <= 22  # the command and the next prompt take a row each
    assert max(map(len, output.splitlines())) <= 80
    assert all(lab.title in output for lab in LABS.values())
    assert "autograder labs --tests" in output


@pytest.mark.parametrize("argument", ["mapreduce", "--tests"])
def test_labs_lists_every_test_with_its_points(
    argument: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", "200")
    result = autograder("labs", argument)
    for test in list_tests(LABS["mapreduce"]):
        assert test.name in result.stdout
    assert "mapreduce: MapReduce, 100 points" in result.stdout


@pytest.mark.parametrize(("version", "code"), [((3, 10, 13), 1), ((3, 11, 0), 0), ((3, 99, 0), 0)])
def test_unsupported_python_gets_a_one_line_error(version: tuple[int, ...], code: int) -> None:
    program = f"import sys; sys.version_info = {version}; import autograder"
    result = subprocess.run([sys.executable, "-c", program], cwd=REPOSITORY, capture_output=True)
    assert result.returncode == code
    assert len(result.stderr.splitlines()) == code
