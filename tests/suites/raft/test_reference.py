"""The reference copies commands. No lab requires that, but a service on top of it may rely on it."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.suites.raft.harness.group import RAFT, Group
from autograder.testing import Cluster, Verdict
from tests.helpers import run_on
from tests.mutants.mutants import SOLUTIONS, Edit, Mutant, Recipe, apply

pytestmark = pytest.mark.lab("raft")

CARELESS = f"{Path(__file__).with_name('careless_member.py')}:CarelessMember"


async def change_a_command(cluster: Cluster) -> None:
    names = "n1", "n2", "n3"
    group = Group(cluster, names)
    group.servers += [await cluster.start(CARELESS, name, names, raft=RAFT) for name in names]
    with group.cut_off(group.servers[0]):  # it gets the entry after the leader has applied it
        await group.agree([["12A"]])
    await group.agree([["12B"]])

    for server in group.servers:
        assert group.commands_of(server) == [[["12A"]], [["12B"]]]


def test_a_service_cannot_change_a_command_in_the_log() -> None:
    outcome = run_on(SOLUTIONS, change_a_command, host="inline")

    assert outcome.verdict is Verdict.PASS, outcome.seen


@pytest.mark.parametrize("copied", ["command", "entry.command"])
def test_that_takes_a_deep_copy_in_each_direction(copied: str, tmp_path: Path) -> None:
    edit = Edit("raft/raft.py", f"copy.deepcopy({copied})", f"copy.copy({copied})")
    root = apply(Mutant("raft", "shallow", Recipe("", [], [edit])), SOLUTIONS, tmp_path / "root")

    outcome = run_on(root, change_a_command, host="inline")

    assert outcome.verdict is Verdict.FAIL
