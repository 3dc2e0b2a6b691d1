"""The public part of this lab's test harness, available as `autograder.testing.lease`."""

from autograder.suites.lease.harness import SECONDS, Holders, start
from autograder.suites.support.fake_store import FakeStore

__all__ = ["SECONDS", "FakeStore", "Holders", "start"]
