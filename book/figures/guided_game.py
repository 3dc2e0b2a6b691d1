"""A recorded game of Raft, for released cells. The front page now links to the workspace's recording."""

from __future__ import annotations

from pathlib import Path

from autograder.grading.notebook.play_recording import recording_output
from autograder.play.replay import Question, game_of, record
from book.figures.page import Figure


def guided_game(root: Path) -> Figure:
    """Record the example game, with the Raft in the solution directory `root`."""
    recording = record(Question("raft", [*game_of("raft").EXAMPLE]), root)
    words = " ".join(f"{line.text}." for line in recording.narration)
    return Figure(recording_output(recording, "", words)["text/html"], words)
