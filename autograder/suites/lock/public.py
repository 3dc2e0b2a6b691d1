"""The public part of this lab's test harness, available as `autograder.testing.lock`."""

from autograder.suites.lock.harness.clients import CLERK, Client
from autograder.suites.lock.harness.critical_sections import CriticalSections, start, start_on_store
from autograder.suites.lock.pictures.play import Game
from autograder.suites.support.stores.fake_store import (
    FakeStore,
    HandledRequest,
    Put,
    ReplyMode,
    always_maybe,
)

__all__ = [
    "CLERK",
    "Client",
    "CriticalSections",
    "FakeStore",
    "Game",
    "HandledRequest",
    "Put",
    "ReplyMode",
    "always_maybe",
    "start",
    "start_on_store",
]
