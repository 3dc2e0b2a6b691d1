"""The parts that the labs' searches for a cause share, such as the blame for a delay."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable
from itertools import accumulate
from typing import NamedTuple

from autograder.checkers import Operation
from autograder.cluster.runner.rejected import Rejectables, ReplyTo
from autograder.cluster.runner.violation import (
    cited_requirement,
    explained,
    mistake_then_symptom,
    record_of,
    timed_out,
)
from autograder.suites.support.operations.wire import Call, Mistake, Wire
from autograder.testkit import Cluster, NodeFault, Requirement, Violation

_PROMPT, _SLOW, _SILENT = 1_000, 10_000, 4_000_000  # microseconds that a server takes to reply
_NOTABLE = 100  # microseconds from which a message lists a phase of an operation


class Cause(NamedTuple):
    """An explanation's text, blame and events. The rule and the kind stay those of the failed check."""

    proof: str = ""
    at_fault: str = ""
    moment: int | None = None
    leads: bool = False  # whether the proof precedes the check's message
    rejected: Rejectables = None


def cause_of(mistake: Mistake) -> Cause:
    """Return the text, blame and events of a mistake that a check has tolerated or not yet reached."""
    return Cause(mistake.proof, mistake.at_fault, mistake.moment, rejected=mistake.rejected)


def evidence_of(error: Exception) -> tuple[Operation, ...]:
    """Return the operations that a failed check has highlighted."""
    return error.evidence if isinstance(error, Violation) else ()


def cites(error: Exception, *requirements: Requirement) -> Requirement | None:
    """Return the requirement that a failed check has cited, if it is among `requirements`."""
    cited = cited_requirement(error)
    return next((each for each in requirements if cited and each.identity == cited.identity), None)


def explain_failures(
    cluster: Cluster, server: str, find: Callable[[Wire, Exception], Cause | None]
) -> None:
    """Install a diagnosis that adds the cause that `find` sees behind a failure."""

    def explain(error: Exception) -> Exception | None:
        is_check = isinstance(error, AssertionError if record_of(error) else Violation)
        if isinstance(error, NodeFault) or not (is_check or timed_out(error)):
            return None
        if (cause := find(Wire(cluster, server), error)) is None:
            return None
        if cause.proof in str(error):
            sentence = str(error)
        elif cause.leads:
            sentence = mistake_then_symptom(cause.proof, error)
        else:
            sentence = f"{error}\n{cause.proof}"
        return explained(
            error,
            sentence,
            at_fault=cause.at_fault,
            involved=[*(operation.client for operation in evidence_of(error)), server],
            moment=cause.moment,
            rejected=cause.rejected,
        )

    cluster.trace.diagnoses.append(explain)


def blame_delay(wire: Wire, clerk: str) -> Cause:
    """Blame a delay on the clerk if the server was prompt, or on a server that was slow unprovoked."""

    def delay(call: Call) -> int:
        return (call.answered or wire.cluster.engine.now) - (call.arrived or 0)

    served = [
        call
        for call in wire.calls
        if call.arrived is not None and call.message.msg_id is not None
        if call.message.dest == wire.server
    ]
    delays = sorted(map(delay, served))
    if not delays or delays[-1] <= _PROMPT:
        return Cause(at_fault=clerk)
    is_slow = delays[-1] > _SILENT or delays[len(delays) * 3 // 4] > _SLOW
    faults = [e for e in wire.cluster.trace.events if e.kind in ("pause", "resume", "slow")]
    if faults and faults[-1].kind == "resume":
        waiting = (
            max(c.arrived, faults[-1].now) for c in wire.calls if c.arrived and not c.answered
        )
        is_slow = any(wire.cluster.engine.now - since > _SILENT for since in waiting)
        faults = []
    if not is_slow or faults:
        return Cause()
    proof = f"{wire.server} left a request without a reply for {delays[-1] / 1e6:.3f} s."
    return Cause(proof, wire.server, rejected=ReplyTo(max(served, key=delay).message))


def blame_pace(wire: Wire) -> Cause:
    """Blame a low throughput like a delay, and show where a typical slow operation spent its time."""
    ended = sorted((o for o in wire.cluster.history if o.returned is not None), key=_duration)
    if not ended:
        return blame_delay(wire, "")
    totals = [*accumulate(map(_duration, ended))]
    typical = ended[bisect_left(totals, totals[-1] / 2)]
    names = sorted({operation.name for operation in ended})
    times = {name: [_duration(o) for o in ended if o.name == name] for name in names}
    means = ", ".join(f"{name} {_ms(sum(ts) / len(ts))}" for name, ts in times.items())
    proof = (
        f"Mean times in the whole run: {means}. For example, {typical.client}'s {typical} took "
        f"{_ms(_duration(typical))}{_phases(wire, typical)}."
    )
    return blame_delay(wire, typical.client)._replace(proof=proof)


def _phases(wire: Wire, operation: Operation) -> str:
    calls = [call for call in wire.calls if call.operation is operation]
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
