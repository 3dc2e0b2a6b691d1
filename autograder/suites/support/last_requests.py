"""A description of an operation's last requests and their replies, for a failure message."""

from __future__ import annotations

from itertools import groupby

from autograder.checkers import Operation
from autograder.suites.support.wire import Call, Wire

_MAX_LINES = 4


def brief(value: str) -> str:
    """Return `repr(value)`, abbreviated so that a request and its reply fit on one line."""
    text = repr(value)
    return text if len(text) <= 18 else f"{text[:7]}...{text[-6:]}"


def describe_requests(wire: Wire, operation: Operation, name: str = "") -> str:
    """List the last requests with their times since the call, or return "" if there are none."""
    calls = [call for call in wire.calls if call.operation is operation]
    has_keys = len({call.body.key for call in calls}) > 1
    lines = []
    for text, group in groupby(calls, lambda call: _exchange(call, has_keys)):
        times = [f"+{(call.sent - operation.invoked) / 1e6:.3f}" for call in group]
        repeats = f", {len(times)} times until {times[-1]} s" if len(times) > 1 else ""
        lines.append(f"{times[0]} s {text}{repeats}")
    subject = name or f"{operation.client}'s {operation}"
    verb = "last sent" if len(lines) > _MAX_LINES else "sent"
    title = f"{subject} began at {operation.invoked / 1e6:.3f} s, and {verb}:"
    return "\n".join([title, *lines[-_MAX_LINES:]]) if lines else ""


def _exchange(call: Call, with_key: bool) -> str:
    request = call.body
    text = f"{request.type} of {brief(request.key)}" if with_key else request.type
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
