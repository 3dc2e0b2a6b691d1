"""A server that keeps one note in a file. Subclasses decide how to write the file."""

from __future__ import annotations

from dataclasses import dataclass

from labs.node import Message, Node, Request, handler

FILE = "note"


@dataclass(frozen=True)
class Saved(Message):
    """The acknowledgment of a save."""


@dataclass(frozen=True)
class Save(Request[Saved]):
    """A request to replace the note."""

    text: str


@dataclass(frozen=True)
class Note(Message):
    """The note's text, which is empty if no note has been saved."""

    text: str


@dataclass(frozen=True)
class Read(Request[Note]):
    """A request for the note."""


class Notes(Node):
    """A server that keeps a note in memory, and in a file so that it survives a restart."""

    def __init__(self) -> None:
        self.text = self.load().decode()

    def load(self) -> bytes:
        """Return the file's contents, or no bytes if the file does not exist."""
        return self.disk.open(FILE).read() if self.disk.exists(FILE) else b""

    def store(self, data: bytes) -> None:
        """Write `data` to the file."""
        raise NotImplementedError

    @handler
    async def save(self, request: Save) -> Saved:
        self.store(request.text.encode())
        self.text = request.text
        return Saved()

    @handler
    async def read(self, request: Read) -> Note:
        return Note(self.text)


class Client:
    """A client that saves and reads the note."""

    def __init__(self, node: Node, server: str) -> None:
        self.node, self.server = node, server

    async def save(self, text: str) -> None:
        await self.node.call(self.server, Save(text))

    async def read(self) -> str:
        return (await self.node.call(self.server, Read())).text
