"""A participant: a replica group that stores keys, votes on transactions and holds their locks."""

# BEGIN SOLUTION
import json

# END SOLUTION
from collections.abc import Callable
from typing import Any

from labs.node import Node, TransactionConflict, handler
from replicated.state import StateMachine
from shards.parts import Log
from twopc.messages import Abort, AbortOk, Commit, CommitOk, Get, GetOk, Prepare, PrepareOk


class LockingStore:
    """A `StateMachine` that holds a group's keys and its prepared transactions."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._entries: dict[str, tuple[str, int]] = {}  # the value and version of each key
        # The checks and writes of each prepared transaction, by "client/number". They are its locks.
        self._prepared: dict[str, tuple[dict[str, int], dict[str, str]]] = {}
        # For each client, the highest number that got a no vote or a decision.
        self._finished: dict[str, int] = {}
        # END SOLUTION

    def do(self, command: Any) -> Any:
        """Execute a command. A get raises `TransactionConflict` if its key is write-locked."""
        # BEGIN SOLUTION: After a yes vote, what could still prevent this group from committing?
        match command:
            case ["get", key]:
                return self._get(key)
            case ["prepare", client, number, checks, writes]:
                return self._prepare(client, number, checks, writes)
            case ["finish", client, number, commit]:
                return self._finish(client, number, commit)
            case _:
                raise ValueError(f"unknown command: {command!r:.80}")
        # END SOLUTION

    # BEGIN SOLUTION
    def _entry(self, key: str) -> tuple[str, int]:
        return self._entries.get(key, ("", 0))

    def _version(self, key: str) -> int:
        _, version = self._entry(key)
        return version

    def _get(self, key: str) -> tuple[str, int]:
        # The writer may have committed already, and then the stored value is stale.
        if any(key in writes for _, writes in self._prepared.values()):
            raise TransactionConflict(f"{key!r:.80} is write-locked")
        return self._entry(key)

    def _prepare(
        self, client: str, number: int, checks: dict[str, int], writes: dict[str, str]
    ) -> bool:
        """Return whether this group votes yes, and if so, take the transaction's locks."""
        name = f"{client}/{number}"
        # A yes vote is binding, because the coordinator may have counted it already.
        if name in self._prepared:
            return True
        # A no vote is final too, and locks taken after the decision would never be released.
        if number <= self._finished.get(client, 0):
            return False
        # The versions show that the reads are current; the locks keep them so until the decision.
        is_stale = any(self._version(key) != version for key, version in checks.items())
        if is_stale or self._conflicts(checks, writes):
            self._finished[client] = number
            return False
        self._prepared[name] = checks, writes
        return True

    def _conflicts(self, checks: dict[str, int], writes: dict[str, str]) -> bool:
        """Return whether this transaction and a prepared one share a key that either writes."""
        for read_locks, write_locks in self._prepared.values():
            if write_locks.keys() & {*checks, *writes}:
                return True
            if read_locks.keys() & writes.keys():
                return True
        return False

    def _finish(self, client: str, number: int, commit: bool) -> None:
        """Apply a decision and release the locks. A duplicate finds no writes left to apply."""
        _, writes = self._prepared.pop(f"{client}/{number}", ({}, {}))
        # Record even an abort that overtook its prepare. A late decision must not lower the number.
        self._finished[client] = max(number, self._finished.get(client, 0))
        if commit:
            for key, value in writes.items():
                self._entries[key] = value, self._version(key) + 1

    # END SOLUTION
    def snapshot(self) -> str:
        """Serialize the whole state to a string."""
        # BEGIN SOLUTION
        return json.dumps([self._entries, self._prepared, self._finished])
        # END SOLUTION

    def restore(self, snapshot: str) -> None:
        """Replace the whole state with the contents of a snapshot."""
        # BEGIN SOLUTION
        self._entries, self._prepared, self._finished = json.loads(snapshot)
        # END SOLUTION


class Participant(Node):
    """One server of a participant group. Its handlers submit each request to the group's log."""

    def __init__(self, log: Callable[[Node, StateMachine], Log]) -> None:
        self._store = LockingStore()
        self._log = log(self, self._store)

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the value and version of a key, or raise `TransactionConflict`."""
        # BEGIN SOLUTION
        return GetOk(*await self._log.submit(["get", request.key]))
        # END SOLUTION

    @handler
    async def prepare(self, request: Prepare) -> PrepareOk:
        """Vote on a transaction, and lock its keys if the vote is yes."""
        # BEGIN SOLUTION: This may be a duplicate, and it may arrive after the decision.
        command = ["prepare", request.client, request.number, request.checks, request.writes]
        return PrepareOk(await self._log.submit(command))
        # END SOLUTION

    @handler
    async def commit(self, request: Commit) -> CommitOk:
        """Apply a prepared transaction's writes, and release its locks."""
        # BEGIN SOLUTION: The same client's next transaction may have arrived first.
        await self._log.submit(["finish", request.client, request.number, True])
        return CommitOk()
        # END SOLUTION

    @handler
    async def abort(self, request: Abort) -> AbortOk:
        """Discard a transaction's writes, and release its locks."""
        # BEGIN SOLUTION: The `Prepare` may still be on its way.
        await self._log.submit(["finish", request.client, request.number, False])
        return AbortOk()
        # END SOLUTION
