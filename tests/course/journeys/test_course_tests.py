"""Milestones and the instructor's own tests, and the copies of them that students receive."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path
from textwrap import indent

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.course.distribution import export
from autograder.course.distribution.update import plan_update
from autograder.course.runner import dask_workers
from autograder.course.runner.result_store import cache_key
from autograder.course.settings.course_toml import SettingsError, read_settings
from autograder.course.submissions.students import collect_submission
from autograder.grading.course_points import for_practice
from autograder.grading.grade import GradingRequest
from autograder.grading.instructor_tests import read_sources
from autograder.grading.tests import hidden_test_names, list_tests
from tests.course.bytecode import reuse_bytecode
from tests.course.classes import CONFIG, LOCK, SOLVED, SUBMISSION, environment
from tests.course.term import COURSE, HIDDEN, VISIBLE, make_course, write
from tests.mutants.mutants import HERE as MUTANTS
from tests.mutants.mutants import SOLUTIONS, apply, read

pytestmark = pytest.mark.usefixtures("short_lock_suite")


def test_examples_in_the_guide(tmp_path: Path) -> None:
    def block(page: str, language: str, number: int = 0) -> str:
        text = (REPOSITORY / f"book/instructors_{page}.md").read_text(encoding="utf-8")
        return re.findall(rf"```{language}\n(.*?)```", text, re.DOTALL)[number]

    assert block("own_tests", "python").strip() == VISIBLE.strip()
    write(tmp_path, {"course.toml": block("deadlines", "toml", 1)})
    milestone = read_settings(tmp_path / "course.toml").assignment("raft-elections")
    modules = {test.function.__module__.rpartition(".")[2] for test in list_tests(milestone)}
    assert modules == {"test_elections", "test_leaders"}


def test_only_changed_tests_invalidate_results(tmp_path: Path) -> None:
    def key(files: dict[str, str]) -> str:
        write(tmp_path, files)
        lab = read_settings(tmp_path / "course.toml").assignment("lock-first")
        return cache_key(SUBMISSION, lab, CONFIG)

    make_course(tmp_path)
    first = key({})
    assert key({"course.toml": COURSE.replace("10-30", "11-30").replace("= 10", "= 9")}) == first
    changed = [
        key({"hidden/lock/names.py": 'NAME = "other"\n'}),
        key({"hidden/lock/test_concealed.py": HIDDEN.replace("(4)", "(5)")}),
        key({"course.toml": COURSE.replace('"waiting", ', "")}),
    ]
    assert len({first, *changed}) == 4
    assert list_tests(read_settings(tmp_path / "course.toml").assignment("lock"))[-1].points == 5


@pytest.mark.parametrize(
    ("file", "text", "message"),
    [
        ("hidden/test_a.py", "", "belongs to no lab"),
        ("hidden/lock/test_pace.py", "", "already has a test_pace.py"),
        ("hidden/lock/test_a.py", "def f(:", "cannot be imported: SyntaxError"),
        ("hidden/lock/test_a.py", "def test_b(): pass", "test_b must be an async def with @points"),
        ("hidden/lock/test_a.py", VISIBLE, "already has a test named test_second_client_waits"),
        ("hidden/locks/test_a.py", "", "belongs to no lab"),
        ("hidden/lock/test_a.py", "import absent_library", "imported: ModuleNotFoundError"),
        ("hidden/lock/test_a.py", "raise SystemExit", "cannot be imported: SystemExit"),
        ("hidden/lock/test_a.py", "import pytest; pytest.importorskip('absent')", "Skipped"),
        pytest.param("hidden/kv/tests.py", VISIBLE, "tests.py would never run", id="file name"),
        pytest.param(
            "hidden/lock/test_a.py", VISIBLE.replace("def test_", "def "), "never run", id="name"
        ),
        pytest.param(
            "hidden/lock/test_a.py", "class TestA:" + indent(VISIBLE, " "), "never run", id="class"
        ),
        ("course.toml", 'hidden_tests = "hiden"', "is not a directory"),
        ("course.toml", 'hidden_tests = "hidden"\nvisible_tests = "hidden"', "students receive"),
    ],
)
def test_unusable_tests_are_rejected(tmp_path: Path, file: str, text: str, message: str) -> None:
    make_course(tmp_path)
    write(tmp_path, {file: text})
    with pytest.raises(SettingsError, match=f"hidden_tests: .*{message}"):
        read_settings(tmp_path / "course.toml")


@pytest.mark.parametrize(
    ("link", "target", "message"),
    [("kv", "unmounted", "kv cannot be read"), ("locks", "visible/lock", "belongs to no lab")],
)
def test_links_cannot_hide_tests(tmp_path: Path, link: str, target: str, message: str) -> None:
    make_course(tmp_path)
    (tmp_path / "hidden" / link).symlink_to(tmp_path / target)
    with pytest.raises(SettingsError, match=f"hidden_tests: .*{message}"):
        read_settings(tmp_path / "course.toml")


def test_module_may_import_its_tests_from_a_helper(tmp_path: Path) -> None:
    make_course(tmp_path)
    files = {"shared.py": HIDDEN, "test_concealed.py": "from .shared import test_concealed_name"}
    write(tmp_path / "hidden/lock", files)
    lab = read_settings(tmp_path / "course.toml").assignment("lock")
    assert hidden_test_names(lab) == {"test_concealed_name"}


@pytest.mark.parametrize(("given", "other"), [("lock", "lock-first"), ("lock-first", "lock")])
def test_assignments_do_not_share_submissions(tmp_path: Path, given: str, other: str) -> None:
    settings = make_course(tmp_path)
    write(tmp_path, {f"alee/{given}/lock.py": SOLVED})
    assert collect_submission(tmp_path / "alee", settings.assignment(given)).files
    assert not collect_submission(tmp_path / "alee", settings.assignment(other)).files


def test_workers_get_a_copy_of_the_tests(tmp_path: Path) -> None:
    lab = make_course(tmp_path).assignment("lock-first")
    sources = read_sources(lab.visible_tests), read_sources(lab.hidden_tests)
    task = dask_workers._Task(SUBMISSION, "lock", CONFIG, "", "", lab.selected, sources)
    copy = dask_workers._install_tests(task, tmp_path)
    assert [test[:3] for test in list_tests(copy)] == [test[:3] for test in list_tests(lab)]
    assert hidden_test_names(copy) == {"test_concealed_name"}


def test_students_checks_use_the_courses_points(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def run(*arguments: str) -> str:
        variables = environment(PYTHONPATH=str(handout), COLUMNS="200")
        done = subprocess.run(
            [sys.executable, *arguments], cwd=handout, env=variables, capture_output=True, text=True
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow, and tested elsewhere
    handout = tmp_path / "handout"
    export.write_handout(handout, [LOCK], make_course(tmp_path))
    labs = b"".join(path.read_bytes() for path in handout.glob("labs/**/*") if path.is_file())
    assert not re.search(b"concealed|bkim|5e5e5e5e|secret-of-autumn", labs)
    assert {path.name for path in handout.iterdir()}.isdisjoint({"course.toml", "hidden"})
    assert plan_update(handout, [LOCK]).changes == []  # an update without settings keeps them
    (handout / "labs/lock/lock.py").write_text(SOLVED)
    reuse_bytecode(handout)

    report = run("-m", "autograder", "grade", "--lab=lock-first", "--seeds=1", "--jobs=1")
    assert "lock: 16 of 16 points" in report
    assert "Hidden tests add up to 4 points" in report
    listed = run("-m", "pytest", "labs/lock", "--collect-only", "-q")
    assert "test_second_client_waits" in listed
    assert "test_killed_holder" not in listed
    check = "import os, autograder.notebook as n; os.chdir('labs'); n.check('lock', 'd_holder')"
    assert "nothing to run" in run("-c", check)


def test_grade_imports_no_tests_from_a_solution_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write(tmp_path, {"installed/lock/grading.json": '{"assignments": []}'})  # an older handout
    monkeypatch.setattr("autograder.base.catalog.GIVEN", tmp_path / "installed")
    points = '{"assignments": [{"milestone": "", "points": {"test_pace": 1}}]}'
    write(tmp_path, {"lock/grading.json": points, "lock/instructor_tests/test_a.py": "1 / 0"})
    lab = for_practice(LABS["lock"], tmp_path, run_its_tests=False).lab
    assert [(test.name, test.points) for test in list_tests(lab)] == [("test_pace", 1)]


def test_a_hidden_tests_verdict_has_no_rejected_events(tmp_path: Path) -> None:
    lab = make_course(tmp_path).assignment("lock")
    root = apply(read(MUTANTS / "lock/lazy.toml"), SOLUTIONS, tmp_path / "root")
    order = GradingRequest(root, [lab], seeds=1, sandbox="none", minimize=9)
    script = (
        "import sys; from autograder.grading.grade import *\n"
        "for test in grade(GradingRequest.from_json(sys.argv[1])).labs[0].tests:\n"
        "    print(test.name, test.failure and bool(test.failure.rejected))"
    )
    command = [sys.executable, "-c", script, order.to_json()]
    variables = environment(PYTEST_ADDOPTS="-k 'second_client_waits or concealed'")
    output = subprocess.check_output(command, env=variables, text=True).splitlines()
    assert {"test_second_client_waits True", "test_concealed_name False"} <= {*output}
