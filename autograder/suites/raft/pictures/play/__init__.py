"""The game of the `raft` lab.

The narration, the goals and the game's own safety check consume the observer's facts.

game.py         the moves and the picture
safety.py       the check that no applied command is lost or replaced
narrator.py     the sentences for the facts
referee.py      the recognition of the goals
challenges.py   the goals' texts, and the scripts behind Show me
"""

from autograder.suites.raft.pictures.play.game import Game

__all__ = ["Game"]
