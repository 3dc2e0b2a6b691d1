"""The choice of the requirement that a failed request has broken, from the earlier requests."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from itertools import pairwise
from typing import Any

from autograder.base.wording import format_call
from autograder.checkers import MAYBE, Operation
from autograder.cluster.runner.violation import record_of
from autograder.suites.shards import requirements as req
from autograder.suites.shards.explanations.config_history import name_with_config
from autograder.suites.shards.harness.configs import shard_of
from autograder.suites.shards.harness.groups import BYSTANDER
from autograder.suites.support.explanations.attempts import describe_attempts
from autograder.suites.support.explanations.exchanges import Exchange, find_exchange, read_exchanges
from autograder.suites.support.explanations.raft_calls import describe_restore, excerpt
from autograder.suites.support.operations.requests import (
    DEPOSED,
    MISMATCH,
    MISSING,
    UNAVAILABLE,
    WRONG_GROUP,
    RequestFailed,
    describe,
    is_result,
)
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Event, Requirement, Violation

_STEPS = "freeze", "install", "delete"
_MAX_CHANGES = 4  # that a failure lists


def _shard(exchange: Exchange) -> Any:
    key = exchange.key
    return shard_of(key) if isinstance(key, str) else exchange.request.body.get("shard")


def _group(exchange: Exchange) -> str:
    return exchange.request.dest[0]


def _contents(exchange: Exchange) -> dict[str, Any]:
    return {**exchange.request.body, "msg_id": None, "state": None}


# ---- scripted groups -----------------------------------------------------------------------------


def diagnose_server(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite a requirement for a request that the test has sent to a scripted group."""
    if not isinstance(error, RequestFailed) or (route := error.request.route) is None:
        return None
    exchanges = read_exchanges(cluster)
    if (exchange := find_exchange(exchanges, route)) is None:
        requirement = req.LINEARIZABLE if is_result(error.outcome) else req.COMPLETES
        return requirement.broken(str(error), at_fault=route.server)
    shard = _shard(exchange)
    earlier = [e for e in exchanges if e.arrived < exchange.arrived and _shard(e) == shard]
    requirement = _server_requirement(error, exchange, earlier)
    preceding = _describe_changes(exchange, earlier)
    message = f"{error}{preceding}"
    answered, events = _answered(earlier), cluster.trace.events
    recent = [each for each in _since_last_get(exchange, answered) if each.reply]
    moves = [e for e in recent if e.request.body.get("state") and not _is_old(e, answered)]
    old = [each for each in recent if _is_old(each, answered)]
    position = exchange.replied  # of the event that has most likely gone wrong
    if earlier and earlier[0].arrived < exchange.restored:
        message = f"{error}\n{describe_restore(cluster, exchange)}{preceding}"
        position = exchange.restored
    elif moves and requirement.rule in (req.CONTENTS, req.NO_LOSS, req.LINEARIZABILITY):
        state = excerpt(moves[-1].request.body["state"], exchange.key, route.client)
        message += f"\nThe state from the Freeze, which {_group(moves[-1])} installed: {state}"
        changes = [each for each in old if each.request.type != "freeze"]
        position = (changes or moves)[-1].replied
    elif old and requirement in (req.KEEPS_SERVING, req.IGNORES_OLD_STEP):
        position = old[-1].replied
    elif requirement is req.SERVES and recent:
        position = recent[-1].replied
    return requirement.broken(
        message,
        at_fault=events[position].node if exchange.reply else route.server,
        moment=events[position].now if exchange.reply else None,
        involved=[route.server, route.client],
        details={"shard": shard},
        subjects=[exchange.key or f"shard {shard}"],
        rejected=exchange.response(cluster),
    )


def _describe_changes(exchange: Exchange, earlier: list[Exchange]) -> str:
    """Return a line with the last puts and steps before a request, or "" if there were none."""
    changes = [each for each in _answered(earlier) if each.request.type != "get"]
    names = ", ".join(_describe_change(each, changes) for each in changes[-_MAX_CHANGES:])
    return names and f"\nBefore that, for shard {_shard(exchange)}: {names}."


def _describe_change(change: Exchange, others: list[Exchange]) -> str:
    body, group = change.request.body, _group(change)
    if change.request.type == "put":
        error = f" ({describe(change.reply['code'])})" if change.reply.get("code") else ""
        kind = "retried put" if _is_retry(change, others) else "put"
        put = format_call(kind, body["key"], body["value"], body["version"])
        return f"{body['client']}'s {put} at {group}{error}"
    name = f"{change.request.type.title()}(config={body['config']}) at {group}"
    if not _is_old(change, others):
        return name
    own = (each for each in others if each.arrived < change.arrived and _group(each) == group)
    is_late = any(each.request.body.get("config", 0) > body["config"] for each in own)
    return f"a {'late' if is_late else 'duplicate'} {name}"


