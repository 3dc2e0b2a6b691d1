"""Released helpers that the suite no longer calls. `autograder/_compat.py` has their old paths."""

from __future__ import annotations

from autograder.suites.raft.harness import Harness


def must_keep_contact(harness: Harness, began: float) -> None:
    """Check that the leader has sent each follower a message often enough since a time."""
    harness.must_keep_contact(began)
