"""The requests and replies of a failed run, from which the store labs find the program at fault."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from itertools import accumulate
from typing import NamedTuple

import msgspec

from autograder.base.error_codes import error_name
from autograder.checkers import Operation
from autograder.cluster.runner.violation import (
    cited_requirement,
    mistake_then_symptom,
    record_of,
    timed_out,
)
from autograder.testkit import Cluster, Kind, Message, NodeFault, Requirement, Violation
from labs.node.messages import DECODE_ERRORS

_PROMPT, _SLOW, _SILENT = 1_000, 10_000, 4_000_000  # microseconds that a server takes to reply
_NOTABLE = 100  # microseconds from which a message lists a phase of an operation


class Body(msgspec.Struct, frozen=True):
    """The fields of any request or reply of a store. A malformed message has the type ""."""

    type: str = ""
    key: str = ""
    value: str = ""
    version: int = 0
    client: str = ""
    number: int = 0
    old: str = ""
    code: int | None = None

    @property
    def name(self) -> str:
        """The name of the message's class or error, such as "PutOk"."""
        if self.code is None:
            return self.type.title().replace("_", "") or "a malformed message"
        return error_name(self.code)


class _Envelope(msgspec.Struct):
    body: Body


@dataclass
class Call:
    """One request message and its fate, with times in microseconds.

    Attributes:
        operation: The operation whose task sent the request. It may have ended long before.
        arrived: The time at which the first copy reached the recipient.
        answered: The time of the recipient's first reply.
        received: The time and the body of each reply that reached the sender.
        lost: Whether the network dropped the request or a reply.
        error_text: The text of the server's error reply.
    """

    message: Message
    body: Body
    sent: int
    operation: Operation | None
    arrived: int | None = None
    answered: int | None = None
    received: list[tuple[int, Body]] = field(default_factory=list)
    lost: bool = False
    error_text: str = ""

    @property
    def sender(self) -> str:
        """The ID of the client, or else that of its process."""
        return self.operation.client if self.operation else self.message.src

    def reply_during(self, operation: Operation) -> Body | None:
        """Return the first reply that arrived while an operation was pending."""
        return next((body for now, body in self.received if is_pending(operation, now)), None)


class Mistake(NamedTuple):
    """A broken requirement, a sentence with the proof, and the facts of `Failure` that are known."""

    requirement: Requirement
    proof: str = ""
    at_fault: str = ""
    moment: int | None = None
    leads: bool = False  # whether the proof precedes even a check's message about an operation
    evidence: tuple[Operation, ...] = ()

    def violation(self) -> Violation:
        """Return the failure to raise if no other check has failed."""
        return self.requirement.broken(
            self.proof, self.evidence, at_fault=self.at_fault, moment=self.moment
        )

    def without_harm(self, kind: Kind = Kind.DEVIATION) -> Mistake:
        """Return the mistake without a safety label, for a run in which no result was wrong."""
        if self.requirement.kind is not Kind.SAFETY:
            return self
        return self._replace(requirement=replace(self.requirement, kind=kind, guarantee=""))


def most_serious(mistakes: Iterable[Mistake | None]) -> Mistake | None:
    """Return the first safety mistake, or else the first mistake of any kind."""
    first = None
    for mistake in filter(None, mistakes):
        if mistake.requirement.kind is Kind.SAFETY:
            return mistake
        first = first or mistake
    return first


