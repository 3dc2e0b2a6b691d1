"""The student's statements that ran in a run, and the links from each value to its origin.

Only the student's own files appear. Whatever a provided file does counts as done by the statement that
called it. All text comes from the nodes, so it is untrusted, and is sanitized when it is read.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple, TypeAlias

from autograder.base.sanitize import line
from autograder.cluster.crash_points import FileAccess
from labs.node.hosts import control
from labs.node.hosts.call_recorder import MAX_VALUES
from labs.node.hosts.control import Ending

MAX_TEXT = 300  # characters of a name, a description or a line
_MAX_PARTS = 8  # a statement such as `await self.serve()` can wait thousands of times
_MAX_CLEANUP = 50  # statements that a `finally` runs after a `return`
_NO_STATEMENT = control.Visit(0, 0, 0, 0)

Origin: TypeAlias = "Visit | int | None"  # a statement or step, a message's number, or unknown


class Value(NamedTuple):
    """A variable or a field. See `control.Value`."""

    name: str
    text: str | None
    origin: Origin
    old: str | None


class Function(NamedTuple):
    """A function, with the numbers of its first and last line."""

    file: str
    name: str
    first: int
    last: int


@dataclass(eq=False, slots=True)
class Call:
    """One call of a function.

    Attributes:
        function: The function.
        node: The ID of the process.
        invocation: The index in the history of the operation that its task belongs to. It is negative
            for `Cluster.ask`.
        cause: The statement that made or scheduled the call, or the message that it handles.
        is_nested: Whether that statement waits for its result.
        visits: Its statements, in order. The first is the `def`, unless the beginning is not recorded.
    """

    function: Function
    node: str
    invocation: int | None
    cause: Origin
    is_nested: bool
    visits: list[Visit] = field(default_factory=list, repr=False)

    @property
    def caller(self) -> Visit | None:
        """The statement that made or scheduled the call."""
        return self.cause if isinstance(self.cause, Visit) and self.cause.call else None

    @property
    def is_over(self) -> bool:
        """Whether the call has ended."""
        return self.visits[-1].raw.is_last

    @property
    def result(self) -> Visit | None:
        """The statement that has returned its value."""
        last = reversed(self.visits[-_MAX_CLEANUP:])
        return next((each for each in last if each.ending is Ending.RETURNED), None)


@dataclass(eq=False, slots=True)
class Visit:
    """One run of a statement, until it ends or waits. Without a `call`, it is a step's beginning.

    Attributes:
        step: The index of its step.
        position: Its index among the visits of that step.
        call: Its call.
        raw: The node's description.
        origins: The things that the numbers in that description identify.
        beginning: If it continues after a wait, the first visit of this run of the statement.
        callees: The calls that it has made or scheduled.
        sent: The numbers of the messages that it has sent.
    """

    step: int
    position: int
    call: Call | None = None
    raw: control.Visit = field(default_factory=lambda: _NO_STATEMENT)
    origins: Mapping[int, Origin] = field(default_factory=dict, repr=False)
    beginning: Visit | None = field(default=None, repr=False)
    # Most statements have neither, and two lists for each would slow the garbage collector down.
    callees: Sequence[Call] = field(default=(), repr=False)
    sent: Sequence[int] = ()

    @property
    def order(self) -> tuple[int, int]:
        """A key that sorts visits by time."""
        return self.step, self.position

    @property
    def first(self) -> int:
        """The statement's first line."""
        return self.raw.first

    @property
    def last(self) -> int:
        """Its last line, or that of its header."""
        return self.raw.last

    @property
    def ending(self) -> Ending:
        """The way in which it ended."""
        return self.raw.ending

    @property
    def result(self) -> str:
        """The value that it returned, or the class of its exception."""
        return line(self.raw.result, MAX_TEXT)

    @property
    def waker(self) -> Origin:
        """The message or the other call's statement that has ended its wait. A sleep has neither."""
        waker = self.origins.get(self.raw.waker)
        if not isinstance(waker, Visit):
            return waker
        return None if waker.call in (self.call, None) or waker.ending is Ending.WAITS else waker

    @property
    def read(self) -> list[Value]:
        """The values that it read."""
        return self._values(self.raw.read)

    @property
    def bound(self) -> list[Value]:
        """The variables that it bound."""
        return self._values(self.raw.bound)

    @property
    def changed(self) -> list[Value]:
        """The fields that it changed."""
        return self._values(self.raw.changed)

    def whole(self) -> list[Visit]:
        """Return the first and the latest visits of this run of the statement, which waits have split."""
        if self.call is None or self.beginning is None:
            return [self]
        end = index_of(self) + 1
        start = max(index_of(self.beginning) + 1, end - _MAX_PARTS)
        return [self.beginning, *self.call.visits[start:end]]

    def stack(self) -> Iterator[Visit]:
        """Yield this visit, and the statements that made or scheduled its call, from the inside out."""
        visit: Visit | None = self
        while visit is not None and visit.call is not None:
            yield visit
            visit = visit.call.caller

    def _values(self, values: list[control.Value]) -> list[Value]:
        return [
            Value(
                line(each.name, MAX_TEXT),
                each.text and line(each.text, MAX_TEXT),
                self.origins.get(each.origin),
                each.old and line(each.old, MAX_TEXT),
            )
            for each in values[:MAX_VALUES]
        ]


def index_of(visit: Visit) -> int:
    """Return the position of a statement among the visits of its call."""
    assert visit.call is not None
    return bisect_left(visit.call.visits, visit.order, key=lambda each: each.order)


@dataclass
class Execution:
    """The student's code in one run. Each step has its own visits.

    Attributes:
        files: The files in which a function ran, which are sanitized already.
        senders: The statement or step that sent each message, by its number.
        receivers: The first statement that each delivery of a message ran, or else its step.
        responders: The statement that ended each operation, by its index in the history.
        actors: The statement behind each notification and file operation, by its index in the trace.
        disk_uses: Each disk operation with its statement, in order.
    """

    files: dict[str, control.SourceFile] = field(default_factory=dict)
    senders: dict[int, Visit] = field(default_factory=dict)
    receivers: dict[int, list[Visit]] = field(default_factory=dict)
    responders: dict[int, Visit] = field(default_factory=dict)
    actors: dict[int, Visit] = field(default_factory=dict)
    disk_uses: list[tuple[FileAccess, Visit]] = field(default_factory=list)

    def source(self, visit: Visit) -> list[str]:
        """Return the lines of a statement."""
        lines = self.files[visit.call.function.file].lines if visit.call else []
        return lines[visit.first - 1 : visit.last]
