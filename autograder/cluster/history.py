"""A cluster's history, whose times show the true order of its operations."""

from __future__ import annotations

from typing import Any

from autograder.checkers.history import History


class OrderedHistory(History):
    """A history in which an operation follows every operation that had returned when it began.

    A test takes no virtual time, so it can await Ann's put and start Bob's get in one microsecond.
    The checkers would call these concurrent, and accept a stale read. The get is therefore recorded
    a microsecond later, and its client does not act before then.

    Sequence numbers would work too, but every checker and file format would have to carry them.
    """

    def __init__(self) -> None:
        super().__init__()
        self._responses: set[int] = set()  # their times
        self._delayed = range(0)  # from the latest invocation's given time up to its recorded one

    def recorded_time(self, now: int) -> int:
        """Return the time to record for an event at `now` that follows the latest invocation."""
        return self._delayed.stop if now in self._delayed else now

    def begin(self, client: str, name: str, args: tuple[Any, ...], now: int, node: str = "") -> int:
        invoked = self.recorded_time(now)
        while invoked in self._responses:
            invoked += 1
        self._delayed = range(now, invoked)
        return super().begin(client, name, args, invoked, node)

    def end(self, number: int, now: int, result: Any = None, error: int | None = None) -> None:
        returned = max(self.recorded_time(now), self[number].invoked)
        self._responses.add(returned)
        super().end(number, returned, result, error)