class Wire:
    """The traffic of a run with one server.

    Attributes:
        calls: The requests, in the order in which they were sent.
        replies: The server's replies with their requests, in the order in which it sent them.
    """

    def __init__(self, cluster: Cluster, server: str) -> None:
        self.cluster = cluster
        self.server = server
        self.calls: list[Call] = []
        self.replies: list[tuple[Call, Body]] = []
        self._by_id: dict[tuple[str, int | None], Call] = {}
        self._by_number: dict[int, Call] = {}
        for event in cluster.trace.events:
            if event.message is None:
                continue
            if event.kind == "send":
                self._add(event.now, event.message)
            elif call := self._by_number.get(event.message.number):
                if event.kind == "drop":
                    call.lost = True
                elif event.message.in_reply_to is not None:
                    call.received.append((event.now, decode_body(event.message)))
                elif call.arrived is None:
                    call.arrived = event.now

    def _add(self, now: int, message: Message) -> None:
        if message.in_reply_to is None:
            history, index = self.cluster.history, message.operation
            operation = history[index] if index is not None and 0 <= index < len(history) else None
            new = Call(message, decode_body(message), now, operation)
            self._by_number[message.number] = self._by_id[message.src, message.msg_id] = new
            self.calls.append(new)
        elif call := self._by_id.get((message.dest, message.in_reply_to)):
            self._by_number[message.number] = call
            call.answered = call.answered or now
            if message.src == self.server:
                self.replies.append((call, reply := decode_body(message)))
                call.error_text = str(message.body.get("text", "")) if reply.code else ""

    def sent_during(self, operation: Operation) -> list[Call]:
        """Return the requests that an operation's process sent while the operation was pending."""
        end = self.cluster.engine.now if operation.returned is None else operation.returned
        first = bisect_left(self.calls, operation.invoked, key=lambda call: call.sent)
        last = bisect_right(self.calls, end, key=lambda call: call.sent)
        return [call for call in self.calls[first:last] if call.message.src == operation.node]

    def blame_delay(self, for_clerk: Requirement, for_server: Requirement, clerk: str) -> Mistake:
        """Blame a delay on the clerk if the server was prompt, or on a server that was slow unprovoked."""
        delays = sorted(
            (call.answered or self.cluster.engine.now) - call.arrived
            for call in self.calls
            if call.arrived is not None and call.message.msg_id is not None
            if call.message.dest == self.server
        )
        if not delays or delays[-1] <= _PROMPT:
            return Mistake(for_clerk, at_fault=clerk)
        is_slow = delays[-1] > _SILENT or delays[len(delays) * 3 // 4] > _SLOW
        faults = [e for e in self.cluster.trace.events if e.kind in ("pause", "resume", "slow")]
        if faults and faults[-1].kind == "resume":
            waiting = (
                max(c.arrived, faults[-1].now) for c in self.calls if c.arrived and not c.answered
            )
            is_slow, faults = (
                any(self.cluster.engine.now - since > _SILENT for since in waiting),
                [],
            )
        if not is_slow or faults:
            return Mistake(for_clerk)
        proof = f"{self.server} left a request without a reply for {delays[-1] / 1e6:.3f} s."
        return Mistake(for_server, proof, self.server)

    def blame_pace(self, for_clerk: Requirement, for_server: Requirement) -> Mistake:
        """Blame a low throughput like a delay, and show where a typical slow operation spent its time."""
        ended = sorted((o for o in self.cluster.history if o.returned is not None), key=_duration)
        if not ended:
            return self.blame_delay(for_clerk, for_server, "")
        totals = [*accumulate(map(_duration, ended))]
        typical = ended[bisect_left(totals, totals[-1] / 2)]
        names = sorted({operation.name for operation in ended})
        times = {name: [_duration(o) for o in ended if o.name == name] for name in names}
        means = ", ".join(f"{name} {_ms(sum(ts) / len(ts))}" for name, ts in times.items())
        proof = (
            f"Mean times in the whole run: {means}. For example, {typical.client}'s {typical} took "
            f"{_ms(_duration(typical))}{self._phases(typical)}."
        )
        return self.blame_delay(for_clerk, for_server, typical.client)._replace(proof=proof)

    def _phases(self, operation: Operation) -> str:
        calls = [call for call in self.calls if call.operation is operation]
        if not (answered := [call for call in calls if call.reply_during(operation)]):
            return ""
        last = answered[-1]
        received, at_server = last.received[0][0], (last.answered or 0) - (last.arrived or 0)
        retry = f"request {calls.index(last) + 1} ({last.body.name})"
        phases = {
            "in the clerk before its first request": calls[0].sent - operation.invoked,
            f"from request 1 ({calls[0].body.name}) to {retry}": last.sent - calls[0].sent,
            "in the network": received - last.sent - at_server,
            "at the server": at_server,
            "in the clerk after the reply": (operation.returned or 0) - received,
        }
        shown = (f"{_ms(time)} {phase}" for phase, time in phases.items() if time >= _NOTABLE)
        return f": {', '.join(shown)}"


def _duration(operation: Operation) -> int:
    return (operation.returned or 0) - operation.invoked


def _ms(microseconds: float) -> str:
    return f"{microseconds / 1000:.1f} ms"


def decode_body(message: Message) -> Body:
    """Return the fields of a request or a reply."""
    try:
        return msgspec.json.decode(message.line, type=_Envelope).body
    except DECODE_ERRORS:
        return Body()


def is_pending(operation: Operation, now: int) -> bool:
    """Return whether an operation was in progress at a time in microseconds."""
    return operation.invoked <= now and (operation.returned is None or now <= operation.returned)


def evidence_of(error: Exception) -> tuple[Operation, ...]:
    """Return the operations that a failed check has highlighted."""
    return error.evidence if isinstance(error, Violation) else ()


def cites(error: Exception, *requirements: Requirement) -> Requirement | None:
    """Return the requirement that a failed check has cited, if it is among `requirements`."""
    cited = cited_requirement(error)
    return next((each for each in requirements if cited and each.identity == cited.identity), None)


def explain_failures(
    cluster: Cluster, server: str, find: Callable[[Wire, Exception], Mistake | None]
) -> Callable[[Exception], Exception | None]:
    """Install and return a diagnosis that reports the mistake that `find` sees behind a failure."""

    def explain(error: Exception) -> Exception | None:
        is_check = isinstance(error, AssertionError if record_of(error) else Violation)
        if isinstance(error, NodeFault) or not (is_check or timed_out(error)):
            return None
        if (mistake := find(Wire(cluster, server), error)) is None:
            return None
        evidence = evidence_of(error)
        sentence = str(error) if mistake.proof in str(error) else f"{error}\n{mistake.proof}"
        is_indirect = mistake.leads or not (evidence or cites(error, mistake.requirement))
        is_context = timed_out(error) and not (mistake.at_fault or mistake.leads)
        if is_indirect and not is_context and mistake.proof not in str(error):
            sentence = mistake_then_symptom(mistake.proof, error)
        involved = [*(operation.client for operation in evidence), server]
        return mistake.requirement.broken(
            sentence, evidence, at_fault=mistake.at_fault, involved=involved, moment=mistake.moment
        )

    cluster.trace.diagnoses.append(explain)
    return explain
