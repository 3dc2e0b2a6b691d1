"""The stored recordings of our solutions, which a student without code sees in place of a game.

They are data without anything that reveals the code, so a copy of the course without solutions has
them too. `make snapshots` regenerates them.
"""

from __future__ import annotations

from pathlib import Path

from autograder.base.catalog import SUITES


def example_path(lab: str, goal: str = "") -> Path:
    """Return the JSON `Recording` of a lab's `EXAMPLE`, or of a challenge. The file may not exist."""
    return SUITES / lab / "pictures" / "recordings" / f"{goal or 'example'}.json"
