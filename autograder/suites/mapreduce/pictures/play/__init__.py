"""The game of the `mapreduce` lab.

Students design this lab's messages, so the picture rests on two things that every design shares: the
calls of `map` and `reduce`, and the files.

game.py      the moves, the narration and the picture
attempts.py  which worker has worked on which task
files.py     the shared directory, which decides whether a task is done
labels.py    the labels of the messages, and the rule for which of them are polls
"""

from autograder.suites.mapreduce.pictures.play.game import Game

__all__ = ["Game"]
