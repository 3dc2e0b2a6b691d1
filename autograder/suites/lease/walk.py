"""The lease's part of the generated scenarios in `support/lock_walks.py`."""

from __future__ import annotations

from random import Random

from autograder.suites.lease import requirements as req
from autograder.suites.lease.harness import Holders
from autograder.suites.support.lock_driver import ALL, PROGRESS_LIMIT, Handle
from autograder.suites.support.lock_walks import ContenderWalk, NewWalk
from autograder.suites.support.traffic import Stepper
from autograder.suites.support.walks import action


class LeaseWalk(ContenderWalk):
    """A walk whose model is `Holders`, and in which leases expire."""

    kind, release_returns, cancel_ends = "lease", req.RELEASE_RETURNS, req.CANCEL_ENDS

    def __init__(self, holders: Holders, stepper: Stepper) -> None:
        super().__init__(holders.cluster, holders.store, stepper)
        self._holders = holders
        self._seconds = holders.seconds
        self._tokens: dict[Handle, int] = {}
        self._claimed: dict[str, float] = {}  # the time from which the latest holder may count

    async def perform(self, handle: Handle, method: str) -> bool:
        """Check the tokens and the durations."""
        client = self._holders.client(handle.session.id)
        if method == "release":
            await self._holders.release_eventually(client, handle.name)
        elif (token := await self._holders.acquire_unless_canceled(client, handle.name)) is None:
            return False
        else:
            self._tokens[handle] = token
            if self._holders.holder(handle.name) is client:
                since = self._holders.held_since(handle.name)
                self._claimed[handle.name] = min(since, self._last_put_sent(handle))
        return True

    def _last_put_sent(self, handle: Handle) -> float:
        for event in reversed(self.cluster.trace.events):
            sent = event.kind == "send" and event.message
            if sent and (sent.operation, sent.type) == (handle.operation, "put"):
                return event.now / 1e6
        return self.began

    def acquire_limit(self, name: str) -> float:
        """Allow for an expiry if a lease may have been abandoned, or regarded as expired by its holder."""
        age = self.cluster.now - self._claimed.get(name, self.began)
        must_expire = name in self.abandoned or age > self._seconds / 2
        return PROGRESS_LIMIT + self._seconds * must_expire

    async def outwait(self, waiter: Handle) -> None:
        """Check that a paused or canceled call blocks the lease no longer than its duration."""
        await self._wait_for_expiry(waiter)
        async with self.healed():
            await self.must_progress([waiter], PROGRESS_LIMIT + self._seconds)

    async def _wait_for_expiry(self, waiter: Handle) -> None:
        await self.call(waiter, "acquire")
        if waiter.pending:
            await self.pass_time(self._seconds)

    @action(3)
    async def wait(self, random: Random) -> None:
        """Let a client wait for a part of the duration, or for longer."""
        waiter = self.choose(random)
        await self.call(waiter, "acquire", random.choice((0, 1, ALL, ALL, ALL)))
        await self.pass_time(self._seconds * random.choice((0.4, 0.6, 0.997, 1.01, 1.01, 2.1)))
        await self.call(waiter, "acquire", random.choice((2, 3, ALL, ALL)))

    @action(2)
    async def race_for_expired(self, random: Random) -> None:
        """Let all clients see a lease expire, and stop each of them around its takeover."""
        handles = random.sample(self.on(self.choose(random).name), 3)
        for handle in handles:
            await self.call(handle, "acquire")
        await self.pass_time(self._seconds)
        for handle in handles:
            await self.call(handle, "acquire", random.choice((1, 2, 2, 3, ALL)))

    @action(3)
    async def acquire_lost(self, random: Random) -> None:
        """Let a holder lose its lease, and call `acquire` without releasing it first."""
        taker = self.choose(random)
        for handle in self.on(taker.name):
            if handle.holds and not taker.holds:
                await self._wait_for_expiry(taker)
                await self.call(taker, "acquire")
            if self._forget_if_lost(handle):
                await self.call(handle, "acquire", random.choice((2, 3, ALL)))
                if random.random() < 0.5:
                    await self.cancel_and_reuse(handle, random)

    @action(0.3)
    async def starve(self, random: Random) -> None:
        """Let a client wait while the holder releases and reacquires the lease a dozen times."""
        waiter = self.choose(random)
        for holder in [each for each in self.on(waiter.name) if each.holds][:1] * 12:
            if holder.holds and not waiter.holds:
                await self.pass_time(0.9 * self._seconds)
                await self.call(holder, "release")
                await self.call(holder, "acquire")
                await self.call(waiter, "acquire")

    def _forget_if_lost(self, handle: Handle) -> bool:
        tokens = (self._tokens[each] for each in self.on(handle.name) if each in self._tokens)
        if is_lost := handle.holds and self._tokens[handle] < max(tokens):
            handle.holds = False
        return is_lost

    async def use_before(
        self, random: Random, first: Handle, second: Handle, third: Handle
    ) -> None:
        """Sometimes let the first client lose the lease, or let the third client's lease expire."""
        past = random.choice(("lost", "expired", "released"))
        if past == "lost":
            await self.call(first, "acquire")
            await self._wait_for_expiry(third)
            await self.visit(third)
            self._forget_if_lost(first)
        elif past == "expired":
            await self.call(third, "acquire")
            await self.call(second, "acquire")
            await self._wait_for_expiry(first)
        else:
            await super().use_before(random, first, second, third)

    async def before_healing(self) -> None:
        """Release in the order of the tokens, and skip the polling until an abandoned lease expires."""
        for handle in sorted(self._tokens, key=self._tokens.__getitem__):
            if handle.holds:
                await self.call(handle, "release")
        for name in sorted(self.abandoned):
            for handle in self.on(name):
                if handle.pending:
                    await self.visit(handle)
            await self._wait_for_expiry(min(self.on(name), key=lambda handle: handle.operation))
        await self.finish_leftovers()  # such as the renewals of an abandoned lease


def lease_walks(
    holders: Holders, cancels: bool = False, maybes: bool = False, max_rate: int = 0
) -> NewWalk:
    """Return a factory of walks on the first three clients; see `ContenderWalk` for the options."""
    stepper = Stepper(holders.cluster)

    def new_walk(number: int) -> LeaseWalk:
        walk = LeaseWalk(holders, stepper)
        walk.cancels, walk.maybes = cancels, maybes
        walk.rate_limit = (req.REQUEST_RATE, max_rate) if max_rate else None
        return walk

    return new_walk
