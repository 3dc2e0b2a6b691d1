"""The public part of this lab's test harness, available as `autograder.testing.replicated`."""

from autograder.suites.replicated.group import start_group, start_own, start_workload
from autograder.suites.replicated.harness import SERVER, ManualGroup, start
from autograder.suites.replicated.play import Game
from autograder.suites.replicated.test_groups import split
from autograder.suites.support.fake_raft import Server
from autograder.suites.support.group import Group, Workload
from autograder.suites.support.requests import Request

__all__ = [
    "SERVER",
    "Game",
    "Group",
    "ManualGroup",
    "Request",
    "Server",
    "Workload",
    "split",
    "start",
    "start_group",
    "start_own",
    "start_workload",
]
