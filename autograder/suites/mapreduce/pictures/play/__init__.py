"""The game of the `mapreduce` lab.

Students design this lab's messages, so the picture rests on two things that every design shares: the
calls of `map` and `reduce`, and the files.

game.py      the moves, the narration and the picture
calls.py     the workers' calls, which the game passes to the observer
files.py     the shared directory, which decides whether a task is done
"""

from autograder.suites.mapreduce.pictures.play.game import Game

__all__ = ["Game"]
