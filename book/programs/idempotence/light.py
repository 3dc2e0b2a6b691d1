"""A traffic light, and a switch that retries until it receives a reply."""

from dataclasses import dataclass

from labs.node import CallTimeout, Message, Node, Request, handler


@dataclass(frozen=True)
class Shown(Message):
    """The light's current color."""

    colour: str


@dataclass(frozen=True)
class Set(Request[Shown]):
    """A request to change the color."""

    colour: str


@dataclass(frozen=True)
class Look(Request[Shown]):
    """A request to read the color."""


class Light(Node):
    """A server that shows the color of the last `Set` that it received."""

    def __init__(self) -> None:
        self.colour = "off"

    @handler
    async def set(self, request: Set) -> Shown:
        self.colour = request.colour
        return Shown(self.colour)

    @handler
    async def look(self, request: Look) -> Shown:
        return Shown(self.colour)


class Switch:
    """An at-least-once client of the light."""

    def __init__(self, node: Node, light: str) -> None:
        self.node, self.light = node, light

    async def set(self, colour: str) -> str:
        while True:
            try:
                return (await self.node.call(self.light, Set(colour), timeout=0.1)).colour
            except CallTimeout:
                continue
