"""The provided journal of the `gossip` and `quorum` labs keeps every entry that it has added."""

from __future__ import annotations

from contextlib import suppress
from itertools import count
from random import Random

import pytest

from autograder.cluster.disk import SimulatedDisk
from labs.gossip.journal import Journal
from labs.node import Disk


class Crash(BaseException):
    pass


@pytest.mark.parametrize("crash_point", range(12))
def test_crash_during_recovery_loses_no_later_entry(crash_point: int) -> None:
    for seed in range(10):
        simulated = SimulatedDisk()
        disk = Disk(simulated.perform)
        Journal(disk).add(1)
        with disk.open("journal", "ab") as file:
            file.write(b"[2")  # a torn entry
            file.fsync()

        def crash(_, operations=count()):  # noqa: B008
            if next(operations) == crash_point:
                raise Crash

        simulated.before = crash
        with suppress(Crash):
            Journal(disk)
        simulated.before = None
        Journal(disk).add(3)
        simulated.lose_power(Random(seed))
        assert Journal(disk).entries() == [1, 3]
