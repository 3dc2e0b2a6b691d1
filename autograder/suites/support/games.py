"""The moves that several labs' games share: gets and puts, and the faults of a replica group."""

from __future__ import annotations

import math
from abc import abstractmethod
from collections import defaultdict
from collections.abc import Iterable
from contextlib import AbstractContextManager, ExitStack
from string import ascii_lowercase

from msgspec.structs import replace

from autograder.checkers import Operation
from autograder.checkers.labels import describe_error, format_value
from autograder.play.game import Game
from autograder.play.picture import Actor, Button, Chip, Field, Place
from autograder.suites.support.versioned_clerk import Clerk, Result
from autograder.testing import Cluster


def letter(number: int) -> str:
    """Return the default for a value or a command, so that consecutive ones differ."""
    return ascii_lowercase[number % len(ascii_lowercase)]


class StoreGame(Game):
    """A game in which the clients `c1` and `c2` use a versioned store."""

    def _add_clerks(self, clerks: Iterable[Clerk]) -> None:
        self._clerks = {clerk.id: clerk for clerk in clerks}
        self._versions: dict[tuple[str, str], int] = defaultdict(int)
        for clerk in self._clerks.values():
            clerk.timeout = math.inf

    async def get(self, client: str, key: str) -> None:
        """Start a get."""

        async def call() -> None:
            entry = await self._clerks[client].get(key)
            self._versions[client, key] = entry.version if entry else 0
            self._check()

        await self._call(client, call)

    async def put(self, client: str, key: str, value: str, version: int | None = None) -> None:
        """Start a put. The default version is the last one that this client has read or written."""

        async def call() -> None:
            used = self._versions[client, key] if version is None else version
            if await self._clerks[client].put(key, value, used) is Result.APPLIED:
                self._versions[client, key] = used + 1
            self._check()

        await self._call(client, call)

    @abstractmethod
    def _check(self) -> None:
        """Check the history after a call has ended."""

    def _client(self, client: str, place: Place, *buttons: Button) -> Actor:
        history = self.cluster.history
        puts = sum(each.name == "put" for each in history)
        fields = Field("key", "x"), Field("value", letter(puts)), Field("version", "auto")
        is_idle = self._is_idle(client)
        get, put = Button("Get", "get", is_idle, fields[:1]), Button("Put", "put", is_idle, fields)
        calls = [each for each in history if each.client == client][-1:]
        status, chips = str(calls[0]) if calls else "client", [*map(_result, calls)]
        address = self._clerks[client].address
        return Actor(client, status, place, chips, (get, put, *buttons), "client", address=address)

    def _has_raised(self, code: int) -> bool:
        return any(each.error == code for each in self.cluster.history)


def _result(call: Operation) -> Chip:
    if call.returned is None:
        return Chip("waiting…", "open")
    if call.error is not None:
        return Chip(f"raised {describe_error(call.error)}", "bad")
    if call.result is None:
        return Chip("succeeded", "good")
    value, version = call.result
    return Chip(f"got {format_value(value)}, version {version}", "good")


class GroupGame(Game):
    """A game in which the servers `n1`, `n2` and so on can crash and lose contact."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self._isolated: dict[str, ExitStack] = {}

    async def crash(self, server: str) -> None:
        """Crash a server. It keeps only its disk."""
        if self.cluster.members[server].running:
            self._say(f"{server} crashes", "bad")
        await self.cluster.crash(self.cluster.members[server])
        await self._react()

    async def restart(self, server: str) -> None:
        """Restart a server."""
        self._say(f"{server} restarts from its disk")
        await self.cluster.restart(self.cluster.members[server])
        await self._react()

    async def isolate(self, server: str) -> None:
        """Cut a server off from the other servers."""
        if server not in self._isolated:
            self._isolated[server] = ExitStack()
            self._isolated[server].enter_context(self._isolation(server))
            self._say(f"{server} is cut off from the other servers", "bad")

    async def heal(self, server: str) -> None:
        """Reconnect an isolated server."""
        if server in self._isolated:
            self._isolated.pop(server).close()
            self._say(f"{server} is reconnected")

    @abstractmethod
    def _isolation(self, server: str) -> AbstractContextManager[object]:
        """Return a context in which a server is isolated."""

    def _with_faults(self, server: Actor) -> Actor:
        """Add a server's faults, and their buttons, to its picture."""
        status, look = server.status, server.look
        power, link = Button("Crash", "crash"), Button("Isolate", "isolate")
        if not self.cluster.members[server.id].running:
            status, look, power = "crashed", "down", Button("Restart", "restart")
        if is_isolated := server.id in self._isolated:
            status, look, link = f"{status}, isolated", f"{look} isolated", Button("Heal", "heal")
        cut = [each for each in server.links if is_isolated or each in self._isolated]
        buttons = *server.buttons, power, link
        return replace(server, status=status, look=look, buttons=buttons, cut=[*server.cut, *cut])
