"""The game of the `shards` lab.

game.py       the moves, the goals and the actors
holdings.py   the shards and keys of each group, as its replies report them
grid.py       the grid of groups by shard, and the narration of its changes
labels.py     the labels of the messages
"""

from autograder.suites.shards.pictures.play.game import Game

__all__ = ["Game"]
