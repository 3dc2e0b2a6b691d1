"""The generated scenarios that the labs `lock` and `lease` share: a random walk and several sweeps."""

from __future__ import annotations

import asyncio
import json
from abc import abstractmethod
from collections import Counter
from collections.abc import Awaitable, Callable
from itertools import product, starmap
from random import Random
from typing import NamedTuple

from autograder.cluster import seeds
from autograder.suites.support.lock_driver import ALL, PROGRESS_LIMIT, REPLIES, Handle, LockDriver
from autograder.suites.support.pauses import pause_points
from autograder.suites.support.rates import BURST_FACTOR
from autograder.suites.support.scripts import script
from autograder.suites.support.traffic import HOP
from autograder.suites.support.walks import action
from autograder.testing import Cluster, Message, Requirement, cases, within

_MESSAGES = (0, 1, 2, 2, 3, 3, 4, 5, ALL, ALL, ALL, ALL)  # delivered in one step of a walk
_LOST_RACES = 35
_LONG_PAUSE = 25.0  # seconds; more than twice the usual duration of a lease
_SHORT_HOLDS = (0.0, 0.003, 0.012, 0.06)  # seconds; with 0, every poll finds a new hold
_SAMPLE = 0.04  # seconds of polling that show whether a whole second is worth measuring


