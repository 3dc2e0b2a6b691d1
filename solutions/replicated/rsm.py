"""The replicated state machine: every server applies the same commands, in log order."""

# BEGIN SOLUTION
import asyncio
from dataclasses import dataclass

# END SOLUTION
from typing import Any

from labs.node import Node, RPCError, Unavailable
from raft.machine import Place
from replicated.state import Deposed, StateMachine

# BEGIN SOLUTION
_POLL_INTERVAL = 0.1  # seconds between leadership checks while a command is pending
_MIN_GAIN = 0.25  # the fraction of `max_log` that a snapshot must free to be worth its cost


@dataclass(frozen=True)
class _Applied:
    """The place of an applied command, and a completed future with its result or error."""

    place: Place
    outcome: asyncio.Future[Any]


# END SOLUTION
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
        # BEGIN SOLUTION: From step 2a on, Raft's constructor may call `restore`.
        self._machine = machine
        self._max_log = max_log
        self._applied_size = 0  # characters of the commands applied since the last snapshot
        self._waiting: dict[Place, asyncio.Future[Any]] = {}
        self._last_applied: _Applied | None = None
        self._raft = raft(node, self)
        # END SOLUTION

    async def submit(self, command: Any) -> Any:
        """Replicate a command, wait until this server applies it, and return its result.

        Raises:
            Unavailable: This server is not the leader. The command will never be applied.
            Deposed: This server stopped waiting before it learned the command's outcome.
            RPCError: The state machine raised this error when it executed the command.
        """
        # BEGIN SOLUTION: Step 1a needs only the result. Raise the errors from step 1b on.
        place = self._raft.submit(command)
        if place is None:
            raise Unavailable("this server is not the leader")
        # In a group of one, Raft may have applied the command before a future could wait for it.
        if self._last_applied and self._last_applied.place == place:
            return self._last_applied.outcome.result()
        future = self._waiting[place] = asyncio.Future()
        try:
            while not future.done():
                # Raft announces no change of leader, so poll. A later term means that another
                # leader may have replaced the entry, even if this server leads again.
                if not self._raft.leads or self._raft.term != place.term:
                    raise Deposed("leadership was lost; the command may still be applied")
                await asyncio.wait([future], timeout=_POLL_INTERVAL)
            return future.result()
        finally:
            del self._waiting[place]
        # END SOLUTION

    # ---- called by Raft: see `raft.machine.Machine` ----------------------------------------------

    def apply(self, place: Place, command: Any) -> None:
        """Execute a committed command, and pass its result to the waiting `submit`, if any."""
        # BEGIN SOLUTION: Followers apply commands too. From step 1b on, rule 5 applies as well.
        # The term must match too: another leader's command may have taken a waiting one's index.
        future = self._waiting.get(place) or asyncio.Future()
        try:
            future.set_result(self._machine.do(command))
        except RPCError as rejection:
            future.set_exception(rejection)
            future.exception()  # mark it as retrieved: no client may be waiting here
        self._last_applied = _Applied(place, future)
        self._applied_size += len(ascii(command))
        log_is_full = 0 < self._max_log < self._raft.log_size
        # A snapshot removes only applied entries. Without this condition, a log that is full of
        # uncommitted entries would cause a snapshot after every command.
        frees_enough = self._applied_size > _MIN_GAIN * self._max_log
        if log_is_full and frees_enough:
            try:
                self._raft.compact(place.index, self._machine.snapshot())
                self._applied_size = 0
            except Unavailable:
                pass  # the disk is full: try again after the next command
        # END SOLUTION

    def restore(self, index: int, snapshot: str) -> None:
        """Load a snapshot, which may include commands that this server has never applied."""
        # BEGIN SOLUTION
        self._machine.restore(snapshot)
        # END SOLUTION
