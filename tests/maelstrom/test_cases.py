"""Tests that programs which Maelstrom accepts are valid here too.

The first comment of each program in `cases/` gives its options and the behavior that it covers.
"""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder

CASES = sorted((Path(__file__).parent / "cases").glob("*.py"))
EXPECTED = re.compile(r"^# expected: valid with `(-w [^`]+)`$", re.MULTILINE)


@pytest.mark.usefixtures("temporary_store")
@pytest.mark.parametrize("program", CASES, ids=lambda path: path.stem)
def test_program_is_valid(program: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    match = EXPECTED.search(program.read_text(encoding="utf-8"))
    assert match
    monkeypatch.chdir(program.parent)
    words = ["gossip", "test", "--bin", program.name, *match[1].split()]
    result = CliRunner().invoke(autograder, words)
    assert result.exit_code == 0, result.output
