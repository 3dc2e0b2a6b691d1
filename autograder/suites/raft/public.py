"""The public part of this lab's test harness, available as `autograder.testing.raft`."""

from autograder.suites.raft.checks.invariants import Figure3
from autograder.suites.raft.harness.group import (
    ChangingGroup,
    Group,
    ServerStatus,
    start,
    start_with_spares,
)
from autograder.suites.raft.pictures.play import Game

__all__ = [
    "ChangingGroup",
    "Figure3",
    "Game",
    "Group",
    "ServerStatus",
    "start",
    "start_with_spares",
]