class ContenderWalk(LockDriver):
    """Random legal calls by three clients, with any delay and order of their messages.

    Attributes:
        cancels: Whether acquires may be canceled.
        maybes: Whether puts may raise `Maybe`.
        rate_limit: If set, the requirement and the requests per second to check for each waiter.
    """

    cancels = False
    maybes = True
    rate_limit: tuple[Requirement, int] | None = None
    _maybe_rate = 0.0

    @abstractmethod
    async def outwait(self, waiter: Handle) -> None:
        """Let a client try to acquire the lock for a long time, while no running client holds it."""

    async def start(self, random: Random) -> None:
        """Choose the names, and how often puts raise `Maybe`."""
        self._maybe_rate = random.choice((0, 0.5, 1)) * self.maybes
        self.add_name()
        if random.random() < 0.15:
            self.add_name("b")

    async def use_before(
        self, random: Random, first: Handle, second: Handle, third: Handle
    ) -> None:
        """Give the lock a random past, after which the first two clients can acquire it."""
        if earlier := random.choice((None, first, first, second)):
            await self.visit(earlier)

    def choose(self, random: Random) -> Handle:
        """Choose a step's object, and whether its puts raise `Maybe`."""
        self.maybe = random.random() < self._maybe_rate
        return random.choice(self.handles)

    @action(5, always=True)
    async def proceed(self, random: Random) -> None:
        """Continue an object's call, or start its usual next one."""
        handle = self.choose(random)
        await self.call(handle, "release" if handle.holds else "acquire", random.choice(_MESSAGES))

    @action(2)
    async def take_a_turn(self, random: Random) -> None:
        """Acquire and release without a delay."""
        await self.visit(self.choose(random))

    @action(2)
    async def overtake(self, random: Random) -> None:
        """Free the lock, and let one client acquire it in the middle of another client's call."""
        slow, fast = random.sample(self.on(self.choose(random).name), 2)
        for handle in self.on(slow.name):
            if handle.holds and handle is not slow:
                await self.call(handle, "release")
        await self.call(slow, "release" if slow.holds else "acquire", random.choice((2, 2, 1, 3)))
        turns, keeps = random.choice(((0, True), (0, True), (1, False), (1, True), (2, True)))
        for _ in range(turns):
            await self.visit(fast)
        if keeps:
            await self.call(fast, "acquire")
        await self.advance(slow.operation, random.choice(_MESSAGES))
        if random.random() < 0.3:
            await self.cancel_and_reuse(slow, random)

    @action(3)
    async def release_again(self, random: Random) -> None:
        """Release an object that does not hold the lock, up to four times, often right after its turn."""
        handle, successor = random.sample(self.on(self.choose(random).name), 2)
        if handle.holds:
            await self.call(handle, "release")
            await self.call(successor, "acquire")
        for _ in range(random.choice((1, 2, 4))):
            if not (handle.holds or handle.pending):
                await self.call(handle, "release", random.choice((*_MESSAGES, *[ALL] * 8)))

    @action(3, always=True)
    async def give_up(self, random: Random) -> None:
        """Cancel an acquire, and usually use its object again at once."""
        await self.cancel_and_reuse(self.choose(random), random)

    async def cancel_and_reuse(self, handle: Handle, random: Random) -> None:
        """Cancel an object's acquire, if the walk may, and choose the object's next use."""
        if self.cancels and handle.pending == "acquire":
            await self.cancel(handle)
            method = random.choice(("acquire", "acquire", "release", "release", "discard", ""))
            if method == "discard":
                await self._discard(handle)
            elif method:
                await self.call(handle, method, random.choice(_MESSAGES))

    @action(2)
    async def deliver_late(self, random: Random) -> None:
        """Deliver messages of a call that may have ended long ago."""
        if operations := self.leftovers():
            await self.advance(random.choice(operations), random.choice((1, 2, ALL)))

    @action(0.5)
    async def replace_object(self, random: Random) -> None:
        """Discard an idle object, so that the client's next call creates another."""
        await self._discard(self.choose(random))

    async def _discard(self, handle: Handle) -> None:
        if handle.operation >= 0 and not (handle.holds or handle.pending):
            self.log(f"{handle.label} replaces its {self.kind.title()} object")
            await handle.session.invoke("discard", handle.name)

    async def verify(self) -> None:
        """Measure the waiters' request rates, if there is a limit, before the usual checks."""
        if self.rate_limit:
            for handle in self.handles:
                await self.call(handle, "acquire")
            self.log("the clients poll a store that replies promptly")
            async with self.healed():
                await self.check_rate(asyncio.sleep, _SAMPLE)
        await super().verify()

    async def check_rate(self, activity: Callable[[float], Awaitable[None]], sample: float) -> None:
        """Count requests during `sample` seconds of an activity and, if there are many, a whole second."""
        assert self.rate_limit
        (requirement, most), sent = self.rate_limit, self.stepper.requests
        for seconds in (sample, 1):
            before, running = sent.copy(), asyncio.ensure_future(activity(seconds))
            await asyncio.sleep(seconds)
            counts = {each: sent[each.operation] - before[each.operation] for each in self.handles}
            await running
            busiest = max(counts, key=counts.__getitem__)
            if counts[busiest] <= BURST_FACTOR * most * seconds or busiest.pending != "acquire":
                return
            if seconds == 1:
                raise requirement.broken(
                    f"{busiest.session.id} sent {counts[busiest]} requests in one second while it "
                    f"waited; the limit is {most}",
                    [self.cluster.history[busiest.operation]],
                    at_fault=busiest.session.id,
                )


NewWalk = Callable[[int], ContenderWalk]


class _Cancellation(NamedTuple):
    point: int  # the acquire's messages that arrive before it is canceled
    arrival: int | None  # its messages before the rival's acquire, or None if that comes last
    method: str  # the object's next call
    cleanup: int  # the canceled acquire's further messages before that call
    maybe: bool

    def is_distinct(self) -> bool:
        """Return whether the scenario differs from the simpler ones for a typical program."""
        if self.arrival == 0:  # the acquire only polls
            return not self.maybe and (self.point, self.cleanup) in ((1, 0), (2, 0), (2, 2))
        if self.cleanup:
            is_alone = self.arrival is None and not self.maybe
            return is_alone and self.method == "acquire" and self.point in (3, 4)
        if self.arrival == 2:  # the rival overtakes the put
            return self.point >= (4 if self.maybe else 2)
        return self.point >= (self.arrival or 1) and self.maybe == (self.point == 5)


_CHOICES = (range(7), (0, 2, 4, None), ("release", "acquire"), (0, 2, 3), (False, True))


