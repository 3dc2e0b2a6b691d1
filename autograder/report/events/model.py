"""`DiagramEvent`, one row of a diagram, and the badges (①, ②) on the operations behind a failure."""

from __future__ import annotations

import re
from dataclasses import dataclass

from autograder.base.sanitize import line
from autograder.checkers.history import Operation
from autograder.cluster.trace import Event, Message
from autograder.report.diagram_input import Scene

MAX_LABEL = 160  # characters in a row's label
MAX_DETAIL = 300  # characters of text that came from a node or a test
WORD = re.compile(r"[\w-]+")
BADGES = "①②③④⑤⑥⑦⑧⑨⑩⑪⑫⑬⑭⑮⑯⑰⑱⑲⑳"
_MAX_EVIDENCE = 100  # operations that are highlighted


@dataclass
class DiagramEvent:
    """One row of a diagram: a message, the call or return of an operation, a fault or the failure.

    Attributes:
        at: The time in microseconds. For a message, this is when it arrived or was lost.
        rank: The order among events with the same time.
        look: The CSS classes, which also classify the event: `["message", "reply", "lost"]`.
        src: The ID of the client or node in whose lane the event appears, or "" for all lanes.
        dest: The ID of a message's receiver.
        text: The label without the note.
        title: The tooltip.
        note: An addition to a message's label, such as "lost".
        detail: The text that appears when the reader selects the row.
        key: The key, shard or log entry that the event concerns.
        name: The name of the operation, the type of the message or the kind of the trace event.
        sent: The time at which a message was sent.
        operation: The client operation to which the event belongs.
        verb: The type of a request, or of the request that a reply answers.
        source: The trace event or message from which the event was built.
        merged: The message's event, if this is a call or return that was merged with a message.
    """

    at: int
    rank: int
    look: list[str]
    src: str
    dest: str
    text: str
    title: str
    note: str = ""
    detail: str = ""
    key: str = ""
    name: str = ""
    sent: int | None = None
    operation: Operation | None = None
    verb: str = ""
    source: Event | Message | None = None
    merged: DiagramEvent | None = None

    @property
    def label(self) -> str:
        """The text followed by the note."""
        return line(f"{self.text}, {self.note}" if self.note else self.text, MAX_LABEL)

    @property
    def message(self) -> int:
        """The number of the event's message in the trace, or -1."""
        source = (self.merged or self).source
        return source.number if isinstance(source, Message) else -1

    def has(self, *looks: str) -> bool:
        """Return whether the event has all the given CSS classes."""
        return all(look in self.look for look in looks)


def operation_id(operation: Operation) -> tuple[str, int, str]:
    """Return a key that identifies an operation: its client, invocation time and name.

    It is unique within a run, because a client runs one operation at a time.
    """
    return operation.client, operation.invoked, operation.name


def number_evidence(scene: Scene) -> dict[tuple[str, int, str], str]:
    """Assign a badge such as ① to each operation in the evidence, in order of invocation."""
    evidence = sorted(scene.evidence, key=lambda op: (op.invoked, op.client))[:_MAX_EVIDENCE]
    return dict(zip(map(operation_id, evidence), BADGES.ljust(_MAX_EVIDENCE, "•"), strict=False))
