"""The sharing of equal values among the results of a set's reads.

Every read returns the whole set, so the reads among 10,000 operations hold 12 million integers.
Decoding creates an object of 32 bytes for each, whereas a reference to a shared one takes 8.
"""

from __future__ import annotations


class Interner:
    """A table with one object for each distinct integer, and the latest list of each length."""

    def __init__(self) -> None:
        self._numbers: dict[int, int] = {}
        self._lists: dict[int, list[int]] = {}

    def intern(self, numbers: list[int]) -> list[int]:
        """Return an equal list of the table's integers. It may be shared, so it must not be changed."""
        length = len(numbers)
        if self._lists.get(length) != numbers:
            shared = [*map(self._numbers.setdefault, numbers, numbers)]
            self._lists[length] = shared.copy()  # a copy has no spare capacity
        return self._lists[length]
