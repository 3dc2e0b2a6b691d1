"""A list of the requests that a client of replica groups sent, with their replies."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from typing import Any

from autograder.checkers import Operation
from autograder.suites.support.operations.requests import OK, describe
from autograder.testkit import Cluster, Message

_MAX_LINES = 5
_SLOW_REPLY, _LONG_PAUSE = 50_000, 500_000  # microseconds


def message_name(body: dict[str, Any]) -> str:
    """Return the type and number of a request, or the status of a reply."""
    if "in_reply_to" in body:
        return describe(body.get("code", OK))
    return f"{body['type']} number {body['number']}" if "number" in body else str(body["type"])


def describe_attempts(
    cluster: Cluster, operation: Operation, name: Callable[[dict[str, Any]], str] = message_name
) -> str:
    """List an operation's requests. If there are many, those with equal replies share a line."""
    others = {  # the operations of other clerks in the same process
        number
        for number, each in enumerate(cluster.history)
        if each.node == operation.node and each.client != operation.client
    }
    duration = (operation.returned or cluster.engine.now) - operation.invoked
    sent: list[tuple[int, Message]] = []
    replies: dict[int | None, tuple[int, str]] = {}
    for event in cluster.trace.events:
        time, message = event.now - operation.invoked, event.message
        if message is None or event.node != operation.node or not 0 <= time <= duration:
            continue
        if event.kind == "send" and message.operation not in others:
            sent.append((time, message))
        elif event.kind == "deliver":
            replies.setdefault(message.in_reply_to, (time, name(message.body)))
    groups: dict[tuple[str, str, bool, int], list[tuple[int, str, int]]] = defaultdict(list)
    for position, (time, request) in enumerate(sent):
        replied, reply = replies.get(request.msg_id, (time, "no reply"))
        is_late = any(
            time + _SLOW_REPLY < later < replied for later, _ in sent[position + 1 : position + 2]
        )
        key = name(request.body), reply, is_late, position * (len(sent) <= _MAX_LINES)
        groups[key].append((time, request.dest, replied - time))
    lines = []
    for (text, reply, is_late, _), group in groups.items():
        times, servers, delays = zip(*group, strict=True)
        reply += f" after {min(delays) / 1e6:.1f} s" * (min(delays) > _SLOW_REPLY)
        reply += f", when {operation.client} had already sent its next request" * is_late
        span = "-".join(dict.fromkeys(f"{time / 1e6:.2f}" for time in (times[0], times[-1])))
        text = f"{len(times)} x {text}" if times[1:] else text
        lines.append(f"+{span} s {text} to {', '.join(dict.fromkeys(servers))}: {reply}")
    verb = "last sent:" if lines[_MAX_LINES:] else "sent:" if lines else "sent no request."
    if sent and operation.returned is None and (idle := duration - sent[-1][0]) > _LONG_PAUSE:
        verb = f"has sent nothing for {idle / 1e6:.1f} s, after:"
    return "\n".join([f"During {operation}, {operation.client} {verb}", *lines[-_MAX_LINES:]])
