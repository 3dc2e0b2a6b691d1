"""The trace: an ordered record of every message and fault in a run."""

from __future__ import annotations

import enum
import hashlib
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

import msgspec

from autograder.base.error_codes import ErrorTable
from autograder.base.failure import Failure
from autograder.base.wording import format_call
from autograder.cluster.crash_points import FileAccess

Link = tuple[str, str]  # the IDs of a sender and a recipient, or `ANYONE`
ANYONE = ""
_decode_list = msgspec.json.Decoder(list[Any]).decode


class Message(msgspec.Struct, frozen=True, gc=False):
    """A message in the network.

    Attributes:
        number: A number that is unique within the run.
        src: The ID of the sender.
        dest: The ID of the recipient.
        type: The type in the body.
        msg_id: The ID of a request, or None.
        in_reply_to: The ID of the request that this message answers, or None.
        line: The whole message as JSON.
        operation: The history index of the operation for which the sender claims to have
            sent the message, or None.
    """

    number: int
    src: str
    dest: str
    type: str
    msg_id: int | None
    in_reply_to: int | None
    line: msgspec.Raw
    operation: int | None = None

    @property
    def body(self) -> Any:
        """The message's fields as a dictionary, as in `message.body["term"]`."""
        return msgspec.json.decode(self.line)["body"]


class MethodCall(NamedTuple):
    """A test's direct call of a node's method."""

    name: str
    args: tuple[Any, ...]

    def __str__(self) -> str:
        return format_call(self.name, *self.args)


class Answer(msgspec.Struct):
    """The result of a `MethodCall`, which is filled in when it arrives.

    Attributes:
        values: The result if it is a tuple, such as a server's status. Other results are not kept.
        position: The number of events in the trace at that time.
    """

    values: tuple[Any, ...] = ()
    position: int = 0


class Reason(enum.Enum):
    """A cause of an event that checks or diagrams distinguish. Its value is the event's `detail`."""

    TORN_WRITE = "while writing a file"  # of a crash
    TEST_OVER = "the test is over"  # of an exit
    NO_SUCH_NODE = "no such node"  # of a drop


class Event(msgspec.Struct, frozen=True, gc=False):
    """One entry in a trace.

    `detail` is for readers, and its wording may change. A check reads the other attributes instead.

    Attributes:
        now: The time in microseconds.
        kind: `send`, `deliver` or `drop` for a message; `start`, `exit`, `crash`, `pause`,
            `resume`, `slow` or `jump` for a node; `file` or `disk` for a file operation;
            `ask` or `told` for a direct call to a node or a notification from it; `strike`
            for a crash simulated on a copy of the disk; `cut` or `heal` for the start or end
            of a network fault; `case` for the start of a test case; `timeout` for a timer
            that `autograder explore` fires early.
        node: The ID of the node, or "" if the event concerns no single node.
        message: The message, for a message event.
        detail: A description for diagrams.
        peers: The node's `peers`, for a `start` event.
        call: The method's `name` and `args`, for an `ask` event.
        access: The `FileAccess` of a `file` or `disk` event, or the one that a `crash` has prevented.
        reason: The `Reason` for a `crash`, `exit` or `drop`, if it is one of those.
        links: For a `cut` or `heal` event, the links on which the fault drops every message.
        exit_code: The code of an `exit` event, if the program has exited by itself.
        answer: The result of an `ask` event, for pictures.
    """

    now: int
    kind: str
    node: str
    message: Message | None = None
    detail: str = ""
    peers: tuple[str, ...] = ()
    call: MethodCall | None = None
    access: FileAccess | None = None
    reason: Reason | None = None
    exit_code: int | None = None
    links: tuple[Link, ...] = ()
    answer: Answer | None = None

    @property
    def program(self) -> str:
        """The file and class that a `start` event has started, or else ""."""
        return self.detail if self.kind == "start" else ""

    @property
    def notification(self) -> list[Any]:
        """The values that a node has sent in a `told` event, or else an empty list."""
        try:
            return _decode_list(self.detail) if self.kind == "told" else []
        except (msgspec.DecodeError, UnicodeError, RecursionError):
            return []

    def calls(self, *methods: str) -> bool:
        """Return whether the event is the test's call of one of these methods."""
        return self.call is not None and self.call.name in methods

    def notifies(self, *names: str) -> bool:
        """Return whether the event is a notification whose first value is one of these."""
        return any(first in names for first in self.notification[:1])


