"""The client library of the transactional store: it reads keys and commits transactions."""

# BEGIN SOLUTION
import asyncio

# END SOLUTION
from labs.node import CallTimeout, Node, TransactionConflict
from shards.parts import Ask
from twopc.config import Config
from twopc.messages import Get, Transact

# BEGIN SOLUTION
_PAUSE = 0.1  # seconds between two attempts to read a locked key
# END SOLUTION


class Clerk:
    """A client of the store. `bank.py` shows how an application uses it."""

    def __init__(self, node: Node, ask: Ask, config: Config) -> None:
        # BEGIN SOLUTION
        self._ask = ask
        self._config = config
        # The random part distinguishes the clerks of one node, even across restarts.
        self._name = f"{node.id}-{node.random.getrandbits(64):016x}"
        self._number = 0
        # END SOLUTION

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key, waiting for as long as it is write-locked."""
        # BEGIN SOLUTION
        servers = self._config.groups[self._config.group_of(key)]
        while True:
            try:
                entry = await self._ask(servers, Get(key))
                return entry.value, entry.version
            except (CallTimeout, TransactionConflict):
                await asyncio.sleep(_PAUSE)
        # END SOLUTION

    async def commit(self, checks: dict[str, int], writes: dict[str, str]) -> None:
        """Apply all of `writes` atomically if every key in `checks` still has that version.

        Raises:
            TransactionConflict: The transaction was aborted, and none of its writes will be applied.
        """
        # BEGIN SOLUTION: What does a timeout tell you about the outcome?
        self._number += 1
        # A transaction may commit despite a timeout, so every attempt must have the same ID.
        request = Transact(self._name, self._number, checks, writes)
        while True:
            try:
                outcome = await self._ask(self._config.coordinator, request)
            except CallTimeout:
                continue
            if outcome.committed:
                return
            raise TransactionConflict("the transaction was aborted")
        # END SOLUTION
