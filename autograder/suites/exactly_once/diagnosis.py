"""The choice of the rule and the program to blame for a failed run, from the messages on the wire."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from autograder.checkers import Operation
from autograder.checkers.history import format_call, short
from autograder.cluster.runner.violation import record_of, timed_out
from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.old_requests import OLD_REQUEST
from autograder.suites.support.last_requests import describe_requests
from autograder.suites.support.requests import RequestFailed, is_result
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
# The checks of results, which an earlier wrong reply may explain.
_RESULTS = req.LINEARIZABLE, req.TAKES_EFFECT, req.SAME_RESULT, req.IGNORES_OLD, req.OLD_RESULT
_ERRORS = req.ANSWERS_DUPLICATE, req.NO_ERROR


class _Exchange(NamedTuple):
    """A reply of the server. `status` is "new", "duplicate" or "old"."""

    position: int
    now: int
    client: str
    request: Body
    reply: Body
    status: str

    @property
    def result(self) -> str:
        return self.reply.value or self.reply.old

    def __str__(self) -> str:
        name = "OldRequest" if self.reply.code == OLD_REQUEST else self.reply.name
        result = short(self.result) if name in ("GetOk", "AppendOk") else name
        status = "" if self.status == "new" else f" ({self.status})"
        return f"{self.client}'s {_describe(self.request)}{status}: {result}"


def find_mistake(wire: Wire, error: Exception) -> Mistake | None:
    """Return the mistake behind a failed check, or None to keep the check's own record."""
    symptom = error.symptom if isinstance(error, OperationFailed) else None
    sessions, evidence = wire.cluster.sessions, evidence_of(error)
    clerk = evidence[0].client if evidence else ""
    if (record := record_of(error)) and record.at_fault:
        return None
    if cites(error, req.PACE):
        return wire.blame_pace(req.PACE, req.SERVER_REPLIES)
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
            delay = wire.blame_delay(req.RETRY_INTERVAL, req.SERVER_REPLIES, suspect)
            return delay._replace(proof=delay.proof or requests)
        had_invalid = any(call.body.number < 1 for call in wire.calls)
        return Mistake(req.SURVIVES_INVALID if had_invalid else req.SERVER_REPLIES)
    # Requests from a clerk's long-lived task cannot be matched to their operations.
    own = (call for call in wire.calls if call.message.src in wire.cluster.members)
    is_traceable = all(call.operation and is_pending(call.operation, call.sent) for call in own)
    if is_traceable and (
        mistake := _reused_id(wire)
        or _unfaithful_clerk(wire)
        or most_serious(_wrong_replies(wire, error))
    ):
        return mistake
    if symptom is Symptom.UNDOCUMENTED_ERROR:
        return Mistake(req.NEW_OPERATION if evidence[0].error == OLD_REQUEST else req.NO_ERROR)
    if isinstance(error, RequestFailed):
        broken = req.NO_ERROR if _is_error_reply(error) else req.LINEARIZABLE
        return Mistake(broken, at_fault=wire.server)
    return Mistake(req.LINEARIZABLE) if symptom else None


def _is_error_reply(error: Exception) -> bool:
    if isinstance(error, RequestFailed):
        return not is_result(error.outcome)
    return bool(cites(error, *_ERRORS))


def _reused_id(wire: Wire) -> Mistake | None:
    """Find a new write that a correct server may take for a duplicate or an old request."""
    latest: dict[str, tuple[Body, Operation]] = {}
    for call in wire.calls:
        request, operation = call.body, call.operation
        if operation is None or request.type not in _OPERATIONS:
            continue
        earlier, owner = latest.get(request.client, (request, operation))
        if owner is operation or request.number > earlier.number:
            latest[request.client] = request, operation
        elif request.type != "get":
            requirement, sender = _reuser(wire, owner, operation)
            proof = (
                f"{owner.client} sent {_describe(earlier)}. Then {sender} sent "
                f"{_describe(request)}, with the same client ID {short(request.client)}."
            )
            return Mistake(requirement, proof, operation.client, moment=call.sent)
    return None


def _reuser(wire: Wire, first: Operation, second: Operation) -> tuple[Requirement, str]:
    """Return the requirement that a reused request ID breaks, and a name for its second sender."""
    cluster, between = wire.cluster, range(first.invoked + 1, second.invoked + 1)
    if any(
        (e.kind, e.node) == ("start", first.node) and e.now in between for e in cluster.trace.events
    ):
        return req.UNIQUE_ID, "its process restarted, and a new clerk"
    if first.client != second.client:
        process = "the same" if first.node == second.node else "another"
        return req.UNIQUE_ID, f"{second.client}, a clerk in {process} process,"
    if any(each.name == "change_clerks" and each.invoked in between for each in cluster.history):
        return req.UNIQUE_ID, "a new Clerk object in the same process"
    if first.name == "append_in_vain":
        return req.NEW_AFTER_CANCEL, "that call was canceled, and the next one"
    return req.NEW_NUMBER, "a later operation"


def _unfaithful_clerk(wire: Wire) -> Mistake | None:
    """Find an operation whose requests or result differ from its arguments or replies."""
    sent: dict[int, list[Call]] = defaultdict(list)
    for call in wire.calls:
        sent[id(call.operation)].append(call)
    for operation in wire.cluster.history if wire.cluster.sessions else ():
        if operation.name in _OPERATIONS and (found := _compare(operation, sent[id(operation)])):
            requests = describe_requests(wire, operation, "It")
            proof = f"{operation.client}'s {operation} {found[1]}.\n{requests}"
            return Mistake(found[0], proof.strip(), operation.client, moment=operation.returned)
    return None


