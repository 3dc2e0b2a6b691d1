"""The input of a diagram, and helpers that extract messages and nodes from its trace."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import Any

import msgspec

from autograder.base.error_codes import ErrorTable
from autograder.base.failure import Failure, case_prefix
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.verdict import Verdict
from autograder.checkers.finding import Dependency
from autograder.checkers.history import Operation
from autograder.cluster.states import States
from autograder.cluster.trace import Event, Message

_MAX_STEPS = 20  # rows of a script


@dataclass(frozen=True)
class Scene:
    """The input for drawing a diagram: a run's trace, history and verdict. Times are in microseconds.

    Attributes:
        title: The name of the test.
        promise: The guarantee that the test checks.
        seen: The failure message, or "" if the run passed.
        command: The command that reproduces the run.
        minimized: If this is a minimized run, a description of how it differs from the original.
        verdict: The verdict of the run.
        events: The trace, in order of time.
        operations: The history, in order of invocation.
        evidence: The operations that contradict each other.
        cycle: The cycle in their dependencies, if there is one.
        names: Display names for nodes and clients: `{"n1": "server"}`.
        rule: The handout rules that the test enforces.
        states: The nodes' state after each step, if it was recorded.
        fields: The names of the only fields to show, for a figure. By default, the reader chooses.
        failure: The record of the failure, if there is one.
        errors: The names of error codes, usually `Trace.errors`.
    """

    title: str
    promise: str = ""
    seen: str = ""
    command: str = ""
    minimized: str = ""
    verdict: Verdict = Verdict.FAIL
    events: Sequence[Event] = ()
    operations: Sequence[Operation] = ()
    evidence: Sequence[Operation] = ()
    cycle: Sequence[Dependency] = ()
    names: Mapping[str, str] = field(default_factory=dict)
    rule: str = ""
    states: States | None = None
    fields: Sequence[str] = ()
    failure: Failure | None = None
    errors: ErrorTable = field(default_factory=ErrorTable, compare=False)

    @property
    def at_fault(self) -> str:
        """The ID of the node or client that is known to be at fault, or ""."""
        return self.failure.at_fault if self.failure else ""

    @property
    def involved(self) -> Sequence[str]:
        """The IDs of the nodes and clients that the failure concerns."""
        return self.failure.involved if self.failure else [op.client for op in self.evidence]

    @property
    def subjects(self) -> Sequence[str]:
        """The keys, file names or numbers that the failure concerns."""
        return self.failure.subjects if self.failure else ()

    @property
    def cases(self) -> Sequence[str]:
        """The labels of the test cases in which the run failed."""
        return self.failure.cases if self.failure else ()

    @property
    def moment(self) -> int:
        """The time of the mistake if the failure has one, or else the end of the run."""
        if self.failure and self.failure.rejected:
            return self.failure.rejected[0].time
        moment = self.failure.moment if self.failure else None
        return end_time(self) if moment is None else moment

    @property
    def headline(self) -> str:
        """The first line of the failure message, without those labels."""
        return self.seen.removeprefix(case_prefix(self.cases)).partition("\n")[0]


def cause_fields(failure: Failure | None) -> dict[str, str]:
    """Return the warning, the program at fault, the faults and the script by label. Each may be empty."""
    if failure is None or failure.stub:
        return {}
    node, files = failure.at_fault, ", ".join(failure.files)
    return {
        "warning": line(failure.warning, MAX_SENTENCE),
        "at fault": line(f"{node} ({files})" if node and files else node or files, MAX_SENTENCE),
        "faults": "\n".join(line(fault, MAX_SENTENCE) for fault in failure.faults),
        "steps": _format_script(failure.script),
    }


def _format_script(script: tuple[str, ...]) -> str:
    """List a script's steps, with repetitions merged. A long script loses its middle."""
    runs = [(line(step, MAX_SENTENCE), len(list(same))) for step, same in groupby(script)]
    steps = [step if times == 1 else f"{step} ({times} times)" for step, times in runs]
    rows = [f"{n}. {step}" for n, step in enumerate(steps, 1)] if len(steps) > 1 else steps
    if len(rows) > _MAX_STEPS:
        rows[2 : 3 - _MAX_STEPS] = ["..."]
    return "\n".join(rows)


@dataclass
class Transmission:
    """A sent message, with the arrival time of each copy and the time and reason of each loss."""

    message: Message
    sent: int
    arrived: list[int] = field(default_factory=list)
    lost: list[tuple[int, str]] = field(default_factory=list)

    @property
    def last(self) -> int:
        """The time at which the last copy arrived or was lost."""
        return max([self.sent, *self.arrived, *(when for when, _ in self.lost)])


class _Envelope(msgspec.Struct):
    body: dict[str, Any]


_decode_envelope = msgspec.json.Decoder(_Envelope).decode


def find_transmissions(events: Sequence[Event]) -> list[Transmission]:
    """Return the messages of a run in the order in which they were sent."""
    by_number: dict[int, Transmission] = {}
    for event in events:
        if event.message is None:
            continue
        transmission = by_number.setdefault(
            event.message.number, Transmission(event.message, event.now)
        )
        if event.kind == "deliver":
            transmission.arrived.append(event.now)
        elif event.kind == "drop":
            transmission.lost.append((event.now, event.detail))
    return list(by_number.values())


def decode_body(message: Message) -> dict[str, Any]:
    """Return a message's body, or an empty dict if it cannot be decoded."""
    try:
        return _decode_envelope(message.line).body
    except (msgspec.DecodeError, UnicodeError, RecursionError):
        return {}


def end_time(scene: Scene) -> int:
    """Return the time of the last event or operation."""
    times = [event.now for event in scene.events]
    times += [max(op.invoked, op.returned or 0) for op in scene.operations]
    return max(times, default=0)


def node_names(events: Sequence[Event]) -> list[str]:
    """Return the nodes in order of start, followed by all other senders and receivers."""
    started = [event.node for event in events if event.kind == "start"]
    others = (
        name
        for event in events
        if event.message
        for name in (event.message.src, event.message.dest)
    )
    return list(dict.fromkeys([*started, *others]))
