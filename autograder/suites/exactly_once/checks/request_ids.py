"""The check of a clerk's request IDs, which can be wrong without any effect on the history."""

from __future__ import annotations

from collections.abc import Iterator

from autograder.base.wording import format_call, short
from autograder.checkers import Operation
from autograder.suites.exactly_once import requirements as req
from autograder.suites.support.clerks.cancellation import CANCELED
from autograder.suites.support.operations.wire import Call, Mistake, StoreBody, Wire, is_pending
from autograder.testkit import Requirement


def numbering_mistakes(wire: Wire, with_gets: bool) -> Iterator[Mistake]:
    """Yield each request ID that is not new, and each needless change of a clerk's client ID."""
    by_id: dict[str, tuple[Operation, StoreBody]] = {}
    by_clerk: dict[str, tuple[Operation, StoreBody]] = {}
    for operation, call in _requests(wire):
        if operation.name == "get" and not with_gets:
            continue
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
        yield Mistake(
            broken, proof, operation.client, evidence=(earlier, operation), rejected=call.message
        )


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


def arguments(request: StoreBody) -> tuple[str, ...]:
    """Return the arguments of the clerk's method for a request."""
    return (request.key,) if request.type == "get" else (request.key, request.value)


def describe_request(request: StoreBody) -> str:
    """Describe a request, for example as "get('k') number 2"."""
    return f"{format_call(request.type, *arguments(request))} number {request.number}"
