"""Tests that run only during grading."""

from election.checks import agreed_leader
from election.harness import start

from autograder.testing import Cluster, enforces, points


@points(20)
@enforces(1)
async def test_former_leader_returns(cluster: Cluster) -> None:
    """The nodes agree again after a leader that was replaced restarts."""
    ids = await start(cluster, 3)
    leader = await agreed_leader(cluster, ids)
    await cluster.crash(cluster.members[leader])
    await agreed_leader(cluster, [id for id in ids if id != leader])
    await cluster.restart(cluster.members[leader])
    await agreed_leader(cluster, ids)
