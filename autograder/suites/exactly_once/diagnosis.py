"""The choice of the rule and the program to blame for a failed run, from the messages on the wire."""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Iterator

from autograder.checkers import Operation
from autograder.checkers.history import format_call, short
from autograder.cluster.runner.violation import record_of, timed_out
from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.old_requests import OLD_REQUEST
from autograder.suites.support.last_requests import describe_requests
from autograder.suites.support.symptoms import OperationFailed, Symptom
from autograder.suites.support.wire import (
    Body,
    Call,
    Mistake,
    Wire,
    cites,
    evidence_of,
    is_pending,
    most_serious,
)
from autograder.testing import Requirement

_OPERATIONS = ("get", "put", "append")


def find_mistake(wire: Wire, error: Exception) -> Mistake | None:
    """Return the mistake behind a failed check, or None to keep the check's own record."""
    symptom = error.symptom if isinstance(error, OperationFailed) else None
    sessions, evidence = wire.cluster.sessions, evidence_of(error)
    clerk = evidence[0].client if evidence else ""
    if cites(error, req.PACE):
        return wire.blame_pace(req.PACE, req.SERVER_REPLIES)
    if record_of(error) and not cites(error, req.LINEARIZABLE, req.TAKES_EFFECT):
        return None
    if symptom is Symptom.GAVE_UP:
        is_relayed = any(reply.code == evidence[0].error for _, reply in wire.replies)
        return Mistake(req.KEEPS_RETRYING, at_fault="" if is_relayed else clerk)
    if timed_out(error):
        if sessions:
            delay = wire.blame_delay(req.RETRY_INTERVAL, req.SERVER_REPLIES, clerk)
            requests = describe_requests(wire, evidence[0]) if evidence else ""
            return delay._replace(proof=delay.proof or requests)
        had_invalid = any(call.body.number < 1 for call in wire.calls)
        return Mistake(req.SURVIVES_INVALID if had_invalid else req.SERVER_REPLIES)
    # Requests from a clerk's long-lived task cannot be matched to their operations.
    own = (call for call in wire.calls if call.message.src in wire.cluster.members)
    is_traceable = all(call.operation and is_pending(call.operation, call.sent) for call in own)
    if is_traceable and (
        mistake := _reused_id(wire) or _unfaithful_clerk(wire) or most_serious(_wrong_replies(wire))
    ):
        return mistake
    if symptom is Symptom.UNDOCUMENTED_ERROR:
        return Mistake(req.NEW_OPERATION if evidence[0].error == OLD_REQUEST else req.NO_ERROR)
    return Mistake(req.LINEARIZABLE) if symptom else None


def _reused_id(wire: Wire) -> Mistake | None:
    """Find a new write that a correct server must take for a duplicate or an old request."""
    latest: dict[str, tuple[Body, Operation]] = {}
    for call in wire.calls:
        request, operation = call.body, call.operation
        if operation is None or request.type not in ("put", "append"):
            continue
        earlier, owner = latest.get(request.client, (request, operation))
        if owner is not operation and request.number <= earlier.number:
            proof = (
                f"{operation.client} sent {_describe(request)}, "
                f"after {owner.client} had sent {_describe(earlier)}."
            )
            return Mistake(_broken_by_reuse(wire, owner, operation), proof, operation.client)
        latest[request.client] = request, operation
    return None


def _broken_by_reuse(wire: Wire, first: Operation, second: Operation) -> Requirement:
    cluster = wire.cluster
    new_clerks = [e.now for e in cluster.trace.events if (e.kind, e.node) == ("start", first.node)]
    new_clerks += [each.invoked for each in cluster.history if each.name == "change_clerks"]
    if first.client != second.client or any(
        first.invoked < t <= second.invoked for t in new_clerks
    ):
        return req.UNIQUE_ID
    return req.NEW_AFTER_CANCEL if first.name == "append_in_vain" else req.NEW_NUMBER


def _unfaithful_clerk(wire: Wire) -> Mistake | None:
    """Find an operation whose requests or result differ from its arguments or replies."""
    sent: dict[int, list[Call]] = defaultdict(list)
    for call in wire.calls:
        sent[id(call.operation)].append(call)
    for operation in wire.cluster.history if wire.cluster.sessions else ():
        if operation.name in _OPERATIONS and (found := _compare(operation, sent[id(operation)])):
            return Mistake(
                found[0], f"{operation.client}'s {operation} {found[1]}.", operation.client
            )
    return None


