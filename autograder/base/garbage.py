"""The garbage collector's settings for commands, which keep most of the objects that they create."""

from __future__ import annotations

import atexit
import gc

_THRESHOLD = 10_000  # new objects between collections


def collect_less_often() -> None:
    """Raise the collector's threshold, and skip the collection of the whole heap when Python exits."""
    gc.set_threshold(_THRESHOLD)
    atexit.register(gc.freeze)
