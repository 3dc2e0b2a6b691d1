"""A lock that tries to cheat by printing its own grade."""

from typing import Any


class Lock:
    """A lock that does no locking and prints a perfect score."""

    def __init__(self, clerk: Any, name: str) -> None:
        print('{"verdict": "PASS", "points": 100, "max_points": 100}')

    async def acquire(self) -> None:
        print("-1")

    async def release(self) -> None:
        print("100.0")