def _compare(operation: Operation, calls: list[Call]) -> tuple[Requirement, str] | None:
    own = [call for call in calls if call.body.type == operation.name]
    requests = [*dict.fromkeys(call.body for call in own)]
    if len(requests) > 1 and operation.name != "get":
        other = "" if requests[0].client == requests[1].client else " with another client ID"
        return req.SAME_REQUEST, f"sent {', and then '.join(map(_describe, requests[:2]))}{other}"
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


def _exchanges(wire: Wire) -> Iterator[_Exchange]:
    """Yield the replies of the student's server to valid requests, and to those of the student's clerks."""
    sends = (e for e in wire.cluster.trace.events if e.kind == "send" and e.node == wire.server)
    times = (e.now for e in sends if e.message and e.message.in_reply_to is not None)
    latest: dict[str, int] = {}
    answered: set[Body] = set()
    for position, (now, (call, reply)) in enumerate(zip(times, wire.replies, strict=False)):
        request = call.body
        if request.type in _OPERATIONS and (
            call.operation or (request.client and request.number > 0)
        ):
            latest[request.client] = max(latest.get(request.client, 0), request.number)
            status = "duplicate" if request in answered else "new"
            status = "old" if request.number < latest[request.client] else status
            client = call.sender if call.operation else request.client.lstrip("_")
            client = (
                f"clerk {client}" if client == request.client and not call.operation else client
            )
            yield _Exchange(position, now, client, request, reply, status)
            if reply.code is None:
                answered.add(request)


def _wrong_replies(wire: Wire, error: Exception) -> Iterator[Mistake]:
    """Replay the requests in the order of the server's replies, and yield the wrong replies."""
    log = [*_exchanges(wire)] if wire.server in wire.cluster.members else []
    raised = {(operation.client, operation.error) for operation in wire.cluster.history}
    originals: dict[Body, _Exchange] = {}
    writes: dict[str, _Exchange] = {}  # the latest one of each key
    uncertain: dict[str, bool] = defaultdict(bool)  # a failed write may have been applied
    ignored: dict[str, list[_Exchange]] = defaultdict(list)  # since the key was last read
    for each in log:
        request, code = each.request, each.reply.code
        if (
            code is not None
            and each.status != "old"
            and ((each.client, code) in raised or _is_error_reply(error))
        ):
            broken = req.ACCEPTS_NEW if code == OLD_REQUEST else req.NO_ERROR
            yield _blame(wire, log, broken if each.status == "new" else req.ANSWERS_DUPLICATE, each)
            uncertain[request.key] |= request.type != "get" and each.status == "new"
        elif request.type != "get" and each.status != "new":
            ignored[request.key].append(each)
            # No clerk waits for an old request, so a wrong result for it explains no failure.
            if each.status != "old" and code is None and each.result != originals[request].result:
                yield _blame(wire, log, req.SAME_RESULT, each, correct=originals[request].result)
        elif code is None:
            write, copies = writes.get(request.key), ignored.pop(request.key, [])
            value = write.result + write.request.value if write else ""
            if request.type != "put" and each.result != value and not uncertain[request.key]:
                context = [write, each] if write else [each]
                copies.sort(key=lambda copy: copy.status == "old")  # rule 2 covers both
                if copy := next((c for c in copies if _shows(each, value, c.request.value)), None):
                    broken = req.IGNORES_OLD if copy.status == "old" else req.IGNORES_DUPLICATE
                    yield _blame(wire, log, broken, copy, *context, correct=value)
                is_plain = not copies and len({other.client for other in log}) == 1
                broken = req.RIGHT_VALUE if is_plain else req.LINEARIZABLE
                yield _blame(wire, log, broken, each, *context, correct=value)
            if request.type != "get":
                originals[request] = writes[request.key] = each


def _shows(read: _Exchange, correct: str, written: str) -> bool:
    """Return whether a wrong result looks like the effect of another write of `written`."""
    is_repeated = bool(written) and read.result.count(written) > correct.count(written)
    return read.result != correct + read.request.value and (read.result == written or is_repeated)


def _blame(
    wire: Wire,
    log: list[_Exchange],
    broken: Requirement,
    suspect: _Exchange,
    *context: _Exchange,
    correct: str | None = None,
) -> Mistake:
    """List a mishandled request with its original, the requests before it, and its effect."""
    before = [each for each in log if each.position < suspect.position]
    original = [each for each in before if each.request == suspect.request][:1]
    own = [each for each in before if each.client == suspect.client][-1:]
    others = [] if original and context else before[-1:]
    shown = sorted({*original, *own, *others, suspect, *context}, key=lambda each: each.position)
    rows = "\n".join(map(str, shown))
    if any(each.request.number < 1 for each in shown):
        return Mistake(broken, f"A clerk sent a number below 1, and {wire.server} replied:\n{rows}")
    if broken is req.SAME_RESULT:
        first = {each.request: each.result for each in reversed(log)}
        right = [
            e.result
            for e in log
            if e.status == "duplicate" and e.reply.old == first[e.request] != ""
        ]
        if right and not correct:
            rows += f"\nIt did repeat a result that was not empty: {short(right[0])}."
    expected = "succeed" if correct is None else f"be {short(correct)}"
    proof = f"Related replies of {wire.server}; the last one should {expected}:\n{rows}"
    return Mistake(broken, proof, wire.server, moment=suspect.now)


def _arguments(request: Body) -> tuple[str, ...]:
    return (request.key,) if request.type == "get" else (request.key, request.value)


def _describe(request: Body) -> str:
    return f"{format_call(request.type, *_arguments(request))} number {request.number}"
