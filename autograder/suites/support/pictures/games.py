"""The moves that several labs' games share: the faults of a replica group."""

from __future__ import annotations

from abc import abstractmethod
from contextlib import AbstractContextManager, ExitStack
from string import ascii_lowercase

from msgspec.structs import replace

from autograder.play.game import Game
from autograder.report.viewer.picture import Actor, Button
from autograder.testkit import Cluster


def letter(number: int) -> str:
    """Return the default for a value or a command, so that consecutive ones differ."""
    return ascii_lowercase[number % len(ascii_lowercase)]


class GroupGame(Game):
    """A game in which the servers `n1`, `n2` and so on can crash and lose contact."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self._isolated: dict[str, ExitStack] = {}

    @property
    def isolated(self) -> frozenset[str]:
        """The servers that are cut off from the others."""
        return frozenset(self._isolated)

    async def crash(self, server: str) -> None:
        """Crash a server. It keeps only its disk."""
        if self.cluster.members[server].running:
            self._say(f"{server} crashes", "bad")
        else:
            self._say(f"{server} is down already")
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
        else:
            self._say(f"{server} is cut off already")

    async def heal(self, server: str) -> None:
        """Reconnect an isolated server."""
        if server in self._isolated:
            self._isolated.pop(server).close()
            self._say(f"{server} is reconnected")
        else:
            self._say(f"{server} is connected already")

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
