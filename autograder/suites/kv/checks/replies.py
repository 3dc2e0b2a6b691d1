"""The check that a correct server could have sent each reply.

The comment at a branch is an example of a run that reaches it, with the server's reply after "->".
"""

from __future__ import annotations

from bisect import insort
from collections import defaultdict
from collections.abc import Iterator
from difflib import SequenceMatcher
from itertools import groupby, takewhile
from typing import NamedTuple

from autograder.base.wording import counted, short
from autograder.checkers import Operation, VersionedStore, check
from autograder.cluster.runner.rejected import Rejectables, ReplyTo
from autograder.suites.kv import requirements as req
from autograder.suites.kv.checks.calls import (
    arguments,
    describe_reply,
    describe_request,
    is_request_of,
)
from autograder.suites.support.operations.requests import MISMATCH, MISSING
from autograder.suites.support.operations.wire import Call, Mistake, StoreBody, Wire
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


class ReplyChecker:
    """A model of the store that follows the replies of the student's server."""

    def __init__(self, wire: Wire) -> None:
        self._wire = wire
        self._checked = 0  # replies
        self._applied: dict[str, list[Call]] = defaultdict(list)
        self._rejected: dict[str, list[str]] = defaultdict(list)
        self._misnamed: set[int] = set()  # the numbers of puts that got the other rejection
        self._broken: set[str] = set()  # keys that have had a wrong reply

    def new_mistakes(self) -> Iterator[Mistake]:
        """Yield the wrong replies since the last call, but only the first unsafe one of each key."""
        wire = self._wire
        if wire.server not in wire.cluster.members or wire.has_restarted:
            return
        while self._checked < len(wire.replies):
            call, reply = wire.replies[self._checked]
            self._checked += 1
            if call.body.key not in self._broken and is_documented(call.body, reply):
                mistake = self._judge(call, reply)
                self._record(call, reply)
                if mistake:
                    yield mistake

    def _judge(self, call: Call, reply: StoreBody) -> Mistake | None:
        key = call.body.key
        correct = _correct_reply(call.body, self._applied[key])
        if reply == correct:
            return None
        history = _server_history(self._wire, call, self._misnamed)
        if check(history, VersionedStore).verdict is not Verdict.FAIL:
            # A Put and a Get overlap, and the Get sees the new value but is answered first.
            return None
        if {reply.code, correct.code} == {MISSING, MISMATCH}:
            self._misnamed.add(call.message.number)  # harmless, so later replies are still checked
        else:
            self._broken.add(key)
        others = [p.body.value for k, puts in self._applied.items() if k != key for p in puts]
        past = _Past(self._applied[key], self._rejected[key], others)
        return _mistake(self._wire, call, reply, past)

    def _record(self, call: Call, reply: StoreBody) -> None:
        key = call.body.key
        if reply.type == "put_ok":
            insort(self._applied[key], call, key=lambda put: put.body.version)
            self._rejected[key].clear()
        elif call.body.type == "put":
            self._rejected[key].append(call.body.value)


def _correct_reply(request: StoreBody, puts: list[Call]) -> StoreBody:
    if request.type == "put" and request.version == len(puts):
        return StoreBody("put_ok")
    if request.type == "get" and puts:
        return StoreBody("get_ok", value=puts[-1].body.value, version=len(puts))
    return StoreBody("error", code=MISMATCH if puts else MISSING)


def _server_history(wire: Wire, last: Call, excused: set[int]) -> list[Operation]:
    """Return the requests for the key of `last` as operations, from arrival to the first reply.

    A request that was answered after `last` counts as pending.
    """
    replies: dict[Call, StoreBody] = {}
    for call, reply in wire.replies:
        replies.setdefault(call, reply)
        if call is last:
            break
    history = []
    for call in wire.calls:
        request, number = call.body, call.message.number
        if call.arrived is None or request.key != last.body.key or number in excused:
            continue
        if request.type in ("get", "put"):
            reply = replies.get(call, StoreBody())
            result = (reply.value, reply.version) if reply.type == "get_ok" else None
            fate = call.arrived, call.answered if call in replies else None, result, reply.code
            if call.arrived <= (last.answered or 0):
                history.append(Operation(str(number), request.type, arguments(request), *fate))
    return history


def _mistake(wire: Wire, call: Call, reply: StoreBody, past: _Past) -> Mistake:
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
    rejected: Rejectables = [message, ReplyTo(named.message) if named else None]
    evidence = _operations_of(wire, call, named or next(reversed(past.puts), None))
    return Mistake(broken, proof, wire.server, evidence=evidence, rejected=rejected)


def _operations_of(wire: Wire, *calls: Call | None) -> tuple[Operation, ...]:
    """Return the operations that have sent these requests. A fake clerk's requests name none."""
    return tuple(
        each
        for each in wire.cluster.history
        if any(
            call and call.message.src == each.node and is_request_of(call, each) for call in calls
        )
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
    # x has version 2, and put('x', 'c', 3) -> PutOk
    return req.VERSION_CHECK


def _broken_by_get(reply: StoreBody, past: _Past) -> Requirement:
    value = past.puts[-1].body.value if past.puts else None
    if reply.code is None and reply.value != value and reply.value in past.rejected:
        # 'a' was accepted and 'b' rejected, and get('x') -> GetOk('b', 1)
        return req.LAST_ACCEPTED_VALUE
    if reply.code is not None or value is None:
        # x was put, and get('x') -> KeyDoesNotExist; or it was not, and get('x') -> GetOk('', 0)
        return req.MISSING_KEY
    # 'a' and 'b' were accepted, and get('x') -> GetOk('a', 2)
    return req.CURRENT_ENTRY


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
