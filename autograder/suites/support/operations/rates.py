"""Measurements of how often a client sends requests."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable
from itertools import pairwise

from autograder.testkit import Cluster

BURST_FACTOR = 1.25  # a single second may exceed a limit on the request rate by this factor


def peak_per_second(times: list[float]) -> int:
    """Return the largest number of the sorted `times` that fall within any one second."""
    return max((bisect_left(times, now + 1) - n for n, now in enumerate(times)), default=0)


def longest_gap(times: Iterable[float]) -> float:
    """Return the longest interval between two consecutive `times`, or 0 if there are fewer."""
    return max((after - before for before, after in pairwise(times)), default=0.0)


def first_gap(times: Iterable[float], limit: float) -> tuple[float, int | None]:
    """Return the first interval over `limit` seconds and its end in microseconds, or (0, None)."""
    gaps = ((after - before, round(after * 1e6)) for before, after in pairwise(times))
    return next((gap for gap in gaps if gap[0] > limit), (0.0, None))


def send_times(cluster: Cluster, type: str) -> list[float]:
    """Return the times at which messages of a type were sent, in seconds."""
    sent = (event for event in cluster.trace.events if event.kind == "send")
    return [each.now / 1e6 for each in sent if each.message and each.message.type == type]
