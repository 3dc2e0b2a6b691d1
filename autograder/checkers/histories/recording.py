"""The operations of a history file, each with its origin in that file."""

from __future__ import annotations

from typing import Any

from msgspec import Struct

from autograder.checkers import Operation
from autograder.checkers.histories.entries import ParsedEntry
from autograder.checkers.histories.times import Timestamp
from autograder.checkers.histories.values import Notation


class Record(Struct, gc=False):
    """An operation and its origin in the file.

    The values in `operation` are as parsed. `start` and `end` are the same entry for a whole operation, and
    for a completion without an invocation. `last_tick` is the position in time of the last event, even if
    that leaves the outcome unknown. `echo` is the value in the completion of an update, unless it is
    plainly the invocation's.
    """

    operation: Operation
    start: ParsedEntry
    end: ParsedEntry | None
    invoked: Timestamp | None
    returned: Timestamp | None
    last_tick: int = 0
    echo: Any = None

    @property
    def last(self) -> ParsedEntry:
        """The completion, or the invocation if there is no completion."""
        return self.end or self.start


class Recording(Struct):
    """The operations of a file in order of invocation, and notes on how the file was interpreted."""

    records: list[Record]
    notation: Notation
    notes: list[str]
    has_processes: bool = True
    has_invocations: bool = True
