"""The game of the `replicated` lab.

game.py       the moves, the goals and the actors
commands.py   the client's request behind each log entry, whatever the format of the commands
replicas.py   each server's log and values, and the narration of their changes
"""

from autograder.suites.replicated.pictures.play.game import Game

__all__ = ["Game"]
