"""A replicated log on the student's `Rsm`, which reports what becomes of each command."""

from __future__ import annotations

import asyncio
import itertools
import json
from pathlib import Path
from typing import Any

from labs.node import Node, RPCError, Unavailable, UsageError
from labs.node.hosts.load import load
from labs.node.hosts.sessions import notify_test, warn_student

MAX_LOG = 4_000  # bytes
CHECK_INTERVAL = 2.0  # seconds for which `submit` may wait after its command has been executed
GIVE_UP_LIMIT = 10.0  # seconds for which it may wait on a server that is not the leader
Deposed = load("replicated/state.py:Deposed")


class Log:
    """The `Log` of `shards/parts.py` on the student's `Rsm` and, unless `raft` is given, their Raft.

    Commands and results carry an ID, so that `own_layers/monitors.py` can tell equal ones apart.
    """

    def __init__(self, node: Node, machine: Any, raft: Any = None) -> None:
        base: Any = raft or load(f"{Path(__file__).parent}/watched_raft.py:Raft")
        created: list[Any] = []
        self._rafts = created

        class Raft(base):  # type: ignore[misc]
            def __init__(self, node: Node, machine: Any) -> None:
                created.append(self)
                super().__init__(node, machine)

        prefix = f"{node.random.getrandbits(40):x}"
        self._ids = (f"{prefix}.{number}" for number in itertools.count())
        self._node = node
        self._machine = Machine(node, machine)
        self._rsm = load("replicated/rsm.py:Rsm")(node, self._machine, Raft, MAX_LOG)

    async def submit(self, command: Any) -> Any:
        """Replicate a command, and return its result."""
        require_json(command)
        id = next(self._ids)
        call = self._machine.calls[id] = Call(self._node, self._rafts[-1])
        try:
            result = await self._rsm.submit([command, id])
        except RPCError as error:
            if error.code not in (call.error, Deposed.code, Unavailable.code):
                notify_test(self._node, "rsm", "misreported", id, True, f"{error!r:.100}")
            raise
        finally:
            del self._machine.calls[id]
            call.timer.cancel()
        match result:
            case [value, str(executed)] if executed == id:
                return value
        notify_test(self._node, "rsm", "misreported", id, False, f"{result!r:.100}")
        raise Deposed("the test ends here")


class Call:
    """A call of `submit` that has not ended. It reports itself if it waits without a reason.

    Attributes:
        is_executed: Whether this server has executed its command.
        error: The code of the error that the command raised, if any.
    """

    def __init__(self, node: Node, raft: Any) -> None:
        self.is_executed = False
        self.error: int | None = None
        self._node, self._raft = node, raft
        self._check(None, 0.0)

    def _check(self, previous: tuple[bool, bool, int] | None, waited: float) -> None:
        """Report the call if it has had the same reason to end for too long."""
        should_end = self.is_executed or not self._raft.leads
        state = should_end, self.is_executed, self._raft.term
        waited = waited + CHECK_INTERVAL if state == previous else 0.0
        if should_end and waited >= (CHECK_INTERVAL if self.is_executed else GIVE_UP_LIMIT):
            notify_test(self._node, "rsm", "stuck", self.is_executed, waited)
        loop = asyncio.get_running_loop()
        self.timer = loop.call_later(CHECK_INTERVAL, self._check, state, waited)


class Machine:
    """A state machine that counts its commands, and passes them on to the student's."""

    def __init__(self, node: Node, machine: Any) -> None:
        self.calls: dict[str, Call] = {}  # by ID
        self._node = node
        self._machine = machine
        self._count = 0

    def do(self, command: Any) -> Any:
        """Report a command with its position among all commands, and execute it."""
        own, id = command
        self._count += 1
        notify_test(self._node, "rsm", "executed", id, self._count)
        if call := self.calls.get(id):
            call.is_executed = True
        try:
            return [self._machine.do(own), id]
        except RPCError as error:
            if call:
                call.error = error.code
            raise

    def snapshot(self) -> str:
        """Return the student's snapshot, preceded by the number of commands that it covers."""
        snapshot = self._machine.snapshot()
        if not isinstance(snapshot, str):
            problem = f"the snapshot has type {type(snapshot).__name__}; expected a string"
            warn_student(self._node, f"{problem}. The test converts it with str().")
        return f"{self._count} {snapshot}"

    def restore(self, snapshot: str) -> None:
        """Load a snapshot."""
        count, _, own = snapshot.partition(" ")
        self._count = int(count)
        self._machine.restore(own)


def require_json(command: Any) -> None:
    """Reject a command that a fake would convert, but that a real log cannot store."""
    try:
        json.dumps(command)
    except (TypeError, ValueError) as error:
        raise UsageError(f"submit got {command!r:.80}; expected a JSON value ({error})") from None
