"""The replicated state machine: every server applies the same commands, in log order."""

# Your imports here.
from typing import Any

from labs.node import Node, RPCError, Unavailable
from raft.machine import Place
from replicated.state import Deposed, StateMachine

# Your code here.


class Rsm:
    """The layer between a service and Raft. The service calls `submit`; Raft sees a `Machine`."""

    def __init__(self, node: Node, machine: StateMachine, raft: Any, max_log: int = 0) -> None:
        """Create this server's Raft instance by calling `raft(node, self)`.

        Args:
            node: The server.
            machine: The service's state machine.
            raft: A class that implements `Raft` in `state.py`.
            max_log: The log size in bytes above which to take a snapshot; 0 means never.
        """
        # From step 2a on, Raft's constructor may call `restore`.
        raise NotImplementedError("Rsm.__init__ is not implemented")

    async def submit(self, command: Any) -> Any:
        """Replicate a command, wait until this server applies it, and return its result.

        Raises:
            Unavailable: This server is not the leader. The command will never be applied.
            Deposed: This server stopped waiting before it learned the command's outcome.
            RPCError: The state machine raised this error when it executed the command.
        """
        # Step 1a needs only the result. Raise the errors from step 1b on.
        raise NotImplementedError("Rsm.submit is not implemented")

    # ---- called by Raft: see `raft.machine.Machine` ----------------------------------------------

    def apply(self, place: Place, command: Any) -> None:
        """Execute a committed command, and pass its result to the waiting `submit`, if any."""
        # Followers apply commands too. From step 1b on, rule 5 applies as well.
        raise NotImplementedError("Rsm.apply is not implemented")

    def restore(self, index: int, snapshot: str) -> None:
        """Load a snapshot, which may include commands that this server has never applied."""
        raise NotImplementedError("Rsm.restore is not implemented")