async def sweep_cancellations(
    cluster: Cluster, new_walk: NewWalk, only_maybes: bool = False
) -> None:
    """Cancel an acquire at each message, with a rival that arrives at any earlier one or afterward.

    The canceled object is then released, or acquired again. `only_maybes` skips the scenarios in
    which no put raises `Maybe`.
    """
    with script(cluster):  # after a cancellation, a lock that nobody can acquire would pass
        walk = new_walk(0)
        walk.add_name()
        await walk.verify()
    scenarios = [*filter(_Cancellation.is_distinct, starmap(_Cancellation, product(*_CHOICES)))]
    scenarios = [each for each in scenarios if each.maybe or not only_maybes]
    for number in cluster.rounds(len(scenarios)):
        with script(cluster):
            random = seeds.stream(cluster.seed, "cancel", number)
            await _cancel(new_walk(number), random, scenarios[number])


async def _cancel(walk: ContenderWalk, random: Random, scenario: _Cancellation) -> None:
    point, arrival, method, cleanup, maybe = scenario
    quitter, rival, third = random.sample(walk.add_name(), 3)
    walk.maybe = walk.maybes and maybe
    await walk.use_before(random, quitter, rival, third)
    await walk.call(quitter, "acquire", point if arrival is None else arrival)
    if arrival is not None:
        await walk.call(rival, "acquire")
        await walk.advance(quitter.operation, point - arrival)
    if rival.holds and cleanup:  # the lock changes hands unnoticed
        await walk.call(rival, "release")
        await walk.call(rival := third, "acquire")
    await walk.cancel(quitter)
    if point == arrival == 2:  # the cleanup may run out of patience with the overtaken put
        await walk.pass_time(PROGRESS_LIMIT + 1)
    await walk.advance(quitter.operation, ALL if quitter.pending else cleanup)
    is_in_use = quitter.pending or third.pending or any(each.holds for each in walk.handles)
    if arrival == 4 and not is_in_use:
        await walk.outwait(rival)
    await walk.call(quitter, method)
    await walk.call(rival, "acquire")
    await walk.finish_leftovers()
    await walk.call(quitter, method)
    await walk.verify()


async def sweep_pauses(cluster: Cluster, new_walk: NewWalk) -> None:
    """Pause a client at each message of `acquire` and of `release`, while a rival uses the lock."""
    for method, rival_leaves in product(("acquire", "release"), (False, True)):
        for point in pause_points(cluster, limit=10):
            walk = new_walk(point.number)
            slow, rival, _ = walk.add_name()
            walk.maybe = walk.maybes
            if method == "release":
                await walk.must_acquire(slow)
            await walk.stepper.flow()
            call = walk.begin(slow, method)
            async with point.paused(slow.session.member.id, call, PROGRESS_LIMIT):
                walk.stepper.stepping = True
                if point.message:
                    if not walk.writes:  # the call loses a race that it entered long before
                        await walk.pass_time(_LONG_PAUSE)
                    await walk.outwait(rival)
                if rival.holds and rival_leaves:
                    walk.begin(rival, "release")
                    await asyncio.sleep(HOP)
                    await walk.advance(rival.operation)
            await asyncio.sleep(HOP)
            await walk.advance(slow.operation)
            await walk.verify()


async def sweep_timeouts(cluster: Cluster, new_walk: NewWalk) -> None:
    """Delay each message of a call until it retries, and deliver it at each point of the retry."""
    points = [*product(["acquire"], range(6)), *product(["release"], range(4))]
    scenarios = [*product(points, (2, 0, 1, 3, 4, ALL), (False, True))]
    patient = set()  # the points at which the program has no timeout
    for number in cluster.rounds(len(scenarios)):
        (method, point), overtakers, has_rival = scenarios[number]
        if (method, point) in patient:
            continue
        with script(cluster):
            walk = new_walk(number)
            slow, rival, _ = walk.add_name()
            walk.maybe = walk.maybes and seeds.stream(cluster.seed, "late", number).random() < 0.5
            if method == "release":
                await walk.must_acquire(slow)
            walk.begin(slow, method)
            await asyncio.sleep(HOP)
            await walk.advance(slow.operation, point)
            if not await walk.overtake_message(slow, overtakers):
                patient.add((method, point))
            if has_rival:
                await walk.call(rival, "acquire")
            await walk.verify()


