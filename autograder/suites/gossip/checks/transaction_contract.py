"""The contracts of the three transaction stores."""

from __future__ import annotations

from itertools import count, islice
from random import Random
from typing import Any

from autograder.base.wording import short
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.contract import PATIENCE, Contract
from autograder.suites.gossip.checks.transaction_replies import (
    BURST_KEYS,
    Dependencies,
    check_serial,
    results_of,
)
from autograder.suites.gossip.harness.calls import Call, JsonBody, call, calls_of
from autograder.suites.support.scenarios.scripts import log_step
from autograder.testkit import Cluster
from labs.node import RPCError

_WIDE = 130  # keys of an unusually large transaction


class _TransactionContract(Contract):
    verbs: tuple[str, ...] = "r", "w", "w"
    unusual_values: tuple[Any, ...] = 0, -1, 2**53 + 1
    invalid_share = 0.15  # of the updates, which have an unknown operation

    def __init__(self, cluster: Cluster, patience: float = PATIENCE) -> None:
        super().__init__(cluster, patience)
        self._new_keys = count(BURST_KEYS)
        self._scans: set[Call] = set()

    @property
    def values(self) -> tuple[Any, ...]:
        """The values that transactions write repeatedly."""
        return self.unusual_values if self.has_edge_cases else (0, 1, 7)

    def begin_scenario(self, number: int, random: Random) -> None:
        shared = (0, -1, 2**32) if self.has_edge_cases else (0, 1, 2)  # among all scenarios
        keys = *shared, *range(10 * number + 3, 10 * number + 8)
        self._keys = random.sample(keys, random.choice((2, 3, 6)))
        self._repeated = random.choice(self.values)

    def update(self, random: Random) -> JsonBody:
        txn: list[list[Any]] = []
        for verb in random.choices(self.verbs, k=random.choice((1, 2, 3, 5))):
            key = random.choice(self._keys)
            value = self._repeated if random.random() < 0.25 else random.randrange(1, 10_000)
            if verb == "r" or random.random() < 0.3:
                txn.append(["r", key, None])
            if verb != "r":
                txn.append([verb, key, value])
        if random.random() < 0.04:
            txn += (["w", key, random.randrange(10_000)] for key in range(1000, 1000 + _WIDE))
        if random.random() < self.invalid_share:
            txn.insert(random.randint(0, len(txn)), ["increment", self._keys[0], 1])
        return {"type": "txn", "txn": txn}

    def query(self, random: Random) -> JsonBody:
        keys = random.choices(self._keys, k=random.randint(0 if self.has_edge_cases else 1, 3))
        return {"type": "txn", "txn": [["r", key, None] for key in keys]}

    def burst(self, random: Random, size: int) -> list[JsonBody]:
        return [{"type": "txn", "txn": [["w", key, key]]} for key in islice(self._new_keys, size)]

    def related_updates(self, random: Random) -> list[JsonBody]:
        """Overwrite the ends of a large transaction, all of a small one and half of another."""
        first, *middle, last, extra = islice(self._new_keys, _WIDE)
        key_sets = [first, *middle, last], [first], [first, last], [last, extra]
        return [
            {"type": "txn", "txn": [["w", key, value] for key in keys]}
            for value, keys in enumerate(key_sets, start=1)
        ]

    def boundary_updates(self, node: str) -> list[JsonBody]:
        writes = (
            ["w", key, new] for key, value in enumerate(self.values, 500) for new in (5, value)
        )
        return [{"type": "txn", "txn": [write]} for write in writes]

    async def read_all(self, node: str) -> dict[int, Any]:
        """Read every key that a transaction has tried to change."""
        micros = (micro for txn in self.without_scans() for micro in txn.body["txn"])
        keys = sorted({key for verb, key, _ in micros if verb != "r"} or {0})
        await call(self.cluster, node, {"type": "txn", "txn": [["r", key, None] for key in keys]})
        self._scans.add(scan := calls_of(self.cluster)[-1])
        return {key: value for _, key, value in results_of(scan)}

    def without_scans(self) -> list[Call]:
        """Return the transactions except those of `read_all`, which are too long to check repeatedly."""
        return [txn for txn in calls_of(self.cluster) if txn not in self._scans]


class SerialContract(_TransactionContract):
    """One node executes transactions exactly as a dictionary would."""

    timeout = 5.0
    allows_overlap = False
    verbs = "r", "w", "append", "append"
    unusual_values = 0, 0, -1, 2**53 + 1, "", "a\nb", [7], [7], [[1], 2]

    def may_fail(self, body: JsonBody, error: RPCError) -> bool:
        return error.definite  # `check_serial` decides whether it was invalid

    def boundary_updates(self, node: str) -> list[JsonBody]:
        if not self.has_edge_cases:
            return super().boundary_updates(node)
        appends = [["append", 499, value] for value in (None, *self.values)]
        own_list = [["w", 498, [7]], ["r", 498, None], ["append", 498, 8]]
        txns = ({"type": "txn", "txn": txn} for txn in (appends, own_list))
        return [*super().boundary_updates(node), *txns]

    def check_replies(self) -> None:
        check_serial(self.cluster)

    async def check_state(self, overdue: bool) -> None:
        await self.read_all("n1")


class UncommittedContract(_TransactionContract):
    """All nodes end with the values that one order of the transactions leaves."""

    allows_dirty_reads = True
    invalid_share = 0.0

    def may_fail(self, body: JsonBody, error: RPCError) -> bool:
        return any(verb not in self.verbs for verb, _, _ in body["txn"])

    def check_replies(self) -> None:
        Dependencies(self.cluster, self.without_scans(), self.allows_dirty_reads)

    async def check_state(self, overdue: bool) -> None:
        first, *others = self.cluster.members
        values = await self.read_all(first)
        for node in others:
            for key, value in (await self.read_all(node)).items():
                if value != values[key]:
                    raise req.SAME_VALUES.broken(
                        f"{first} read {short(values[key])} and {node} read {short(value)} under key "
                        f"{key} after {self.patience:g} s without a fault; expected the same value",
                        involved=[first, node],
                    )
        Dependencies(self.cluster, self.without_scans(), self.allows_dirty_reads).check_final(
            values
        )


class CommittedContract(UncommittedContract):
    """The contract without dirty reads, on nodes whose wall clocks differ."""

    allows_dirty_reads = False
    invalid_share = _TransactionContract.invalid_share

    async def prepare(self, random: Random) -> None:
        log_step(self.cluster, "the nodes' wall clocks differ by hours")
        nodes = [*self.cluster.members.values()]
        for hours, node in enumerate(random.sample(nodes, len(nodes) - 1), start=1):
            self.cluster.jump_wall_clock(node, 3600 * hours)
