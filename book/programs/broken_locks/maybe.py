"""Broken locks that use a conditional put correctly, but guess the outcome of a Maybe."""

import asyncio
from contextlib import suppress

from broken_locks.flag import Flag
from kv.messages import Maybe
from labs.node import PreconditionFailed


class Hopeful(Flag):
    """A lock that treats Maybe as success."""

    assume_applied = True  # the guess after a Maybe

    async def acquire(self, name: str) -> None:
        while not await self.try_acquire(name):
            await asyncio.sleep(self.pause)

    async def try_acquire(self, name: str) -> bool:
        """Raise the flag if it is down, and return whether that succeeded."""
        flag, version = await self.read(name)
        try:
            if flag == "down":
                await self.clerk.put(name, "up", version)
        except PreconditionFailed:
            return False
        except Maybe:
            return self.assume_applied
        return flag == "down"

    async def release(self, name: str) -> None:
        """Lower the flag. If the put fails, check the flag and retry."""
        while True:
            flag, version = await self.read(name)
            if flag == "down":
                return
            with suppress(PreconditionFailed, Maybe):
                await self.clerk.put(name, "down", version)
                return


class Doubtful(Hopeful):
    """A lock that treats Maybe as failure and retries."""

    assume_applied = False
