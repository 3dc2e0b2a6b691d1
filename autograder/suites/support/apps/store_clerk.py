"""Clerks for the fake store, whose replies the test controls."""

from contextlib import suppress
from typing import Any

from labs.node import CallTimeout, Node, RPCError
from labs.node.hosts.load import load

TIMEOUT = 3_600.0  # seconds; the fake store replies to every request eventually
RESEND_INTERVAL = 0.1  # seconds
Get, Put, Maybe = (load(f"kv/messages.py:{name}") for name in ("Get", "Put", "Maybe"))


class StoreClerk:
    """A clerk that sends each request once, and raises `Maybe` when the store's reply specifies it."""

    def __init__(self, node: Node, store: str) -> None:
        self._node = node
        self._store = store

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key, or raise `KeyDoesNotExist`."""
        entry = await self._call(Get(key))
        return entry.value, entry.version

    async def put(self, key: str, value: str, version: int) -> None:
        """Set a key's value, or raise `KeyDoesNotExist`, `PreconditionFailed` or `Maybe`."""
        await self._call(Put(key, value, version))

    async def _call(self, request: Any) -> Any:
        try:
            return await self._send(request)
        except RPCError as error:
            if error.code == Maybe.code:
                raise Maybe(error.text) from None
            raise

    async def _send(self, request: Any) -> Any:
        return await self._node.call(self._store, request, TIMEOUT)


class ResendingClerk(StoreClerk):
    """A clerk for a network that loses messages. It is still the store that reports `Maybe`."""

    async def _send(self, request: Any) -> Any:
        while True:
            with suppress(CallTimeout):
                return await self._node.call(self._store, request, RESEND_INTERVAL)
