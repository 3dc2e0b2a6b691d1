"""A follower's log before and after it receives a snapshot."""

from __future__ import annotations

import json
from pathlib import Path

from autograder.cluster import Cluster
from autograder.suites.raft.harness.scripted_peers import as_dict
from autograder.suites.raft.harness.wire import AppendEntries, Entry, InstallSnapshot
from book.figures.figure_8 import RAFT
from book.figures.group import MEMBER
from book.figures.page import Figure
from book.figures.raft_state import Log, draw_logs, read_logs
from book.figures.runs import run

SEATS = "12A", "12B", "12C", "12D", "12E"


def install(root: Path, index: int, term: int, committed: int) -> Figure:
    """Send a snapshot that ends at `index` and `term` to a follower with five entries of term 1."""
    rows: dict[str, Log] = {}

    async def scenario(cluster: Cluster) -> None:
        await cluster.start(MEMBER, "n3", ("n1", "n2", "n3"), raft=RAFT)
        entries = tuple(Entry(1, seat) for seat in SEATS)
        append = AppendEntries(1, "n1", entries=entries, leader_commit=committed)
        await cluster.call("n3", as_dict(append))
        rows["before"] = (await read_logs(cluster))["n3"]
        rows["arrives"] = Log([], index, term)
        snapshot = InstallSnapshot(term + 1, "n2", index, term, json.dumps(SEATS[:index]))
        await cluster.call("n3", as_dict(snapshot))
        rows["after"] = (await read_logs(cluster))["n3"]

    run(scenario, root=root).must_pass()
    return draw_logs(rows, tones={"snapshot": "first"}, marks={("before", index): "key"}, width=55)
