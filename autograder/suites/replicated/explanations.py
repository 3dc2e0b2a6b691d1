"""The blame for a failed request, and the events that show how it came about.

One bug fails many scenarios, often in their setup. So an explanation describes the server's role and its
log while the request waited, and not the scenario. The rule and the kind are always the check's.
"""

from __future__ import annotations

from collections.abc import Iterator

from autograder.checkers import Operation
from autograder.cluster.runner.violation import explained, mistake_then_symptom, record_of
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
from autograder.suites.support.operations.requests import (
    DEPOSED,
    OK,
    TIMEOUT,
    UNAVAILABLE,
    RequestFailed,
    describe,
    is_result,
)
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Kind, Violation
from labs.node import CallTimeout

_SLOW_PUT = 10_000  # microseconds


def diagnose_server(cluster: Cluster, error: Exception) -> Violation | None:
    """Explain the failure of a request that the test has sent to a scripted group."""
    if not isinstance(error, RequestFailed) or (route := error.request.route) is None:
        return _diagnose_missing_snapshot(cluster, error)
    exchanges = read_exchanges(cluster)
    if (exchange := find_exchange(exchanges, route)) is None:
        return explained(error, str(error), at_fault=route.server, files=req.SERVER_FILES)
    earlier = [e for e in exchanges if e.arrived < exchange.arrived and e.key == exchange.key]
    is_from_snapshot = False
    if is_result(error.outcome):
        if _is_unsubmitted(exchange, earlier):  # the scenario's reason assumes an entry
            message = (
                f"{error.request.name} ended with {describe(error.outcome or OK)}, although "
                f"{route.server}{' was not the leader and' * (not exchange.at_leader)} had submitted "
                "no log entry for it"
            )
            return _blame(cluster, exchange, error, message)
        if skipped := _find_unlogged([exchange, *_writes(earlier)], earlier):
            return _unlogged(cluster, skipped, error)
        is_from_snapshot = _comes_from_snapshot(cluster, exchange, earlier)
    is_first = exchange is exchanges[0] and not cluster.trace.injected
    has_new_case = any(event.kind == "case" for event in cluster.trace.events[exchange.restored :])
    if is_first or (is_from_snapshot and has_new_case):
        cluster.trace.labels.clear()  # the cause precedes the events that they announce
    had_key = any(each.arrived < exchange.restored for each in earlier)
    lines = filter(None, _observations(cluster, error, exchange, had_key))
    return _blame(cluster, exchange, error, "\n".join([str(error), *lines]), is_from_snapshot)


def _blame(
    cluster: Cluster,
    exchange: Exchange,
    error: Violation,
    message: str,
    is_from_snapshot: bool = False,
) -> Violation:
    position = exchange.restored if is_from_snapshot else exchange.replied
    is_about_role = exchange.was_deposed or not (exchange.at_leader or exchange.has_result)
    return explained(
        error,
        message,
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
    """Report that the last request, which should have brought on a snapshot, skipped the log."""
    record = record_of(error)
    if not record or record.rule != req.SNAPSHOTS or record.kind is Kind.SAFETY:
        return None
    exchanges = read_exchanges(cluster)
    if not exchanges or not _is_unsubmitted(exchanges[-1], exchanges):
        return None
    message = mistake_then_symptom(_describe_unlogged(cluster, exchanges[-1]), error)
    return explained(
        error,
        message,
        at_fault=record.at_fault,
        files=req.SERVER_FILES,
        rejected=exchanges[-1].response(cluster),
    )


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
    message = f"{error}\n{_describe_unlogged(cluster, exchange)}"
    return _blame(cluster, exchange, error, message)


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
    """List the attempts of a clerk whose servers are fakes."""
    if not isinstance(error, RequestFailed):
        return None
    [operation] = error.evidence
    leader = f" ({group.leader} is the leader)" * (error.outcome is None)
    message = f"{error}{leader}\n{describe_attempts(group.cluster, operation)}"
    return explained(error, message, at_fault=operation.client, moment=operation.returned)


def diagnose_group(cluster: Cluster, error: Exception) -> Violation | None:
    """Explain the failure of an operation that involves both the student's clerk and their servers."""
    if not isinstance(error, OperationFailed) or not error.evidence:
        return None
    operation = error.evidence[0]
    if _has_ids(cluster, operation) and (mistake := find_wrong_id(cluster, operation)):
        clerk, description, request = mistake
        message = mistake_then_symptom(description, error)
        return explained(error, message, at_fault=clerk, files=req.CLERK_FILES, rejected=request)
    message = f"{error}\n{describe_attempts(cluster, operation)}"
    has_given_up = operation.error in (UNAVAILABLE, DEPOSED, CallTimeout.code)
    if has_given_up or error.symptom is Symptom.TOO_MANY_REQUESTS:
        return explained(error, message, at_fault=operation.client, files=req.CLERK_FILES)
    return explained(error, message)


def _has_ids(cluster: Cluster, operation: Operation) -> bool:
    """Return whether an operation's process sends the numbered requests of step 3."""
    sent = (e.message for e in cluster.trace.events if (e.kind, e.node) == ("send", operation.node))
    return any(message and "number" in message.body for message in sent)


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
