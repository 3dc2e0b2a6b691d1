"""A search for the first reply in a failed run that a correct server could not have sent."""

from __future__ import annotations

from collections import defaultdict

from autograder.checkers import Operation, VersionedStore, check
from autograder.checkers.history import format_call, short
from autograder.suites.kv import requirements as req
from autograder.suites.support.requests import MISMATCH, MISSING
from autograder.suites.support.wire import Body, Call, Mistake, Wire
from autograder.testing import Requirement
from autograder.verdict import Verdict


def arguments(request: Body) -> tuple[str | int, ...]:
    """Return the arguments of the clerk's method for a request."""
    return (request.key, request.value, request.version)[: 3 if request.type == "put" else 1]


def describe_request(request: Body) -> str:
    """Describe a request, for example as "get('x')"."""
    return format_call(request.type, *arguments(request))


def describe_reply(reply: Body) -> str:
    """Describe a reply, for example as "GetOk('a', 1)"."""
    is_entry = reply.type == "get_ok"
    return format_call(reply.name, reply.value, reply.version) if is_entry else reply.name


def is_documented(request: Body, reply: Body) -> bool:
    """Return whether the handout has this kind of reply for this kind of request."""
    codes = {"get": (None, MISSING), "put": (None, MISSING, MISMATCH)}
    return reply.code in codes.get(request.type, ())


def server_mistake(wire: Wire) -> Mistake | None:
    """Return the server's first wrong reply, unless some order of the requests explains all replies."""
    applied: dict[str, list[Call]] = defaultdict(list)
    rejected: dict[str, list[str]] = defaultdict(list)  # values since the key's last applied put
    for call, reply in wire.replies:
        request, puts = call.body, applied[call.body.key]
        if not is_documented(request, reply):
            continue
        if reply != _correct_reply(request, puts):
            if (
                check(_server_history(wire, request.key), VersionedStore).verdict
                is not Verdict.FAIL
            ):
                return None
            others = {p.body.value for key in applied if key != request.key for p in applied[key]}
            if request.type == "put":
                requirement = _broken_by_put(call, reply, puts, others)
            else:
                requirement = _broken_by_get(reply, puts, rejected[request.key], others)
            proof = (
                f"{wire.server} replied {describe_reply(reply)} to {call.sender}'s "
                f"{describe_request(request)}, {_describe_past(puts, len(rejected[request.key]))}."
            )
            return Mistake(requirement, proof, wire.server)
        if reply.type == "put_ok":
            puts.append(call)
            rejected[request.key].clear()
        elif request.type == "put":
            rejected[request.key].append(request.value)
    return None


def _correct_reply(request: Body, puts: list[Call]) -> Body:
    if request.type == "put" and request.version == len(puts):
        return Body("put_ok")
    if request.type == "get" and puts:
        return Body("get_ok", value=puts[-1].body.value, version=len(puts))
    return Body("error", code=MISMATCH if puts else MISSING)


def _server_history(wire: Wire, key: str) -> list[Operation]:
    """Return each request for a key as an operation that lasts from its arrival to its first reply."""
    replies = {call.message.number: reply for call, reply in reversed(wire.replies)}
    history = []
    for call in wire.calls:
        request, number = call.body, call.message.number
        if call.arrived is not None and request.key == key and request.type in ("get", "put"):
            reply = replies.get(number, Body())
            result = (reply.value, reply.version) if reply.type == "get_ok" else None
            fate = call.arrived, call.answered, result, reply.code
            history.append(Operation(str(number), request.type, arguments(request), *fate))
    return history


def _broken_by_put(call: Call, reply: Body, puts: list[Call], others: set[str]) -> Requirement:
    version = call.body.version
    if reply.code is None:
        is_rival = puts and version == puts[-1].body.version
        overlaps = is_rival and (call.arrived or 0) <= (puts[-1].answered or 0)
        return req.ONE_WINNER if overlaps else req.VERSION_CHECK
    if version != len(puts):
        return req.RIGHT_REJECTION
    return (
        req.INDEPENDENT_KEYS
        if others and not puts and reply.code == MISMATCH
        else req.VERSION_CHECK
    )


def _broken_by_get(
    reply: Body, puts: list[Call], rejected: list[str], others: set[str]
) -> Requirement:
    values = [put.body.value for put in puts]
    if reply.code is not None:
        return req.SAME_STRINGS if values[-1:] == [""] else req.MISSING_KEY
    if reply.value in rejected and reply.value not in values[-1:]:
        return req.REJECTION_CHANGES_NOTHING
    if not puts:
        return req.INDEPENDENT_KEYS if reply.version and reply.value in others else req.MISSING_KEY
    is_altered = reply.version == len(puts) and reply.value not in values
    return req.SAME_STRINGS if is_altered else req.CURRENT_ENTRY


def _describe_past(puts: list[Call], rejected: int) -> str:
    past = "although it had accepted no put of that key"
    if puts:
        past = (
            f"although {puts[-1].sender}'s put of {short(puts[-1].body.value)} "
            f"should have left that key at version {len(puts)}"
        )
    return f"{past} (rejected puts{' since then' * bool(puts)}: {rejected})" if rejected else past
