"""Tests of the key/value server on the student's storage, with concurrent clients."""

from __future__ import annotations

from autograder.suites.storage import requirements as req
from autograder.suites.storage.scenarios.service import start_service
from autograder.testkit import Cluster, enforces, points


@points(3)
@enforces(1)
async def test_concurrent_clients(cluster: Cluster) -> None:
    """The operations of five clients on the same keys are linearizable, at 40 or more per second."""
    service = await start_service(cluster, clients=5)
    with req.THROUGHPUT.checking():
        await service.work(rounds=40, within=10)
    service.check_history()


@points(8)
@enforces(3)
async def test_crashes_among_clients(cluster: Cluster) -> None:
    """The clients' operations are linearizable despite kills, power failures and lost messages."""
    cluster.network.unreliable()
    service = await start_service(cluster, clients=4)
    with req.RESTARTS.checking():
        await service.work_with_crashes(rounds=25, within=120)
    service.check_history()
