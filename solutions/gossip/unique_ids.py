"""Unique ids: generate globally unique ids without coordination between nodes."""

from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class GenerateOk(Message):
    """The reply, which contains a new id."""

    id: str


@dataclass(frozen=True)
class Generate(Request[GenerateOk]):
    """A request for an id."""


class UniqueIds(Node):
    """An id generator that works without reaching other nodes. It may crash and restart."""

    def __init__(self) -> None:
        # BEGIN SOLUTION: This runs again after each crash, which erases the node's memory.
        self._incarnation = self._next_incarnation()
        self._count = 0
        # END SOLUTION

    @handler
    async def generate(self, request: Generate) -> GenerateOk:
        """Return a string that no other request ever receives, from this node or any other."""
        # BEGIN SOLUTION
        self._count += 1
        return GenerateOk(f"{self.id}-{self._incarnation}-{self._count}")
        # END SOLUTION

    # BEGIN SOLUTION
    def _next_incarnation(self) -> int:
        """Append one byte to a file on each start, and return the number of starts so far."""
        with self.disk.open("lives", "ab") as file:
            file.write(b".")
            file.fsync()
        self.disk.sync()
        with self.disk.open("lives") as file:
            return len(file.read())

    # END SOLUTION
