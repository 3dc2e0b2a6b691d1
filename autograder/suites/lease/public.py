"""The public part of this lab's test harness, available as `autograder.testing.lease`."""

from autograder.suites.lease.harness.holders import SECONDS, Holders, start
from autograder.suites.support.stores.fake_store import FakeStore

__all__ = ["SECONDS", "FakeStore", "Holders", "start"]
