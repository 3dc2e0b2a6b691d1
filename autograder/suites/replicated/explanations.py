"""The choice of the requirement that a failed request has broken.

One bug fails many scenarios, often in their setup. So the choice depends on the server's role and its
log while the request waited, and not on the scenario.
"""

from __future__ import annotations

from collections.abc import Iterator

from autograder.checkers import MAYBE, Operation, VersionedStore, check
from autograder.cluster.runner.violation import mistake_then_symptom, record_of
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.harness.fakes import FakeGroup
from autograder.suites.support.explanations.attempts import describe_attempts
from autograder.suites.support.explanations.exchanges import (
    Exchange,
    find_exchange,
    find_wrong_id,
    read_exchanges,
)
from autograder.suites.support.explanations.raft_calls import describe_entries, describe_restore
from autograder.suites.support.groups import rsm_requirements as rsm
from autograder.suites.support.operations.requests import (
    DEPOSED,
    MISMATCH,
    MISSING,
    OK,
    OLD_REQUEST,
    TIMEOUT,
    UNAVAILABLE,
    RequestFailed,
    describe,
    is_result,
)
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Kind, Requirement, Verdict, Violation
from labs.node import CallTimeout

_NO_RESULT = Symptom.OVERDUE, Symptom.NO_REPLY, Symptom.UNDOCUMENTED_ERROR, Symptom.NEEDLESS_MAYBE
_SYMPTOMS = dict.fromkeys(_NO_RESULT, req.COMPLETES) | {
    Symptom.GAVE_UP: req.KEEPS_TRYING,
    Symptom.TOO_MANY_REQUESTS: req.REQUEST_RATE,
    Symptom.WRONG_REJECTION: req.RIGHT_REJECTION,
}
_SLOW_PUT = 10_000  # microseconds
_OF_RESTORE = req.RESTORES_STATE, req.READS_RESTORED_STATE, req.RESTORES_TABLE


