"""A measure of work that does not depend on the machine's load, for tests of how a cost grows."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any


def lines_executed(function: Callable[[], object]) -> int:
    """Call a function, and count the lines of Python that this thread executes meanwhile."""
    count = 0

    def trace(frame: object, event: str, argument: object) -> Any:
        nonlocal count
        count += event == "line"
        return trace

    outer = sys.gettrace()
    sys.settrace(trace)
    try:
        function()
    finally:
        sys.settrace(outer)
    return count
