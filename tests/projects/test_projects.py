"""The public API is enough for a final project, and a project's own tests catch its known traps."""

from __future__ import annotations

import importlib
import re
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.cluster.runner.runs import seeds_for
from autograder.testing import Verdict, run_test, suite_of
from tests.projects.projects import HERE, PROJECTS, assemble, traps_of
from tests.test_public_api import _internal_imports
from tests.tiers import sampled

TRAPS = [(project, trap) for project in PROJECTS for trap in traps_of(project)]


def run_module(*arguments: str, cwd: Path) -> str:
    command = [sys.executable, "-m", *arguments]
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_projects_import_only_public_names() -> None:
    files = sorted(HERE.glob("*/*/*.py"))
    assert len(files) > len(PROJECTS)
    assert _internal_imports("\n".join(file.read_text(encoding="utf-8") for file in files)) == []


@pytest.mark.parametrize("project", sampled(PROJECTS, "reads"))
def test_project_passes_its_own_tests_in_a_students_directory(tmp_path: Path, project: str) -> None:
    run_module("autograder", "start", "course", cwd=tmp_path)
    assemble(tmp_path / "course" / "labs", project)
    tests = f"labs/{PROJECTS[project]}"
    assert "skipped" not in run_module("pytest", tests, "--seeds=1", cwd=tmp_path / "course")


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("project", "lab"), [("membership", "raft"), ("reads", "raft"), ("reads", "replicated")]
)
def test_project_still_passes_the_lab(tmp_path: Path, project: str, lab: str) -> None:
    root = assemble(tmp_path, project)
    for name, test in suite_of(lab).items():
        [seed] = seeds_for(name, None, 1)
        outcome = run_test(test, root, seed=seed, host="inline")
        assert outcome.verdict is Verdict.PASS, f"{name}: {outcome.seen}"


@pytest.mark.parametrize(("project", "name"), TRAPS)
def test_trap_is_caught_for_its_reason(tmp_path: Path, project: str, name: str) -> None:
    module = PROJECTS[project].removesuffix(".py").replace("/", ".")
    trap = traps_of(project)[name]
    test = getattr(importlib.import_module(f"tests.projects.{project}.{module}"), trap.caught_by)
    outcome = run_test(test, assemble(tmp_path, project, name), host="inline")
    assert outcome.verdict is Verdict.FAIL, outcome.seen
    assert re.search(trap.message, outcome.seen), outcome.seen
