"""The evidence and the program to blame for a failed run, from the messages on the wire.

The comment at a branch is an example of a run that reaches it.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain

from autograder.checkers import Operation
from autograder.cluster.runner.rejected import ReplyTo
from autograder.cluster.runner.violation import explained, is_late, record_of
from autograder.suites.kv import requirements as req
from autograder.suites.kv.checks.calls import (
    CORE_LIMITS,
    ObservedAttempts,
    arguments,
    clerk_mistakes,
    describe_request,
    timing_mistakes,
)
from autograder.suites.kv.checks.replies import ReplyChecker, is_documented
from autograder.suites.support.explanations.causes import (
    Cause,
    blame_delay,
    blame_pace,
    cause_of,
    cites,
    evidence_of,
)
from autograder.suites.support.operations.wire import Wire
from autograder.testkit import Cluster, NodeFault


def find_cause(wire: Wire, error: Exception) -> Cause | None:
    """Return the cause of a failed check, or None if the check's own message is complete."""
    if (record := record_of(error)) and record.at_fault:
        return None
    cluster = wire.cluster
    clerks = {session.id for session in cluster.sessions if session.member.running}
    history = [operation for operation in cluster.history if operation.client in clerks]
    suspects = [operation for operation in evidence_of(error) if operation.client in clerks]
    if cites(error, req.ONE_REQUEST, req.PACE, req.FAST_PACE, req.LOSSY_PACE):
        # 50 operations take 5 s. The clerk may sleep before each Put, or the server before each
        # reply.
        return blame_pace(wire)
    if clerks and (is_late(error) or cites(error, req.RETRY_INTERVAL, req.REQUEST_RATE)):
        # A Get is lost, and the clerk sends nothing for 12 s, or 300 retries in a second.
        return _delay(wire, suspects or [each for each in history if each.returned is None])
    for mistake in clerk_mistakes(wire, suspects):
        # A put raises Maybe, although its only attempt was rejected.
        return cause_of(mistake)
    if cites(error, req.RIGHT_REJECTION):
        # The server replies PreconditionFailed for a missing key.
        return next(map(cause_of, ReplyChecker(wire).new_mistakes()), None)
    if cause := _error_reply(wire, evidence_of(error)):
        return cause
    if not suspects or cites(error, req.LINEARIZABLE):
        return None
    if cites(error, req.NO_NEEDLESS_MAYBE):
        # The clerk was right to raise Maybe, because it has retried before a reply came.
        return _delay(wire, suspects)
    attempts = ObservedAttempts(wire, suspects[0])
    if attempts.extra:
        # A put sends a Get first. The test drops that reply and expects Maybe, but the Put
        # succeeds.
        return Cause(str(attempts), suspects[0].client, rejected=attempts.extra[0].message)
    return Cause(str(attempts))


def explain_result_type(cluster: Cluster, server: str, error: Exception) -> Exception | None:
    """Add the attempts of an operation whose result has the wrong type, which leaves it pending."""
    client = error.node if isinstance(error, NodeFault) and not error.traceback else ""
    pending = [each for each in cluster.history if each.client == client and each.returned is None]
    if len(pending) != 1:
        return None
    attempts = ObservedAttempts(Wire(cluster, server), pending[0])
    return explained(error, f"{error}\n{attempts}", pending, at_fault=client)


def _delay(wire: Wire, suspects: list[Operation]) -> Cause:
    if not suspects:
        return blame_delay(wire, "")
    for mistake in chain(
        clerk_mistakes(wire, suspects), timing_mistakes(wire, suspects, CORE_LIMITS)
    ):
        return cause_of(mistake)
    attempts = ObservedAttempts(wire, suspects[0])
    if attempts.has_outcome and suspects[0].returned is None:
        # A Put gets PreconditionFailed, and the clerk keeps sending it.
        return Cause(str(attempts), suspects[0].client, rejected=suspects[0])
    # No Put gets a prompt result. The server's reply times show which program is slow.
    cause = blame_delay(wire, suspects[0].client)
    return cause._replace(proof=cause.proof or f"{attempts}{attempts.timing}")


def _error_reply(wire: Wire, evidence: Iterable[Operation]) -> Cause | None:
    """Blame the student's server for an undocumented error that a clerk has only passed on."""
    raised = {(operation.name, operation.args, operation.error) for operation in evidence}
    for call, reply in wire.replies if wire.server in wire.cluster.members else ():
        request = call.body
        if (
            not is_documented(request, reply)
            and (request.type, arguments(request), reply.code) in raised
        ):
            # The server replies Aborted to a Put, and the clerk raises Aborted.
            proof = f"{wire.server} replied {reply.name} to {describe_request(request)}."
            return Cause(proof, wire.server, rejected=ReplyTo(call.message))
    return None
