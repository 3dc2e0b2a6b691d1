"""Further lines for a failure message, which show how far an update has spread."""

from __future__ import annotations

from collections import Counter
from typing import Any

from autograder.base.wording import at, short
from autograder.checkers.calls import succeeded
from autograder.maelstrom.latency import between_servers
from autograder.report.diagram_input import decode_body
from autograder.testkit import Cluster, Run

_MAX_ROWS = 5


def describe_spread(cluster: Cluster, number: int, since: int) -> str:
    """List the links on which a message with `number` in it was sent, from the time `since` on."""
    counts: Counter[tuple[str, str]] = Counter()
    latest = {}
    for event in cluster.trace.events:
        message = event.message
        if (
            event.now >= since
            and message
            and between_servers(message)
            and _contains(decode_body(message), number)
        ):
            link = f"{message.src} to {message.dest}"
            counts[link, event.kind] += 1
            if event.kind == "send":
                latest[link] = event.now
    rows = [
        f"\n{link}: {counts[link, 'send']} sent (the last {at(now)}), {counts[link, 'deliver']} delivered"
        for link, now in latest.items()
    ]
    if len(cluster.members) == 1 or len(rows) > _MAX_ROWS:
        return ""
    return f"\nMessages between nodes that contain the number {number}:{''.join(rows) or ' none'}"


def _contains(body: Any, number: int) -> bool:
    values = [body]
    while values:  # a message may be nested too deeply for recursion
        value = values.pop()
        if isinstance(value, dict):
            values += (
                each for name, each in value.items() if name not in ("msg_id", "in_reply_to")
            )
        elif isinstance(value, list):
            values += value
        elif value == number:
            return True
    return False


def describe_counts(run: Run) -> str:
    """List each node's acknowledged additions and its last read."""
    rows = []
    for node in run.nodes[:_MAX_ROWS]:
        own = [op for op in run.operations if op.node == node.id and succeeded(op)]
        deltas = [op.args[0] for op in own if op.name == "add"]
        reads = [f", and last read {op.result}" for op in own if op.name == "read"]
        rows.append(
            f"\n{node.id} acknowledged adds with a sum of {sum(deltas)}{''.join(reads[-1:])}"
        )
    return "".join(rows) + _first_low_read(run)


def _first_low_read(run: Run) -> str:
    done = [*filter(succeeded, run.operations)]
    grows = all(op.args[0] >= 0 for op in run.operations if op.name == "add")
    for read in (op for op in done if grows and op.name == "read"):
        adds = (op for op in done if (op.name, op.node) == ("add", read.node))
        deltas = [op.args[0] for op in adds if (op.returned or 0) < read.invoked]
        if read.result < sum(deltas):
            when = f"{at(read.returned)}, after its own adds of {short(deltas)}"
            return f"\n{read.node} read only {read.result} {when}"
    return ""
