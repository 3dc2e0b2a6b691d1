"""Requests that must succeed, and the requirement that each program breaks if one fails."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from autograder.maelstrom.services import SERVICES
from autograder.suites.gossip import requirements as req
from autograder.testkit import Cluster, Member, Message, Requirement, Run, Violation
from labs.node import RPCError
from labs.node.hosts.load import split_program

_AVAILABILITY = {
    "echo": req.ECHO_REPLIES,
    "unique_ids": req.IDS_AVAILABLE,
    **dict.fromkeys(("broadcast", "broadcast_fast", "broadcast_few"), req.BROADCAST_REPLIES),
    "counter": req.COUNTER_REPLIES,
    **dict.fromkeys(("counter_crdt", "pn_counter"), req.CRDT_AVAILABLE),
    **dict.fromkeys(("log", "log_on_lin_kv", "log_efficient"), req.LOG_AVAILABLE),
    "transactions": req.VALID_COMMITS,
    **dict.fromkeys(("read_uncommitted", "read_committed"), req.STORE_AVAILABLE),
}
_ALLOWED_SERVICE = {"counter": "seq-kv", "log_on_lin_kv": "lin-kv", "log_efficient": "lin-kv"}


def program_of(cluster: Cluster) -> str:
    """Return the name of the module that all nodes run, such as "counter"."""
    file, _ = split_program(next(iter(cluster.members.values())).program.path)
    return Path(file).stem


def availability(cluster: Cluster) -> Requirement:
    """Return the requirement to cite for a request that has failed."""
    program = program_of(cluster)
    if program not in _AVAILABILITY:
        return req.REPLIES
    return req.NAMED_SERVICE if _forbidden_request(cluster) else _AVAILABILITY[program]


def _forbidden_request(cluster: Cluster) -> Message | None:
    forbidden = {*SERVICES} - {_ALLOWED_SERVICE.get(program_of(cluster), "")}
    messages = (event.message for event in cluster.trace.events)
    return next((each for each in messages if each and each.dest in forbidden), None)


def check_services(cluster: Cluster) -> None:
    """Check that the nodes have used only the service that their challenge names."""
    if sent := _forbidden_request(cluster):
        raise req.NAMED_SERVICE.broken(
            f"{sent.src} sent {sent.type:.40} to {sent.dest}; expected no use of that service",
            involved=[sent.src],
        )


async def call(cluster: Cluster, node: Member | str, body: dict[str, Any]) -> Any:
    """Send a request like `Cluster.call`, and cite a requirement if its error ends the test."""
    try:
        return await cluster.call(node, body)
    except RPCError:
        with availability(cluster).checking(involved=[node if isinstance(node, str) else node.id]):
            raise


async def attempt(cluster: Cluster, node: Member | str, body: dict[str, Any]) -> bool:
    """Send a request that may fail, and return whether it succeeded. A contract judges its reply."""
    try:
        await cluster.call(node, body)
    except RPCError:
        return False
    return True


def check_all_succeeded(run: Run) -> None:
    """Check that no operation of a workload failed or timed out."""
    try:
        run.check_all_succeeded()
    except Violation as error:
        with availability(run.cluster).checking(involved=[op.node for op in error.evidence]):
            raise
