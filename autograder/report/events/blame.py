"""The student's nodes and clients that are relevant to a failure.

Their order decides which events and states appear first. It blames nobody: only `Failure.at_fault` does.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from autograder.checkers.history import Operation
from autograder.cluster.trace import Event
from autograder.failure import Failure
from autograder.report.events.model import WORD
from autograder.sanitize import MAX_SENTENCE

_FIRST_LINE = re.compile(r"(?:\[(.*?)\] )?(.*)")
# A quote that follows a word character is an apostrophe, as in "c1's put".
_QUOTED = re.compile(r"(?<!\w)'[^']*'|\"[^\"]*\"")


def split_failure(seen: str) -> tuple[str, str]:
    """Split the first line of a failure into the labels of its test case and the message itself."""
    labels, message = _FIRST_LINE.findall(seen[: 2 * MAX_SENTENCE])[0]
    return labels, message


def unquoted_words(seen: str) -> list[str]:
    """Return the words of a failure message, without its case labels and its quoted values."""
    return WORD.findall(_QUOTED.sub("", split_failure(seen)[1]))


def relevant_nodes(
    seen: str,
    events: Sequence[Event],
    operations: Sequence[Operation],
    failure: Failure | None = None,
) -> list[str]:
    """Return the student's nodes and clients that a failure concerns, the most relevant first.

    They are, in this order: the node at fault; nodes that the record or the message names by ID; and
    the last peer of each named client or fake node. A server precedes several named clients that only
    forward their operations to it.

    Args:
        seen: The failure message, or "" if the run passed.
        events: The trace.
        operations: The history.
        failure: The record. For a plain `assert`, only the message names nodes.

    Returns:
        Their IDs. A node or client that the test fakes is never among them.
    """
    words = unquoted_words(seen)
    if failure is not None:
        words = [*failure.involved, *words] if failure.expected else [*words, *failure.involved]
    programs = {event.node for event in events if event.kind == "start"}
    sent = [event.message for event in reversed(events) if event.kind == "send" and event.message]
    senders = {message.src for message in sent}
    # The student's clients send through their process, but the test's own send directly.
    processes = {
        op.client: op.node for op in operations if op.node in programs and op.client not in senders
    }
    found = [word for word in words if word in programs or word in processes]
    peers: dict[str, str] = {}
    for message in sent:
        for one, other in ((message.src, message.dest), (message.dest, message.src)):
            if other in programs:
                peers.setdefault(one, other)
    endpoints = (processes.get(word, word) for word in words if word not in programs)
    found += [peers[endpoint] for endpoint in endpoints if endpoint in peers]
    clients = {word for word in words if word in processes}
    servers = {peers.get(processes[client]) for client in clients}
    names = {op.name for op in operations if op.client in clients}
    if len(clients) > 1 and len(servers) == 1 and names <= {message.type for message in sent}:
        found.sort(key=lambda id: id not in servers)
    if failure and failure.at_fault:
        found.insert(0, failure.at_fault)
    if not found and seen and len(programs) == 1:
        return [*programs]
    return [*dict.fromkeys(found)]
