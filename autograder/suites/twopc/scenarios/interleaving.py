"""A long script for one participant, whose every reply is compared with a model of rules 1 to 4."""

from __future__ import annotations

from collections.abc import Iterable
from random import Random
from typing import NamedTuple

from autograder.base.wording import short
from autograder.suites.twopc.checks.ledger import Transaction
from autograder.suites.twopc.checks.participant_monitor import find_conflict
from autograder.suites.twopc.harness.scripted_coordinator import NEVER_WRITTEN, ScriptedCoordinator


class Inputs(NamedTuple):
    """The keys of a script, its values, which repeat, and the first number of each client."""

    keys: tuple[str, ...]
    values: tuple[str, ...]
    clients: dict[str, int]


PLAIN = Inputs(("a", "ab", "ac", "ad", "ae"), ("5", "7", "10", "10"), {"dx": 11, "dy": 1, "dz": 98})
# Keys that are falsy, begin with each other or differ only in case. Without a separator, d1/11 and d11/1
# would be the same ID.
UNUSUAL = Inputs(
    ("", "1", "10", "a", "A"), ("", 'a/1 "é"\n', "10", "10"), {"d1": 11, "d11": 1, "d2": 2**53}
)
_STEPS = 35  # between two faults


class Interleaving:
    """Several clients on the same keys, whose requests are lost, duplicated and reordered.

    The script depends only on its number, not on the test's seed or on the program's replies.
    """

    def __init__(self, tc: ScriptedCoordinator, number: int, inputs: Inputs = PLAIN) -> None:
        self._tc = tc
        self._inputs = inputs
        self._random = Random(number)
        self._entries = dict.fromkeys(self._inputs.keys, NEVER_WRITTEN)
        self._numbers = dict(self._inputs.clients)
        self._begun: list[Transaction] = []
        self._latest: dict[str, int] = {}  # the highest number that the group has received
        self._votes: dict[Transaction, bool] = {}
        self._prepared: dict[Transaction, Transaction] = {}
        self._decisions: dict[Transaction, bool] = {}

    async def run(self, rounds: Iterable[int]) -> None:
        """Run some steps and a fault in each round, and then finish every transaction."""
        for client, key in zip(self._inputs.clients, self._inputs.keys, strict=False):
            await self._prepare(self._add(client, {}, {key: client}))
        for _ in rounds:
            for _ in range(_STEPS):
                await self._step()
            await self._tc.interrupt(is_random=True)
            await self._check(self._inputs.keys)
        for transaction in [*self._prepared]:
            await self._decide(transaction)
        await self._tc.prepared(writes=dict.fromkeys(self._inputs.keys, "probe"))

    async def _step(self) -> None:
        random, chance = self._random, self._random.random()
        if chance < 0.4:
            transaction = self._begin()
            if random.random() < 0.85:  # otherwise its first `Prepare` is late
                await self._prepare(transaction)
        elif chance < 0.6 and self._prepared:
            await self._decide(random.choice([*self._prepared]))
        else:
            await (self._prepare if chance < 0.85 else self._decide)(
                random.choice(self._begun[-6:])
            )

    def _begin(self) -> Transaction:
        random = self._random
        client = random.choice([*self._inputs.clients])
        checks, writes = {}, {}
        for key in random.sample(self._inputs.keys, random.choice((1, 1, 2, 2, 3))):
            access = random.choice(("r", "r", "w", "rw"))
            if "r" in access:
                checks[key] = abs(self._entries[key][1] - (random.random() < 0.1))
            if "w" in access:
                writes[key] = random.choice(self._inputs.values)
        return self._add(client, checks, writes)

    def _add(self, client: str, checks: dict[str, int], writes: dict[str, str]) -> Transaction:
        self._begun.append(self._tc.with_id(client, self._numbers[client], checks, writes))
        self._numbers[client] += 1
        return self._begun[-1]

    def _receive(self, transaction: Transaction) -> bool:
        """Record that a transaction's request arrives, and return whether it has been overtaken."""
        latest = self._latest.get(transaction.client, 0)
        self._latest[transaction.client] = max(latest, transaction.number)
        return transaction.number < latest

    async def _prepare(self, transaction: Transaction) -> None:
        tc = self._tc
        if self._receive(transaction) or transaction in self._decisions:
            await tc.prepare(transaction)  # rule 4 allows either vote
            if transaction in self._decisions or transaction in self._prepared:
                await self._check(transaction.writes)
            else:
                await self._decide(transaction)  # it may have taken locks
        elif transaction in self._votes:
            yes = self._votes[transaction]
            why = f"it has already voted {'yes' if yes else 'no'} on this transaction"
            await tc.must_vote(transaction, yes, why)
        else:
            obstacle = find_conflict(transaction, self._prepared) or self._stale(transaction)
            self._votes[transaction] = not obstacle
            if not obstacle:
                self._prepared[transaction] = transaction
            why = obstacle or "it has no stale version and no conflicting lock"
            await tc.must_vote(transaction, not obstacle, why)

    def _stale(self, transaction: Transaction) -> str:
        for key, version in transaction.checks.items():
            if version != self._entries[key][1]:
                return f"the current version of {short(key)} is {self._entries[key][1]}"
        return ""

    async def _decide(self, transaction: Transaction) -> None:
        self._receive(transaction)
        was_prepared = self._prepared.pop(transaction, None) is not None
        commit = self._decisions.setdefault(
            transaction, was_prepared and self._random.random() < 0.7
        )
        await self._tc.decide(transaction, commit)
        if was_prepared and commit:
            for key, value in transaction.writes.items():
                self._entries[key] = value, self._entries[key][1] + 1
        await self._check(transaction.writes)

    async def _check(self, keys: Iterable[str]) -> None:
        for key in keys:
            if holder := next((each for each in self._prepared if key in each.writes), None):
                await self._tc.must_get(key, None, f"{holder} is prepared and has had no decision")
                continue
            writers = [
                t.name for t, commit in self._decisions.items() if commit and key in t.writes
            ]
            written = ", ".join(writers) or "no transaction"
            why = f"{written} committed a write of it, and no undecided one holds its write lock"
            await self._tc.must_get(key, self._entries[key], why)
