"""The replicated state machine: a model-written solution from the paper and chapter."""

import asyncio
from typing import Any

from labs.node import Node, RPCError, Unavailable
from raft.machine import Place
from replicated.state import Deposed, StateMachine

WAIT_LIMIT = 1.5  # seconds that a request waits for its entry
SNAPSHOT_CHECK = 0.05  # seconds between checks of the log's size


class Rsm:
    """The layer between a service and Raft. The service calls `submit`; Raft sees a `Machine`."""

    def __init__(self, node: Node, machine: StateMachine, raft: Any, max_log: int = 0) -> None:
        self._machine = machine
        self._waiting: dict[int, list[asyncio.Future[Any]]] = {}  # by index
        self._applied = 0
        self._snapshot_index = 0
        self._raft = raft(node, self)
        if max_log:
            node.spawn(self._take_snapshots(max_log))

    async def submit(self, command: Any) -> Any:
        """Replicate a command, wait until this server applies it, and return its result."""
        place = self._raft.submit(command)
        if place is None:
            raise Unavailable("this server is not the leader")
        future = asyncio.get_running_loop().create_future()
        self._waiting.setdefault(place.index, []).append(future)
        try:
            applied, result, error = await asyncio.wait_for(future, WAIT_LIMIT)
        except TimeoutError:
            raise Deposed("the entry was not applied in time") from None
        finally:
            self._waiting[place.index].remove(future)
            if not self._waiting[place.index]:
                del self._waiting[place.index]
        if applied != place:
            raise Deposed("another leader's entry was committed at this index")
        if error is not None:
            raise error
        return result

    def apply(self, place: Place, command: Any) -> None:
        """Execute a committed command, and tell whoever waits for its index."""
        try:
            outcome = place, self._machine.do(command), None
        except RPCError as error:
            outcome = place, None, error
        self._applied = place.index
        for future in self._waiting.get(place.index, ()):
            if not future.done():
                future.set_result(outcome)

    def restore(self, index: int, snapshot: str) -> None:
        """Load a snapshot. Requests that wait for an entry inside it run into their time limit."""
        self._machine.restore(snapshot)
        self._applied = self._snapshot_index = index

    async def _take_snapshots(self, max_log: int) -> None:
        while True:
            await asyncio.sleep(SNAPSHOT_CHECK)
            if self._raft.log_size > max_log and self._applied > self._snapshot_index:
                self._raft.compact(self._applied, self._machine.snapshot())
                self._snapshot_index = self._applied
