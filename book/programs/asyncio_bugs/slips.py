"""A type error that a compiler would catch in a statically typed language."""

from asyncio_bugs.seats import Buy, Sold
from labs.node import Node, handler


class Wordy(Node):
    """A server that replies with a string where an integer is required."""

    @handler
    async def buy(self, request: Buy) -> Sold:
        """Sell a seat."""
        return Sold("none")  # type: ignore[arg-type]
