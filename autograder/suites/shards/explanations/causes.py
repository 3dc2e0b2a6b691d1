"""The earlier requests that explain a failed one, and the program that they prove to be at fault."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from itertools import pairwise
from typing import Any

from autograder.base.wording import format_call
from autograder.checkers import MAYBE, Operation
from autograder.cluster.runner.violation import explained
from autograder.suites.shards import requirements as req
from autograder.suites.shards.explanations.config_history import name_with_config
from autograder.suites.shards.harness.configs import shard_of
from autograder.suites.shards.harness.groups import BYSTANDER
from autograder.suites.support.explanations.attempts import describe_attempts
from autograder.suites.support.explanations.causes import cites
from autograder.suites.support.explanations.exchanges import Exchange, find_exchange, read_exchanges
from autograder.suites.support.explanations.raft_calls import describe_restore, excerpt
from autograder.suites.support.operations.requests import (
    DEPOSED,
    MISMATCH,
    UNAVAILABLE,
    WRONG_GROUP,
    RequestFailed,
    describe,
    is_result,
)
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Event, Violation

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
    """Add the earlier changes of its shard to the failure of a request to a scripted group."""
    if not isinstance(error, RequestFailed) or (route := error.request.route) is None:
        return None
    exchanges = read_exchanges(cluster)
    if (exchange := find_exchange(exchanges, route)) is None:
        return explained(error, str(error), at_fault=route.server)
    shard = _shard(exchange)
    earlier = [e for e in exchanges if e.arrived < exchange.arrived and _shard(e) == shard]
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
    elif moves and is_result(error.outcome) and WRONG_GROUP not in error.allowed:
        state = excerpt(moves[-1].request.body["state"], exchange.key, route.client)
        message += f"\nThe state from the Freeze, which {_group(moves[-1])} installed: {state}"
        changes = [each for each in old if each.request.type != "freeze"]
        position = (changes or moves)[-1].replied
    elif old and cites(error, req.KEEPS_SERVING, req.IGNORES_OLD_STEP):
        position = old[-1].replied
    elif recent and cites(error, req.SERVES):
        position = recent[-1].replied
    return explained(
        error,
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
    """List the attempts of a failed operation of a clerk whose groups are fakes."""
    if not isinstance(error, RequestFailed):
        return None
    [operation] = error.evidence
    if cites(error, req.RETURNS_REPLY) and (renumbered := _renumbered(cluster, [operation], error)):
        return renumbered
    message = f"{error}\n{describe_attempts(cluster, operation, name_with_config)}"
    return explained(error, message, at_fault=operation.client, moment=operation.returned)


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
                return explained(error, message, at_fault=clerk, rejected=[retry, before])
    return None


# ---- the whole store -----------------------------------------------------------------------------


def diagnose_store(cluster: Cluster, error: Exception) -> Violation | None:
    """Blame a program for a client's failed operation if the trace proves its fault."""
    if not isinstance(error, Violation) or not error.evidence:
        return None
    symptom = error.symptom if isinstance(error, OperationFailed) else None
    operation = error.evidence[0]
    is_retryable = operation.error in (MAYBE, WRONG_GROUP)
    if symptom is Symptom.GAVE_UP or (symptom and is_retryable):
        return explained(error, str(error), at_fault=operation.client)
    if symptom in (Symptom.TOO_MANY_REQUESTS, Symptom.WRONG_REJECTION):
        return None
    if symptom in (Symptom.OVERDUE, Symptom.UNDOCUMENTED_ERROR):
        attempts = describe_attempts(cluster, operation, name_with_config)
        cause = _wrong_owner(cluster, error, must_serve=True)
        return cause or explained(error, f"{error}\n{attempts}")
    rejected = (
        e for e in cluster.history if e.error == MISMATCH and e.args[0] == operation.args[0]
    )
    return _renumbered(cluster, rejected, error) or _wrong_owner(cluster, error, must_serve=False)


def _wrong_owner(cluster: Cluster, error: Violation, must_serve: bool) -> Violation | None:
    """Blame a server that refused the failed operation's shard if `must_serve`, or else served it."""
    shard = shard_of(error.evidence[0].args[0])
    exchanges = [each for each in read_exchanges(cluster) if _shard(each) == shard]
    steps = [
        e
        for e in exchanges
        if e.request.type in _STEPS and isinstance(e.request.body.get("config"), int)
    ]
    for exchange in exchanges:
        is_read = exchange.request.type == "get" and exchange.has_result
        is_suspect = exchange.reply.get("code") == WRONG_GROUP if must_serve else is_read
        step = _last_step(exchange, steps) if is_suspect and exchange.key is not None else None
        if step and step.request.type == ("install" if must_serve else "freeze"):
            server, now = exchange.request.dest, cluster.trace.events[exchange.replied].now / 1e6
            return explained(
                error,
                f"{error}\nAt {now:.3f} s, {server} {'replied WrongGroup for' if must_serve else 'served'} "
                f"shard {shard}, although its group had acknowledged the {step.request.type} for "
                f"configuration {step.request.body['config']} and knew of no later configuration.",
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
