"""A sketch of two-phase commit. It has no logs, and handles no lost or duplicate messages."""

import asyncio
from dataclasses import dataclass

from labs.node import Message, Node, Request, TransactionConflict, handler
from twopc.messages import (
    Abort,
    AbortOk,
    Commit,
    CommitOk,
    Get,
    GetOk,
    Prepare,
    PrepareOk,
    Transact,
    TransactOk,
)

SERVERS = {"alice": "A1", "bob": "B1"}
COORDINATOR = "TC1"


@dataclass(frozen=True)
class AddOk(Message):
    """The reply to `Add`."""

    balance: int


@dataclass(frozen=True)
class Add(Request[AddOk]):
    """A deposit, or a withdrawal if the amount is negative."""

    amount: int


class Account(Node):
    """A participant that stores one account, which every transaction reads and writes."""

    def __init__(self, owner: str) -> None:
        self.owner, self.balance, self.version = owner, 100, 1
        self.holder: Prepare | None = None  # the transaction that holds the lock

    def require_unlocked(self) -> None:
        if self.holder:
            raise TransactionConflict(f"{self.owner} is locked")

    @handler
    async def get(self, request: Get) -> GetOk:
        self.require_unlocked()
        return GetOk(str(self.balance), self.version)

    @handler
    async def add(self, request: Add) -> AddOk:
        self.require_unlocked()
        self.balance += request.amount
        self.version += 1
        return AddOk(self.balance)

    @handler
    async def prepare(self, request: Prepare) -> PrepareOk:
        if self.holder or request.checks[self.owner] != self.version:
            return PrepareOk(yes=False)
        self.holder = request
        return PrepareOk(yes=True)

    @handler
    async def commit(self, request: Commit) -> CommitOk:
        assert self.holder, "a transaction commits only after a yes vote"
        self.balance = int(self.holder.writes[self.owner])
        self.version += 1
        self.holder = None
        return CommitOk()

    @handler
    async def abort(self, request: Abort) -> AbortOk:
        self.holder = None  # our coordinator sends Abort only after a yes vote
        return AbortOk()

    async def look(self) -> int:
        return self.balance


class Coordinator(Node):
    """A coordinator that keeps its transactions only in memory."""

    @handler
    async def transact(self, request: Transact) -> TransactOk:
        id = request.client, request.number

        async def votes_yes(key: str) -> bool:
            prepare = Prepare(*id, {key: request.checks[key]}, {key: request.writes[key]})
            return (await self.call(SERVERS[key], prepare)).yes

        votes = await asyncio.gather(*map(votes_yes, SERVERS))
        for server, voted_yes in zip(SERVERS.values(), votes, strict=True):
            if all(votes):
                self.spawn(self.call(server, Commit(*id)))
            elif voted_yes:
                self.spawn(self.call(server, Abort(*id)))
        return TransactOk(committed=all(votes))


class Customer:
    """A client of the bank."""

    def __init__(self, node: Node) -> None:
        self.node, self.number = node, 0

    async def add(self, account: str, amount: int) -> None:
        await self.node.call(SERVERS[account], Add(amount))

    async def pay_in_two_steps(self, amount: int) -> None:
        await self.add("alice", -amount)
        await self.add("bob", amount)

    async def pay(self, amount: int) -> bool:
        alice, bob = await self.read("alice"), await self.read("bob")
        checks = {"alice": alice.version, "bob": bob.version}
        writes = {"alice": str(int(alice.value) - amount), "bob": str(int(bob.value) + amount)}
        self.number += 1
        request = Transact(self.node.id, self.number, checks, writes)
        return (await self.node.call(COORDINATOR, request)).committed

    async def read(self, account: str) -> GetOk:
        """Read an account. While it is locked, retry every second for a minute."""
        for _ in range(60):
            try:
                return await self.node.call(SERVERS[account], Get(account))
            except TransactionConflict:
                await asyncio.sleep(1)
        raise TransactionConflict(f"{account} is still locked")

    async def balance(self, account: str) -> int:
        return int((await self.read(account)).value)
