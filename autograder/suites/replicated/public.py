"""The public part of this lab's test harness, available as `autograder.testing.replicated`."""

from autograder.suites.replicated.harness.group import start_group, start_own, start_workload
from autograder.suites.replicated.harness.servers import SERVER, ManualGroup, start
from autograder.suites.replicated.pictures.play import Game
from autograder.suites.replicated.scenarios.faults import split
from autograder.suites.support.groups.fake_raft import Server
from autograder.suites.support.groups.group import Group, Workload
from autograder.suites.support.operations.requests import Request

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
