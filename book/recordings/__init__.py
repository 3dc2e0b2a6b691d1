"""Histories and measurements recorded from real databases, so that the book's build needs none.

__main__.py      records the histories again: `python -m book.recordings redis etcd`
clients.py       clients that read, write and record their operations
redis.py         a Redis primary with a high-latency replica
etcd.py          a three-server etcd cluster

benchmark.py     measures the course's store and etcd again: `python -m book.recordings.benchmark`
README.md        its method and its table of results
results.py       reads its record
groups.py        both stores behind one interface
etcd_clerk.py    the clerk of the labs, for etcd
grpc_channel.py  a minimal gRPC client
"""

from __future__ import annotations

import json
from pathlib import Path

from autograder.checkers.histories.judge import Judged, judge

FOLDER = Path(__file__).parent
BENCHMARK = FOLDER / "benchmark.jsonl"


def recorded(name: str) -> tuple[Judged, int]:
    """Check a recording. Return the result and the time of the kill, in microseconds from the start."""
    data = (FOLDER / f"{name}.jsonl").read_bytes()
    events = [json.loads(line) for line in data.splitlines()]
    (killed,) = (event["invoked"] for event in events if event.get("process") == "nemesis")
    first = min(event["invoked"] for event in events)
    return judge(data, "cas-store"), round(1e6 * (killed - first))
