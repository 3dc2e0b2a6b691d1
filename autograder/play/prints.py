"""The printed output of a game."""

from __future__ import annotations

from dataclasses import replace

from autograder.base.sanitize import line
from autograder.play.game import Game
from autograder.report.logs.rows import printed_rows
from autograder.report.viewer.recording import Print

MAX_PRINTS = 5_000  # lines; the last ones are kept
_MAX_LINE = 200  # characters


def prints_of(game: Game) -> list[Print]:
    """Return the nodes' output so far."""
    transcript = game.cluster.transcript
    assert transcript is not None
    rows = printed_rows(replace(transcript, entries=transcript.entries[-MAX_PRINTS:]))
    prints = [Print(row.now, row.node, line(row.text, _MAX_LINE)) for row in rows]
    if (omitted := len(transcript.entries) - MAX_PRINTS) > 0:
        prints.insert(0, Print(0, "", f"({omitted:,} earlier lines are not kept)"))
    return prints
