"""The judge of a clerk, which compares each call with its requests and their replies."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from autograder.checkers import Operation
from autograder.checkers.history import short
from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.explanations.wrong_replies import (
    OPERATIONS,
    arguments,
    describe_request,
)
from autograder.suites.support.clerks.cancellation import CANCELED
from autograder.suites.support.explanations.last_requests import describe_requests
from autograder.suites.support.operations.wire import Call, Mistake, StoreBody, Wire, is_pending
from autograder.testkit import Requirement


def numbering_mistakes(wire: Wire) -> Iterator[Mistake]:
    """Yield each request ID that is not new, and each needless change of a clerk's client ID."""
    by_id: dict[str, tuple[Operation, StoreBody]] = {}
    by_clerk: dict[str, tuple[Operation, StoreBody]] = {}
    for operation, call in _requests(wire):
        new = call.body
        latest = by_id.get(new.client) or by_clerk.get(operation.client)
        by_id[new.client] = by_clerk[operation.client] = operation, new
        if latest is None:
            continue
        earlier, old = latest
        if new.client == old.client and new.number > old.number:
            continue
        broken, sender = _relation(wire, earlier, operation)
        which = f"the same client ID {short(new.client)}"
        if new.client != old.client:
            if broken is not req.NEW_NUMBER:  # a new clerk, or one that has canceled a call
                continue
            broken, which = req.KEEPS_ID, "another client ID"
        elif new.type == "get":
            if (old.type, old.number) == ("get", new.number):  # gets in a row may share a number
                continue
            broken = req.NUMBERS_GETS
        proof = (
            f"{earlier.client} sent {describe_request(old)}. Then {sender} sent "
            f"{describe_request(new)}, with {which}."
        )
        yield Mistake(broken, proof, operation.client, call.sent, evidence=(earlier, operation))


def _requests(wire: Wire) -> list[tuple[Operation, Call]]:
    """Return each operation's last request, because a clerk may first finish an equal, canceled call."""
    last: dict[int, tuple[Operation, Call]] = {}
    for call in wire.calls:
        if (operation := call.operation) and is_pending(operation, call.sent):
            is_own = (call.body.type, arguments(call.body)) == (operation.name, operation.args)
            if (
                is_own and call.sent != operation.returned
            ):  # or a shared task sent it for the next call
                last[id(operation)] = operation, call
    return [*last.values()]


def _relation(wire: Wire, first: Operation, second: Operation) -> tuple[Requirement, str]:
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
    if first.error == CANCELED:
        return req.NEW_AFTER_CANCEL, "that call was canceled, and the next one"
    return req.NEW_NUMBER, "a later operation"


def call_mistakes(wire: Wire) -> Iterator[Mistake]:
    """Yield each operation whose requests or result differ from its arguments or replies."""
    sent: dict[int, list[Call]] = defaultdict(list)
    for call in wire.calls:
        sent[id(call.operation)].append(call)
    for operation in wire.cluster.history if wire.cluster.sessions else ():
        if operation.name in OPERATIONS and (found := _compare(operation, sent[id(operation)])):
            requests = describe_requests(wire, operation, "It")
            proof = f"{operation.client}'s {operation} {found[1]}.\n{requests}"
            yield Mistake(found[0], proof.strip(), operation.client, moment=operation.returned)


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
