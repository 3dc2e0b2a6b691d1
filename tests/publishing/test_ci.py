"""CI fails if a prerequisite is missing or a test hangs, but not if GitHub Pages is disabled."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from autograder.base.catalog import REPOSITORY
from tests.publishing.project import URL
from tests.tiers import PARTS

SKIPS = """
import pytest

@pytest.mark.skipif(True, reason="no tool")
def test_marked(): ...

def test_called(): pytest.skip("no sandbox")

def test_never_run(): pytest.skip("not applicable at none")

@pytest.mark.xfail
def test_expected_failure(): assert False
"""
HANGS = """
import threading, conftest

def test_before(): conftest.TIME_LIMIT = 3

def test_hangs(): threading.Event().wait()

def test_after(): ...
"""


def run(directory: Path, *command: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Run a command in a directory whose programs replace the installed ones."""
    env = {"PATH": f"{directory}{os.pathsep}{os.defpath}", **variables}
    return subprocess.run(
        command, cwd=directory, env=env, capture_output=True, text=True, timeout=120
    )


def fake(program: Path, script: str) -> None:
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("required", "code", "summary"),
    [("", 0, "4 skipped, 1 xfailed"), ("1", 1, "1 failed, 1 skipped, 1 xfailed, 2 errors")],
)
def test_skips_fail_if_everything_is_required(tmp_path, required, code, summary):
    shutil.copy(REPOSITORY / "tests" / "prerequisites.py", tmp_path / "conftest.py")
    (tmp_path / "test_skips.py").write_text(SKIPS)
    (tmp_path / "test_import.py").write_text("import pytest\npytest.importorskip('no_such_module')")
    command = [sys.executable, "-m", "pytest", "--continue-on-collection-errors"]
    done = run(tmp_path, *command, REQUIRE_ALL=required, PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    assert summary in done.stdout
    assert done.returncode == code


@pytest.mark.slow
def test_a_hanging_test_fails_with_its_stack_and_the_others_run(tmp_path):
    shutil.copy(REPOSITORY / "tests" / "watchdog.py", tmp_path / "conftest.py")
    (tmp_path / "test_it.py").write_text(HANGS)
    command = [sys.executable, "-m", "pytest", "-p", "xdist", "-n", "1", "--dist", "worksteal"]
    done = run(tmp_path, *command, PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    assert "FAILED test_it.py::test_hangs" in done.stdout
    assert "1 failed, 2 passed" in done.stdout
    assert "line 6 in test_hangs" in done.stderr


@pytest.mark.slow
def test_run_names_missing_pythons_and_node(tmp_path):
    (tmp_path / ".ci").mkdir()
    shutil.copy(REPOSITORY / ".ci" / "run", tmp_path / ".ci")
    for name in ("node", "python3.13", "python3.14", "apt-get", "sudo"):
        fake(tmp_path / name, "exit 1")
    done = run(tmp_path, ".ci/run", REQUIRE_ALL="1")
    assert done.returncode == 1
    assert done.stderr.startswith("REQUIRE_ALL is set, but these are missing: python3.")
    assert done.stderr.endswith(" node\n")


@pytest.mark.slow
@pytest.mark.parametrize("can_install", [True, False])
def test_run_installs_node_and_stops_unless_the_scripts_pass(tmp_path, can_install):
    (tmp_path / ".ci").mkdir()
    shutil.copy(REPOSITORY / ".ci" / "run", tmp_path / ".ci")
    for name in ("node", "npm", "chromium", "firefox"):
        fake(tmp_path / name, "exit 1")
    for name in ("apt-get", "sudo"):
        fake(tmp_path / name, "true" if can_install else "false")
    fake(tmp_path / "make", 'echo "make $*"; exit 2')
    done = run(tmp_path, ".ci/run", sys.executable)
    assert done.stdout.startswith("Installing nodejs npm\n")
    assert done.stdout.endswith("make scripts\n") == can_install
    assert done.returncode == (2 if can_install else 1)


@pytest.fixture
def dry_run(tmp_path):
    """Run `.ci/run` with the Pythons in the file `found`, and commands that print their arguments."""
    (tmp_path / ".ci").mkdir()
    shutil.copy(REPOSITORY / ".ci" / "run", tmp_path / ".ci")
    for name in ("node", "npm", "chromium", "firefox", "make", ".ci/pyodide", ".ci/versions"):
        fake(tmp_path / name, f'echo "ran {name} $*"')
    (tmp_path / "found").write_text("3.11 python\n")
    for name in ("python3", "python3.11"):  # probing them is slow, and `awk` discards the result
        fake(tmp_path / name, "true")
    fake(tmp_path / "awk", "cat >/dev/null; cat found")
    fake(tmp_path / "micromamba", "echo 3.15 new >>found")
    return lambda *parts: run(tmp_path, ".ci/run", *parts)


@pytest.mark.slow
def test_the_workflows_parts_together_are_the_whole_run(dry_run):
    def checks(*parts):
        done = dry_run("--all", *parts)
        assert done.returncode == 0, done.stderr
        for command, slow in re.findall(r"^ran (.*?)(?:PART=(.*))?$", done.stdout, re.M):
            if "environment" not in command:
                yield from slow.split() or [command.strip()]

    workflow = yaml.safe_load((REPOSITORY / ".github/workflows/test.yml").read_bytes())
    parts = workflow["jobs"]["test"]["strategy"]["matrix"]["part"]
    everything = ["make scripts", "make test PYTHON=python", *PARTS]
    everything += [f".ci/versions {each}" for each in ("labs new", "jupyter new", "lowest python")]
    everything += [".ci/pyodide"]
    assert list(checks()) == everything
    assert sorted(check for part in parts for check in checks(part)) == sorted(everything)


@pytest.mark.slow
def test_the_gate_omits_the_nightly_tier_and_samples_other_versions(dry_run):
    gate = dry_run().stdout
    assert f" ALL= PART={' '.join(PARTS)}\n" in gate
    assert re.findall(r"^ran \.ci/(.*)", gate, re.M) == ["versions sample new"]
    assert " ALL=1 " in dry_run("--all").stdout


@pytest.mark.parametrize("name", ["soak", "release"])
def test_the_nightly_and_release_workflows_run_everything(name):
    workflow = yaml.safe_load((REPOSITORY / f".github/workflows/{name}.yml").read_bytes())
    job = workflow["jobs"]["test"]
    assert job["with"] == {"options": "--all"}
    assert ".ci/run ${{ inputs.options }}" in (REPOSITORY / job["uses"]).read_text()


@pytest.mark.slow
@pytest.mark.parametrize("failing", ["sample", "labs", "jupyter", "lowest"])
def test_a_failure_on_other_versions_fails_the_run(dry_run, tmp_path, failing):
    fake(tmp_path / ".ci/versions", f'[ "$1" != {failing} ] || exit 7')
    options = () if failing == "sample" else ("--all",)
    assert dry_run(*options, "pythons", "lowest").returncode == 7


@pytest.mark.slow
def test_run_names_the_versions_that_it_did_not_test(dry_run, tmp_path):
    (tmp_path / "found").write_text("3.12 python\n")
    fake(tmp_path / "micromamba", "true")
    output = dry_run("pythons", "lowest").stdout
    assert "The lowest versions were not tested" in output
    assert output.endswith("not tested: 3.11 3.13 3.14 3.15.\n")


def test_a_mistyped_part_runs_nothing(dry_run):
    done = dry_run("fast", "boook")
    assert (done.returncode, done.stdout) == (1, "")
    assert "boook is neither an installed Python nor one of the parts: fast suites" in done.stderr


@pytest.mark.parametrize(
    ("gh", "code", "output"),
    [
        (f"echo {URL}", 0, f"url={URL}\n"),
        ("true", 0, "url=\n"),  # Pages publishes a branch
        ("echo {}; echo 'gh: Not Found (HTTP 404)' >&2; exit 1", 0, "url=\n"),
        ("echo 'gh: HTTP 500' >&2; exit 1", 1, ""),
    ],
)
def test_book_is_published_only_if_pages_is_enabled(tmp_path, gh, code, output):
    workflow = yaml.safe_load((REPOSITORY / ".github/workflows/book.yml").read_bytes())
    [step] = workflow["jobs"]["pages"]["steps"]
    fake(tmp_path / "gh", gh)
    (tmp_path / "output").touch()
    done = run(tmp_path, "bash", "-ec", step["run"], GITHUB_OUTPUT="output")
    assert (done.returncode, (tmp_path / "output").read_text()) == (code, output)


def test_the_tests_for_other_versions_exist():
    named = re.findall(
        r"(tests/[\w/]+\.py)::(\w+)[\s\[]", (REPOSITORY / ".ci/versions").read_text()
    )
    assert named
    for file, name in named:
        assert f"def {name}(" in (REPOSITORY / file).read_text("utf-8")
