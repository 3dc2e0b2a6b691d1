"""Facts about a run that checks and explanations share: its program, its services and its crashes."""

from __future__ import annotations

from pathlib import Path

from autograder.maelstrom.services import SERVICES
from autograder.testkit import Cluster, Message
from labs.node.hosts.load import split_program

_ALLOWED_SERVICE = {"counter": "seq-kv", "log_on_lin_kv": "lin-kv", "log_efficient": "lin-kv"}


def program_of(cluster: Cluster) -> str:
    """Return the name of the module that all nodes run, such as "counter"."""
    file, _ = split_program(next(iter(cluster.members.values())).program.path)
    return Path(file).stem


def forbidden_request(cluster: Cluster) -> Message | None:
    """Return the first message to a service that the program's challenge does not name."""
    forbidden = {*SERVICES} - {_ALLOWED_SERVICE.get(program_of(cluster), "")}
    messages = (event.message for event in cluster.trace.events)
    return next((each for each in messages if each and each.dest in forbidden), None)


def crashes(cluster: Cluster, since: int = 0, node: str = "") -> list[int]:
    """Return the times of the crashes of one node, or of all, from `since` on, in microseconds."""
    events = (event for event in cluster.trace.events if event.kind == "crash")
    return [event.now for event in events if event.now >= since and node in ("", event.node)]