def diagnose_server(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite a requirement for a request that the test has sent to a scripted group."""
    if not isinstance(error, RequestFailed) or (route := error.request.route) is None:
        return _diagnose_missing_snapshot(cluster, error)
    exchanges = read_exchanges(cluster)
    if (exchange := find_exchange(exchanges, route)) is None:
        requirement = req.LINEARIZABLE if is_result(error.outcome) else req.COMPLETES
        return requirement.broken(
            str(error), error.evidence, at_fault=route.server, files=req.SERVER_FILES
        )
    earlier = [e for e in exchanges if e.arrived < exchange.arrived and e.key == exchange.key]
    if not is_result(error.outcome):
        requirement = _missing_result(cluster, error, exchange, earlier)
    elif _is_unsubmitted(exchange, earlier):  # the scenario's reason assumes an entry
        message = (
            f"{error.request.name} ended with {describe(error.outcome or OK)}, although "
            f"{route.server}{' was not the leader and' * (not exchange.at_leader)} had submitted no "
            "log entry for it"
        )
        return _blame(cluster, req.WAITS_FOR_ENTRY, exchange, error, message)
    elif skipped := _find_unlogged([exchange], earlier) or _find_unlogged(
        _writes(earlier), earlier
    ):
        return _unlogged(cluster, skipped, error)
    elif record_of(error):
        return None
    elif "number" in exchange.request.body:
        requirement = _wrong_once_result(exchange, earlier)
    else:
        requirement = _wrong_result(cluster, error, exchange, earlier)
    is_first = exchange is exchanges[0] and not cluster.trace.injected
    has_new_case = any(event.kind == "case" for event in cluster.trace.events[exchange.restored :])
    if is_first or (requirement in _OF_RESTORE and has_new_case):
        cluster.trace.labels.clear()  # the cause precedes the events that they announce
    had_key = any(each.arrived < exchange.restored for each in earlier)
    lines = filter(None, _observations(cluster, error, exchange, had_key))
    return _blame(cluster, requirement, exchange, error, "\n".join([str(error), *lines]))


def _blame(
    cluster: Cluster, requirement: Requirement, exchange: Exchange, error: Violation, message: str
) -> Violation:
    position = exchange.restored if requirement in _OF_RESTORE else exchange.replied
    is_about_role = requirement.rule in (req.PLACE, req.FOLLOWER, req.LOST_LEADERSHIP)
    return requirement.broken(
        message,
        error.evidence,
        at_fault=exchange.request.dest,
        files=req.SERVER_FILES[::-1] if is_about_role or not exchange.reply else req.SERVER_FILES,
        involved=[exchange.request.src],
        moment=cluster.trace.events[position].now if exchange.reply else None,
        rejected=exchange.response(cluster),
    )


def _observations(
    cluster: Cluster, error: RequestFailed, exchange: Exchange, had_key: bool
) -> Iterator[str]:
    """Yield the facts that a request's outcome omits: the error's text, and the server's inputs."""
    server, events = exchange.request.dest, cluster.trace.events
    if not exchange.at_leader or (exchange.was_deposed and not exchange.has_result):
        return
    if text := exchange.reply.get("text"):
        yield f"The error's text: {text!s:.100}"
    if exchange.reply and error.outcome in (UNAVAILABLE, DEPOSED, TIMEOUT):
        waited = (events[exchange.replied].now - events[exchange.arrived].now) / 1e6
        yield f"{server} replied after {waited:.3f} s, while it was still the leader."
    if not exchange.reply and (submitted := len(exchange.places("submitted"))) > 1:
        yield f"{server} submitted {submitted} commands while the request waited."
    if is_restored := bool(exchange.restored) and (not exchange.reply or had_key):
        yield describe_restore(cluster, exchange)
    yield describe_entries(cluster, exchange, error.request.index, 2 if is_restored else 4)


def _diagnose_missing_snapshot(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite rule 1 if the last request, which should have brought on a snapshot, skipped the log."""
    record = record_of(error)
    if not record or record.rule != req.SNAPSHOTS or record.kind is Kind.SAFETY:
        return None
    exchanges = read_exchanges(cluster)
    if not exchanges or not _is_unsubmitted(exchanges[-1], exchanges):
        return None
    message = mistake_then_symptom(_describe_unlogged(cluster, exchanges[-1]), error)
    return req.LEADER_SERVES.broken(
        message,
        at_fault=record.at_fault,
        files=req.SERVER_FILES,
        rejected=exchanges[-1].response(cluster),
    )


def _missing_result(
    cluster: Cluster, error: RequestFailed, exchange: Exchange, earlier: list[Exchange]
) -> Requirement:
    """Choose the requirement for a request that got no reply, or an error such as Unavailable."""
    if error.outcome == OLD_REQUEST:
        return req.ACCEPTS_LATEST
    if not exchange.at_leader:
        return rsm.FOLLOWER_REPLIES if error.outcome is None else req.FOLLOWER_ERROR
    if exchange.reply and {MISSING, MISMATCH} & {*error.allowed} and _applied_new_entry(exchange):
        return req.PASSES_REJECTION
    is_logged_write = exchange.request.type != "get" and exchange.places("submitted")
    is_denied = error.outcome == UNAVAILABLE and is_logged_write
    if exchange.was_deposed:
        return req.DEPOSED_IS_UNSURE if is_denied else req.DEPOSED_REPLIES
    if ["filled", True] in exchange.reports and not is_denied:
        return req.SURVIVES_FULL_DISK
    has_rejected = any(each.error in (MISSING, MISMATCH) for each in cluster.history)
    ran_alone = len(exchange.places("submitted")) == 1 and _applied_new_entry(exchange)
    if not has_rejected and ran_alone and _must_be_rejected(exchange, earlier):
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
        # Until a get has worked, and for the empty string, the bug may as well be in the get itself.
        gets = [
            each for each in cluster.history if each.name == "get" and each not in error.evidence
        ]
        is_proven = exchange.request.type == "put" or any(each.result for each in gets)
        return req.RESTORES_STATE if is_proven and exchange.key else req.READS_RESTORED_STATE
    if {error.outcome, *error.allowed} - {DEPOSED} == {MISSING, MISMATCH}:
        # For example, n2 restores a snapshot that lacks a key, n1 serves the key for a while, and n2
        # is elected. n1's correct replies do not show that n2 ever had the key.
        server = exchange.request.dest
        own = [e for e in earlier if e.arrived < exchange.restored or e.request.dest == server]
        is_lost = error.outcome == MISSING and _comes_from_snapshot(cluster, exchange, own)
        return req.RESTORES_STATE if is_lost else req.RIGHT_REJECTION
    history = [each for each in cluster.history if each.args[0] == exchange.key]
    is_restored = exchange.request.type == "put" and exchange.restored
    if is_restored or check(history, VersionedStore).verdict is Verdict.FAIL:
        return req.STORE_RESULT
    return req.READS_AT_ENTRY if exchange.request.type == "get" else rsm.OWN_RESULT


def _wrong_once_result(exchange: Exchange, earlier: list[Exchange]) -> Requirement:
    if earlier and earlier[0].arrived < exchange.restored:
        return req.RESTORES_TABLE
    return req.SAME_REPLY if _is_duplicate(exchange, earlier) else req.EXECUTED_ONCE


def _must_be_rejected(exchange: Exchange, earlier: list[Exchange]) -> bool:
    """Return whether the earlier replies show that the versioned store must reject a request."""
    body, puts = exchange.request.body, _writes(earlier)
    if "number" in body or not all(each.has_result or not each.at_leader for each in puts):
        return False
    version = sum("code" not in each.reply for each in puts)
    return bool(body["version"] != version) if "version" in body else not version


def _comes_from_snapshot(cluster: Cluster, exchange: Exchange, earlier: list[Exchange]) -> bool:
    """Return whether a request is the first for its key since a restore that covered the key."""
    if not earlier or earlier[-1].arrived > exchange.restored:
        return False
    _, last = cluster.trace.events[exchange.restored].notification
    return any(index <= last for each in earlier for index, _ in each.places("submitted"))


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


def _writes(exchanges: list[Exchange]) -> list[Exchange]:
    return [each for each in exchanges if each.request.type != "get"]


def _find_unlogged(exchanges: list[Exchange], others: list[Exchange]) -> Exchange | None:
    return next((e for e in exchanges if _skipped_log(e) and not _is_duplicate(e, others)), None)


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
    requirement = req.MATCHES_TERM if _was_replaced(exchange) else req.WAITS_FOR_ENTRY
    message = f"{error}\n{_describe_unlogged(cluster, exchange)}"
    return _blame(cluster, requirement, exchange, error, message)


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
    return not any(e.notification[:3] in places for e in cluster.trace.events)


def diagnose_clerk(group: FakeGroup, error: Exception) -> Violation | None:
    """Cite a requirement for an operation of a clerk whose servers are fakes."""
    if not isinstance(error, RequestFailed):
        return None
    [operation] = error.evidence
    leader = f" ({group.leader} is the leader)" * (error.outcome is None)
    message = f"{error}{leader}\n{describe_attempts(group.cluster, operation)}"
    if error.outcome is None:
        requirement = req.WAITS_FOR_SLOW_REPLY if group.is_far else req.FINDS_LEADER
    elif error.outcome == MAYBE and error.allowed:
        requirement = req.NO_NEEDLESS_MAYBE
    elif not is_result(error.outcome):
        requirement = req.KEEPS_TRYING
    elif {error.outcome, *error.allowed} == {MISSING, MISMATCH}:
        requirement = req.RIGHT_REJECTION
    else:
        requirement = req.RAISES_MAYBE if MAYBE in error.allowed else req.RETURNS_REPLY
    return requirement.broken(
        message, error.evidence, at_fault=operation.client, moment=operation.returned
    )


def diagnose_group(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite a requirement for an operation that involves both the student's clerk and their servers."""
    if not isinstance(error, RequestFailed | OperationFailed) or not error.evidence:
        return None
    message, operation = str(error), error.evidence[0]
    if operation.error in (UNAVAILABLE, DEPOSED, CallTimeout.code):
        requirement = req.KEEPS_TRYING
    elif _got_old_request(cluster, operation):
        requirement = req.ACCEPTS_LATEST
    elif isinstance(error, RequestFailed):
        requirement = req.OPERATION_ONCE if is_result(error.outcome) else req.COMPLETES
    else:
        wrong = req.OPERATION_ONCE if operation.name == "append" else req.LINEARIZABLE
        requirement = _SYMPTOMS.get(error.symptom, wrong)
    if requirement.rule == req.EXACTLY_ONCE and (mistake := find_wrong_id(cluster, operation)):
        clerk, description, request = mistake
        message = mistake_then_symptom(description, error)
        return requirement.broken(
            message, error.evidence, at_fault=clerk, files=req.CLERK_FILES, rejected=request
        )
    message += f"\n{describe_attempts(cluster, operation)}"
    if requirement.rule == req.CLERK:
        return requirement.broken(
            message, error.evidence, at_fault=operation.client, files=req.CLERK_FILES
        )
    return requirement.broken(message, error.evidence)


def _got_old_request(cluster: Cluster, operation: Operation) -> bool:
    """Return whether an operation has no result, and one of its attempts got OldRequest."""
    if operation.returned is not None and operation.error is None:
        return False
    number = [*cluster.history].index(operation)
    attempts = (each for each in read_exchanges(cluster) if each.request.operation == number)
    return any(each.reply.get("code") == OLD_REQUEST for each in attempts)


def slow_puts(cluster: Cluster, message: str) -> Violation:
    """Blame the clerk or the leader for the longest phase of the last put, if that put was slow."""
    put, events = [*cluster.history][-1], cluster.trace.events
    results = [each for each in _writes(read_exchanges(cluster)) if each.has_result]
    end = put.returned or put.invoked
    if not (results and _applied_new_entry(results[-1])) or end - put.invoked < _SLOW_PUT:
        return req.FAST.broken(message, involved=[put.client])
    server, during = results[-1].request.dest, events[results[-1].arrived : results[-1].replied + 1]
    reports = [
        e.now for e in events[results[-1].arrived :] if e.kind == "told" and e.node == server
    ]
    phases = [
        (put.invoked, during[0].now, put.client, "before the put reached the leader"),
        (during[0].now, reports[0], server, "between the request and Raft's `submit`"),
        (reports[-1], during[-1].now, server, "between `apply` and the reply"),
        (during[-1].now, end, put.client, "between the reply and returning"),
    ]
    begin, end, node, phase = max(phases, key=lambda each: each[1] - each[0])
    return req.FAST.broken(
        f"{message}\nIn the last put, {node} spent {(end - begin) / 1e3:.0f} ms {phase}.",
        at_fault=node,
        files=req.SERVER_FILES[::-1] if node == server else req.CLERK_FILES,
        moment=end,
    )
