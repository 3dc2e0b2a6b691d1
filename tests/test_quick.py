"""`make quick` finds the tests that are near to a change, the nearest first."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.quick import MUTANTS, WHOLE, nearest

TESTS = {
    Path("tests/cluster/test_faults.py"): "from autograder.cluster.rules import lose",
    Path("tests/cluster/test_parity.py"): "",
    Path("tests/gossip/test_protocol.py"): 'PAGE = REPOSITORY / "docs" / "protocol.md"',
    Path("tests/mutants/test_mutants.py"): "",
    Path("tests/kv/test_kv_loss.py"): "",
    Path("tests/report/test_words.py"): "from autograder.cluster.rules import lose",
}


@pytest.mark.parametrize(
    ("file", "found"),
    [
        (
            "autograder/cluster/rules.py",
            ["cluster/test_faults.py", "report/test_words.py", "cluster/test_parity.py"],
        ),
        ("docs/protocol.md", ["gossip/test_protocol.py"]),
        ("tests/mutants/kv/no_table.toml", ["mutants/test_mutants.py"]),
        ("tests/cluster/test_parity.py", ["cluster/test_parity.py", "cluster/test_faults.py"]),
        ("Makefile", []),
    ],
)
def test_near_tests_come_first(file: str, found: list[str]) -> None:
    assert nearest([Path(file)], TESTS) == [f"tests/{name}" for name in found]


def test_a_lab_is_tested_by_its_suite_and_at_last_by_its_mutants() -> None:
    found = nearest([Path("autograder/suites/kv/store.py")], TESTS)
    assert (*found[:2], found[-1]) == (WHOLE, "solutions/kv", MUTANTS)