def _compare(operation: Operation, calls: list[Call]) -> tuple[Requirement, str] | None:
    own = [call for call in calls if call.body.type == operation.name]
    requests = [*dict.fromkeys(call.body for call in own)]
    if len(requests) > 1 and operation.name != "get":
        return req.SAME_REQUEST, f"sent {_describe(requests[0])}, and then {_describe(requests[1])}"
    if requests and _arguments(requests[0]) != operation.args:
        return req.SAME_STRINGS, f"sent {_describe(requests[0])}"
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


def _wrong_replies(wire: Wire) -> Iterator[Mistake]:
    """Replay the requests in the order of the server's replies, and yield the wrong replies."""
    values: dict[str, str] = defaultdict(str)
    latest: dict[str, int] = defaultdict(int)
    raised = {(operation.node, operation.error) for operation in wire.cluster.history}
    results: dict[Body, str] = {}
    uncertain: dict[str, bool] = defaultdict(bool)  # a failed write may have been applied
    ignored: dict[str, list[tuple[Body, bool]]] = defaultdict(list)  # since the key was last read
    earlier: deque[Body] = deque(maxlen=2)
    for call, reply in wire.replies if wire.server in wire.cluster.members else ():
        request, actual = call.body, reply.value or reply.old
        if request.type not in _OPERATIONS or request.number < 1 or not request.client:
            continue
        is_old, is_copy = request.number < latest[request.client], request in results
        latest[request.client] = max(latest[request.client], request.number)
        found: tuple[Requirement, str] | None = None
        if reply.code is not None and not is_old and (call.message.src, reply.code) in raised:
            found = _broken_by_error(reply, is_copy), f"rejected {_describe(request)}"
            uncertain[request.key] |= request.type != "get" and not is_copy
        elif request.type != "get" and (is_old or is_copy):
            ignored[request.key].append((request, is_old))
            # No clerk waits for an old request, so a wrong result for it explains no failure.
            if not is_old and reply.code is None and actual != results[request]:
                both = f"{short(results[request])}, and its duplicate with {short(actual)}"
                found = req.SAME_RESULT, f"answered {_describe(request)} with {both}"
        elif reply.code is None:
            value, suspects = values[request.key], ignored.pop(request.key, [])
            if request.type != "put" and actual != value and not uncertain[request.key]:
                found = _wrong_value(request, actual, value, suspects, len(latest))
            if request.type != "get":
                results[request] = actual
                values[request.key] = actual + request.value
        if found:
            before = "; then ".join(map(_describe, earlier))
            before = before and f"\nThe requests just before the wrong reply: {before}."
            yield Mistake(found[0], f"{wire.server} {found[1]}.{before}", wire.server)
        earlier.append(request)


def _broken_by_error(reply: Body, is_copy: bool) -> Requirement:
    if is_copy:
        return req.ANSWERS_DUPLICATE
    return req.ACCEPTS_NEW if reply.code == OLD_REQUEST else req.NO_ERROR


def _wrong_value(
    request: Body, actual: str, value: str, ignored: list[tuple[Body, bool]], clients: int
) -> tuple[Requirement, str]:
    proof = f"answered {_describe(request)} with {short(actual)} instead of {short(value)}"
    if actual == value + request.value:
        return req.RIGHT_VALUE, proof
    for copy, is_old in ignored:
        if actual == copy.value or (
            copy.value and actual.count(copy.value) > value.count(copy.value)
        ):
            when = "after a later request of that client" if is_old else "a second time"
            proof = f"received {_describe(copy)} {when}, and the value then was {short(actual)}"
            return req.IGNORES_OLD if is_old else req.IGNORES_DUPLICATE, proof
    is_plain = clients == 1 and not ignored and not (actual and value.startswith(actual))
    return req.RIGHT_VALUE if is_plain else req.LINEARIZABLE, proof


def _arguments(request: Body) -> tuple[str, ...]:
    return (request.key,) if request.type == "get" else (request.key, request.value)


def _describe(request: Body) -> str:
    call = format_call(request.type, *_arguments(request))
    return f"{call} (client {short(request.client.lstrip('_'))}, number {request.number})"
