"""The requests that a run's server received, each with its client and its reply."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from autograder.cluster.trace import Message
from book.figures.runs import Run


class Exchange(NamedTuple):
    """A request and its reply, with the times in microseconds of its arrival and the reply's sending."""

    client: str
    request: Message
    reply: Message
    arrived: int
    replied: int


def exchanges(run: Run, types: Collection[str], clients: int) -> list[Exchange]:
    """Return the answered requests in their order of arrival. Copies get their replies in order.

    A reader may edit a scenario, so the result is empty if the run does not fit a simple drawing: it
    has a lost message, a request of another type, several servers or keys, or more than `clients`.
    """
    history = list(run.outcome.history)
    events = [(each, each.message) for each in run.outcome.trace.events if each.message]
    sent = [(event.now, message) for event, message in events if event.kind == "send"]
    found = []
    for event, request in events:
        if event.kind == "drop":
            return []
        if event.kind != "deliver" or request.in_reply_to is not None:
            continue
        if request.type not in types or request.operation is None:
            return []
        for now, reply in sent:
            if (reply.dest, reply.in_reply_to) == (request.src, request.msg_id):
                sent.remove((now, reply))
                client = history[request.operation].client
                found.append(Exchange(client, request, reply, event.now, now))
                break
    keys = {(each.request.dest, each.request.body.get("key")) for each in found}
    return found if len(keys) == 1 and len({each.client for each in history}) <= clients else []
