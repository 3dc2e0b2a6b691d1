"""The contract of the three counters."""

from __future__ import annotations

from random import Random

from autograder.maelstrom.workloads.counters import READ
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.contract import Contract
from autograder.suites.gossip.checks.lost_additions import diagnose_count
from autograder.suites.gossip.harness.calls import JsonBody, call, calls_of, last_reply
from autograder.suites.gossip.harness.observations import crashes
from labs.node import RPCError

_MAX_SUMS = 50_000


class CounterContract(Contract):
    """Every node reads the sum of the acknowledged additions, and of some with an unknown outcome."""

    signs: tuple[int, ...] = (1,)

    def may_fail(self, body: JsonBody, error: RPCError) -> bool:
        return False

    def begin_scenario(self, number: int, random: Random) -> None:
        # Repeated amounts are new in each scenario, so that old additions explain no error.
        self._amount = random.randrange(100, 1000)
        self._other = random.choice((0, 0, 1, 100_000 + number))

    def update(self, random: Random) -> JsonBody:
        amount = random.choice(
            (self._amount, self._amount, self._other, *random.sample(range(1000), 2))
        )
        return {"type": "add", "delta": random.choice(self.signs) * amount}

    def burst(self, random: Random, size: int) -> list[JsonBody]:
        return [{"type": "add", "delta": random.choice(self.signs) * self._amount}] * size

    async def check_state(self, overdue: bool) -> None:
        cluster = self.cluster
        for node in (name for name, member in cluster.members.items() if member.running):
            adds = calls_of(cluster, "add")
            total = sum(add.body["delta"] for add in adds if add.acknowledged)
            unknown = [add.body["delta"] for add in adds if not (add.acknowledged or add.rejected)]
            value = READ.read(node, await call(cluster, node, {"type": "read"})).value
            if not _may_be_sum(value - total, unknown):
                requirement, reply = req.CURRENT_TOTAL, last_reply(cluster, node)
                if overdue:
                    requirement = await diagnose_count(cluster, value, total, any(crashes(cluster)))
                more = f"\nAdditions with an unknown outcome may count too: {unknown!s:.200}"
                raise requirement.broken(
                    f"{node} read {value} after {self.patience:g} s without an addition or a fault; "
                    f"expected {total}, the sum of the acknowledged additions"
                    + (more if unknown else ""),
                    involved=[node],
                    rejected=reply,
                )


class PNCounterContract(CounterContract):
    """The contract with negative additions."""

    signs = 1, -1

    def related_updates(self, random: Random) -> list[JsonBody]:
        first = random.choice(self.signs) * self._amount
        return [{"type": "add", "delta": delta} for delta in (first, -first, -first, 0)]

    def boundary_updates(self, node: str) -> list[JsonBody]:
        own = (
            add for add in calls_of(self.cluster, "add") if add.node == node and add.acknowledged
        )
        return [{"type": "add", "delta": -sum(add.body["delta"] for add in own)}]


class StoredCounterContract(CounterContract):
    """The contract of the counter in `seq-kv`."""

    def may_fail(self, body: JsonBody, error: RPCError) -> bool:
        return True

    async def end_scenario(self) -> None:
        await self.verify_at_deadline()  # repeated reads would refresh a stale view of the store

    def related_updates(self, random: Random) -> list[JsonBody]:
        return [{"type": "add", "delta": random.randrange(10_000, 100_000)}]


def _may_be_sum(amount: int, deltas: list[int]) -> bool:
    """Return whether some deltas add up to an amount. If there are too many sums, check the range."""
    sums = {0}
    for delta in deltas:
        if amount in sums or len(sums) > _MAX_SUMS:
            return sum(min(d, 0) for d in deltas) <= amount <= sum(max(d, 0) for d in deltas)
        sums |= {each + delta for each in sums}
    return amount in sums
