"""The choice of the requirement that a failed request has broken.

One bug fails many scenarios, often in their setup. So the choice depends on the server's role and its
log while the request waited, and not on the scenario.
"""

from __future__ import annotations

import json

from autograder.checkers import MAYBE, Operation, VersionedStore, check
from autograder.cluster.runner.violation import mistake_then_symptom, record_of
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.fakes import FakeGroup
from autograder.suites.support import rsm_requirements as rsm
from autograder.suites.support.exchanges import (
    Exchange,
    describe_attempts,
    find_exchange,
    find_wrong_id,
    read_exchanges,
)
from autograder.suites.support.requests import (
    DEPOSED,
    MISMATCH,
    MISSING,
    OK,
    OLD_REQUEST,
    UNAVAILABLE,
    RequestFailed,
    describe,
    is_result,
)
from autograder.suites.support.symptoms import OperationFailed, Symptom
from autograder.testing import Cluster, Kind, Requirement, Verdict, Violation
from labs.node import CallTimeout

_NO_RESULT = Symptom.OVERDUE, Symptom.NO_REPLY, Symptom.UNDOCUMENTED_ERROR, Symptom.NEEDLESS_MAYBE
# A server of step 3 also imports clerk.py, but runs none of it.
_SERVER_FILES = "replicated/once.py", "replicated/server.py", "replicated/rsm.py"


