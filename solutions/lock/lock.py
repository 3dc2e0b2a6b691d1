"""A distributed lock whose clients communicate only through a versioned key/value store."""

import asyncio
from typing import Protocol
from uuid import uuid4

from labs.node import KeyDoesNotExist, PreconditionFailed
from kv.messages import Maybe


class Clerk(Protocol):
    """The store interface that a lock uses. `kv/clerk.py` implements it."""

    async def get(self, key: str) -> tuple[str, int]:
        """Return the key's value and version, or raise `KeyDoesNotExist`."""
        ...

    async def put(self, key: str, value: str, version: int) -> None:
        """Set the key to `value` if its current version is `version`. Version 0 creates the key.

        The put is applied at most once.

        Raises:
            KeyDoesNotExist: The key is missing and `version` is not 0. Nothing changed.
            PreconditionFailed: The key has a different version. Nothing changed.
            Maybe: The outcome is unknown, for example because a retry found a different version.
        """
        ...


POLL = 0.02  # seconds between polls while another client holds the lock

# BEGIN SOLUTION: Which value is stored for a free lock, and which for a held lock?
from labs.node import RPCError  # noqa: E402 - not part of the stub

_FREE = ""

# END SOLUTION


class Lock:
    """One client's handle on the lock `name`. Objects with the same name exclude each other.

    A client holds the lock until it releases it. If the holder crashes, the lock stays held forever.
    """

    def __init__(self, clerk: Clerk, name: str) -> None:
        # BEGIN SOLUTION
        self._clerk = clerk
        self._name = name
        self._holder_id = uuid4().hex
        self._held = 0  # the version that our acquisition wrote, or 0 if not held
        # END SOLUTION

    async def acquire(self) -> None:
        """Wait until the lock is free, then acquire it."""
        # BEGIN SOLUTION: From step 2 on, any put may raise `Maybe`.
        while True:
            holder, version = await self._read()
            # Only this object writes its ID, so finding it proves that one of our puts succeeded.
            if holder == self._holder_id:
                self._held = version
                return
            if holder == _FREE:
                # Of all the clients that read this version, at most one can replace it.
                await self._try_put(self._holder_id, version)
            else:
                await asyncio.sleep(POLL)
        # END SOLUTION

    async def release(self) -> None:
        """Release the lock, which this object holds."""
        # BEGIN SOLUTION
        version = self._held
        if version:
            # The next holder has a later version, so no retry of this put can free its lock.
            await self._try_put(_FREE, version)
        self._held = 0  # cleared last, so that a canceled release can be retried
        # END SOLUTION

    # BEGIN SOLUTION
    async def _read(self) -> tuple[str, int]:
        """Return the holder's ID and the key's version. A missing key is a free lock."""
        while True:
            try:
                return await self._clerk.get(self._name)
            except KeyDoesNotExist:
                return _FREE, 0
            except RPCError:  # for example, the store is busy
                await asyncio.sleep(POLL)

    async def _try_put(self, holder: str, version: int) -> None:
        """Retry a conditional put until it, or another client's put, has replaced `version`."""
        while True:
            try:
                await self._clerk.put(self._name, holder, version)
                return
            except PreconditionFailed:
                return
            except (Maybe, RPCError):
                # The put may be applied, lost or still in flight. Only a new version settles it.
                _, current = await self._read()
                if current != version:
                    return
                await asyncio.sleep(POLL)

    # END SOLUTION
