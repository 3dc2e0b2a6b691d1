"""Released helpers that the suite no longer calls. `autograder/_compat.py` has their old paths."""

from __future__ import annotations

from collections.abc import Callable

from autograder.testing import Message


def on_link(source: str, target: str) -> Callable[[Message], bool]:
    """Return a predicate that matches the messages from `source` to `target`."""
    return lambda message: (message.src, message.dest) == (source, target)
