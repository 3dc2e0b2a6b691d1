"""`autograder handout` exports everything that students need, and nothing else."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.cluster.runner.decorators import fallback_of
from autograder.course.distribution import export
from autograder.course.distribution.export import write_handout
from autograder.course.distribution.suite_files import without_other_suites
from autograder.course.errors import CourseError
from autograder.course.stubs import StubsError
from autograder.course.submissions.students import lab_dependencies
from autograder.grading.tests import list_tests
from autograder.suites import lock
from tests.course.bytecode import reuse_bytecode
from tests.course.classes import autograder, environment
from tests.course.solution_lines import leaks, revealing_lines, revealing_runs
from tests.mutants import mutants
from tests.tiers import sampled

ALL_LABS = list(LABS.values())


@pytest.fixture(scope="module")
def handout(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("handout") / "labs-of-autumn"
    done = autograder("handout", folder)
    assert done.returncode == 0, done.stderr
    return folder


def texts(folder: Path) -> dict[str, str]:
    return {
        path.relative_to(folder).as_posix(): path.read_text(encoding="utf-8")
        for path in folder.rglob("*")
        if path.is_file()
    }


def test_handout_contains_no_solution_lines(handout: Path) -> None:
    assert len(revealing_lines()) > 200
    assert len(revealing_runs()) > 200
    assert leaks(texts(handout)) == []


@pytest.mark.parametrize("number", range(0, 200, 20))
def test_leak_detector_finds_planted_leaks(number: int) -> None:
    line = sorted(revealing_lines())[number]
    run = sorted(revealing_runs())[number].split("\n")
    copied = "x = 1\n\n" + "\n\n".join(f"        {each}" for each in run)
    planted = {
        "labs/a.py": f"x\n    {line}  # here\n",
        "labs/b.ipynb": json.dumps({"source": [line]}, ensure_ascii=False),
        "autograder/suites/c.py": copied,
    }
    assert {name for name, _ in leaks(planted)} == planted.keys()


def test_handout_contains_no_solutions_mutants_or_history(handout: Path) -> None:
    tops = {path.name for path in handout.iterdir()}
    assert tops == {
        "LICENSE", "README.md", "autograder", "labs", "mypy.ini", "pyproject.toml",
        "pyrightconfig.json", "requirements.txt", "ruff.toml", ".devcontainer.json", ".gitignore",
        "pytest_distributed_systems_course.py",
    }  # fmt: skip
    found = texts(handout)
    hidden = [name for name in found if any(part.startswith(".") for part in Path(name).parts)]
    assert sorted(hidden) == [".devcontainer.json", ".gitignore"]
    given = {Path(name).name for name in found}
    assert given.isdisjoint(path.name for path in Path(mutants.__file__).parent.rglob("*.toml"))
    assert not any("BEGIN SOLUTION" in text for name, text in found.items() if "labs/" in name)


def test_handout_contains_stubs_and_provided_files(handout: Path) -> None:
    for lab in ALL_LABS:
        for file in (*lab.files, f"{lab.name}/README.md"):
            assert (handout / "labs" / file).read_bytes() == (
                REPOSITORY / "labs" / file
            ).read_bytes()
    assert (handout / "labs" / "node" / "node.py").is_file()
    assert (handout / "autograder" / "suites" / "lock" / f"{lock.MODULES[0]}.py").is_file()


def test_lab_can_be_graded_inside_the_handout(handout: Path, tmp_path: Path) -> None:
    done = subprocess.run(
        [sys.executable, "-m", "autograder", "grade", "labs", "--lab", "lock", "--seeds", "1",
         "--json", str(tmp_path / "grade.json")],
        cwd=handout, env=environment(), capture_output=True, text=True, timeout=300,
    )  # fmt: skip
    assert done.returncode == 1, done.stderr
    assert "Traceback (most recent call last)" not in done.stderr
    (found,) = json.loads((tmp_path / "grade.json").read_text())["labs"]
    assert (found["points"], found["max_points"]) == (0, 100)
    assert {test["verdict"] for test in found["tests"]} == {"FAIL"}
    assert all("NotImplementedError" in test["evidence"] for test in found["tests"])
    assert str(REPOSITORY) not in done.stdout


def test_single_lab_includes_provided_files_of_its_dependencies(tmp_path: Path) -> None:
    write_handout(tmp_path / "lock", [LABS["lock"]])
    found = {name for name in texts(tmp_path / "lock") if name.startswith("labs/")}
    of_labs = {name for name in found if name.split("/")[1] in LABS}
    assert {"labs/lock/lock.py", "labs/lock/README.md", "labs/kv/messages.py"} <= of_labs
    assert not {"labs/kv/server.py", "labs/kv/clerk.py", "labs/kv/README.md"} & of_labs
    assert not any("mapreduce" in name for name in found)
    assert "mapreduce" not in (tmp_path / "lock" / "README.md").read_text()
    assert lab_dependencies(LABS["lock"]) >= {"kv"}
    assert lab_dependencies(LABS["mapreduce"]) == set()


def test_nonempty_directory_is_left_unchanged(tmp_path: Path) -> None:
    (tmp_path / "mine.txt").write_text("mine")
    for place in (tmp_path, tmp_path / "mine.txt"):
        done = autograder("handout", place)
        assert done.returncode == 2
        assert "Traceback" not in done.stderr
    assert [path.name for path in tmp_path.iterdir()] == ["mine.txt"]
    (tmp_path / "empty").mkdir()
    assert write_handout(tmp_path / "empty", ALL_LABS) > 100


@pytest.mark.parametrize("lines", [["labs/kv/server.py is not what its solution gives."], None])
def test_modified_stubs_are_not_exported(
    lines: list[str] | None, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def check(*_: object, **options: object) -> list[str]:
        if lines is None:
            raise StubsError("solutions/kv/server.py:3: this region is empty.")
        return lines

    monkeypatch.setattr(export, "check", check)
    with pytest.raises(CourseError, match="labs/ differs from the generated stubs"):
        write_handout(tmp_path / "new", ALL_LABS)
    assert not (tmp_path / "new").exists()


def test_links_caches_and_unknown_files_are_not_exported(tmp_path: Path) -> None:
    for name in ("a.py", ".secret.py", "__pycache__/a.py", "x/.git/b.py", "secret", "b.pyc"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("")
    os.symlink("/etc/passwd", tmp_path / "link.py")
    assert [path.name for path in export.sources(tmp_path)] == ["a.py"]


def suite_files(folder: Path, lab: str) -> set[str]:
    suite = folder / "autograder" / "suites" / lab
    return {path.relative_to(suite).as_posix() for path in suite.rglob("*.py")}


def test_single_lab_excludes_the_tests_and_fakes_of_other_labs(tmp_path: Path) -> None:
    write_handout(tmp_path, [LABS["replicated"]])
    assert suite_files(tmp_path, "replicated") == suite_files(REPOSITORY, "replicated")
    assert suite_files(tmp_path, "shards") == {
        "__init__.py", "harness/__init__.py", "harness/configs.py", "pictures/__init__.py",
        "pictures/diagram.py", "pictures/observer.py", "pictures/holdings.py", "pictures/grid.py",
        "pictures/labels.py",
    }  # fmt: skip
    assert suite_files(tmp_path, "exactly_once") == set()
    assert {path.parent.name for path in tmp_path.rglob("suites/*/test_*.py")} == {"replicated"}


@pytest.mark.parametrize("lab", LABS)
def test_handout_has_only_the_fakes_that_the_guide_lists_for_it(lab: str) -> None:
    guide = (REPOSITORY / "book" / "instructors_solutions.md").read_text(encoding="utf-8")
    labs_by_fake = dict(re.findall(r"^\| `(\S+\.py)` \|.*\| (.*) \|$", guide, re.MULTILINE))
    assert "support/stores/fake_store.py" in labs_by_fake
    files = [path.relative_to(REPOSITORY) for path in REPOSITORY.glob("autograder/**/*.py")]
    included = without_other_suites(files, [LABS[lab]])
    for fake, labs in labs_by_fake.items():
        assert (Path("autograder/suites", fake) in included) == (f"`{lab}`" in labs), fake


def run_in(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", *arguments]
    return subprocess.run(
        command, cwd=folder, env=environment(), capture_output=True, text=True, timeout=600
    )


@pytest.mark.slow
@pytest.mark.parametrize("lab", sampled(LABS, "lock", "shards"))
def test_suite_of_each_lab_runs_without_the_others(lab, tmp_path, monkeypatch):
    """For the tests that are only collected here, `tests/reference.py` checks which files they open."""
    monkeypatch.setattr(export, "check", lambda *_, **options: [])  # `make stubs` has checked them
    write_handout(tmp_path, [LABS[lab]])
    for file in LABS[lab].files:
        shutil.copyfile(REPOSITORY / "solutions" / file, tmp_path / "labs" / file)
    reuse_bytecode(tmp_path)
    first, *others = list_tests(LABS[lab], optional=True)
    tests = [first, *(test for test in others if fallback_of(test.function) or not test.counts)]
    selection = " or ".join(test.name for test in tests)
    done = run_in(tmp_path, "pytest", "labs", "-q", "--host=inline", "--seeds=1", "-k", selection)
    assert done.returncode == 0, done.stdout
    assert str(REPOSITORY) not in done.stdout


@pytest.mark.slow
def test_commands_report_a_lab_whose_tests_were_not_handed_out(tmp_path: Path) -> None:
    write_handout(tmp_path, [LABS["lock"]])
    reuse_bytecode(tmp_path)
    listed = run_in(tmp_path, "autograder", "labs")
    assert "\nlock " in listed.stdout
    assert "\nkv " not in listed.stdout
    for command in (("autograder", "grade", "labs", "--lab", "kv"), ("pytest", "labs/kv")):
        done = run_in(tmp_path, *command)
        assert "the tests of lab kv were not handed out" in done.stderr
        assert "Traceback" not in done.stderr
