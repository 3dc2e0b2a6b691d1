"""The public part of this lab's test harness, available as `autograder.testing.exactly_once`."""

from autograder.suites.exactly_once.harness.store import Clerk, Store, start

__all__ = ["Clerk", "Store", "start"]
