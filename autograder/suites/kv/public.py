"""The public part of this lab's test harness, available as `autograder.testing.kv`."""

from autograder.suites.kv.harness.store import Store, start
from autograder.suites.kv.pictures.play import Game
from autograder.suites.support.clerks.versioned_clerk import Clerk, Entry, Result

__all__ = ["Clerk", "Entry", "Game", "Result", "Store", "start"]
