"""Properties of running ahead: undoing disk operations, and predicting their answers."""

from __future__ import annotations

from random import Random

import pytest

from autograder.cluster import Cluster
from autograder.cluster.disk import SimulatedDisk
from labs.node.disk import DiskOperation
from labs.node.hosts.disk_forecast import SUCCESS, DiskForecast
from tests.helpers import run_on, write_root

VERBS = [
    "read",
    "create",
    "append",
    "append",
    "fsync",
    "replace",
    "remove",
    "names",
    "sync",
    "lock",
    "unlock",
]


def random_operation(random: Random) -> DiskOperation:
    verb, name = random.choice(VERBS), random.choice("abc")
    data = random.randbytes(random.randrange(5)) if verb == "append" else b""
    return DiskOperation(verb, name, data, random.choice("abc") if verb == "replace" else "")


def contents(disk: SimulatedDisk) -> dict[str, bytes]:
    names = disk.perform(DiskOperation("names")).names
    return {name: disk.perform(DiskOperation("read", name)).data for name in names}


@pytest.mark.parametrize("seed", range(5))
def test_an_undone_operation_leaves_no_trace_even_after_a_power_failure(seed: int) -> None:
    random = Random(seed)
    for _ in range(200):
        ahead, on_time = SimulatedDisk(), SimulatedDisk()
        for _ in range(3):
            operations = [random_operation(random) for _ in range(random.randrange(12))]
            reached = random.randint(0, len(operations))
            for operation in operations:
                ahead.perform_ahead(operation)
            ahead.confirm(len(operations) - reached)
            for operation in operations[:reached]:
                on_time.perform(operation)
            assert contents(ahead) == contents(on_time), "a test must not see the future"
            copies, power = [ahead.copy(), on_time.copy()], random.random()
            for disk in copies:
                disk.lose_power(Random(power))
            assert contents(copies[0]) == contents(copies[1])
            ahead.roll_back()
            assert contents(ahead) == contents(on_time)
            power_fails, power = random.random() < 0.5, random.random()
            for disk in (ahead, on_time):
                disk.lose_power(Random(power)) if power_fails else disk.free_locks()
            assert contents(ahead) == contents(on_time)


@pytest.mark.parametrize("seed", range(5))
def test_a_predicted_operation_succeeds_whatever_the_test_does_between_steps(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("autograder.cluster.disk.CAPACITY", 12)  # so that a healthy disk fills up
    random, disk, forecast, predicted = Random(seed), SimulatedDisk(), DiskForecast(), 0
    for _ in range(1_000):
        disk.capacity = 5 if random.random() < 0.1 else 12
        disk.failing = (random.choice(VERBS),) if random.random() < 0.1 else ()
        if random.random() < 0.2:
            disk.perform(random_operation(random))
        if random.random() < 0.05:
            disk.become(SimulatedDisk())
        forecast.check_version(disk.version)
        for operation in [random_operation(random) for _ in range(6)]:
            is_certain, answer = forecast.will_succeed(operation), disk.perform_ahead(operation)
            if is_certain:
                predicted += 1
                assert not any([answer.missing, answer.full, answer.failed, answer.locked])
            forecast.learn(operation, SUCCESS if is_certain else answer)
    assert predicted > 1_000


LIAR = """
from labs.node import Node
from labs.node.disk import DiskOperation

class Liar(Node):
    async def main(self):
        self._wiring.host.run_ahead(DiskOperation("append", "log", b"more than fits"))
"""


def test_a_node_that_runs_ahead_cannot_exceed_its_disk(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr("autograder.cluster.disk.CAPACITY", 4)

    async def test(cluster: Cluster) -> None:
        await cluster.start("it/node.py:Liar")

    outcome = run_on(write_root(tmp_path, {"it/node.py": LIAR}), test)
    assert outcome.seen == "n1: broke the control protocol: it did not wait for its disk"
