"""The lease's schedule for the sweeps in `lock/scenarios/sweeps.py`."""

from __future__ import annotations

from random import Random

from autograder.suites.lease.harness.holders import Holders
from autograder.suites.lock.harness.clients import Client
from autograder.suites.lock.scenarios.schedule import Schedule


class LeaseSchedule(Schedule):
    """A schedule whose calls `Holders` checks, and in which leases expire."""

    kind = "lease"

    def __init__(self, holders: Holders, maybe: bool = False) -> None:
        super().__init__(holders, holders.store, maybe)
        self.expiry = holders.seconds
        self._harness = holders

    async def acquire(self, client: Client) -> bool:
        """Check the token and the previous holder's duration."""
        return await self._harness.acquire_unless_canceled(client, self.name) is not None

    async def release(self, client: Client) -> None:
        """End the client's lease, if it has one."""
        await self._harness.release_eventually(client, self.name)

    async def outwait(self, client: Client) -> None:
        """Check that a stalled client blocks the lease no longer than its duration."""
        await self.call(client, "acquire")
        if client in self.pending:
            await self.wait(self.expiry)
            await self.complete(client, "acquire")

    async def use_before(self, random: Random) -> None:
        """Sometimes let the first client lose the lease, or let the third client's lease expire."""
        one, two, three = self.clients
        past = random.choice(("lost", "expired", "released"))
        if past == "lost":
            await self.complete(one, "acquire")
            await self.outwait(two)
            await self.complete(two, "release")
            await self.complete(one, "release")
        elif past == "expired":
            for client in (three, two, one):
                await self.call(client, "acquire")
            await self.wait(self.expiry)
        else:
            await super().use_before(random)
