"""The student's nodes and clients that are relevant to a failure.

Their order decides which events and states appear first. It blames nobody: only `Failure.at_fault` does.
"""

from __future__ import annotations

from collections.abc import Sequence

from autograder.base.failure import Failure
from autograder.checkers.history import Operation
from autograder.cluster.trace import Event


def relevant_nodes(
    seen: str,
    events: Sequence[Event],
    operations: Sequence[Operation],
    failure: Failure | None = None,
) -> list[str]:
    """Return the student's nodes and clients that a failure concerns, the most relevant first.

    They are, in this order: the node at fault; the other nodes that the record names; and
    the last peer of each named client or fake node. A server precedes several named clients that only
    forward their operations to it.

    Args:
        seen: The failure message, or "" if the run passed. Its wording has no effect.
        events: The trace.
        operations: The history.
        failure: The record. That of a plain `assert` names no nodes.

    Returns:
        Their IDs. A node or client that the test fakes is never among them.
    """
    involved = failure.involved if failure else ()
    programs = {event.node for event in events if event.kind == "start"}
    sent = [event.message for event in reversed(events) if event.kind == "send" and event.message]
    senders = {message.src for message in sent}
    # The student's clients send through their process, but the test's own send directly.
    processes = {
        op.client: op.node for op in operations if op.node in programs and op.client not in senders
    }
    found = [id for id in involved if id in programs or id in processes]
    peers: dict[str, str] = {}
    for message in sent:
        for one, other in ((message.src, message.dest), (message.dest, message.src)):
            if other in programs:
                peers.setdefault(one, other)
    endpoints = (processes.get(id, id) for id in involved if id not in programs)
    found += [peers[endpoint] for endpoint in endpoints if endpoint in peers]
    clients = {id for id in involved if id in processes}
    servers = {peers.get(processes[client]) for client in clients}
    names = {op.name for op in operations if op.client in clients}
    if len(clients) > 1 and len(servers) == 1 and names <= {message.type for message in sent}:
        found.sort(key=lambda id: id not in servers)
    if failure and failure.at_fault:
        found.insert(0, failure.at_fault)
    if not found and seen and len(programs) == 1:
        return [*programs]
    return [*dict.fromkeys(found)]
