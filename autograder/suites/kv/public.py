"""The public part of this lab's test harness, available as `autograder.testing.kv`."""

from autograder.suites.kv.harness import Store, start
from autograder.suites.kv.play import Game
from autograder.suites.support.versioned_clerk import Clerk, Entry, Result

__all__ = ["Clerk", "Entry", "Game", "Result", "Store", "start"]
