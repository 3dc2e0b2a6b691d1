"""The `ask` function that clerks and controllers receive: it sends a request to a group's leader."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Any

from labs.node import CallTimeout, Node, RPCError, Unavailable
from labs.node.hosts.load import load

Deposed = load("replicated/state.py:Deposed")
ELSEWHERE = Unavailable.code, CallTimeout.code, Deposed.code
ASK_TIMEOUT = 1.0  # seconds for a whole request
ATTEMPT_TIMEOUT = 0.25  # seconds for one attempt
PAUSE = 0.02  # seconds to wait after trying every server without finding the leader


class Groups:
    """A client of replica groups that remembers the leader of each."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._leaders: dict[Sequence[str], str] = {}

    async def ask(self, servers: Sequence[str], request: Any) -> Any:
        """Return the leader's reply. Raise its error, or `CallTimeout` after a second without one."""
        group, end = tuple(servers), asyncio.get_running_loop().time() + ASK_TIMEOUT
        while True:
            known = self._leaders.get(group)
            for server in sorted(group, key=lambda name: name != known):
                remaining = end - asyncio.get_running_loop().time()
                if remaining <= 0:
                    raise CallTimeout(f"no leader replied among {', '.join(group)}")
                try:
                    return await self._call(group, server, request, min(remaining, ATTEMPT_TIMEOUT))
                except RPCError as error:
                    if error.code not in ELSEWHERE:
                        raise
            await asyncio.sleep(PAUSE)

    async def __call__(self, servers: Sequence[str], request: Any) -> Any:
        return await self.ask(servers, request)

    async def _call(self, group: Any, server: str, request: Any, timeout: float) -> Any:
        """Send a request to one server, and remember that server if it is the leader."""
        try:
            reply = await self._node.call(server, request, timeout)
        except RPCError as error:
            if error.code not in ELSEWHERE:
                self._leaders[group] = server
            raise
        self._leaders[group] = server
        return reply


class PatientGroups(Groups):
    """A client for groups on a real log, which accepts a late reply instead of sending a duplicate.

    A correct Raft may take 30 ms for each command, so ten waiting commands outlast `ATTEMPT_TIMEOUT`. With
    duplicates, the queue would then only grow.
    """

    async def ask(self, servers: Sequence[str], request: Any) -> Any:
        """Return the leader's reply. Raise its error, or `CallTimeout` after a second without one."""
        group, calls = tuple(servers), dict[str, asyncio.Task[Any]]()
        try:
            async with asyncio.timeout(ASK_TIMEOUT):
                while True:
                    known = self._leaders.get(group)
                    for server in sorted(group, key=lambda name: name != known):
                        if server not in calls:
                            calls[server] = asyncio.create_task(
                                self._call(group, server, request, 2 * ASK_TIMEOUT)
                            )
                        await asyncio.wait(
                            calls.values(),
                            timeout=ATTEMPT_TIMEOUT,
                            return_when=asyncio.FIRST_COMPLETED,
                        )
                        for name in [name for name, call in calls.items() if call.done()]:
                            error = (call := calls.pop(name)).exception()
                            if not (isinstance(error, RPCError) and error.code in ELSEWHERE):
                                return call.result()
                    await asyncio.sleep(5 * PAUSE)  # an election may take seconds
        except TimeoutError:
            raise CallTimeout(f"no leader replied among {', '.join(group)}") from None
        finally:
            for call in calls.values():
                if not call.cancel():
                    call.exception()  # mark it as retrieved
