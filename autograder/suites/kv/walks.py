"""The shared walks of a clerk and a server, adapted to the rules of the `kv` handout."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import replace
from random import Random

from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness import RECOVERY_LIMIT, Store
from autograder.suites.support import races
from autograder.suites.support.clerk_contract import Breach, ClerkContract
from autograder.suites.support.clerk_walk import (
    LARGE,
    LOST_REPLY,
    LOST_REQUEST,
    ClerkWalk,
    NewWalk,
    run_clerk_walks,
)
from autograder.suites.support.memory_walk import LeakMonitor, long_string
from autograder.suites.support.pending import operation_name
from autograder.suites.support.requests import UNAVAILABLE, Request
from autograder.suites.support.scripted_store import Fate, ScriptedStore
from autograder.suites.support.server_walk import Sent, ServerWalk
from autograder.suites.support.versioned_clerk import Result
from autograder.suites.support.walks import Walk, action, run_walks
from autograder.testing import GAPS, Session

CONTRACT = ClerkContract(
    {
        Breach.OVERDUE: req.FINISHES,
        Breach.GAVE_UP: req.KEEPS_RETRYING,
        Breach.WRONG_ERROR: req.RIGHT_ERROR,
        Breach.WRONG_READ: req.FRESH_READ,
        Breach.WRONG_OUTCOME: req.REPORTS_REPLY,
        Breach.CHANGED_REQUEST: req.SAME_REQUEST,
        Breach.OTHER_REQUEST: req.OWN_REQUEST,
        Breach.MISSING_MAYBE: req.MAYBE_AFTER_RETRY,
        Breach.FALSE_REFUSAL: req.OPEN_AFTER_UNAVAILABLE,
    },
    refusal=None,
    overlaps=True,
    min_pace=200,
)
WITH_REFUSALS = replace(CONTRACT, refusal=UNAVAILABLE, may_raise_refusal=True)
LATE = 0.008  # seconds; less than the 10 ms that a clerk must wait for a reply
_LOSSY_CALLS = 4  # for each loss, if every tenth message is lost
_LOSSY_LIMIT = _LOSSY_CALLS * 2 / 3  # seconds for these calls
_LOSSY_ROUNDS = 25  # within which an adaptive timeout must have recovered
_LONG_KEY = long_string("key")
_HARMLESS = {
    Breach.WRONG_REJECTION: req.RIGHT_REJECTION,
    Breach.MAYBE_AFTER_SUCCESS: req.NO_MAYBE_AFTER_SUCCESS,
    Breach.MAYBE_WITHOUT_RETRY: req.NO_MAYBE_WITHOUT_RETRY,
    Breach.LONG_PAUSE: req.RETRY_INTERVAL,
    Breach.HIGH_RATE: req.REQUEST_RATE,
    Breach.EXTRA_REQUEST: req.ONE_REQUEST,
    Breach.SLOW: req.PACE,
}


async def walk_clerks(
    store: Store,
    walks: int,
    also: Collection[Breach] = (),
    contract: ClerkContract = CONTRACT,
    walk: NewWalk = ClerkWalk,
    steps: int = 8,
) -> None:
    """End a test with walks of its clerks, which tolerate any harmless breach that is not in `also`.

    In real time, the walks would take hours, so only the test's scripted part runs.
    """
    cluster = store.cluster
    if not cluster.engine.virtual:
        return
    store.check()
    # The walks check and explain their own operations.
    cluster.trace.final_checks.clear()
    cluster.trace.diagnoses.clear()
    requirements = {**contract.requirements, **{breach: _HARMLESS[breach] for breach in also}}
    contract = replace(contract, requirements=requirements)
    clerks = cluster.sessions[-len(store.clerks) :]
    await run_clerk_walks(cluster, contract, clerks, [store.endpoint.id], walks, steps, walk)


class ConcurrentWalk(ClerkWalk):
    """A walk in which calls often overlap, and other clients often write."""

    @action(3, always=True)
    async def overlap(self, random: Random) -> None:
        await super().overlap(random)

    @action(3, always=True)
    async def interleave(self, random: Random) -> None:
        await super().interleave(random)

    @action(2, always=True)
    async def write_elsewhere(self, random: Random) -> None:
        await super().write_elsewhere(random)

    @action(2, always=True)
    async def repeat_after_faults(self, random: Random) -> None:
        """Run an operation with faults, and again after a write that changes its outcome."""
        command = self.store.model.draw_early(random, self.keys[0], random.choice(self.values))
        await self.store.finish(self.begin(command, self._faults(random)))
        self._write(random, self.keys[0], random.choice(self.values))
        await self.store.finish(self.begin(command))

    @action(4, always=True)
    async def compete(self, random: Random) -> None:
        """Start gets of one key, or puts of one version, each while the last one awaits a reply."""
        key, tasks = self.keys[0], list[asyncio.Task[None]]()
        command = random.choice((("get", key), self._draw(random)))
        for value in random.sample(self.values, random.randint(2, 3)):
            if tasks and random.random() < (0.8 if command[0] == "get" else 0.2):
                self._write(random, command[1], value)
            if command[0] == "put":
                command = *command[:2], value, command[3]
            delay = random.choice((LATE, 0.03, 0.08))
            late = Fate(f"a reply delayed by {delay:g} s", replies=(delay,))
            fates = [*self._faults(random)[: random.randint(0, 2)], late]
            is_concurrent = not all(task.done() for task in tasks)
            tasks.append(self.begin(command, fates, is_concurrent=is_concurrent))
            await self._await_attempts(tasks[-1], random.choice((1, len(fates))))
        await self.store.finish(*tasks)


class CancelingWalk(ClerkWalk):
    """A walk in which calls are often canceled."""

    @action(4, always=True)
    async def cancel(self, random: Random) -> None:
        await super().cancel(random)


class PaceWalk(ClerkWalk):
    """Walks that end with a slow server or a long value, after which the clerk must regain its pace."""

    async def verify(self) -> None:
        random = Random(self.number)
        if self.number == 1:
            for version in (0, 1, 1):
                await self._run_once(("put", "large", LARGE[:300_000], version))
                self._commands.pop()  # too costly to repeat
        elif self.number % 2 == 0:
            for delay in (1.5, 3.0):
                await self.run_with_slow_server(random, delay)
            for name in ("get", "put"):
                await self._check_lossy_pace(random, name)
        await super().verify()

    async def _check_lossy_pace(self, random: Random, name: str) -> None:
        self.log(f"{self.clerk} calls {name} in a loop, and every tenth message is lost")
        began = self.cluster.now
        for _ in range(_LOSSY_ROUNDS):
            deadline = self.cluster.now + _LOSSY_LIMIT
            for n in range(_LOSSY_CALLS):
                put, get = self._write_and_get(random, self.keys[0], "a")
                command, fates = get if name == "get" else put, [] if n else [LOST_REPLY]
                await self.store.finish(self.store.start(self.clerk, command, fates))
            if self.cluster.now <= deadline:
                return
        raise req.LOSSY_PACE.broken(
            f"{self.clerk}'s {_LOSSY_ROUNDS * _LOSSY_CALLS} {name}s took "
            f"{self.cluster.now - began:.0f} s; the limit is {_LOSSY_ROUNDS * _LOSSY_LIMIT:.0f} s",
            at_fault=self.clerk.id,
        )


class BusyWalk(ClerkWalk):
    """A walk in which most calls are refused at least once."""

    @action(0.2)
    async def outage(self, random: Random) -> None:
        """Refuse many attempts, between other faults."""
        fates = [self._fault(random), *self._refusals() * 12, self._fault(random)]
        await self.store.finish(self.begin(self._draw(random), fates))

    async def crowd(self, random: Random) -> None:
        """Omit this action, because `test_two_hundred_losses` reports the pauses in a crowd."""

    def _faults(self, random: Random) -> list[Fate]:
        fates = [self._fault(random) for _ in range(random.randint(0, 2))]
        fates += self._refusals(random.choice((0, 0, 0, 0.05, 0.3))) * random.randint(1, 2)
        return random.sample(fates, len(fates))

    async def verify(self) -> None:
        """End the first walks with a long refusal of a put or a get, after 0, 1 or 8 losses."""
        if self.number <= 6:
            losses, refusals = ((0, 55), (1, 55), (8, 40))[(self.number - 1) // 2]
            command = ("put", self.keys[0], "a", 0) if self.number % 2 else ("get", self.keys[0])
            fates = [LOST_REPLY] * losses + self._refusals() * refusals
            await self.store.finish(self.begin(command, fates))
        await super().verify()


class TrafficWalk(Walk):
    """A call that loses its requests while its clerk runs many other calls."""

    def __init__(self, store: ScriptedStore, clerks: Sequence[Session], number: int) -> None:
        super().__init__(store.cluster)
        self._store, self._clerk, self._number = store, clerks[0], number
        self._tasks: list[asyncio.Task[None]] = []

    @action()
    async def call_amid_traffic(self, random: Random) -> None:
        """Start other calls quickly, in case each triggers a retry, and then in case each postpones it."""
        self.cluster.allow(self.cluster.now + 3_600)
        name, fates = ("get", "put")[self._number % 2], [LOST_REQUEST] * (self._number > 2)
        self.log(f"{self._clerk} calls {name}, and the requests of that call are lost")
        await self._call(name, [LOST_REQUEST] * 100, then_wait=random.uniform(0.5, 2))
        self.log(f"meanwhile, it starts many {name}s{', each with a lost request' * len(fates)}")
        for call, losses in [*self._store.pending.items()]:
            for _ in range(self._store.contract.max_rate + 5):
                await self._call(name, fates, then_wait=0.016)
            attempts, end = len(call.attempts), self.cluster.now + RECOVERY_LIMIT
            while len(call.attempts) == attempts and self.cluster.now < end:
                await self._call(name, (), then_wait=0.08)
            losses.clear()

    async def verify(self) -> None:
        await self._store.finish(*self._tasks)

    async def _call(self, name: str, fates: Sequence[Fate], then_wait: float) -> None:
        key = f"x{self._number}.{len(self._tasks)}"
        self._store.execute(("put", key, "a", 0))
        command = (name, key) if name == "get" else (name, key, "b", 1)
        self._tasks.append(self._store.start(self._clerk, command, fates))
        await asyncio.sleep(then_wait)


class _ServerWalk(ServerWalk):
    idle_times = 0.2, 2, 70, 4_000
    repeats: Sequence[int] = 1, 4, 20

    def __init__(self, store: Store, number: int, exact_errors: bool) -> None:
        super().__init__(store.cluster, number)
        self.exact_errors = exact_errors
        self._server = store.server
        self._clerks = {clerk.id: clerk.session for clerk in store.clerks}

    async def send(self, sent: Sent) -> Request:
        clerk, name = self._clerks[sent.client], operation_name(sent.client, *sent.command)
        return Request(name, clerk.invoke(*sent.command), lambda: [clerk.last])

    async def send_together(self, batch: list[Sent], random: Random) -> list[Request]:
        gap = random.choice([*GAPS.values()])
        return await races.race(self.cluster, self._server, gap, *map(self.send, batch))

    async def pass_time(self, seconds: float) -> None:
        if self.cluster.engine.virtual:
            self.cluster.allow(self.cluster.now + 2 * max(self.idle_times))
            await self.cluster.pause(self._server)  # so that a periodic timer costs one step
            await asyncio.sleep(seconds)
            await self.cluster.resume(self._server)

    async def verify(self) -> None:
        if self.number % 2 == 0:
            self.log(f"{max(self.idle_times):g} s pass")
            await self.pass_time(max(self.idle_times))
        await super().verify()


class _MemoryWalk(_ServerWalk):
    """A walk with new clients and long strings, none of which the server needs in the end."""

    repeats = ServerWalk.repeats

    def __init__(self, store: Store, number: int, monitor: LeakMonitor, misses: bool) -> None:
        super().__init__(store, number, exact_errors=False)
        self.clients = [clerk.id for clerk in store.clerks[4 * number : 4 * number + 4]]
        self.model.contents[_LONG_KEY] = "a", 1
        self._monitor = monitor
        self._long_key = long_string(f"missing {number}") if misses else _LONG_KEY

    async def start(self, random: Random) -> None:
        await super().start(random)
        self.values = tuple(long_string(f"{letter}{self.number}") for letter in "ab")

    @action(3, always=True)
    async def write(self, random: Random) -> None:
        """Put a new value up to three times, to one key or to both."""
        value = long_string(f"c{self.number}.{len(self.outcomes)}")
        for key in random.choices(self.keys, k=random.randint(1, 3)):
            await self.run(
                self.new(random.choice(self.clients), self.model.write(random, key, value))
            )

    async def verify(self) -> None:
        random, key = Random(self.number), self.keys[0]
        for each in dict.fromkeys(self.keys):
            await self.run(self.new(self.clients[0], ("get", each)))
            overwrite = self.model.write(random, each, "a" * (self.number % 2))
            await self.run(self.new(self.clients[0], overwrite))
        for command in (
            ("put", key, self.values[0], 1_000 * (self.number % 2)),
            ("put", self._long_key, self.values[1], 3),
            ("get", self._long_key),
        ):
            await self.run(self.new(random.choice(self.clients), command))
        await self._monitor.check()


async def walk_memory(store: Store, walks: int, misses: bool = False) -> None:
    """Run walks that detect even one old value or request for each key. The server must be `TIDY`.

    Only with `misses` are missing keys long, because the handout does not forbid entries for them.
    """
    cluster = store.cluster

    async def measure() -> int:
        await cluster.ask(store.server, "collect_garbage_for_the_test")
        return cluster.memory(store.server)

    await store.clerks[0].must_put(_LONG_KEY, "a", 0)
    cluster.count_rounds()  # a leak adds up over the walks
    monitor = LeakMonitor(measure, req.BOUNDED_MEMORY)
    await run_walks(cluster, lambda n: _MemoryWalk(store, n, monitor, misses), walks, steps=5)


async def walk_server(store: Store, walks: int) -> None:
    """Run walks of the server. If it confuses even the simplest rejections, other tests report that."""
    results = [await store.clerks[0].put("k", "a", version) for version in (1, 0, 0)]
    is_exact = results == [Result.MISSING, Result.APPLIED, Result.REJECTED]
    await run_walks(store.cluster, lambda n: _ServerWalk(store, n, is_exact), walks, steps=14)
