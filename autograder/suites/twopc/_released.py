"""Released helpers that the suite no longer calls. `autograder/_compat.py` has their old paths."""

from __future__ import annotations

from autograder.suites.twopc import crash_points
from autograder.suites.twopc.group import SteeredGroup
from autograder.suites.twopc.scripted_peers import ScriptedPeers

take_snapshot = SteeredGroup.take_snapshot
restart = SteeredGroup.restart_all
restart_from_snapshot = SteeredGroup.restart_from_snapshot


async def change_leader(group: SteeredGroup) -> None:
    """Cut a group's leader off until another server has been elected."""
    with group.split_off(await group.wait_for_leader()):
        await group.wait_for_leader()


async def crash_everywhere(peers: ScriptedPeers, *, client_retries: bool) -> None:
    """Crash the leader at each point of a transaction. A single server restarts at once."""
    failures = crash_points.CRASH if peers.coordinator.servers[1:] else crash_points.RESTART
    await crash_points.crash_everywhere(peers, failures, client_retries=client_retries)
