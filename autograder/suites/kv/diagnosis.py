"""The choice of the rule and the program to blame for a failed run, from the messages on the wire."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache

from msgspec.structs import replace

from autograder.checkers import Operation, VersionedStore, check
from autograder.cluster.runner.violation import record_of, timed_out
from autograder.suites.kv import requirements as req
from autograder.suites.kv.clerk_audit import Attempts
from autograder.suites.kv.server_audit import (
    arguments,
    describe_request,
    is_documented,
    server_mistake,
)
from autograder.suites.support.symptoms import OperationFailed, Symptom
from autograder.suites.support.wire import Mistake, Wire, cites, evidence_of, most_serious
from autograder.testing import Requirement, Verdict

_DELAYS = {
    Symptom.OVERDUE: req.FINISHES,
    Symptom.NO_REPLY: req.SERVER_REPLIES,
    Symptom.TOO_MANY_REQUESTS: req.REQUEST_RATE,
    Symptom.NEEDLESS_MAYBE: req.ONE_REQUEST,  # unless the audit objects, the clerk did retry
}


def find_mistake(wire: Wire, error: Exception) -> Mistake | None:
    """Return the mistake behind a failed check, or None to keep the check's own record."""
    cluster = wire.cluster
    symptom = error.symptom if isinstance(error, OperationFailed) else None
    clerks = [session.id for session in cluster.sessions if session.member.running]
    if slow := cites(error, req.ONE_REQUEST, req.PACE, req.LOSSY_PACE):
        return wire.blame_pace(slow, req.SERVER_REPLIES)
    history = [operation for operation in cluster.history if operation.client in clerks]
    ended = [operation for operation in history if operation.returned is not None]
    if cites(error, req.RETRY_INTERVAL):  # a clerk that has given up is silent too
        return _clerk_mistake(wire, ended)
    if cites(error, req.REJECTS_INVALID):
        return server_mistake(wire)
    if record_of(error) and not cites(error, req.LINEARIZABLE, req.DOCUMENTED_OUTCOME):
        return None
    suspects = [operation for operation in evidence_of(error) if operation.client in clerks]
    delay = _DELAYS.get(symptom) if symptom else None
    if symptom is None and timed_out(error):
        suspects, delay = [each for each in history if each.returned is None], req.FINISHES
    mistakes = (
        _clerk_mistake(wire, suspects),
        server_mistake(wire),
        _error_reply(wire, evidence_of(error)),
        _clerk_mistake(wire, ended),
    )
    if mistake := most_serious(mistakes):
        return mistake
    if delay:
        return _delay(wire, delay, suspects) if clerks else Mistake(req.SERVER_REPLIES)
    if symptom is None:
        return None
    if symptom is Symptom.WRONG_VALUE and _is_inaccurate(wire):
        return Mistake(req.LINEARIZABLE)
    return _extra_get(wire, suspects) or Mistake(req.DOCUMENTED_OUTCOME)


def _is_inaccurate(wire: Wire) -> bool:
    # A clerk may run several operations at once, but a client of the checker may not.
    history = [replace(each, client=str(n)) for n, each in enumerate(wire.cluster.history)]
    return check(history, VersionedStore).verdict is Verdict.FAIL


def _extra_get(wire: Wire, suspects: list[Operation]) -> Mistake | None:
    """Find a successful put that also sent a Get, which can absorb a fault meant for the Put."""
    for put in (each for each in suspects if each.name == "put" and each.error is None):
        if any(call.operation is put and call.body.type == "get" for call in wire.calls):
            return Mistake(req.ONLY_PUT, f"For {put}, {put.client} also sent a Get.", put.client)
    return None


def _delay(wire: Wire, requirement: Requirement, suspects: list[Operation]) -> Mistake:
    if not suspects:
        return wire.blame_delay(requirement, req.SERVER_REPLIES, "")
    attempts = Attempts(wire, suspects[0])
    if requirement is req.REQUEST_RATE and attempts.has_outcome:
        requirement = req.FINISHES
    mistake = wire.blame_delay(requirement, req.SERVER_REPLIES, suspects[0].client)
    return mistake._replace(proof=mistake.proof or str(attempts))


def _clerk_mistake(wire: Wire, operations: Iterable[Operation]) -> Mistake | None:
    known = (operation for operation in operations if operation.name in ("get", "put"))
    is_inaccurate = cache(lambda: _is_inaccurate(wire))
    return most_serious(Attempts(wire, operation).mistake(is_inaccurate) for operation in known)


def _error_reply(wire: Wire, evidence: Iterable[Operation]) -> Mistake | None:
    """Blame the student's server for an undocumented error that a clerk has only passed on."""
    raised = {(operation.name, operation.args, operation.error) for operation in evidence}
    for call, reply in wire.replies if wire.server in wire.cluster.members else ():
        request = call.body
        if (
            not is_documented(request, reply)
            and (request.type, arguments(request), reply.code) in raised
        ):
            proof = f"{wire.server} replied {reply.name} to {describe_request(request)}."
            return Mistake(req.DOCUMENTED_OUTCOME, proof, wire.server)
    return None
