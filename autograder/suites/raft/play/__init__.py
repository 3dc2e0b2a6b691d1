"""The game of the `raft` lab."""

from autograder.suites.raft.play.game import Game

__all__ = ["Game"]