def _answered(exchanges: list[Exchange]) -> list[Exchange]:
    return [each for each in exchanges if each.reply.get("code") not in (UNAVAILABLE, DEPOSED)]


def _server_requirement(
    error: RequestFailed, exchange: Exchange, earlier: list[Exchange]
) -> Requirement:
    """Choose the requirement for a failed request. `earlier` has the requests for the same shard."""
    has_result = is_result(error.outcome)
    if not exchange.at_leader or exchange.was_deposed:
        return req.RESULT_FROM_LOG if has_result else req.ERROR_FROM_LOG
    if exchange.request.type in _STEPS:
        return req.ACKNOWLEDGES_OLD if _is_old(exchange, earlier) else req.ACKNOWLEDGES
    if has_result and exchange.request.type == "get" and not exchange.places("submitted"):
        return req.RESULT_FROM_LOG
    answered = _answered(earlier)
    recent = _since_last_get(exchange, answered)
    own = [each for each in recent if _group(each) == _group(exchange)]
    old = own[-1].request.type if own and _is_old(own[-1], answered) else ""
    if error.outcome == WRONG_GROUP:
        return req.KEEPS_SERVING if old in ("freeze", "delete") else req.SERVES
    if not has_result:
        return req.REPLIES
    if error.allowed == (WRONG_GROUP,):
        # Until the group has let go of the shard, the bug may as well be in the freeze.
        had_left = any(
            each.request.type == "delete" or each.reply.get("code") == WRONG_GROUP
            for each in answered
            if _group(each) == _group(exchange)
        )
        return req.IGNORES_OLD_STEP if old == "install" and had_left else req.REFUSES
    return _wrong_data(error, exchange, answered, recent)


def _wrong_data(
    error: RequestFailed, exchange: Exchange, earlier: list[Exchange], recent: list[Exchange]
) -> Requirement:
    """Choose the requirement for a wrong result by the events since the key was last seen intact."""
    if _is_retry(exchange, [each for each in earlier if each.reply.get("code") != WRONG_GROUP]):
        return req.PUT_ONCE
    is_other_error = {error.outcome, *error.allowed} == {MISSING, MISMATCH}
    if record_of(error):
        return req.RIGHT_REJECTION if is_other_error else req.ANY_STRING
    installs = (e for e in recent if e.request.type == "install" and not _is_old(e, earlier))
    has_moved = any(installs) and any(each.request.type == "freeze" for each in earlier)
    has_retry = any(_is_retry(each, earlier) for each in recent)
    if any(_is_old(each, earlier) for each in recent):
        if has_retry or exchange.request.type == "put":
            return req.LATEST_DATA
        return req.KEEPS_FROZEN_DATA if has_moved else req.IGNORES_OLD_STEP
    if has_moved or has_retry:
        return req.MOVES_DATA if has_moved else req.PUT_ONCE
    return req.RIGHT_REJECTION if is_other_error else req.STORE_RESULT


def _since_last_get(exchange: Exchange, earlier: list[Exchange]) -> list[Exchange]:
    """Return the changes since the last checked get that had returned a result for the same key."""
    checked = (each for each in earlier if each.request.src != BYSTANDER)
    gets = (each for each in checked if each.request.type == "get" and each.key == exchange.key)
    seen = max(
        (e.arrived for e in gets if e.has_result and e.replied < exchange.arrived), default=0
    )
    return [each for each in earlier if each.arrived > seen and each.request.type != "get"]


def _is_retry(put: Exchange, others: list[Exchange]) -> bool:
    before = (_contents(each) for each in others if each.arrived < put.arrived)
    return put.request.type == "put" and _contents(put) in before


def _is_old(step: Exchange, others: list[Exchange]) -> bool:
    """Return whether a request is a step that its group has seen before, or that arrived late."""
    return step.request.type in _STEPS and any(
        _contents(each) == _contents(step)
        or each.request.body["config"] > step.request.body["config"]
        for each in others
        if each.request.type in _STEPS
        and each.arrived < step.arrived
        and _group(each) == _group(step)
    )


# ---- clerks --------------------------------------------------------------------------------------


