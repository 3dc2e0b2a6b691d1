"""The entries of a history file: whole operations, or Jepsen's events."""

from __future__ import annotations

from typing import Any

from msgspec import UNSET, Struct

from autograder.checkers.histories.values import Notation, brief, name_of

# Names that other recorders use. They are never interpreted, but ignoring them can change a verdict.
OTHER_NAMES = {
    "returned": ("return", "end", "ended", "finished", "completed", "returned_at", "end_time"),
    "result": ("output", "response", "results", "reply"),
    "error": ("ok", "success", "status"),
    "time": ("timestamp", "ts"),
}
# The fields that can affect the verdict. All others are skipped.
FIELDS = frozenset({
    "client", "name", "args", "invoked", "returned", "result", "error",
    "process", "type", "f", "key", "value", "time", "index",
})  # fmt: skip
OTHER_FIELDS = frozenset().union(*OTHER_NAMES.values())
NEMESIS = "nemesis"  # the Jepsen process that injects faults


class BadHistory(ValueError):
    """A file that cannot be checked. The message gives the location and the cause."""


class ParsedEntry(Struct, gc=False):
    """One object of a history file, with the fields that can affect the verdict.

    Values keep the distinctions of the notation, but `type`, `f` and `name` have passed through
    `name_of`, and `process` and `client` through `client_name`. A missing field is None, or `UNSET`
    where that differs from null. `others` has the fields in `OTHER_NAMES`, and `position` numbers the
    entries of a line that has several.
    """

    line: int
    notation: Notation
    process: str | None = None
    type: Any = None
    f: Any = None
    key: Any = UNSET
    value: Any = UNSET
    time: Any = None
    index: Any = None
    error: Any = None
    client: str | None = None
    name: Any = None
    args: Any = None
    invoked: Any = None
    returned: Any = UNSET
    result: Any = UNSET
    others: dict[str, Any] | None = None
    position: int | None = None

    @property
    def where(self) -> str:
        """The location for messages, such as `line 17`."""
        position = f", entry {self.position}" if self.position else ""
        return f"line {self.line}{position}"

    def show(self, value: Any) -> str:
        """Render a value of this entry for a message."""
        return brief(or_null(value), self.notation)

    def bad(self, problem: str) -> BadHistory:
        """Build an error that names this entry."""
        return BadHistory(f"{self.where}: {problem}")


def or_null(value: Any) -> Any:
    """Return the value of a field, or None if the field is missing."""
    return None if value is UNSET else value


def client_name(value: Any, notation: Notation) -> str | None:
    """Return the name of a client or a process, which the file may identify by any value but null."""
    if type(value) is int:
        return str(value)
    name = name_of(value)
    return name if name is None or isinstance(name, str) else brief(value, notation, 1_000)
