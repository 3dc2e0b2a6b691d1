"""An interactive figure: five servers, crashes, a partition, and two customers who want one seat."""

from __future__ import annotations

from pathlib import Path

from book.figures.group import MEMBER, group
from book.figures.page import Figure
from book.figures.seat.captions import OPENING, QUESTION
from book.figures.seat.moments import record

__all__ = ["MEMBER", "nights"]


def nights(raft: str, root: Path) -> Figure:
    """Build the figure with the class `raft` from the solution directory `root`."""
    return group(record(raft, root), QUESTION, OPENING)
