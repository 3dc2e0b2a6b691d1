"""The verdict format documented in docs/ matches the code."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import NEEDS_PROCESSES, Grade, RunStatus, TestVerdict, Verdict

SCHEMA = REPOSITORY / "docs" / "verdict.schema.json"


def test_documented_schema_matches_the_code() -> None:
    schema = msgspec.json.format(msgspec.json.encode(msgspec.json.schema(Grade)), indent=2)
    indent = re.compile(r"(?<=\\n) +")  # Python 3.13 removes it from docstrings
    assert indent.sub("", SCHEMA.read_text()) == indent.sub("", schema.decode()) + "\n"


def test_every_field_is_documented() -> None:
    page = (REPOSITORY / "docs" / "verdict.md").read_text()
    schema = msgspec.json.schema(Grade)["$defs"]
    for fields in schema.values():
        for name in fields.get("properties", {}):
            assert f"`{name}" in page or f".{name}" in page


def is_excerpt(part: Any, whole: Any) -> bool:
    if isinstance(part, dict) and isinstance(whole, dict):
        return all(key in whole and is_excerpt(value, whole[key]) for key, value in part.items())
    if isinstance(part, list) and isinstance(whole, list):
        return all(any(is_excerpt(item, other) for other in whole) for item in part)
    return bool(part == whole)


@pytest.mark.slow
def test_the_example_is_an_excerpt_of_its_commands_output(tmp_path: Path) -> None:
    page = (REPOSITORY / "docs" / "verdict.md").read_text()
    command, example = re.findall(r"```\w+\n(.*?)```", page, re.DOTALL)
    *arguments, name = command.split()
    subprocess.run([sys.executable, "-m", *arguments, tmp_path / name], cwd=REPOSITORY, check=False)
    assert is_excerpt(json.loads(example), json.loads((tmp_path / name).read_bytes()))


@pytest.mark.parametrize(
    ("verdict", "evidence", "status"),
    [
        (Verdict.FAIL, "not attempted: Raft.__init__ is still a stub", RunStatus.NOT_ATTEMPTED),
        (Verdict.UNKNOWN, f"not run: {NEEDS_PROCESSES}", RunStatus.UNAVAILABLE),
        (Verdict.UNKNOWN, "not run: grading was interrupted", RunStatus.STOPPED),
        (Verdict.UNKNOWN, "internal error: a bug", RunStatus.RAN),
    ],
)
def test_only_an_older_verdict_takes_its_status_from_its_wording(
    verdict: Verdict, evidence: str, status: RunStatus
) -> None:
    older = TestVerdict("test_a", 0, 0, verdict, "", evidence, 1, "", 0, 0, optional=True)
    assert older.run_status is status
    for each in RunStatus:
        assert msgspec.structs.replace(older, run=each).run_status is each
