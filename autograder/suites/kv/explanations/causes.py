"""The choice of the rule and the program to blame for a failed run, from the messages on the wire."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain

from autograder.checkers import Operation
from autograder.cluster.runner.rejected import ReplyTo
from autograder.cluster.runner.violation import record_of, timed_out
from autograder.suites.kv import requirements as req
from autograder.suites.kv.checks import (
    ObservedAttempts,
    arguments,
    clerk_mistakes,
    describe_request,
    timing_mistakes,
)
from autograder.suites.kv.explanations.wrong_replies import is_documented, server_mistake
from autograder.suites.support.explanations.causes import (
    blame_delay,
    blame_pace,
    cites,
    evidence_of,
)
from autograder.suites.support.operations.requests import RequestFailed
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.suites.support.operations.wire import Mistake, Wire, most_serious
from autograder.testkit import Cluster, NodeFault, Requirement

_DELAYS = {
    Symptom.OVERDUE: req.FINISHES,
    Symptom.NO_REPLY: req.SERVER_REPLIES,
    Symptom.TOO_MANY_REQUESTS: req.REQUEST_RATE,
    Symptom.NEEDLESS_MAYBE: req.ONE_REQUEST,  # unless the audit objects, the clerk did retry
}


def find_mistake(wire: Wire, error: Exception) -> Mistake | None:
    """Return the mistake behind a failed check, or None to keep the check's own record."""
    if (record := record_of(error)) and record.at_fault:
        return None
    cluster = wire.cluster
    clerks = [session.id for session in cluster.sessions if session.member.running]
    if slow := cites(error, req.ONE_REQUEST, req.PACE, req.LOSSY_PACE):
        # 200 operations take 10 s. The clerk may sleep before each Put, or the server before each
        # reply.
        return blame_pace(wire, slow, req.SERVER_REPLIES)
    history = [operation for operation in cluster.history if operation.client in clerks]
    if cites(error, req.RETRY_INTERVAL, req.REQUEST_RATE):  # a silent clerk may have given up
        # A Get is lost, and the clerk sends nothing for 6 s, or 100 retries in a second.
        return most_serious(chain(clerk_mistakes(wire, history), timing_mistakes(wire, history)))
    if cites(error, req.REJECTS_INVALID):
        # The test sends put('x', 'b', -1) itself, and the server replies PutOk.
        return server_mistake(wire)
    if record and not cites(error, req.LINEARIZABLE, req.DOCUMENTED_OUTCOME):
        # The check knows its rule, as when the server's memory grows.
        return None
    return _audit(wire, error, history)


def _audit(wire: Wire, error: Exception, history: list[Operation]) -> Mistake | None:
    """Check both programs after a failure that cites no rule. `history` has no fake clerks."""
    symptom = error.symptom if isinstance(error, OperationFailed) else None
    if isinstance(error, RequestFailed):  # in a walk of the server
        symptom = Symptom.NO_REPLY if error.outcome is None else Symptom.WRONG_VALUE
    clerks = {operation.client for operation in history}
    suspects = [operation for operation in evidence_of(error) if operation.client in clerks]
    delay = _DELAYS.get(symptom) if symptom else None
    if symptom is None and timed_out(error):
        suspects, delay = [each for each in history if each.returned is None], req.FINISHES
    mistakes = chain(
        clerk_mistakes(wire, suspects),
        (ObservedAttempts(wire, each).long_pause() for each in suspects if each.returned is None),
        [server_mistake(wire), _error_reply(wire, evidence_of(error))],
        clerk_mistakes(wire, history),
    )
    if mistake := most_serious(mistakes):
        # A get finds no key. The audit finds an earlier put that returned although it was lost, and
        # reports that put first.
        is_earlier = any(
            str(each) not in mistake.proof.split("\n")[0] for each in evidence_of(error)
        )
        return mistake._replace(leads=symptom is None or is_earlier)
    if delay:
        # A put is overdue, although every reply and every outcome so far was right.
        return _delay(wire, delay, suspects) if clerks else Mistake(req.SERVER_REPLIES)
    if symptom is None:
        return None
    if not suspects:
        # A fake clerk gets an unexpected result, but no reply is provably wrong.
        return Mistake(req.DOCUMENTED_OUTCOME)
    failed, attempts = suspects[0], ObservedAttempts(wire, suspects[0])
    if failed.name == "put" and attempts.extra:
        # A put sends a Get first. The test drops that reply and expects Maybe, but the Put
        # succeeds.
        return Mistake(
            req.ONLY_PUT, str(attempts), failed.client, rejected=attempts.extra[0].message
        )
    return Mistake(req.DOCUMENTED_OUTCOME, str(attempts))


def explain_result_type(cluster: Cluster, server: str, error: Exception) -> Exception | None:
    """Add the attempts of an operation whose result has the wrong type, which leaves it pending."""
    client = error.node if isinstance(error, NodeFault) and not error.traceback else ""
    pending = [each for each in cluster.history if each.client == client and each.returned is None]
    if len(pending) != 1:
        return None
    attempts = ObservedAttempts(Wire(cluster, server), pending[0])
    broken = req.KEEPS_RETRYING if attempts.is_unanswered else req.DOCUMENTED_OUTCOME
    return broken.broken(f"{error}\n{attempts}", pending, at_fault=client)


def _delay(wire: Wire, requirement: Requirement, suspects: list[Operation]) -> Mistake:
    if not suspects:
        return blame_delay(wire, requirement, req.SERVER_REPLIES, "")
    attempts = ObservedAttempts(wire, suspects[0])
    if attempts.has_outcome and suspects[0].returned is None:
        # A Put gets PreconditionFailed, and the clerk keeps sending it.
        return Mistake(req.ENDS_AT_REPLY, str(attempts), suspects[0].client, rejected=suspects[0])
    # No Put gets a prompt result. The server's reply times show which program is slow.
    mistake = blame_delay(wire, requirement, req.SERVER_REPLIES, suspects[0].client)
    return mistake._replace(proof=mistake.proof or f"{attempts}{attempts.timing}")


def _error_reply(wire: Wire, evidence: Iterable[Operation]) -> Mistake | None:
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
            return Mistake(
                req.DOCUMENTED_OUTCOME, proof, wire.server, rejected=ReplyTo(call.message)
            )
    return None
