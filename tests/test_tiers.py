"""Every test is in exactly one tier, and `--lab` selects one lab's tests."""

from __future__ import annotations

import pytest

from autograder.catalog import REPOSITORY
from tests.tiers import FAST, FAST_FILES, PARTS, SLOW_PATHS
from tests.warm import run_module


def collect(*arguments: str) -> set[str]:
    done = run_module("pytest", "--collect-only", "-q", *arguments)
    assert done.returncode == 0, done.stdout + done.stderr
    return {line for line in done.stdout.splitlines() if "::" in line}


def test_every_listed_path_exists() -> None:
    listed = (*SLOW_PATHS, *FAST_FILES)
    assert [path for path in listed if not (REPOSITORY / "tests" / path).exists()] == []


@pytest.mark.slow
def test_the_tiers_partition_the_tests() -> None:
    paths = ("tests/upgrades", "tests/grading/test_verdict.py", "tests/report/test_browser.py")
    fast, slow = collect("-m", FAST, *paths), collect("-m", "slow", *paths)
    assert fast | slow == collect(*paths)
    assert not fast & slow
    assert {test.partition("::")[0] for test in fast} == {
        "tests/upgrades/test_names.py",
        "tests/upgrades/test_dedae34.py",
        "tests/upgrades/test_ca305d57.py",
        "tests/upgrades/test_2e497e52.py",
        "tests/upgrades/test_ba1f809d.py",
    }


@pytest.mark.slow
def test_the_fast_tier_keeps_first_variations_and_fast_files() -> None:
    paths = ("tests/checkers/test_agreement.py", "tests/services")
    fast, slow = collect("-m", FAST, *paths), collect("-m", "slow", *paths)
    assert sorted([*fast, *slow]) == sorted(collect(*paths))
    assert sum("::test_fast_paths_agree_with_the_search[" in test for test in fast) == 1
    files = {test.partition("::")[0].removeprefix("tests/") for test in fast}
    assert files == {"checkers/test_agreement.py", *FAST_FILES}


@pytest.mark.slow
def test_a_lab_selects_its_mutants_and_alternative_solutions() -> None:
    tests = collect("--lab", "raft", "tests/mutants", "tests/suites")
    assert any("[raft/" in test for test in tests)
    assert any("[raft_pipelined-" in test for test in tests)
    assert [test for test in tests if "raft" not in test] == []


@pytest.mark.slow
def test_the_parts_partition_the_tests() -> None:
    files = ("suites/test_seeds", "book/test_changed_lab", "course/test_timestamps", "test_golden")
    paths = [f"tests/{file}.py" for file in files]
    arguments = "--noconftest", "-p", "tests.tiers", *paths  # the fixtures' imports are slow
    in_parts = [test for part in PARTS for test in collect("--part", part, *arguments)]
    assert sorted(in_parts) == sorted(collect(*arguments))
