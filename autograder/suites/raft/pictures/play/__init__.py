"""The game of the `raft` lab.

The game never reads a log, so it works for any design. It infers the logs from the trace, and turns
each change into a fact. The narration, the goals and the game's own safety check consume those facts.

game.py         the moves and the picture
observer.py     each server's term, role and log, from the trace and from its status
logs.py         the model of one log, which distinguishes confirmed entries from unconfirmed ones
facts.py        the changes that the observer reports
safety.py       the check that no applied command is lost or replaced
narrator.py     the sentences for the facts
referee.py      the recognition of the goals
challenges.py   the goals' texts, and the scripts behind Show me
labels.py       the names of commands, entries and messages
"""

from autograder.suites.raft.pictures.play.game import Game

__all__ = ["Game"]
