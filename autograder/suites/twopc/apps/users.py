"""The program through which the tests call the student's clerk."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from labs.node import Node
from labs.node.hosts.load import load

Ask = load(f"{Path(__file__).parents[2]}/support/apps/leader_search.py:Groups")


class Client:
    """A wrapper around one clerk."""

    def __init__(self, node: Node, config: Any, ask: type = Ask) -> None:
        self._clerk = load("twopc/clerk.py:Clerk")(node, ask(node), config)
        self._bank = load("twopc/bank.py:Bank")(node, self._clerk)

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key."""
        value, version = await self._clerk.get(key)
        return value, version

    async def commit(self, checks: dict[str, int], writes: dict[str, str]) -> None:
        """Commit a transaction, or raise `TransactionConflict`."""
        await self._clerk.commit(checks, writes)

    async def txn(self, *steps: list[Any]) -> list[list[Any]]:
        """Run `["r", key, None]` and `["append", key, number]` steps as one transaction.

        Each key holds a list of numbers and appears in one step. A lone read needs no commit.
        """
        checks, writes, results = {}, {}, []
        for verb, key, number in steps:
            value, checks[key] = await self.get(key)
            if verb == "append":
                writes[key] = f"{value} {number}".strip()
                results.append([verb, key, number])
            else:
                results.append([verb, key, [int(word) for word in value.split()]])
        if writes or len(checks) > 1:
            await self.commit(checks, writes)
        return results

    async def transfer(self, source: str, target: str, amount: int) -> None:
        """Move money between two accounts, retrying after each abort."""
        await self._bank.transfer(source, target, amount)

    async def balances(self, accounts: list[str]) -> Any:
        """Read several accounts in one transaction, retrying after each abort."""
        return await self._bank.balances(accounts)
