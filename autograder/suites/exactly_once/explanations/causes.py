"""The choice of the rule and the program to blame for a failed run, from the messages on the wire."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from itertools import chain

from autograder.base.wording import short
from autograder.checkers import Operation
from autograder.cluster.runner.violation import record_of, timed_out
from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.checks.request_ids import (
    arguments,
    describe_request,
    numbering_mistakes,
)
from autograder.suites.exactly_once.explanations.wrong_replies import OPERATIONS, server_mistakes
from autograder.suites.support.explanations.causes import (
    blame_delay,
    blame_pace,
    cites,
    evidence_of,
)
from autograder.suites.support.explanations.last_requests import describe_requests
from autograder.suites.support.operations.requests import (
    MISMATCH,
    MISSING,
    OLD_REQUEST,
    RequestFailed,
    is_result,
)
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.suites.support.operations.wire import Call, Mistake, Wire, is_pending, most_serious
from autograder.testkit import Kind, Requirement

# The checks of results, which an earlier wrong reply may explain.
_RESULTS = req.LINEARIZABLE, req.TAKES_EFFECT, req.SAME_RESULT, req.IGNORES_OLD, req.OLD_RESULT
_ERRORS = req.ANSWERS_DUPLICATE, req.NO_ERROR


def find_mistake(wire: Wire, error: Exception) -> Mistake | None:
    """Return the mistake behind a failed check, or None to keep the check's own record."""
    symptom = error.symptom if isinstance(error, OperationFailed) else None
    sessions, evidence = wire.cluster.sessions, evidence_of(error)
    clerk = evidence[0].client if evidence else ""
    if (record := record_of(error)) and record.at_fault:
        return None
    if cites(error, req.PACE):
        return blame_pace(wire, req.PACE, req.SERVER_REPLIES)
    if record and not cites(error, *_RESULTS, *_ERRORS):
        return None
    requests = describe_requests(wire, evidence[0]) if evidence else ""
    if symptom is Symptom.GAVE_UP:
        is_relayed = any(reply.code == evidence[0].error for _, reply in wire.replies)
        return Mistake(req.KEEPS_RETRYING, requests, "" if is_relayed else clerk)
    if timed_out(error) or symptom is Symptom.OVERDUE:
        if sessions:
            # After an error reply, the server may be at fault.
            suspect = "" if any(reply.code for _, reply in wire.replies[-1:]) else clerk
            delay = blame_delay(wire, req.RETRY_INTERVAL, req.SERVER_REPLIES, suspect)
            return delay._replace(proof=delay.proof or requests)
        had_invalid = any(call.body.number < 1 for call in wire.calls)
        return Mistake(req.SURVIVES_INVALID if had_invalid else req.SERVER_REPLIES)
    if mistake := _audit(wire, error, symptom):
        return mistake
    if symptom is Symptom.UNDOCUMENTED_ERROR:
        return Mistake(req.NEW_OPERATION if evidence[0].error == OLD_REQUEST else req.NO_ERROR)
    if isinstance(error, RequestFailed):
        broken = req.NO_ERROR if _is_error_reply(error) else req.LINEARIZABLE
        return Mistake(broken, at_fault=wire.server)
    return Mistake(req.LINEARIZABLE) if symptom else None


def _audit(wire: Wire, error: Exception, symptom: Symptom | None) -> Mistake | None:
    """Check the clerks first, because a correct server mishandles a request with a wrong ID."""
    own = (call for call in wire.calls if call.message.src in wire.cluster.members)
    if not all(call.operation and is_pending(call.operation, call.sent) for call in own):
        return None  # requests from a clerk's long-lived task can't be matched to their operations
    for mistake in chain(numbering_mistakes(wire), _call_mistakes(wire)):
        if mistake.requirement.kind is Kind.SAFETY:  # no other mistake changes an outcome
            has_only_raised = symptom is Symptom.UNDOCUMENTED_ERROR
            return mistake.without_harm(Kind.ERROR) if has_only_raised else mistake
    return most_serious(server_mistakes(wire, _is_error_reply(error)))


def _is_error_reply(error: Exception) -> bool:
    if isinstance(error, RequestFailed):
        # This store rejects nothing, so `KeyDoesNotExist` and `PreconditionFailed` are errors too.
        return error.outcome in (MISSING, MISMATCH) or not is_result(error.outcome)
    return bool(cites(error, *_ERRORS))


def _call_mistakes(wire: Wire) -> Iterator[Mistake]:
    """Yield each operation whose requests or result differ from its arguments or replies."""
    sent: dict[int, list[Call]] = defaultdict(list)
    for call in wire.calls:
        sent[id(call.operation)].append(call)
    for operation in wire.cluster.history if wire.cluster.sessions else ():
        if operation.name in OPERATIONS and (found := _compare(operation, sent[id(operation)])):
            requests = describe_requests(wire, operation, "It")
            proof = f"{operation.client}'s {operation} {found[1]}.\n{requests}"
            yield Mistake(found[0], proof.strip(), operation.client, rejected=operation)


def _compare(operation: Operation, calls: list[Call]) -> tuple[Requirement, str] | None:
    own = [call for call in calls if call.body.type == operation.name]
    requests = [*dict.fromkeys(call.body for call in own)]
    if len(requests) > 1 and operation.name != "get":
        other = "" if requests[0].client == requests[1].client else " with another client ID"
        return (
            req.SAME_REQUEST,
            f"sent {', and then '.join(map(describe_request, requests[:2]))}{other}",
        )
    if requests and arguments(requests[0]) != operation.args:
        return req.SAME_STRINGS, f"sent {describe_request(requests[0])}"
    if operation.returned is None or operation.error is not None:
        return None
    replies = [reply for call in own if (reply := call.reply_during(operation))]
    results = [reply.value or reply.old for reply in replies if reply.code is None]
    if not results:
        return (
            req.REPORTS_REPLY,
            f"returned without a successful reply to any {operation.name} request",
        )
    if (operation.result or "") not in results:
        return (
            req.SAME_STRINGS,
            f"received {short(results[-1])}, but returned {short(operation.result)}",
        )
    return None
