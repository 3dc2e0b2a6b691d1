"""The evidence and the program to blame for a failed run, from the messages on the wire."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from itertools import chain

from autograder.base.wording import short
from autograder.checkers import Operation
from autograder.cluster.runner.violation import cited_requirement, is_late, record_of
from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.checks.request_ids import (
    arguments,
    describe_request,
    numbering_mistakes,
)
from autograder.suites.exactly_once.explanations.wrong_replies import OPERATIONS, wrong_replies
from autograder.suites.support.explanations.causes import (
    Cause,
    blame_delay,
    blame_pace,
    cause_of,
    cites,
    evidence_of,
)
from autograder.suites.support.explanations.last_requests import describe_requests
from autograder.suites.support.operations.wire import Call, Wire, is_pending
from autograder.testkit import Kind


def find_cause(wire: Wire, error: Exception) -> Cause | None:
    """Return the cause of a failed check, or None if the check's own message is complete."""
    if (record := record_of(error)) and record.at_fault:
        return None
    if cites(error, req.PACE):
        return blame_pace(wire)
    evidence = evidence_of(error)
    clerk = evidence[0].client if evidence else ""
    requests = describe_requests(wire, evidence[0]) if evidence else ""
    if cites(error, req.KEEPS_RETRYING):
        is_relayed = any(reply.code == evidence[0].error for _, reply in wire.replies)
        return Cause(requests, "" if is_relayed else clerk)
    if is_late(error):
        if not wire.cluster.sessions:
            return None
        # After an error reply, the server may be at fault.
        suspect = "" if any(reply.code for _, reply in wire.replies[-1:]) else clerk
        delay = blame_delay(wire, suspect)
        return delay._replace(proof=delay.proof or requests)
    broken = cited_requirement(error)
    if broken is None or broken.kind is Kind.COST or cites(error, req.SHORT_RETRY_INTERVAL):
        return None
    cause = _first_mistake(wire, all_errors=broken.kind is Kind.ERROR and not evidence)
    return cause._replace(leads=not evidence) if cause else None


def _first_mistake(wire: Wire, all_errors: bool) -> Cause | None:
    """Search the clerks first, because a correct server mishandles a request with a wrong ID."""
    own = (call for call in wire.calls if call.message.src in wire.cluster.members)
    if not all(call.operation and is_pending(call.operation, call.sent) for call in own):
        return None  # requests from a clerk's long-lived task can't be matched to their operations
    ids = numbering_mistakes(wire, with_gets=True)
    reused = (cause_of(each) for each in ids if each.requirement.kind is Kind.SAFETY)
    return next(chain(reused, _call_mistakes(wire), wrong_replies(wire, all_errors)), None)


def _call_mistakes(wire: Wire) -> Iterator[Cause]:
    """Yield each operation whose requests or result differ from its arguments or replies."""
    sent: dict[int, list[Call]] = defaultdict(list)
    for call in wire.calls:
        sent[id(call.operation)].append(call)
    for operation in wire.cluster.history if wire.cluster.sessions else ():
        if operation.name in OPERATIONS and (found := _compare(operation, sent[id(operation)])):
            requests = describe_requests(wire, operation, "It")
            proof = f"{operation.client}'s {operation} {found}.\n{requests}"
            yield Cause(proof.strip(), operation.client, rejected=operation)


def _compare(operation: Operation, calls: list[Call]) -> str:
    own = [call for call in calls if call.body.type == operation.name]
    requests = [*dict.fromkeys(call.body for call in own)]
    if len(requests) > 1 and operation.name != "get":
        other = "" if requests[0].client == requests[1].client else " with another client ID"
        return f"sent {', and then '.join(map(describe_request, requests[:2]))}{other}"
    if requests and arguments(requests[0]) != operation.args:
        return f"sent {describe_request(requests[0])}"
    if operation.returned is None or operation.error is not None:
        return ""
    replies = [reply for call in own if (reply := call.reply_during(operation))]
    results = [reply.value or reply.old for reply in replies if reply.code is None]
    if not results:
        return f"returned without a successful reply to any {operation.name} request"
    if (operation.result or "") not in results:
        return f"received {short(results[-1])}, but returned {short(operation.result)}"
    return ""