class Trace:
    """The events of one run, available as `Cluster.trace`.

    Attributes:
        events: The events, in the order in which they were recorded.
        names: The diagram labels of nodes and clients, by ID.
        errors: The names of the error codes of the programs that have been started.
        watchers: Functions to call with each new event.
        labels: The labels of the active variant and cases; see `variants`.
        glossary: The meaning of each name that the test has invented, such as "T7", for failure messages.
        first_mistake: A broken rule that does not fail the run by itself. If a check fails later,
            this message replaces its own, which could blame correct behavior.
        attribute: A function of a run's error and its message, which returns a new message.
        injected: The faults that have no event of their own; see `Cluster.injected`.
        faults_since: The time before which faults no longer matter, because the test has started over.
        symptoms: The record of the lab's requirement for each symptom that a shared check can observe.
        diagnoses: Functions that receive the error of a failed run, and may return a `Violation` with
            a better message, blame or events. They cannot change its rule, its kind or the verdict.
        script: The steps of the current generated scenario, in words.
        final_checks: Functions that run after a test has returned; see `verify_at_end`.
        excuse: A function that receives the error of an audit, and returns whether the test continues.
    """

    def __init__(self) -> None:
        self.events: list[Event] = []
        self.names: dict[str, str] = {}
        self.errors = ErrorTable()
        self.watchers: list[Callable[[Event], None]] = []
        self.labels: list[str] = []
        self.glossary: dict[str, str] = {}
        self.first_mistake = ""
        self.attribute: Callable[[Exception, str], str] | None = None
        self.injected: list[Event] = []
        self.faults_since = 0
        self.symptoms: dict[enum.Enum, Failure] = {}
        self.diagnoses: list[Callable[[Exception], Exception | None]] = []
        self.script: list[str] = []
        self.final_checks: list[Callable[[], Awaitable[None]]] = []
        self.excuse: Callable[[AssertionError], bool] | None = None

    def add(
        self,
        now: int,
        kind: str,
        node: str,
        message: Message | None = None,
        detail: str = "",
        peers: tuple[str, ...] = (),
    ) -> None:
        """Create an event and append it."""
        self.record(Event(now, kind, node, message, detail, peers))

    def record(self, event: Event) -> None:
        """Append an event."""
        self.events.append(event)
        for watcher in self.watchers:
            watcher(event)

    @contextmanager
    def relabeled(self, *labels: str) -> Iterator[None]:
        """Replace `labels` during a block. If it fails, the new ones remain for the report."""
        outer, self.labels = self.labels, list(labels)
        yield
        self.labels = outer

    def count(self, kind: str) -> int:
        """Return the number of events of a kind."""
        return sum(event.kind == kind for event in self.events)

    def sent_bytes(self) -> int:
        """Return the total size of the messages."""
        sent = (event.message for event in self.events if event.kind == "send")
        return sum(len(each.line) for each in sent if each)

    def lines(self) -> list[bytes]:
        """Return the trace as JSON lines. A message's content appears only in its `send` event."""
        return [encode(event) for event in self.events]

    def digest(self) -> str:
        """Return the SHA-256 hash of the events, which is the same for identical runs."""
        return hashlib.sha256(b"\n".join(self.lines())).hexdigest()


def encode(event: Event) -> bytes:
    """Encode an event as one line of JSON."""
    record: dict[str, object] = {"now": event.now, "kind": event.kind, "node": event.node}
    if event.message is not None:
        record["message"] = event.message.number
        if event.kind == "send":
            record["line"] = event.message.line
    if event.detail:
        record["detail"] = event.detail
    return msgspec.json.encode(record)
