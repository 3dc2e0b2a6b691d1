"""Checks of the number of messages and the latency of a broadcast."""

from __future__ import annotations

from collections import Counter

from autograder.checkers import Operation
from autograder.maelstrom.latency import between_servers
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.workloads import check_history
from autograder.testkit import Cluster, Run


def check_performance(run: Run, messages: float, median: float, longest: float) -> None:
    """Check the history, the messages per operation, and the latencies in milliseconds.

    Only messages between nodes count. The latencies are Maelstrom's `stable-latencies`: the time from
    when a message is first known to the last read that lacks it. No single operation may take longer
    than `longest` either.
    """
    stats = check_history(run)
    run.cluster.count_rounds()
    sent = messages_per_operation(run, stats["acknowledged-count"])
    if sent > messages:
        raise req.FEW_MESSAGES.broken(
            f"nodes sent each other {sent:.2f} messages per operation; expected at most {messages:g}"
        )
    latencies = stats["stable-latencies"]
    req.BROADCAST_REPLIES.check(latencies, "no broadcast was acknowledged; expected all of them")
    for which, quantile, limit in (("median", 0.5, median), ("maximum", 1.0, longest)):
        if latencies[quantile] > limit:
            raise req.LOW_LATENCY.broken(
                f"the {which} broadcast latency was {latencies[quantile]:.1f} ms; "
                f"expected at most {limit:g} ms"
            )
    _check_response_times(run, longest)


def messages_per_operation(run: Run, told: int) -> float:
    """Return the number of messages between nodes per client operation.

    `told` is the number of acknowledged broadcasts. On average, half of the operations are
    broadcasts. If a seed draws more, the divisor is `2 * told`, so that the program is not
    penalized.
    """
    sent = run.net()["servers"]
    return float(min(sent["msgs-per-op"], sent["send-count"] / (2 * max(told, 1))))


def _check_response_times(run: Run, limit: float) -> None:
    """Check that every operation got a reply within `limit` milliseconds."""
    for op in run.operations:
        if op.returned is None or op.returned - op.invoked > 1000 * limit:
            raise req.FAST_REPLIES.broken(
                f"{op.node} received {op} at {op.invoked / 1e6:.3f} s and {_describe_response(op)}; "
                f"expected a reply within {limit:g} ms without faults",
                [op],
                involved=[op.node],
            )


def _describe_response(operation: Operation) -> str:
    if operation.returned is None:
        return "did not reply"
    return f"replied after {(operation.returned - operation.invoked) / 1000:.0f} ms"


def busiest_since(cluster: Cluster, since: float) -> tuple[str, int]:
    """Return the node that sent the most messages to servers after `since` seconds, and its count."""
    sent = Counter(
        event.message.src
        for event in cluster.trace.events
        if event.now >= since * 1e6
        and event.kind == "send"
        and event.message is not None
        and between_servers(event.message)
    )
    return (sent.most_common(1) or [("n1", 0)])[0]