async def sweep_turnover(cluster: Cluster, new_walk: NewWalk) -> None:
    """Measure the request rate of a waiter that keeps finding the lock acquired anew."""
    for number in cluster.rounds(len(_SHORT_HOLDS)):
        with script(cluster):
            await _watch_turnover(new_walk(number), _SHORT_HOLDS[number])


async def _watch_turnover(walk: ContenderWalk, hold: float) -> None:
    holder, waiter, _ = walk.add_name()
    cluster, process = walk.cluster, waiter.session.member.id
    reads, types = Counter[str](), Counter[str]()

    def is_poll(message: Message) -> bool:
        # A waiter may retry lost puts or follow a chain of keys without sleeping.
        if message.src != process:
            return False
        key = repr(json.loads(bytes(message.line))["body"].get("key"))
        reads[key] += 1
        types[message.type] += 1
        return message.type == "get" and reads[key] > 1 and types["put"] <= 2

    async def take_turns(seconds: float) -> None:
        end, steps = cluster.now + seconds, len(cluster.trace.script)
        while holder.holds and cluster.now < end:
            requests = cluster.network.hold(is_poll)
            await asyncio.sleep(HOP / 2)  # for a request that is already in flight
            await walk.stepper.until(lambda: requests.messages, end - cluster.now)  # noqa: B023
            for method in ("release", "acquire"):
                if requests.messages and not holder.pending:  # a lock may serve the waiter first
                    await asyncio.wait([walk.begin(holder, method)], timeout=_SAMPLE)
            requests.stop()
            requests.release()
            if holder.holds:
                del cluster.trace.script[steps:]
            await asyncio.sleep(hold)

    await walk.must_acquire(holder)
    await walk.stepper.flow()
    walk.begin(waiter, "acquire")
    walk.log(f"{holder.label} releases and reacquires between polls, after at least {hold:g} s")
    await take_turns(2 * _SAMPLE)  # so that the waiter can adapt
    await walk.check_rate(take_turns, max(_SAMPLE, 2 * hold))
    walk.stepper.stepping = True
    await walk.verify()


async def lose_races(cluster: Cluster, new_walk: NewWalk) -> None:
    """Let a rival take a whole turn just before each put of one acquire arrives, dozens of times.

    The rival keeps the lock after the last race.
    """
    outcomes = {"rejected puts raise PreconditionFailed": False, "all puts raise Maybe": True}
    for maybe in cases(cluster, outcomes):
        with script(cluster):
            walk = new_walk(0)
            walk.maybe = maybe
            if walk.maybes or not maybe:
                await _lose_races(walk)
                await walk.verify()


async def _lose_races(walk: ContenderWalk) -> None:
    loser, rival, _ = walk.add_name()
    stepper, delay = walk.stepper, 0.0

    async def reach_put() -> None:
        while loser.pending:
            held = stepper.held()
            if (own := held.get(loser.operation)) and own.type == "put":
                if len(held) == 1:
                    return
                del held[loser.operation]
            for message in held.values():
                await stepper.deliver(message)
            await stepper.until(lambda: stepper.held() or not loser.pending)

    walk.begin(loser, "acquire")
    what = f"{loser.label} tries to acquire the {walk.kind} {loser.name!r}, which no client holds"
    for remaining in reversed(range(_LOST_RACES)):
        await within(PROGRESS_LIMIT + REPLIES * delay, reach_put(), what)
        if not remaining:
            await walk.call(rival, "acquire")
            await walk.advance(loser.operation)
            return
        began, steps = walk.cluster.now, len(walk.cluster.trace.script)
        if not (loser.pending and await walk.visit(rival)):
            return
        delay = walk.cluster.now - began
        del walk.cluster.trace.script[steps:]
        walk.log(f"{rival.label} acquires and releases just before {loser.label}'s put arrives")
        await stepper.deliver(stepper.held()[loser.operation])
