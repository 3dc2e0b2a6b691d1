"""A client application through which tests call the student's clerk or replace it."""

from labs.node import Node
from labs.node.hosts.load import load

Clerk = load("exactly_once/clerk.py:Clerk")


class Caller:
    """A wrapper that forwards a test's calls to the student's clerk, and can replace that clerk."""

    def __init__(self, node: Node, server: str) -> None:
        self._node = node
        self._server = server
        self._clerk = Clerk(node, server)

    async def get(self, key: str) -> str:
        """Return the value of a key."""
        return str(await self._clerk.get(key))

    async def put(self, key: str, value: str) -> None:
        """Set a key to a value."""
        await self._clerk.put(key, value)

    async def append(self, key: str, value: str) -> str:
        """Append to the value of a key, and return the old value."""
        return str(await self._clerk.append(key, value))

    async def change_clerks(self) -> None:
        """Discard the clerk and create a new one."""
        del self._clerk
        self._clerk = Clerk(self._node, self._server)
