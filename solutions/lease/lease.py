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

# BEGIN SOLUTION: What do you store, and where do the tokens come from?
from labs.node import RPCError  # noqa: E402 - not part of the stub

_FREE = ""


def _now() -> float:
    """Return this node's monotonic time in seconds. It is not comparable across nodes."""
    return asyncio.get_running_loop().time()


# END SOLUTION


class Lease:
    """One client's handle on the lease `name`. Unless released, it lasts at least `seconds`."""

    def __init__(self, clerk: Clerk, name: str, seconds: float) -> None:
        # BEGIN SOLUTION
        self._clerk = clerk
        self._name = name
        self._seconds = seconds
        self._token = 0  # the token of our latest acquisition, or 0 if it was released
        # END SOLUTION

    async def acquire(self) -> int:
        """Wait until the lease is free or has expired, acquire it, and return a fencing token.

        The token is higher than the tokens of all earlier holders of this name.
        """
        # BEGIN SOLUTION: How can this client be sure that a lease has expired?
        holder_id = uuid4().hex  # new each time, so an expired lease never looks like ours
        seen_version, seen_at = None, 0.0
        while True:
            holder, version = await self._read()
            if holder == holder_id:
                # Every put increments the version, so it exceeds the token of every earlier holder.
                self._token = version
                return version
            # A new version is a new lease or a release, so the time waited so far does not count.
            if version != seen_version:
                seen_version, seen_at = version, _now()
            # The lease began before we first saw it, so timing it from then cannot cut it short.
            if holder == _FREE or _now() >= seen_at + self._seconds:
                await self._try_put(holder_id, version)
            else:
                await asyncio.sleep(POLL)
        # END SOLUTION

    async def release(self) -> None:
        """Release the lease. Do nothing if it has passed to another client."""
        # BEGIN SOLUTION: Why might the put be rejected, and does the reason matter?
        version = self._token
        if version:
            # If the version has changed, either this put succeeded or another client took over.
            await self._try_put(_FREE, version)
        self._token = 0  # cleared last, so that a canceled release can be retried
        # END SOLUTION

    # BEGIN SOLUTION
    async def _read(self) -> tuple[str, int]:
        """Return the holder's ID and the key's version. A missing key is a free lease."""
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