def diagnose_clerk(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite a requirement for an operation of a clerk whose groups are fakes."""
    if not isinstance(error, RequestFailed):
        return None
    [operation] = error.evidence
    if error.outcome is None:
        requirement = req.FINDS_SHARD
    elif not (is_result(error.outcome) and error.allowed):
        requirement = req.KEEPS_TRYING
    else:
        requirement = req.RETURNS_REPLY
        if renumbered := _renumbered(cluster, [operation], error):
            return renumbered
    message = f"{error}\n{describe_attempts(cluster, operation, name_with_config)}"
    return requirement.broken(
        message, error.evidence, at_fault=operation.client, moment=operation.returned
    )


def _renumbered(
    cluster: Cluster, operations: Iterable[Operation], error: Violation
) -> Violation | None:
    """Blame the clerk if the attempts at a put had different client names or numbers."""
    attempts: dict[str, list[tuple[Event, str]]] = defaultdict(list)
    for event in cluster.trace.events:
        if event.kind == "send" and event.message and event.message.type == "put":
            put = event.message.body
            args = put.get("key"), put.get("value"), put.get("version")  # they may be unhashable
            name = f"number {put.get('number')} of {put.get('client')!r}"
            attempts[repr(args)].append((event, name))
    for operation in operations:
        sent = attempts[repr(operation.args)]
        for (before, first), (retry, second) in pairwise(sent):
            if before.now >= operation.invoked and first != second:
                clerk = operation.client
                message = f"{error}\n{clerk} sent {operation} as {first}, and again as {second}."
                return req.SAME_NUMBER.broken(
                    message, error.evidence, at_fault=clerk, rejected=[retry, before]
                )
    return None


# ---- the whole store -----------------------------------------------------------------------------


def diagnose_store(cluster: Cluster, error: Exception) -> Violation | None:
    """Cite a requirement for a client's operation, and blame a program if the trace proves its fault."""
    if not isinstance(error, Violation) or not error.evidence:
        return None
    symptom = error.symptom if isinstance(error, OperationFailed) else None
    operation = error.evidence[0]
    is_retryable = operation.error in (MAYBE, WRONG_GROUP)
    if symptom is Symptom.GAVE_UP or (symptom and is_retryable):
        return req.KEEPS_TRYING.broken(str(error), error.evidence, at_fault=operation.client)
    if symptom is Symptom.TOO_MANY_REQUESTS:
        return req.CLERK_RATE.broken(str(error), error.evidence)
    if symptom is Symptom.WRONG_REJECTION:
        return req.RIGHT_REJECTION.broken(str(error), error.evidence)
    if symptom in (Symptom.OVERDUE, Symptom.UNDOCUMENTED_ERROR):
        return _wrong_owner(cluster, error, req.SERVES) or req.COMPLETES.broken(
            f"{error}\n{describe_attempts(cluster, operation, name_with_config)}", error.evidence
        )
    rejected = (
        e for e in cluster.history if e.error == MISMATCH and e.args[0] == operation.args[0]
    )
    cause = _renumbered(cluster, rejected, error) or _wrong_owner(cluster, error, req.REFUSES)
    return cause or req.LINEARIZABLE.broken(str(error), error.evidence)


def _wrong_owner(cluster: Cluster, error: Violation, requirement: Requirement) -> Violation | None:
    """Blame a server that has broken `SERVES` or `REFUSES` for the shard of the failed operation."""
    shard = shard_of(error.evidence[0].args[0])
    exchanges = [each for each in read_exchanges(cluster) if _shard(each) == shard]
    steps = [
        e
        for e in exchanges
        if e.request.type in _STEPS and isinstance(e.request.body.get("config"), int)
    ]
    must_serve = requirement is req.SERVES
    for exchange in exchanges:
        is_read = exchange.request.type == "get" and exchange.has_result
        is_suspect = exchange.reply.get("code") == WRONG_GROUP if must_serve else is_read
        step = _last_step(exchange, steps) if is_suspect and exchange.key is not None else None
        if step and step.request.type == ("install" if must_serve else "freeze"):
            server, now = exchange.request.dest, cluster.trace.events[exchange.replied].now / 1e6
            return requirement.broken(
                f"{error}\nAt {now:.3f} s, {server} {'replied WrongGroup for' if must_serve else 'served'} "
                f"shard {shard}, although its group had acknowledged the {step.request.type} for "
                f"configuration {step.request.body['config']} and knew of no later configuration.",
                error.evidence,
                at_fault=server,
                rejected=exchange.response(cluster),
            )
    return None


def _last_step(exchange: Exchange, steps: list[Exchange]) -> Exchange | None:
    """Return the acknowledged step that decided on a request's ownership, if there is no doubt."""
    known = [e for e in steps if _group(e) == _group(exchange) and e.arrived < exchange.replied]
    config = max([1, *(each.request.body["config"] for each in known)])
    latest = [each for each in known if each.request.body["config"] == config]
    if len({each.request.type == "install" for each in latest}) > 1:
        return None
    return next((e for e in latest if e.has_result and e.replied < exchange.arrived), None)
