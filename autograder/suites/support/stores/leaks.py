"""A check that a server frees the long strings that it no longer needs."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from autograder.suites.support.scenarios.scripts import script
from autograder.testkit import Cluster, Requirement

# The emoji makes Python use four bytes for each character, so a short message becomes a string that
# has its own memory mapping. Freeing it returns the memory to the system at once.
_PADDING = "-" * 35_000 + "\N{GRINNING FACE}"
_SIZE = 4 * len(_PADDING)  # bytes
_LIMIT = 6 * _SIZE  # allows for a larger heap, and for variables that hold the last requests
# A leak first fills the free space in the heap, where it doesn't show. That is room for about ten
# strings in a process that had to compile its modules, because no bytecode was cached.
_SEQUENCES = 30


def long_string(name: str) -> str:
    """Return a string that starts with `name`, and is long enough to show in a server's memory use."""
    return f"{name} {_PADDING}"


async def check_no_leak(
    cluster: Cluster,
    sequence: Callable[[int], Awaitable[None]],
    measure: Callable[[], Awaitable[int]],
    requirement: Requirement,
) -> None:
    """Repeat a sequence of requests often enough to detect a leak of one long string in each.

    `sequence` receives the number of the repetition. The first one only warms up the server.
    """
    sizes = []
    for number in range(_SEQUENCES):
        with script(cluster):
            await sequence(number)
            sizes.append(await measure())
            grown = sizes[-1] - sizes[0]
            requirement.check(
                grown <= _LIMIT,
                f"the server's memory grew by {grown / 1e3:.0f} kB in {number} sequences of "
                "requests, although it no longer needs their long keys and values "
                f"({_SIZE / 1e3:.0f} kB each); the limit is {_LIMIT / 1e3:.0f} kB in all",
            )
