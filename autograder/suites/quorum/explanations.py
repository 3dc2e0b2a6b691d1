"""Earlier mistakes in the trace that explain the failure of a clerk's operation."""

from __future__ import annotations

from collections.abc import Collection
from typing import Unpack

from autograder.base.wording import short
from autograder.cluster.runner.rejected import Receipt
from autograder.cluster.runner.violation import Facts, explained, mistake_then_symptom, record_of
from autograder.suites.quorum.harness.fakes import (
    EMPTY,
    Entry,
    QueryRequest,
    StoreRequest,
    reply_in,
    request_in,
)
from autograder.testkit import Cluster, Kind, Message, NodeFault, Violation

_SILENCE = 1_000_000  # microseconds; far more than a replica may take


def with_mistake(error: Exception, mistake: str, **facts: Unpack[Facts]) -> Violation:
    """Return the failure with an earlier mistake in front of its message."""
    return explained(error, mistake_then_symptom(mistake, error), **facts)


def find_cause(cluster: Cluster, replicas: Collection[str], error: Exception) -> Violation | None:
    """Explain a wrong result by altered data, and any other failure by a missing reply."""
    record = record_of(error)
    if (record and record.at_fault in replicas) or (
        isinstance(error, NodeFault) and error.node in replicas
    ):
        return None
    find = _altered_data if record and record.kind is Kind.SAFETY else _missing_reply
    try:
        return find(cluster, replicas, error)
    except NodeFault:  # a malformed request
        return None


def _altered_data(
    cluster: Cluster, replicas: Collection[str], error: Exception
) -> Violation | None:
    """Find a key, value or entry that a program sent although it had never received it."""
    strings = {"", *(text for operation in cluster.history for text in operation.args)}
    requests: dict[tuple[str, int | None], QueryRequest | StoreRequest] = {}
    stored: set[tuple[str, Entry]] = set()
    for message in (e.message for e in cluster.trace.events if e.kind == "send" and e.message):
        sender = message.src
        if message.dest in replicas:
            request = requests[sender, message.msg_id] = request_in(message)
            fields = {"key": request.key}
            if isinstance(request, StoreRequest):
                fields["value"] = request.value
                stored.add((request.key, Entry(request.timestamp, request.value)))
            for name, text in fields.items():
                if text not in strings:
                    sentence = f"{sender} sent the {name} {short(text)}, which no operation has"
                    return with_mistake(error, sentence, at_fault=sender, rejected=message)
        elif (query := requests.get((message.dest, message.in_reply_to))) and (
            entry := reply_in(message)
        ):
            strings.add(entry.value)
            if sender in cluster.members and entry != EMPTY and (query.key, entry) not in stored:
                return with_mistake(
                    error,
                    f"{sender} reported {entry} for key {short(query.key)}, which no Store had",
                    at_fault=sender,
                    rejected=message,
                )
    return None


def _missing_reply(
    cluster: Cluster, replicas: Collection[str], error: Exception
) -> Violation | None:
    """Find a request that a running replica rejected or never answered."""
    waiting: dict[tuple[str, str, int | None], tuple[int, Message]] = {}
    for event in cluster.trace.events:
        if (message := event.message) is None:
            if event.kind in ("crash", "start"):
                waiting = {id: request for id, request in waiting.items() if id[0] != event.node}
        elif event.kind == "deliver" and message.dest in replicas:
            request_in(message)  # a replica may reject a malformed request
            waiting[message.dest, message.src, message.msg_id] = event.now, message
        elif event.kind == "send":
            _, request = waiting.pop((message.src, message.dest, message.in_reply_to), (0, None))
            type = request.type if request else ""
            if type and message.type != f"{type}_ok":
                sentence = f"{message.src} replied to a {type.title()} with {short(message.type)}"
                return with_mistake(error, sentence, at_fault=message.src, rejected=event)
    for (replica, _, _), (since, request) in waiting.items():
        if cluster.engine.now - since > _SILENCE:
            sentence = f"{replica} did not reply to a {request.type.title()}"
            return with_mistake(
                error, sentence, at_fault=replica, moment=since, rejected=Receipt(request)
            )
    return None
