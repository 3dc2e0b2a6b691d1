"""The coordinator: it collects votes, logs one decision for each transaction and delivers it."""

# Your imports here.
from collections.abc import Callable
from typing import Any

from labs.node import CallTimeout, Node, RPCError, handler
from replicated.state import StateMachine
from shards.parts import Ask, Log
from twopc.config import Config
from twopc.messages import Abort, Commit, Prepare, Transact, TransactOk

# Your code here.


class Decisions:
    """A `StateMachine` that holds the coordinator's state, which survives crashes and failovers."""

    def __init__(self) -> None:
        raise NotImplementedError("Decisions.__init__ is not implemented")

    def do(self, command: Any) -> Any:
        """Execute a command, and return its result."""
        # Two tasks may propose different decisions. Which one counts?
        raise NotImplementedError("Decisions.do is not implemented")

    # Your code here.

    def snapshot(self) -> str:
        """Serialize the whole state to a string."""
        raise NotImplementedError("Decisions.snapshot is not implemented")

    def restore(self, snapshot: str) -> None:
        """Replace the whole state with the contents of a snapshot."""
        raise NotImplementedError("Decisions.restore is not implemented")


class Coordinator(Node):
    """One server of the coordinator, which is a replica group of one server or of several."""

    def __init__(
        self, log: Callable[[Node, StateMachine], Log], ask: Callable[[Node], Ask], config: Config
    ) -> None:
        self._decisions = Decisions()
        self._log = log(self, self._decisions)
        self._ask = ask(self)
        self._config = config
        raise NotImplementedError("Coordinator.__init__ is not implemented")

    @handler
    async def transact(self, request: Transact) -> TransactOk:
        """Run two-phase commit for a transaction, and return its outcome."""
        # If this server crashes after any line, what does the next leader know?
        raise NotImplementedError("Coordinator.transact is not implemented")

    async def main(self) -> None:
        """Finish the transactions that a crash or an earlier leader has left open. Never return."""
        # Until step 3, `await super().main()` is enough.
        raise NotImplementedError("Coordinator.main is not implemented")

    # Your code here.
