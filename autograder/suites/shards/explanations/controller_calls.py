"""The evidence for a shard controller's failed call."""

from __future__ import annotations

from collections.abc import Mapping

from msgspec.structs import replace

from autograder.checkers import Operation
from autograder.cluster.runner.ending import failure_message
from autograder.cluster.runner.violation import record_of, with_rejected
from autograder.suites.shards import requirements as req
from autograder.suites.shards.explanations.config_history import name_with_config
from autograder.suites.support.explanations.attempts import describe_attempts
from autograder.suites.support.explanations.causes import cites
from autograder.suites.support.operations.requests import Request, RequestFailed
from autograder.testkit import Cluster, Event, Violation


def add_requests(
    cluster: Cluster, calls: Mapping[Request, Operation], error: Exception
) -> Violation | None:
    """List the requests of the controller at fault, or else of the one that was active last."""
    record = record_of(error)
    if record is None or record.rule == req.BALANCE or record.moment is not None:
        return None
    latest = {call.node: call for call in calls.values()}
    active = (event.node for event in reversed(cluster.trace.events) if event.node in latest)
    if (call := latest.get(record.at_fault or next(active, ""))) is None:
        return None
    requests = describe_attempts(cluster, call, name_with_config)
    record = replace(record, files=record.files or req.CONTROLLER_FILES)
    is_wrong_return = cites(error, req.MAKES_CHANGE, req.KEEPS_ALL_CHANGES, req.AWAITS_SHARDS)
    if is_wrong_return or isinstance(error, RequestFailed):
        record = with_rejected(record, _ask_event(cluster, call))
    return Violation(f"{failure_message(error)}\n{requests}").with_record(record)


def _ask_event(cluster: Cluster, call: Operation) -> Event | None:
    asked = (e for e in cluster.trace.events if (e.node, e.now) == (call.node, call.invoked))
    return next((event for event in asked if event.calls(call.name)), None)
