"""A search for the first reply in a failed run that a correct server could not have sent.

The comment at a branch is an example of a run that reaches it, with the server's reply after "->".
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from difflib import SequenceMatcher
from itertools import groupby, takewhile
from typing import NamedTuple

from autograder.base.wording import counted, short
from autograder.checkers import Operation, VersionedStore, check
from autograder.cluster.runner.rejected import ReplyTo
from autograder.suites.kv import requirements as req
from autograder.suites.kv.checks import arguments, describe_reply, describe_request, is_plain
from autograder.suites.support.operations.requests import MISMATCH, MISSING
from autograder.suites.support.operations.wire import Call, Mistake, StoreBody, Wire, most_serious
from autograder.testkit import Requirement, Verdict

_MAX_EARLIER = 3  # requests that a message lists before the wrong reply


class _Past(NamedTuple):
    """A key's applied puts, the values rejected since the last one, and the values of other keys."""

    puts: list[Call]
    rejected: list[str]
    others: list[str]


def is_documented(request: StoreBody, reply: StoreBody) -> bool:
    """Return whether the handout has this kind of reply for this kind of request."""
    codes = {"get": (None, MISSING), "put": (None, MISSING, MISMATCH)}
    return reply.code in codes.get(request.type, ())


def server_mistake(wire: Wire) -> Mistake | None:
    """Return the server's first wrong reply, unless some order of the requests explains all replies.

    A rejection with the wrong error changes no state, so it must not hide a later wrong result.
    """
    misnamed = {*_misnamed_rejections(wire)}
    first = _first_mistake(wire, set())
    return most_serious([first, _first_mistake(wire, misnamed)]) if misnamed else first


def _misnamed_rejections(wire: Wire) -> Iterator[int]:
    """Yield the message number of each put that was rightly rejected, but with the other error."""
    applied: dict[str, list[Call]] = defaultdict(list)
    for call, reply in wire.replies:
        puts = applied[call.body.key]
        if reply.type == "put_ok":
            puts.append(call)
        elif {reply.code, _correct_reply(call.body, puts).code} == {MISSING, MISMATCH}:
            yield call.message.number


def _first_mistake(wire: Wire, excused: set[int]) -> Mistake | None:
    applied: dict[str, list[Call]] = defaultdict(list)
    explained: set[str] = set()  # keys whose replies are right in another order
    rejected: dict[str, list[str]] = defaultdict(list)
    for call, reply in wire.replies:
        request, puts = call.body, applied[call.body.key]
        if request.key in explained or not is_documented(request, reply):
            continue
        if reply != _correct_reply(request, puts) and not (
            reply.code and call.message.number in excused
        ):
            finding = check(_server_history(wire, request.key, excused), VersionedStore)
            if finding.verdict is not Verdict.FAIL:
                # A Put and a Get overlap, and the Get sees the new value but is answered first.
                explained.add(request.key)
                continue
            others = [p.body.value for key in applied if key != request.key for p in applied[key]]
            return _explain(wire, call, reply, _Past(puts, rejected[request.key], others))
        if reply.type == "put_ok":
            puts.append(call)
            rejected[request.key].clear()
        elif request.type == "put":
            rejected[request.key].append(request.value)
    return None


def _correct_reply(request: StoreBody, puts: list[Call]) -> StoreBody:
    if request.type == "put" and request.version == len(puts):
        return StoreBody("put_ok")
    if request.type == "get" and puts:
        return StoreBody("get_ok", value=puts[-1].body.value, version=len(puts))
    return StoreBody("error", code=MISMATCH if puts else MISSING)


def _server_history(wire: Wire, key: str, excused: set[int]) -> list[Operation]:
    """Return each request for a key as an operation that lasts from its arrival to its first reply."""
    replies = {call.message.number: reply for call, reply in reversed(wire.replies)}
    history = []
    for call in wire.calls:
        request, number = call.body, call.message.number
        if call.arrived is not None and request.key == key and request.type in ("get", "put"):
            reply = replies.get(number, StoreBody())
            if reply.code and number in excused:
                continue
            result = (reply.value, reply.version) if reply.type == "get_ok" else None
            fate = call.arrived, call.answered, result, reply.code
            history.append(Operation(str(number), request.type, arguments(request), *fate))
    return history


