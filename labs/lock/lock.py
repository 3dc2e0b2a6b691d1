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

# Which value is stored for a free lock, and which for a held lock?
# Your code here.


class Lock:
    """One client's handle on the lock `name`. Objects with the same name exclude each other.

    A client holds the lock until it releases it. If the holder crashes, the lock stays held forever.
    """

    def __init__(self, clerk: Clerk, name: str) -> None:
        raise NotImplementedError("Lock.__init__ is not implemented")

    async def acquire(self) -> None:
        """Wait until the lock is free, then acquire it."""
        # From step 2 on, any put may raise `Maybe`.
        raise NotImplementedError("Lock.acquire is not implemented")

    async def release(self) -> None:
        """Release the lock, which this object holds."""
        raise NotImplementedError("Lock.release is not implemented")

    # Your code here.
