"""Message counts of a run, in the format of Maelstrom's `net` statistics."""

from __future__ import annotations

from collections import Counter
from typing import Any

from autograder.cluster.trace import Trace
from autograder.maelstrom.latency import between_servers


def count_messages(trace: Trace, operations: int) -> dict[str, dict[str, Any]]:
    """Count the messages sent and received: in all, with clients, and between servers."""
    counts = Counter(
        (event.kind, between_servers(event.message)) for event in trace.events if event.message
    )

    def totals(*groups: bool) -> dict[str, Any]:
        sent = sum(counts["send", servers] for servers in groups)
        return {
            "send-count": sent,
            "recv-count": sum(counts["deliver", servers] for servers in groups),
            "msg-count": sent,
            "msgs-per-op": sent / operations if operations else None,
        }

    return {"all": totals(False, True), "clients": totals(False), "servers": totals(True)}
