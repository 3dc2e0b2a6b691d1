"""The search for a controller's wrong put, which explains a later failure of any program."""

from __future__ import annotations

import math
from itertools import pairwise
from typing import Any

import msgspec

from autograder.cluster.runner.ending import failure_message
from autograder.cluster.runner.violation import explained, mistake_then_symptom, record_of
from autograder.suites.shards import requirements as req
from autograder.suites.shards.checks.assignments import stored_configs
from autograder.suites.shards.harness.configs import SHARDS, Config
from autograder.suites.support.explanations.attempts import message_name
from autograder.suites.support.explanations.causes import cites
from autograder.suites.support.operations.requests import RequestFailed
from autograder.suites.support.stores.fake_store import FakeStore, HandledRequest
from autograder.testkit import Cluster, Kind, NodeFault, Violation

_Step = tuple[str, int, int]  # a request's type, shard and configuration number
_CHECKS_OF_PUTS = req.NO_OVERWRITE, req.FINISHES_FIRST, req.HIGHER_NUMBER, req.STEP_ORDER


def diagnose_controllers(cluster: Cluster, store: FakeStore, error: Exception) -> Violation | None:
    """Report the first put of an invalid configuration, over a later one, or before a move's end."""
    if isinstance(error, NodeFault) or cites(error, *_CHECKS_OF_PUTS):
        return None
    if invalid := _find_invalid(cluster, store, error):
        return invalid
    acknowledged = _acknowledged_steps(cluster)
    for (first, old), (put, new) in pairwise(stored_configs(store)):
        is_same = (new.number, new.owners) == (old.number, old.owners)
        is_takeover = not is_same and put.client != first.client
        # The steps of a move that the test has begun itself are not all in the trace.
        is_completion = is_same and new.before is None and first.client in cluster.members
        if put.client not in cluster.members or not (is_takeover or is_completion):
            continue
        action = f"stored its configuration {new.number} over configuration {old.number}"
        if is_takeover and (new.before or new).number < old.number:
            problem = f"{action}, which it had not built on"
        elif step := _missing_step(acknowledged, old, put.now):
            action = action if is_takeover else f"removed `before` from configuration {old.number}"
            problem = f"{action}, although no group had acknowledged its {step}"
        else:
            continue
        return _blame(put, problem, error)
    return None


def _find_invalid(cluster: Cluster, store: FakeStore, error: Exception) -> Violation | None:
    used, record = set(), record_of(error)
    is_stall = record.kind is Kind.PROGRESS if record else isinstance(error, RequestFailed)
    for put, new in stored_configs(store):
        if new.before is None or put.client not in cluster.members:
            continue
        has_idle_group = is_stall and len({*new.owners}) < min(len(new.groups), SHARDS)
        if len(new.owners) != SHARDS or {*new.owners} - {*new.groups} or has_idle_group:
            problem = f"stored the owners {new.owners} for the groups {[*new.groups]}"
            return _blame(put, problem, error, req.ASSIGNMENT_FILES)
        if new.number in used and new.number <= new.before.number:
            problem = f"began a second reconfiguration with the number {new.number}"
            return _blame(put, problem, error)
        used.add(new.number)
    return None


def _blame(
    put: HandledRequest,
    problem: str,
    error: Exception,
    files: tuple[str, ...] = req.CONTROLLER_FILES,
) -> Violation:
    return explained(
        error,
        mistake_then_symptom(f"at {put.now:.3f} s, {put.client} {problem}", failure_message(error)),
        at_fault=put.client,
        files=files,
        moment=round(put.now * 1e6),
        rejected=put.message,
    )


def name_with_config(body: dict[str, Any]) -> str:
    """Name a request or a reply, with the configuration that it refers to or contains."""
    if "config" in body:
        return f"{body['type'].title()}(config={body['config']})"
    try:
        config = msgspec.json.decode(str(body.get("value")), type=Config)
    except msgspec.DecodeError:
        return message_name(body)
    text = f"config {config.number}{' with `before`' * bool(config.before)}, version {body.get('version')}"
    return f"put({text})" if body["type"] == "put" else text


def _acknowledged_steps(cluster: Cluster) -> dict[_Step, float]:
    """Return the time of the first reply to each freeze and install, in seconds."""
    requests: dict[tuple[str, int | None], _Step] = {}
    times: dict[_Step, float] = {}
    for event in cluster.trace.events:
        if (message := event.message) is None:
            continue
        if message.type in ("freeze", "install"):
            match message.body:
                case {"shard": int(shard), "config": int(number)}:
                    requests[message.src, message.msg_id] = message.type, shard, number
        elif message.type in ("freeze_ok", "install_ok") and (
            step := requests.get((message.dest, message.in_reply_to))
        ):
            times.setdefault(step, event.now / 1e6)
    return times


def _missing_step(acknowledged: dict[_Step, float], config: Config, now: float) -> str:
    """Describe a freeze or an install of a configuration that had no reply by `now`, or return ""."""
    owners = zip((config.before or config).owners, config.owners, strict=False)
    missing = (
        f"{step} of shard {shard}"
        for shard, (old, new) in enumerate(owners)
        for step in (("freeze", "install") if old else ("install",))
        if old != new and acknowledged.get((step, shard, config.number), math.inf) > now
    )
    return next(missing, "")
