"""Tests that correct programs in other languages are valid, and that their buggy variants are not."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.maelstrom.options import WORKLOADS
from autograder.maelstrom.results import build_results
from autograder.maelstrom.standalone import run_workload
from tests.maelstrom.foreign.programs import PROGRAMS, Foreign

VARIANTS = [(program, wrong) for program in PROGRAMS for wrong in program.wrong]


def name_of(value: object) -> str:
    return value.workload if isinstance(value, Foreign) else str(value)


def test_every_workload_has_a_program() -> None:
    assert {program.workload for program in PROGRAMS} == WORKLOADS.keys()


@pytest.mark.parametrize("program", PROGRAMS, ids=name_of)
def test_correct_program_is_valid(
    program: Foreign, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("WRONG", raising=False)
    result = build_results(run_workload(program.order(tmp_path)))
    assert (result["sentence"], result["valid"]) == ("", True)
    assert result["stats"]["ok-count"] > 30


@pytest.mark.parametrize(("program", "wrong"), VARIANTS, ids=name_of)
@pytest.mark.nightly
def test_buggy_variant_is_invalid(
    program: Foreign, wrong: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("WRONG", wrong)
    result = build_results(run_workload(program.order(tmp_path)))
    assert result["valid"] is False, result
    assert result["sentence"]
    assert result["evidence"]
