"""A lease: a lock that expires, so that a crashed holder cannot keep it forever.

A crashed holder is indistinguishable from a slow one, so a client can lose its lease without
noticing, and the protected resource has to reject it. Each holder receives a fencing token that is
higher than all earlier ones, and sends it with every request. The resource rejects any token lower
than the highest it has seen.
(Gray and Cheriton, Leases, SOSP 1989; Burrows, The Chubby lock service, OSDI 2006, section 2.4.)
"""

import asyncio
from typing import Protocol
from uuid import uuid4

from labs.node import KeyDoesNotExist, PreconditionFailed
from kv.messages import Maybe


class Clerk(Protocol):
    """The store interface that a lease uses. `kv/clerk.py` implements it."""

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


POLL = 0.05  # seconds between polls while another client holds the lease

# What do you store, and where do the tokens come from?
# Your code here.


class Lease:
    """One client's handle on the lease `name`. Unless released, it lasts at least `seconds`."""

    def __init__(self, clerk: Clerk, name: str, seconds: float) -> None:
        raise NotImplementedError("Lease.__init__ is not implemented")

    async def acquire(self) -> int:
        """Wait until the lease is free or has expired, acquire it, and return a fencing token.

        The token is higher than the tokens of all earlier holders of this name.
        """
        # How can this client be sure that a lease has expired?
        raise NotImplementedError("Lease.acquire is not implemented")

    async def release(self) -> None:
        """Release the lease. Do nothing if it has passed to another client."""
        # Why might the put be rejected, and does the reason matter?
        raise NotImplementedError("Lease.release is not implemented")

    # Your code here.
