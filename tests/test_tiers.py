"""Every test is in exactly one tier, and `--lab` selects one lab's tests."""

from __future__ import annotations

import os
import re
import shutil
import subprocess

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.sandbox import SANDBOX_LEVELS
from tests.helpers import SHARED_RUNNERS
from tests.tiers import FAST, FAST_PATHS, PARTS, SLOW_PATHS, sampled
from tests.warm import run_module

SLOW = "slow and not nightly"


def collect(*arguments: str) -> set[str]:
    done = run_module("pytest", "--collect-only", "-q", *arguments)
    assert done.returncode == 0, done.stdout + done.stderr
    return {line for line in done.stdout.splitlines() if "::" in line}


def test_every_listed_path_exists() -> None:
    listed = (*SLOW_PATHS, *FAST_PATHS)
    assert [path for path in listed if not (REPOSITORY / "tests" / path).exists()] == []


@pytest.mark.slow
def test_the_tiers_partition_the_tests() -> None:
    paths = [
        "tests/checkers/test_agreement.py",
        "tests/services",
        "tests/report/render/test_browser.py",
    ]
    paths += ["tests/suites/test_recording.py"]
    fast, slow, nightly = (collect("-m", tier, *paths) for tier in (FAST, SLOW, "nightly"))
    assert sorted([*fast, *slow, *nightly]) == sorted(collect(*paths))
    assert sum("::test_fast_paths_agree_with_the_search[" in test for test in fast) == 1
    files = {test.partition("::")[0].removeprefix("tests/") for test in fast}
    services = {file for file in FAST_PATHS if file.startswith("services/")}
    assert files == {"checkers/test_agreement.py", *services}
    recording = "tests/suites/test_recording.py::test_recording_changes_no_trace_or_history"
    assert f"{recording}[inline-kv]" in slow
    assert f"{recording}[inline-lock]" in nightly


@pytest.mark.slow
def test_the_tests_of_the_package_submissions_are_collected() -> None:
    arguments = "--noconftest", "-p", "tests.tiers", "-o", "python_files=test_timestamps.py"
    assert collect(*arguments, "tests/course")


@pytest.mark.slow
def test_the_gate_has_every_mutant_alternative_solution_and_attack() -> None:
    paths = ("tests/mutants/test_mutants.py", "tests/suites/test_alternative_solutions.py")
    left_out = collect("-m", "nightly", *paths, "tests/attacks/test_attacks.py")
    weaker = "|".join(SANDBOX_LEVELS.keys() - {SHARED_RUNNERS["virtual"].sandbox()})
    assert [test for test in left_out if not re.search(rf"outcome\[({weaker})-", test)] == []


def test_a_sample_cannot_lose_a_renamed_case() -> None:
    with pytest.raises(ValueError, match="rafts"):
        sampled(["kv", "raft"], "kv", "rafts")


@pytest.mark.slow
@pytest.mark.parametrize("choice", [[], ["--all"], ["-m", "slow"], ["-k", "test"]], ids=str)
def test_only_a_bare_pytest_is_limited_to_the_fast_tier(choice: list[str]) -> None:
    paths = "testpaths=tests/suites/support/test_wire_diagnosis.py tests/suites/test_recording.py"
    done = run_module("pytest", "--collect-only", "-q", "-o", paths, *choice)
    assert done.returncode == 0, done.stdout + done.stderr
    assert ("make test-all" in done.stdout) == (not choice)
    assert ("test_recording.py::" in done.stdout) == bool(choice)


@pytest.mark.parametrize(
    ("words", "tier"), [("test-slow", SLOW), ("test-slow ALL=1", "slow"), ("test-all", "slow")]
)
def test_make_selects_the_nightly_tier_only_on_request(words: str, tier: str) -> None:
    command, env = ["make", "--dry-run", *words.split()], {"PATH": os.environ["PATH"]}
    if not shutil.which("make"):
        pytest.skip("this test needs make")
    assert f"-m '{tier}'" in subprocess.check_output(command, cwd=REPOSITORY, env=env, text=True)


@pytest.mark.slow
def test_a_lab_selects_its_mutants_and_alternative_solutions() -> None:
    tests = collect("--lab", "raft", "tests/mutants", "tests/suites")
    assert any("[raft/" in test for test in tests)
    assert any("[raft_pipelined-" in test for test in tests)
    assert [test for test in tests if "raft" not in test] == []


@pytest.mark.slow
def test_the_parts_partition_the_tests() -> None:
    files = ("suites/test_seeds", "book/test_changed_lab", "course/test_permissions", "test_golden")
    paths = [f"tests/{file}.py" for file in files]
    arguments = "--noconftest", "-p", "tests.tiers", *paths  # the fixtures' imports are slow
    in_parts = [test for part in PARTS for test in collect("--part", part, *arguments)]
    assert sorted(in_parts) == sorted(collect(*arguments))
