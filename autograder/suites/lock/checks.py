"""The checks that watch a whole run: mutual exclusion, and the early detection of a livelock."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import NamedTuple

from autograder.base.wording import short
from autograder.suites.lock import requirements as req
from autograder.suites.lock.explanations import describe
from autograder.suites.lock.harness.clients import Client, last_acquire
from autograder.suites.lock.requirements import PROGRESS_LIMIT, REPLIES
from autograder.suites.support.operations.traffic import Traffic
from autograder.suites.support.stores.fake_store import SPIN
from autograder.testkit import Cluster, Requirement, within

_POLL_INTERVAL = 0.05  # seconds between checks for a livelock


class Occupant(NamedTuple):
    """The client in a critical section, and the time in seconds at which it entered."""

    client: Client
    since: float


class MutualExclusion:
    """The check that each lock's critical section has at most one client in it."""

    def __init__(self, cluster: Cluster) -> None:
        self.occupants: dict[str, Occupant] = {}  # by the lock's name
        self._cluster = cluster

    def holder(self, name: str) -> Client | None:
        """Return the client in the critical section."""
        return self.occupants[name].client if name in self.occupants else None

    def enter(self, client: Client, name: str) -> None:
        """Record that a client's `acquire` has returned. Raise `Violation` if the lock has a holder."""
        now = self._cluster.now
        if occupant := self.occupants.get(name):
            other = occupant.client
            broken = req.ONE_HOLDER if other.member.running else req.NO_TAKEOVER
            raise broken.broken(
                f"{client.id} acquired the lock {short(name)} at {now:.4f} s, although {other.id} "
                f"has held it since {occupant.since:.4f} s and has not called release",
                [last_acquire(self._cluster, holder, name) for holder in (other, client)],
            )
        self.occupants[name] = Occupant(client, now)

    def leave(self, name: str) -> None:
        """Record that the holder is about to call `release`."""
        del self.occupants[name]


async def detect_livelock(
    cluster: Cluster,
    traffic: Traffic,
    holder: Callable[[], Client | None],
    describe_waiters: Callable[[], str],
    acquires: Requirement,
) -> None:
    """End the run early if the store keeps replying to every client, but the lock stays unused."""
    history = cluster.history

    async def progress(calls: int) -> None:
        while len(history) == calls and not holder():
            before = traffic.replies.copy()
            await asyncio.sleep(0.25)
            for index, replies in (traffic.replies - before).items():
                if index is not None and replies > SPIN and len(history) == calls:
                    raise req.FINISHES.broken(
                        f"{describe(history[index])} received {replies} replies in 0.25 s, in "
                        "which no client made progress; expected one to acquire the free lock",
                        [history[index]],
                    )

    while True:
        calls = len(history)
        traffic.replies.clear()
        await asyncio.sleep(_POLL_INTERVAL)
        while len(history) == calls:
            pending = [n for n, each in enumerate(history) if each.returned is None]
            if pending and all(traffic.replies[n] >= REPLIES for n in pending):
                try:
                    with acquires.checking():
                        await within(PROGRESS_LIMIT, progress(calls), describe_waiters)
                except AssertionError as error:
                    cluster.engine.fail(error)
            await asyncio.sleep(_POLL_INTERVAL)
