"""Long strings for a server's walks, and a check that the server frees them."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from autograder.testing import Requirement

# The emoji makes Python use four bytes for each character, so a short message becomes a string that
# has its own memory mapping. Freeing it returns the memory to the system at once.
_PADDING = "-" * 35_000 + "\N{GRINNING FACE}"
_SIZE = 4 * len(_PADDING)  # bytes
_LIMIT = 6 * _SIZE  # allows for a larger heap, and for variables that hold the last requests


def long_string(name: str) -> str:
    """Return a string that starts with `name`, and is long enough to show in a server's memory use."""
    return f"{name} {_PADDING}"


class LeakMonitor:
    """A limit on a server's growth over all walks, each of which overwrites its long values."""

    def __init__(self, measure: Callable[[], Awaitable[int]], requirement: Requirement) -> None:
        self._measure, self._requirement = measure, requirement
        self._sizes: list[int] = []

    async def check(self) -> None:
        """Measure the memory at the end of a walk. The first walk only warms up the server."""
        self._sizes.append(size := await self._measure())
        if (grown := size - self._sizes[0]) > _LIMIT:
            raise self._requirement.broken(
                f"the server's memory grew by {grown / 1e3:.0f} kB in {len(self._sizes) - 1} "
                f"sequences of requests, and by {(size - self._sizes[-2]) / 1e3:.0f} kB in the last "
                f"one, although it no longer needs their long keys and values ({_SIZE / 1e3:.0f} kB "
                f"each); the limit is {_LIMIT / 1e3:.0f} kB in all"
            )