def _explain(wire: Wire, call: Call, reply: StoreBody, past: _Past) -> Mistake:
    request = call.body
    rivals = [
        other
        for other in wire.calls
        if other is not call and (other.body.type, other.body.key) == ("put", request.key)
        if other.arrived is not None and other.arrived <= (call.answered or 0)
        if other.answered is None or other.answered >= (call.arrived or 0)
    ]
    broken = (
        _broken_by_put(request, reply, past)
        if request.type == "put"
        else _broken_by_get(reply, past)
    )
    why, named = _describe_past(reply, past), None
    for rival in rivals:
        if reply.type == "put_ok" and rival.body.version == request.version and rival in past.puts:
            # put('x', 'a', 0) and put('x', 'b', 0) overlap, and both -> PutOk
            broken, named = req.ONE_WINNER, rival
            why = f"and also to {rival.sender}'s concurrent {describe_request(rival.body)}"
        elif request.type == "get" and (rival.answered or 0) > (call.answered or 0):
            # While put('x', 'b', 1) is being handled, get('x') -> GetOk('b', 1), with the old
            # version.
            broken, named = req.ATOMIC_WRITE, rival
            why = f"while it was still handling {rival.sender}'s {describe_request(rival.body)}"
    note = f" ({short(call.error_text)})" if reply.code == MISMATCH and call.error_text else ""
    what = f"{describe_reply(reply)}{note} to {call.sender}'s {describe_request(request)}"
    proof = f"{wire.server} replied {what}, {why}.{_describe_earlier(wire, call, reply, named)}"
    sent = zip(wire.replies, wire.reply_messages, strict=True)
    message = next(message for (_, each), message in sent if each is reply)
    return Mistake(
        broken, proof, wire.server, rejected=[message, ReplyTo(named.message) if named else None]
    )


def _describe_earlier(wire: Wire, call: Call, wrong: StoreBody, named: Call | None) -> str:
    """List the last requests before a wrong reply, except `named`, for the most similar key."""
    earlier = [*takewhile(lambda pair: pair[1] is not wrong, wire.replies)]
    keys, key = dict.fromkeys(other.body.key for other, _ in earlier), call.body.key
    if keys and key not in keys:
        start = key[:50].lower()
        key = max(keys, key=lambda k: SequenceMatcher(None, k[:50].lower(), start).ratio())
    texts = (
        f"\n{other.sender}'s {describe_request(other.body)}: {describe_reply(reply)}"
        for other, reply in earlier
        if other is not named and other.body.key == key
    )
    shown = "".join([text for text, _ in groupby(texts)][::-1][:_MAX_EARLIER])
    since = takewhile(lambda pair: pair[0].body.key != key, reversed(earlier))
    puts = sum(reply.type == "put_ok" for _, reply in since)
    if shown and puts and wrong.code == MISSING and key == call.body.key:
        shown = f"\n({counted(puts, 'accepted put')} of other keys){shown}"
    return (
        shown
        and f"\nBefore that, for {'this' if key == call.body.key else 'another'} key, latest first:{shown}"
    )


def _broken_by_put(request: StoreBody, reply: StoreBody, past: _Past) -> Requirement:
    if reply.code is not None and request.version != len(past.puts):
        # x is missing, and put('x', 'a', 1) -> PreconditionFailed instead of KeyDoesNotExist
        return req.RIGHT_REJECTION
    is_confused = reply.code == MISMATCH and past.others and not (past.puts or past.rejected)
    # Only y was put, and put('x', 'a', 0) -> PreconditionFailed, so the keys are confused.
    # Otherwise: x has version 2, and put('x', 'c', 3) -> PutOk
    return req.INDEPENDENT_KEYS if is_confused else req.VERSION_CHECK


def _broken_by_get(reply: StoreBody, past: _Past) -> Requirement:
    values = [put.body.value for put in past.puts]
    if reply.code is not None:
        # x was put, perhaps with the value '', and get('x') -> KeyDoesNotExist
        return req.SAME_STRINGS if values[-1:] == [""] else req.MISSING_KEY
    if reply.value in past.rejected and reply.value not in values[-2:]:
        # 'a' was accepted and 'b' rejected, and get('x') -> GetOk('b', 1)
        return req.LAST_ACCEPTED_VALUE
    if not values:
        is_confused = reply.version and reply.value in past.others
        # Only y = 'a' was put, and get('x') -> GetOk('a', 1); or it -> GetOk('', 0)
        return req.INDEPENDENT_KEYS if is_confused else req.MISSING_KEY
    if reply.version != len(values):
        # 'a' was accepted, and get('x') -> GetOk('a', 0)
        return req.CURRENT_ENTRY
    if reply.value in past.rejected[-1:]:
        # 'a' and 'b' were accepted and 'a' was then rejected, and get('x') -> GetOk('a', 2)
        return req.LAST_ACCEPTED_VALUE
    if reply.value in values or (is_plain(values[-1]) and reply.value not in past.others):
        # 'a' and 'b' were accepted, and get('x') -> GetOk('a', 2)
        return req.CURRENT_ENTRY
    # '007' was accepted, and get('x') -> GetOk('7', 1)
    return req.SAME_STRINGS


def _describe_past(reply: StoreBody, past: _Past) -> str:
    if not past.puts:
        return "although it had accepted no put of that key"
    value, version = past.puts[-1].body.value, len(past.puts)
    text = f"although the key should have had the value {short(value)} and version {version}"
    if value != reply.value and short(value) == short(reply.value):
        text += f" ({len(value):,} characters; the reply has {len(reply.value):,})"
    if past.others and (reply.code or reply.version > version):
        text += f". Accepted puts: {version} of this key, {version + len(past.others)} of all keys"
    return text