def diagnose_server(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite a requirement for a request that the test has sent to a scripted group."""
    if not isinstance(error, RequestFailed) or (route := error.request.route) is None:
        return _diagnose_missing_snapshot(cluster, error)
    exchanges = read_exchanges(cluster)
    if (exchange := find_exchange(exchanges, route)) is None:
        requirement = req.LINEARIZABLE if is_result(error.outcome) else req.COMPLETES
        return requirement.broken(
            str(error), error.evidence, at_fault=route.server, files=_SERVER_FILES
        )
    earlier = [e for e in exchanges if e.arrived < exchange.arrived and e.key == exchange.key]
    if not is_result(error.outcome):
        requirement = _missing_result(cluster, error, exchange, earlier)
    elif _is_unsubmitted(exchange, earlier):  # the scenario's reason assumes an entry
        return req.WAITS_FOR_ENTRY.broken(
            f"{error.request.name} ended with {describe(error.outcome or OK)}, although "
            f"{route.server} had submitted no log entry for it",
            error.evidence,
            at_fault=route.server,
            files=_SERVER_FILES,
            involved=[route.client],
        )
    elif _skipped_log(exchange) and not _is_duplicate(exchange, earlier):
        requirement = req.MATCHES_TERM if _was_replaced(exchange) else req.WAITS_FOR_ENTRY
    elif skipped := _find_unlogged_write(earlier):
        return _unlogged(cluster, skipped, error)
    elif record_of(error):
        return None
    elif "number" in exchange.request.body:
        requirement = _wrong_once_result(exchange, earlier)
    else:
        requirement = _wrong_result(cluster, error, exchange, earlier)
    compaction = _describe_compaction(cluster, exchange) if is_result(error.outcome) else ""
    return requirement.broken(
        f"{error}{compaction}",
        error.evidence,
        at_fault=route.server,
        files=_SERVER_FILES,
        involved=[route.client],
    )


def _diagnose_missing_snapshot(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite rule 1 if the last request, which should have brought on a snapshot, skipped the log."""
    record = record_of(error)
    if not record or record.rule != req.SNAPSHOTS or record.kind is not Kind.PROGRESS:
        return None
    exchanges = read_exchanges(cluster)
    if not exchanges or not _is_unsubmitted(exchanges[-1], exchanges):
        return None
    message = mistake_then_symptom(_describe_unlogged(cluster, exchanges[-1]), error)
    return req.LEADER_SERVES.broken(message, at_fault=record.at_fault, files=_SERVER_FILES)


def _describe_compaction(cluster: Cluster, exchange: Exchange) -> str:
    """Describe the origin of a restored snapshot, if its index was not the last applied one."""
    if not exchange.restored:
        return ""
    _, last = json.loads(cluster.trace.events[exchange.restored].detail)
    applied: dict[str, int] = {}
    for event in cluster.trace.events[: exchange.restored]:
        match json.loads(event.detail) if event.kind == "told" else None:
            case ["committed" | "installed", index, *_]:
                applied[event.node] = index
            case ["compacted", index, _] if index == last < applied.get(event.node, 0):
                return (
                    f"\n{event.node} had called compact with the index {last} after `apply` received "
                    f"entry {applied[event.node]}."
                )
    return ""


def _missing_result(
    cluster: Cluster, error: RequestFailed, exchange: Exchange, earlier: list[Exchange]
) -> Requirement:
    """Choose the requirement for a request that got no reply, or an error such as Unavailable."""
    if error.outcome == OLD_REQUEST:
        return req.ACCEPTS_LATEST
    if not exchange.at_leader:
        return rsm.FOLLOWER_REPLIES if error.outcome is None else req.FOLLOWER_ERROR
    is_logged_write = exchange.request.type != "get" and exchange.places("submitted")
    is_denied = error.outcome == UNAVAILABLE and is_logged_write
    if exchange.was_deposed:
        return req.DEPOSED_IS_UNSURE if is_denied else req.DEPOSED_REPLIES
    if ["filled", True] in exchange.reports:
        return req.SURVIVES_FULL_DISK
    has_rejected = any(each.error in (MISSING, MISMATCH) for each in cluster.history)
    if not has_rejected and _applied_new_entry(exchange) and _must_be_rejected(exchange, earlier):
        return req.PASSES_REJECTION
    if is_denied:
        return rsm.UNAVAILABLE_IS_FINAL
    return rsm.REPLIES if _applied_new_entry(exchange) else req.LEADER_SERVES


def _wrong_result(
    cluster: Cluster, error: RequestFailed, exchange: Exchange, earlier: list[Exchange]
) -> Requirement:
    """Choose the requirement for a wrong result. `earlier` has the requests for the same key."""
    if not any(map(is_result, error.allowed)):  # its own entry was not applied, but a later one was
        return req.MATCHES_TERM if exchange.was_deposed else req.WAITS_FOR_ENTRY
    if _comes_from_snapshot(cluster, exchange, earlier):
        # Until a get has worked, the bug may as well be in the get itself.
        gets = [
            each for each in cluster.history if each.name == "get" and each not in error.evidence
        ]
        is_proven = exchange.request.type == "put" or any(each.result for each in gets)
        return req.RESTORES_STATE if is_proven else req.READS_RESTORED_STATE
    if {error.outcome, *error.allowed} - {DEPOSED} == {MISSING, MISMATCH}:
        return req.RIGHT_REJECTION
    history = [each for each in cluster.history if each.args[0] == exchange.key]
    if check(history, VersionedStore).verdict is Verdict.FAIL:
        is_new_leader = any(each.request.dest != exchange.request.dest for each in earlier[-1:])
        return req.SAME_STORE if is_new_leader else req.STORE_RESULT
    return req.READS_AT_ENTRY if exchange.request.type == "get" else rsm.OWN_RESULT


def _wrong_once_result(exchange: Exchange, earlier: list[Exchange]) -> Requirement:
    if earlier and earlier[0].arrived < exchange.restored:
        return req.RESTORES_TABLE
    return req.SAME_REPLY if _is_duplicate(exchange, earlier) else req.EXECUTED_ONCE


def _must_be_rejected(exchange: Exchange, earlier: list[Exchange]) -> bool:
    """Return whether the earlier replies show that the versioned store must reject a request."""
    body, puts = exchange.request.body, [each for each in earlier if each.request.type == "put"]
    if "number" in body or not all(each.has_result or not each.at_leader for each in puts):
        return False
    version = sum("code" not in each.reply for each in puts)
    return bool(body["version"] != version) if "version" in body else not version


def _comes_from_snapshot(cluster: Cluster, exchange: Exchange, earlier: list[Exchange]) -> bool:
    """Return whether a request is the first for its key since a restore that covered the key."""
    if not earlier or earlier[-1].arrived > exchange.restored:
        return False
    _, last = json.loads(cluster.trace.events[exchange.restored].detail)
    return any(index <= last for index, _ in earlier[0].places("submitted"))


def _applied_new_entry(exchange: Exchange) -> bool:
    committed = exchange.places("committed")
    return any(place in committed for place in exchange.places("submitted"))


def _skipped_log(exchange: Exchange) -> bool:
    """Return whether a server sent a result before any entry that could hold the request was applied."""
    return exchange.has_result and not _applied_new_entry(exchange)


def _is_unsubmitted(exchange: Exchange, others: list[Exchange]) -> bool:
    """Return whether a server sent a result for a new request without submitting any entry."""
    return exchange.has_result and not (
        exchange.places("submitted") or _is_duplicate(exchange, others)
    )


def _was_replaced(exchange: Exchange) -> bool:
    indexes = [index for index, _ in exchange.places("committed")]
    return any(index in indexes for index, _ in exchange.places("submitted"))


def _is_duplicate(exchange: Exchange, others: list[Exchange]) -> bool:
    """Return whether a request of step 3 had arrived before, so that rule 1 lets it skip the log."""
    body = exchange.request.body
    bodies = (each.request.body for each in others if each.arrived < exchange.arrived)
    return "number" in body and any(
        (each.get("client"), each.get("number")) == (body.get("client"), body["number"])
        for each in bodies
    )


def _find_unlogged_write(exchanges: list[Exchange]) -> Exchange | None:
    writes = (each for each in exchanges if each.request.type != "get" and _skipped_log(each))
    return next((each for each in writes if not _is_duplicate(each, exchanges)), None)


def _describe_unlogged(cluster: Cluster, exchange: Exchange) -> str:
    request, now = exchange.request, cluster.trace.events[exchange.replied].now / 1e6
    verb = "applied" if exchange.places("submitted") else "submitted"
    entry = (
        "an entry of another term at its index" if _was_replaced(exchange) else "no entry for it"
    )
    return (
        f"At {now:.3f} s, {request.dest} replied to {request.src}'s {request.type} of "
        f"{exchange.key!r} with a result, although it had {verb} {entry}."
    )


def _unlogged(cluster: Cluster, exchange: Exchange, error: Violation) -> Violation:
    """Report a failure, and the result that explains it by not coming from the log."""
    return (req.MATCHES_TERM if _was_replaced(exchange) else req.WAITS_FOR_ENTRY).broken(
        f"{error}\n{_describe_unlogged(cluster, exchange)}",
        error.evidence,
        at_fault=exchange.request.dest,
        files=_SERVER_FILES,
    )


def diagnose_history(cluster: Cluster, error: Exception) -> Violation | None:
    """Blame a server on the fake Raft for a wrong history, if it skipped the log."""
    record = record_of(error)
    rules = req.LINEARIZABILITY, req.EXACTLY_ONCE
    if not (isinstance(error, Violation) and record and record.rule in rules):
        return None
    if record.kind is not Kind.SAFETY:
        return None
    exchanges = read_exchanges(cluster)
    for exchange in filter(_skipped_log, reversed(exchanges)):
        request, now = exchange.request, cluster.trace.events[exchange.replied].now
        if ("number" not in request.body or _was_lost(cluster, exchange, exchanges)) and any(
            (each.node, each.name, each.args[0]) == (request.src, request.type, exchange.key)
            and each.invoked <= now <= (each.returned or now)
            for each in error.evidence
        ):
            return _unlogged(cluster, exchange, error)
    return None


def _was_lost(cluster: Cluster, exchange: Exchange, exchanges: list[Exchange]) -> bool:
    """Return whether a request of step 3 lost its entry, and no other attempt at it can have committed."""
    if not _was_replaced(exchange):
        return False
    body = exchange.request.body
    places = [
        ["committed", *place]
        for each in exchanges
        if all(each.request.body.get(name) == body.get(name) for name in ("client", "number"))
        for place in each.places("submitted")
    ]
    return not any(
        e.kind == "told" and json.loads(e.detail)[:3] in places for e in cluster.trace.events
    )


def diagnose_clerk(group: FakeGroup, error: Exception) -> Violation | None:
    """Cite a requirement for an operation of a clerk whose servers are fakes."""
    if not isinstance(error, RequestFailed):
        return None
    message, [operation] = str(error), error.evidence
    if error.outcome is None:
        message += f"\n{describe_attempts(group.cluster, operation)} The leader is {group.leader}."
        requirement = req.WAITS_FOR_SLOW_REPLY if group.is_far else req.FINDS_LEADER
    elif error.outcome == MAYBE and error.allowed:
        requirement = req.NO_NEEDLESS_MAYBE
    elif not is_result(error.outcome):
        requirement = req.KEEPS_TRYING
    elif {error.outcome, *error.allowed} == {MISSING, MISMATCH}:
        requirement = req.RIGHT_REJECTION
    else:
        requirement = req.RAISES_MAYBE if MAYBE in error.allowed else req.RETURNS_REPLY
    return requirement.broken(message, error.evidence, at_fault=operation.client)


def diagnose_group(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite a requirement for an operation that involves both the student's clerk and their servers."""
    if not isinstance(error, RequestFailed | OperationFailed) or not error.evidence:
        return None
    message, operation = str(error), error.evidence[0]
    if operation.error in (UNAVAILABLE, DEPOSED, CallTimeout.code):
        requirement = req.KEEPS_TRYING
    elif refused := _find_old_request(cluster, operation):
        body = refused.request.body
        message += (
            f"\n{refused.request.dest} replied with OldRequest to its request, which had the "
        )
        message += f"client {body.get('client')!r} and the number {body.get('number')}."
        requirement = req.ACCEPTS_LATEST
    elif isinstance(error, RequestFailed):
        requirement = req.OPERATION_ONCE if is_result(error.outcome) else req.COMPLETES
    elif error.symptom is Symptom.GAVE_UP:
        requirement = req.KEEPS_TRYING
    elif error.symptom is Symptom.TOO_MANY_REQUESTS:
        requirement = req.REQUEST_RATE
    elif error.symptom is Symptom.WRONG_REJECTION:
        requirement = req.RIGHT_REJECTION
    elif error.symptom in _NO_RESULT:
        requirement = req.COMPLETES
    else:
        requirement = req.OPERATION_ONCE if operation.name == "append" else req.LINEARIZABLE
    at_fault = operation.client if requirement.rule == req.CLERK else ""
    if requirement.rule == req.EXACTLY_ONCE and (mistake := find_wrong_id(cluster, operation)):
        at_fault, description = mistake
        message += f"\n{description}"
    return requirement.broken(message, error.evidence, at_fault=at_fault)


def _find_old_request(cluster: Cluster, operation: Operation) -> Exchange | None:
    """Return an attempt that got OldRequest, if the operation has no result."""
    if operation.returned is not None and operation.error is None:
        return None
    number = [*cluster.history].index(operation)
    attempts = (each for each in read_exchanges(cluster) if each.request.operation == number)
    return next((each for each in attempts if each.reply.get("code") == OLD_REQUEST), None)
