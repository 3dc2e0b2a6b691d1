"""The lock's part of the generated scenarios in `support/lock_walks.py`."""

from __future__ import annotations

import asyncio
from random import Random

from autograder.suites.lock import requirements as req
from autograder.suites.lock.critical_sections import CriticalSections
from autograder.suites.support.fake_store import FakeStore
from autograder.suites.support.lock_driver import PROGRESS_LIMIT, Handle
from autograder.suites.support.lock_walks import ContenderWalk, NewWalk
from autograder.suites.support.scripts import script
from autograder.suites.support.traffic import Stepper
from autograder.suites.support.walks import action
from autograder.testing import Cluster

_DELAYS = (0.3, 3.0, 12.0, 130.0)  # seconds


class LockWalk(ContenderWalk):
    """A walk whose model is `CriticalSections`."""

    kind, release_returns, cancel_ends = "lock", req.RELEASE_RETURNS, req.CANCEL_ENDS

    def __init__(self, sections: CriticalSections, store: FakeStore, stepper: Stepper) -> None:
        super().__init__(sections.cluster, store, stepper)
        self._sections = sections
        self._writes_before: dict[Handle, int] = {}  # at the time when each holder entered

    async def perform(self, handle: Handle, method: str) -> bool:
        """Check mutual exclusion, and that the store has changed when a holder's release returns."""
        sections, name = self._sections, handle.name
        client = sections.client(handle.session.id)
        if method == "acquire":
            await sections.enter(client, name)
            if entered := sections.holder(name) is client:
                self._writes_before[handle] = self.writes
            return entered
        await sections.release(client, name)
        if not handle.canceled and self._writes_before.pop(handle, None) == self.writes:
            await asyncio.sleep(0.001)  # it may have passed the lock on within its process
            if sections.holder(name) is None:
                raise req.RELEASE_FREES.broken(
                    f"{client.id}'s release of the lock {name!r} returned, but the store has applied "
                    f"no put since {client.id} acquired it; expected the lock to be free",
                    [self.cluster.history[handle.operation]],
                    at_fault=client.id,
                )
        return True

    def acquire_limit(self, name: str) -> float | None:
        """Set no limit after a canceled acquire, which may leave the lock unavailable."""
        return None if name in self.abandoned else PROGRESS_LIMIT

    async def outwait(self, waiter: Handle) -> None:
        """Try twice, minutes apart. A paused or canceled call may block the lock."""
        await self.call(waiter, "acquire")
        await self.pass_time(_DELAYS[-1])
        await self.call(waiter, "acquire")

    @action()
    async def idle(self, random: Random) -> None:
        """Let time pass."""
        await self.pass_time(random.choice(_DELAYS))

    @action(2)
    async def stall(self, random: Random) -> None:
        """Delay one of a call's first messages until the program's timeouts, if any, have expired."""
        handle = self.choose(random)
        handle = next((each for each in self.on(handle.name) if each.holds), handle)
        await self.call(handle, "release" if handle.holds else "acquire", random.randrange(4))
        await self.pass_time(random.choice(_DELAYS))

    async def verify(self) -> None:
        """Give a canceled acquire's cleanup time to start before the usual checks."""
        if self.abandoned and any(handle.holds for handle in self.handles):
            await self.finish_leftovers()
            await asyncio.sleep(_DELAYS[-2])
        await super().verify()


def lock_walks(
    sections: CriticalSections, store: FakeStore, cancels: bool = False, max_rate: int = 0
) -> NewWalk:
    """Return a factory of walks on the first three clients; see `ContenderWalk` for the options."""
    stepper = Stepper(sections.cluster)

    def new_walk(number: int) -> LockWalk:
        walk = LockWalk(sections, store, stepper)
        walk.cancels = cancels
        walk.rate_limit = (req.REQUEST_RATE, max_rate) if max_rate else None
        return walk

    return new_walk


async def sweep_canceled_releases(
    cluster: Cluster, new_walk: NewWalk, must_free: bool = False
) -> None:
    """Cancel a release at each message, and repeat it if a rival can acquire the lock.

    Rule 5 forbids that call to free the rival's lock. The handout only implies the checks that
    `must_free` adds: a release that is repeated at once frees the lock, and raises no exception.
    """
    finished = set()  # the reply modes with which the release has no further message
    for number in cluster.rounds(12):
        maybe, point = divmod(number, 6)
        if maybe in finished:
            continue
        with script(cluster):
            walk = new_walk(number)
            one, two, _ = walk.add_name()
            walk.maybe = bool(maybe)
            await walk.must_acquire(one)
            if not must_free:
                await one.session.invoke("ignore_errors", one.name)
            await walk.call(one, "release", messages=point)
            if not one.pending:
                finished.add(maybe)
            await walk.cancel(one)
            if must_free:
                await walk.call(one, "release")
            await walk.finish_leftovers()
            await walk.call(two, "acquire")
            if two.holds:
                await walk.call(one, "release")
            walk.handles.remove(one)  # it may still hold the lock, so it must not call acquire
            if must_free:
                await walk.verify()
            elif two.holds:
                await walk.finish_leftovers()
                await walk.challenge(two)
            for handle in walk.handles:
                await walk.cancel(handle)
            await walk.heal()


async def sweep_acquires_after_cancel(cluster: Cluster, new_walk: NewWalk) -> None:
    """Cancel a release at each message. If a rival then gets the lock, the next acquire must wait."""
    for point in cluster.rounds(4):
        with script(cluster):
            walk = new_walk(point)
            one, two, _ = walk.add_name()
            await walk.must_acquire(one)
            await walk.call(one, "release", messages=point)
            await walk.cancel(one)
            await walk.finish_leftovers()
            await walk.call(two, "acquire")
            await walk.call(one, "acquire" if two.holds else "release")
            await walk.verify()
