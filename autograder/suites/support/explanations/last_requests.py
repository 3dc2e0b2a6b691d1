"""A description of an operation's last requests and their replies, for a failure message."""

from __future__ import annotations

from collections import defaultdict

from autograder.checkers import Operation
from autograder.suites.support.operations.wire import Call, Wire

_MAX_LINES = 4
_SILENCE = 300_000  # microseconds without a request that a message mentions


def brief(value: str) -> str:
    """Return `repr(value)`, abbreviated so that a request and its reply fit on one line."""
    text = repr(value)
    return text if len(text) <= 18 else f"{text[:7]}...{text[-6:]}"


def describe_requests(wire: Wire, operation: Operation, name: str = "") -> str:
    """List the last different requests with their times since the call, or return "" for none."""
    if not (calls := [call for call in wire.calls if call.operation is operation]):
        return ""
    related = (c for c in wire.calls if c.operation and c.operation.args == operation.args)
    has_keys = len({call.body.key for call in related}) > 1
    last, is_waiting = calls[-1], operation.returned is None
    if is_waiting and not last.received and any(c.received and c.body == last.body for c in calls):
        calls.pop()  # the end of the run has interrupted a loop
    sent: dict[str, list[str]] = defaultdict(list)
    for call in calls:
        sent[_exchange(call, has_keys)].append(f"+{(call.sent - operation.invoked) / 1e6:.3f} s")
    lines = [
        f"{first} {text}" + (f" ({len(later) + 1} times until {later[-1]})" if later else "")
        for text, (first, *later) in [*sent.items()][-_MAX_LINES:]
    ]
    idle = wire.cluster.engine.now - (last.received[0][0] if last.received else last.sent)
    verb = "last sent" if len(sent) > _MAX_LINES else "sent"
    if is_waiting and idle > _SILENCE:
        event = "sent nothing" if last.received else "had no reply"
        verb = f"has {event} for {idle / 1e6:.1f} s, after"
    subject = name or f"{operation.client}'s {operation}"
    return "\n".join([f"{subject} began at {operation.invoked / 1e6:.3f} s, and {verb}:", *lines])


def _exchange(call: Call, with_key: bool) -> str:
    request = call.body
    text = f"key {brief(request.key)}, {request.type}" if with_key else request.type
    if request.number:
        text += f" number {request.number}"
    elif request.type == "put":
        text += f" {brief(request.value)} on version {request.version}"
    if not call.received:
        return f"{text}: {'it or its reply was lost' if call.lost else 'no reply yet'}"
    _, reply = call.received[0]
    if reply.type == "get_ok" and reply.version:
        return f"{text}: {brief(reply.value)}, version {reply.version}"
    return f"{text}: {reply.name}"
