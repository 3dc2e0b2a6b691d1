"""The game of the `replicated` lab.

game.py       the moves, the goals and the actors
replicas.py   the elections and the replication, which only the tests' Raft knows
"""

from autograder.suites.replicated.pictures.play.game import Game

__all__ = ["Game"]
