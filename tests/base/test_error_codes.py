"""A code gets the name that the labs of its run have declared, wherever it is shown."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base import error_codes, own_labs
from autograder.base.catalog import BUILT_IN, LABS, REPOSITORY, SUITES
from autograder.base.error_codes import ErrorTable
from autograder.base.verdict import TestVerdict, Verdict
from autograder.grading.notebook import demos
from autograder.report.diagram_files import failure_scene
from autograder.report.events.timeline import build_events
from autograder.suites.support.operations.requests import invoke
from autograder.testing import Cluster
from labs.node import RPCError
from tests.helpers import run_on, write_root

CLERK = """
from labs.node import RPCError

class Clerk:
    def __init__(self, node): pass
    async def get(self, code): raise RPCError("no", code)
"""


@pytest.mark.parametrize(
    ("lab", "name", "code"),
    [
        ("kv", "CallTimeout", error_codes.TIMEOUT),
        ("kv", "Aborted", error_codes.ABORTED),
        ("kv", "KeyDoesNotExist", error_codes.KEY_DOES_NOT_EXIST),
        ("kv", "PreconditionFailed", error_codes.PRECONDITION_FAILED),
        ("kv", "Maybe", error_codes.MAYBE),
        ("exactly_once", "OldRequest", error_codes.OLD_REQUEST),
        ("storage", "StorageFailed", error_codes.STORAGE_FAILED),
        ("storage", "StorageDamaged", error_codes.STORAGE_DAMAGED),
        ("replicated", "Deposed", error_codes.DEPOSED),
        ("shards", "WrongGroup", error_codes.WRONG_GROUP),
    ],
)
def test_the_graders_codes_are_the_declared_ones(lab: str, name: str, code: int) -> None:
    assert ErrorTable(lab).name(code) == name


def test_the_graders_definite_codes_are_the_librarys() -> None:
    assert {
        code for code, error in RPCError.by_code.items() if error.definite
    } == error_codes.DEFINITE


@pytest.mark.parametrize("lab", BUILT_IN)
def test_a_lab_knows_every_error_that_its_solution_mentions(lab: str) -> None:
    def names(*labs: str) -> set[str]:
        declared = (ErrorTable(each).declared(code) for each in labs for code in range(1001, 1006))
        return {error.name for error in declared if error}

    files = (REPOSITORY / "solutions" / lab).glob("*.py")
    words = {word.strip(",") for file in files for word in file.read_text("utf-8").split()}
    assert names(*BUILT_IN) & words <= names(lab)


@pytest.mark.parametrize(
    ("lab", "code", "name", "label", "look"),
    [
        ("shards", 1005, "WrongGroup", "WrongGroup", "error"),
        ("shards", 1001, "Maybe", "Maybe", "open"),
        ("storage", 1002, "StorageFailed", "StorageFailed", "open"),
        (
            "raft",
            1001,
            "unknown error 1001",
            "unknown error 1001: may have happened or not",
            "open",
        ),
    ],
)
def test_failures_diagrams_and_demos_use_the_labs_name(
    lab, code, name, label, look, tmp_path: Path, monkeypatch, capsys
) -> None:
    async def scenario(cluster: Cluster) -> None:
        [clerk] = await cluster.clients(1, f"{lab}/extra.py:Clerk")
        await invoke(clerk, "get", code).expect("a")

    outcome = run_on(write_root(tmp_path, {f"{lab}/extra.py": CLERK}), scenario, host="inline")
    assert f"ended with {name}; expected" in outcome.seen

    verdict = TestVerdict("test_get", 0, 1, Verdict.FAIL, "", outcome.seen, 1, "", 0.0, 0.0)
    [end] = (each for each in build_events(failure_scene(verdict, outcome)) if each.has("end"))
    assert end.text.endswith(f"get → {label}")
    assert end.has(look)

    monkeypatch.setattr(demos, "lab_directory", lambda: tmp_path / lab)
    monkeypatch.setattr(demos, "CAN_FORK", False)
    demos.show_demo(scenario, messages=False, seed=1)
    assert f"c1: get({code}) raised {name}\n" in capsys.readouterr().out


def test_a_suites_helper_program_belongs_to_its_lab(tmp_path: Path) -> None:
    table = ErrorTable()
    assert table.declared(error_codes.MAYBE) is None
    table.add_program(f"{SUITES / 'lock' / 'apps' / 'locks.py'}:Locks", tmp_path)
    assert table.name(error_codes.MAYBE) == "Maybe"


def test_an_own_lab_declares_errors_in_its_provided_files(tmp_path: Path, monkeypatch) -> None:
    messages = """
        from exactly_once.messages import Get
        from labs.node import RPCError
        raise SystemExit("the grader must not import this file")
        FULL = 1200

        class NotLeader(RPCError):
            code, no_effect = 1001, True

        class Full(RPCError):
            code: int = FULL
    """
    files = {
        "voting/messages.py": messages,
        "voting/broken.py": "class (",
        "voting/voter.py": "# BEGIN SOLUTION\nclass Secret(RPCError): code = 1300",
        "voting/test_votes.py": "",
    }
    monkeypatch.setitem(LABS, "voting", own_labs.read_lab(write_root(tmp_path, files) / "voting"))
    table = ErrorTable()
    table.add_program("voting/voter.py:Voter", tmp_path / "submission")

    names = [table.name(code) for code in (1001, 1200, 1002, 1300)]
    assert names == ["NotLeader", "Full", "OldRequest", "unknown error 1300"]
    assert (table.has_no_effect(1001), table.has_no_effect(1200)) == (True, False)


def test_a_chapters_program_has_the_errors_that_it_imports() -> None:
    table = ErrorTable()
    table.add_program("broken_locks/maybe.py:Lock", REPOSITORY / "book" / "programs")
    assert table.name(error_codes.MAYBE) == "Maybe"
