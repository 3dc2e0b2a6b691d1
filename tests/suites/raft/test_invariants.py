"""A violated Raft invariant is reported with its name, its values and the server at fault first."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from autograder.cluster import Cluster
from autograder.cluster.trace import Trace
from autograder.suites.raft.checks.invariants import Figure3
from tests.suites.raft.test_diagram import Servers


def first_violation(story: Servers) -> str:
    """Replay a run of n1, n2 and n3 to the checker, and return its first failure message."""
    failures: list[Exception] = []
    engine = SimpleNamespace(now=0, fail=failures.append)
    cluster = SimpleNamespace(trace=Trace(), engine=engine, now=0.0)
    Figure3(cast(Cluster, cluster), ("n1", "n2", "n3"))
    for event in story.events:
        cluster.trace.record(event)
    return str(failures[0]).partition("\n")[0]  # pytest appends its explanation


def test_a_stale_command_in_place_of_a_no_op_blames_its_applier() -> None:
    story = Servers()
    story.appends(1, "n2", "n3", 2, (0, 0), (2, None), (2, "b"))
    story.applies(4, "n2", 2, 2, "b")
    story.applies(5, "n1", 1, 1, "a")
    assert first_violation(story) == (
        "State Machine Safety (§5.4.3): n1 applied 'a' of term 1 at index 1, where n2 applied no "
        "command (its entry is a no-op of term 2)"
    )


@pytest.mark.parametrize("order", [1, -1])
def test_an_omitted_command_blames_the_server_that_omitted_it(order: int) -> None:
    story = Servers()
    story.appends(1, "n1", "n2", 1, (0, 0), (1, "a"), (1, "b"))
    applies: list[tuple[Any, ...]] = [("n1", 1, 1, "a"), ("n2", 2, 1, "b")]
    for arguments in applies[::order]:
        story.applies(4, *arguments)
    assert first_violation(story).startswith(
        "State Machine Safety (§5.4.3): n2 applied entry 2 without entry 1 (the command 'a' of term 1)"
    )


@pytest.mark.parametrize(
    ("candidates", "expected"),
    [
        (["n1", "n2"], "n3 voted for n1 and for n2, which both sent requests as the leader"),
        (["n2"], "n1 and n2 both sent requests as the leader of term 1; n1 had 1 of 3 votes"),
        (["n1"], "n2 and n1 both sent requests as the leader of term 1; n2 had 1 of 3 votes"),
    ],
)
def test_two_leaders_blame_the_voter_or_the_leader_without_a_majority(
    candidates: list[str], expected: str
) -> None:
    story = Servers()
    for candidate in candidates:
        story.votes(1, candidate, "n3", 1)
    for leader in ("n1", "n2"):
        story.appends(5, leader, "n3", 1, (0, 0))
    assert first_violation(story).startswith(f"Election Safety (§5.2): {expected}")
