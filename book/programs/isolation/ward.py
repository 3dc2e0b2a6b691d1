"""An on-call schedule in a database with snapshot isolation, and the doctors who update it."""

from __future__ import annotations

from dataclasses import dataclass, field

from labs.node import Message, Node, Request, TransactionConflict, handler


@dataclass(frozen=True)
class Begun(Message):
    """The timestamp of a new transaction's snapshot."""

    time: int


@dataclass(frozen=True)
class Begin(Request[Begun]):
    """A request to begin a transaction."""


@dataclass(frozen=True)
class Entries(Message):
    """The entries in a doctor's row."""

    entries: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Read(Request[Entries]):
    """A request to read a row as of a snapshot's timestamp."""

    row: str
    time: int


@dataclass(frozen=True)
class Committed(Message):
    """A confirmation that the transaction has committed."""


@dataclass(frozen=True)
class Commit(Request[Committed]):
    """A request to append an entry to a row and commit. It may fail with `TransactionConflict`."""

    row: str
    entry: str
    time: int


class Snapshots(Node):
    """A multiversion database. Of two concurrent writers to a row, the first to commit wins."""

    def __init__(self) -> None:
        self.time = 0
        self.rows: dict[str, list[tuple[int, str]]] = {}

    def entries_at(self, row: str, time: int) -> list[str]:
        return [entry for at, entry in self.rows.get(row, []) if at <= time]

    @handler
    async def begin(self, request: Begin) -> Begun:
        return Begun(self.time)

    @handler
    async def read(self, request: Read) -> Entries:
        return Entries(self.entries_at(request.row, request.time))

    @handler
    async def commit(self, request: Commit) -> Committed:
        if self.entries_at(request.row, request.time) != self.entries_at(request.row, self.time):
            raise TransactionConflict(f"{request.row} has changed since the snapshot")
        self.time += 1
        self.rows.setdefault(request.row, []).append((self.time, request.entry))
        return Committed()


Micro = tuple[str, str, list[str] | str]  # one operation, in the checker's format


class Doctor:
    """A client that goes off call only if another doctor remains on call."""

    def __init__(self, node: Node, store: str) -> None:
        self.node, self.store = node, store

    async def sign_off(self, me: str, others: list[str]) -> list[Micro]:
        """Go off call if another doctor is on call, and return the transaction's operations."""
        time = (await self.node.call(self.store, Begin())).time
        rows = {name: await self.read_row(name, time) for name in [me, *others]}
        operations: list[Micro] = [("r", name, entries) for name, entries in rows.items()]
        if any(rows[name] == [] for name in others):
            await self.node.call(self.store, Commit(me, "off", time))
            operations.append(("append", me, "off"))
        return operations

    async def read_row(self, name: str, time: int) -> list[str]:
        return (await self.node.call(self.store, Read(name, time))).entries
