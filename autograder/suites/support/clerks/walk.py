"""Walks that call a lab's clerk against a `ScriptedStore`, which checks the clerk's contract."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import groupby
from random import Random

from autograder.base.wording import format_call
from autograder.suites.support.clerks.contract import ClerkContract
from autograder.suites.support.clerks.scripted_store import Fate, ScriptedStore
from autograder.suites.support.operations.requests import DEPOSED, UNAVAILABLE, describe
from autograder.suites.support.scenarios.walks import Walk, action, run_walks
from autograder.suites.support.stores.store_models import Command, draw_keys, draw_values
from autograder.testkit import Cluster, Session

NewWalk = Callable[[ScriptedStore, Sequence[Session], int], Walk]

LOST_REQUEST = Fate("a lost request", executes=())
LOST_REPLY = Fate("a lost reply", replies=())
_UNHURRIED = Fate("a reply after 9 ms", replies=(0.0085,))
_DELAYS = 0.03, 0.08, 0.15, 0.3, 0.7, 1.2, 3.0  # seconds, on both sides of the usual timeouts
_IN_FLIGHT = 0.002  # seconds for a round trip
_CROWD = 12  # concurrent calls
_DAY = 86_400.0  # seconds


class ClerkWalk(Walk):
    """Calls of one clerk, and sometimes of its neighbors. Each action waits for its calls."""

    def __init__(self, store: ScriptedStore, clerks: Sequence[Session], number: int) -> None:
        super().__init__(store.cluster)
        self.store, self.contract, self.clerks, self.number = store, store.contract, clerks, number
        self.clerk = clerks[number % len(clerks)]
        self._new_keys = 0
        self._commands: list[Command] = []

    async def start(self, random: Random) -> None:
        self.cluster.allow(self.cluster.now + _DAY)  # `ScriptedStore.finish` bounds every wait
        self.keys = draw_keys(random, self.number, self.contract.unusual_inputs)
        self.values = draw_values(random, self.contract.unusual_inputs)

    @action(2, always=True)
    async def call(self, random: Random) -> None:
        """Run an operation without faults."""
        await self.store.finish(
            self.begin(self._draw(random), random.choice(([], [], [_UNHURRIED])))
        )

    @action(3, always=True)
    async def call_with_faults(self, random: Random) -> None:
        """Run an operation whose first few attempts fail."""
        await self.store.finish(self.begin(self._draw(random), self._faults(random)))

    @action(2)
    async def repeat(self, random: Random) -> None:
        """Run a recent operation again, with the same arguments."""
        if self._commands:
            fates = self._faults(random) if random.random() < 0.3 else []
            await self.store.finish(self.begin(random.choice(self._commands[-3:]), fates))

    @action(2)
    async def write_elsewhere(self, random: Random) -> None:
        """Let another client write a key, often between two equal operations on it."""
        self._new_keys += 1
        key = random.choice((*self.keys[1:], f"{self.keys[0]}.{self._new_keys}"))
        command = self.store.model.draw_early(random, key, random.choice(self.values))
        if is_repeated := key not in self.keys or random.random() < 0.6:
            await self.store.finish(self.begin(command))
        self._write(random, key, random.choice(self.values))
        if is_repeated:
            await self.store.finish(self.begin(command))

    @action(2)
    async def overtake(self, random: Random) -> None:
        """Let another client write the key, perhaps with the same value, between two attempts."""
        command, fates = self._draw(random), self._faults(random)
        task = self.begin(command, fates)
        await self._await_attempts(task, random.randint(1, len(fates)))
        for _ in range(random.choice((1, 1, 2))):
            self._write(random, command[1], random.choice((*command[2:3], self.values[0])))
        await self.store.finish(task)

    @action(0.5)
    async def outage(self, random: Random) -> None:
        """Fail many attempts in the same way, perhaps between two other faults."""
        fate = random.choice((LOST_REQUEST, LOST_REPLY, *self._refusals() * 2))
        before, after = (self._faults(random)[: random.randint(0, 1)] for _ in range(2))
        fates = [*before, *[fate] * random.choice((6, 12, 12, self.contract.max_rate + 5)), *after]
        await self.store.finish(self.begin(self._draw(random), fates))

    @action(3)
    async def overlap(self, random: Random) -> None:
        """Start operations while another one is waiting, on its own clerk if that is allowed."""
        others = self._concurrent_clerks(random)
        first, fates = self._draw(random), self._faults(random)
        tasks = [self.begin(first, fates)]
        await self._await_attempts(tasks[0], random.choice((0, 1, len(fates), len(fates))))
        for clerk in others[: random.randint(1, 2)]:
            if random.random() < 0.3:
                self._write(random, first[1], random.choice(self.values))
            command = first if random.random() < 0.25 else self._draw(random)
            fates = self._faults(random) if random.random() < 0.5 else []
            tasks.append(self.begin(command, fates, clerk, is_concurrent=not tasks[0].done()))
            await asyncio.sleep(random.choice((0, _IN_FLIGHT)))
        await self.store.finish(*tasks)

    @action(2)
    async def interleave(self, random: Random) -> None:
        """Run a whole operation during each attempt at another, including the one that ends it."""
        if not (others := self._concurrent_clerks(random)):
            return
        first, fates = self._draw(random), [*self._faults(random)[:1], _UNHURRIED]
        task = self.begin(first, fates)
        for _ in fates:
            await self._await_attempts(task, 1)
            if not task.done():
                command = self.store.model.draw(random, first[1], random.choice(self.values))
                await self.store.finish(self.begin(command, (), others[0], is_concurrent=True))
        await self.store.finish(task)

    @action(0.15)
    async def crowd(self, random: Random) -> None:
        """Start many operations at once."""
        if self.contract.overlaps:
            fate = random.choice((LOST_REQUEST, LOST_REPLY))
            self.log(f"{self.clerk} starts {_CROWD} calls at once, each with {fate.text}")
            keys = (f"{self.keys[0]} {n}" for n in range(_CROWD))
            commands = [self.store.model.draw(random, key, "a") for key in keys]
            await self.store.finish(*(self.store.start(self.clerk, c, [fate]) for c in commands))

    @action(3)
    async def cancel(self, random: Random) -> None:
        """Cancel an operation that is waiting."""
        if not self.contract.cancels:
            return
        task = self.begin(self._draw(random), fates := self._faults(random))
        await self._await_attempts(task, random.randint(1, len(fates)))
        for call, remaining in [*self.store.pending.items()]:
            self.log(f"{self.clerk}'s caller cancels that call after attempt {len(call.attempts)}")
            call.is_canceled = True
            remaining.clear()
            await self.cluster.ask(self.clerk.member, "cancel", call.index)
        await self.store.finish(task)

    @action(0.7)
    async def pause(self, random: Random) -> None:
        """Pause the clerk's process, between two operations or during one."""
        tasks, seconds = [], random.choice((2, 70, 4_000))
        if random.random() < 0.5:
            tasks = [self.begin(self._draw(random), [LOST_REQUEST, *self._faults(random)])]
            await self._await_attempts(tasks[0], 1)
        self.log(f"{self.clerk}'s process is paused for {seconds:,} s")
        await self.cluster.pause(self.clerk.member)
        await asyncio.sleep(seconds)
        self.store.resumed = self.cluster.now
        await self.cluster.resume(self.clerk.member)
        await self.store.finish(*tasks)

    async def verify(self) -> None:
        await self.store.finish(self.begin(("get", self.keys[0])))

    def begin(
        self,
        command: Command,
        fates: Sequence[Fate] = (),
        clerk: Session | None = None,
        is_concurrent: bool = False,
    ) -> asyncio.Task[None]:
        """Log and start an operation whose first attempts have these fates."""
        faults = _describe(fates)
        step = f"{clerk or self.clerk} calls {format_call(*command)}{faults and f', with {faults}'}"
        self.log(f"meanwhile, {step}" if is_concurrent else step)
        self._commands.append(command)
        return self.store.start(clerk or self.clerk, command, fates)

    async def _await_attempts(self, task: asyncio.Task[None], number: int) -> None:
        """Wait until this many more requests have arrived, or the operation has ended or stalled."""
        if number:
            goal = self.store.requests + number
            task.add_done_callback(lambda _: self.cluster.notify())
            with suppress(AssertionError):  # `ScriptedStore.finish` reports a stall
                await self.cluster.until(
                    lambda: task.done() or self.store.requests >= goal, self.contract.patience, ""
                )
            await asyncio.sleep(_IN_FLIGHT)

    def _concurrent_clerks(self, random: Random) -> list[Session]:
        others = [clerk for clerk in self.clerks if clerk is not self.clerk][:2]
        is_shared = self.contract.overlaps and (not others or random.random() < 0.8)
        return [self.clerk] * 2 if is_shared else others

    def _draw(self, random: Random) -> Command:
        return self.store.model.draw(random, random.choice(self.keys), random.choice(self.values))

    def _write(self, random: Random, key: str, value: str) -> None:
        command = self.store.model.write(random, key, value)
        self.log(f"another client's {format_call(*command)} succeeds")
        self.store.execute(command)

    def _refusals(self, delay: float = 0.0) -> list[Fate]:
        code, late = self.contract.refusal, f" after {delay:g} s" if delay else ""
        if code == UNAVAILABLE and len(self.store.servers) == 1 and not self.contract.busy:
            return []
        return [Fate(f"{describe(code)}{late}", (), (delay,), code)]

    def _faults(self, random: Random) -> list[Fate]:
        return [self._fault(random) for _ in range(random.choice((1, 1, 2, 2, 3, 4)))]

    def _fault(self, random: Random) -> Fate:
        delay = random.choice(_DELAYS)
        common = [LOST_REQUEST, LOST_REPLY, *self._refusals()]
        late = [
            Fate(f"a request delayed by {delay:g} s", executes=(delay,)),
            Fate(f"a reply delayed by {delay:g} s", replies=(delay,)),
        ]
        rare = [Fate("a duplicated reply", replies=(0.0, delay)), *self._refusals(delay)]
        if self.contract.deduplicates:
            rare.append(Fate("a duplicated request", executes=(0.0, delay)))
        if self.contract.deposes:
            common.append(Fate("Deposed (executed)", error=DEPOSED))
            late.append(Fate("Deposed (not executed)", (), error=DEPOSED))
            rare.append(Fate(f"Deposed (executed {delay:g} s later)", (delay,), error=DEPOSED))
        return random.choice(4 * common + 2 * late + rare)


def _describe(fates: Sequence[Fate]) -> str:
    runs = [(fate.text, len([*group])) for fate, group in groupby(fates)]
    return ", then ".join(text if n == 1 else f"{text} {n} times" for text, n in runs)


async def run_clerk_walks(
    cluster: Cluster,
    contract: ClerkContract,
    clerks: Sequence[Session],
    servers: Sequence[str],
    walks: int,
    steps: int = 8,
    walk: NewWalk = ClerkWalk,
) -> None:
    """Run walks on idle clerks, with a `ScriptedStore` at the addresses `servers` meanwhile.

    The walks need virtual time. They check their own operations, which other checks of the history
    must leave out, because it lacks the other client's writes.
    """
    store = ScriptedStore(cluster, contract, servers)
    replaced = {id: cluster.endpoints[id] for id in servers if id in cluster.endpoints}
    for server in servers:
        cluster.attach(server, store.receive)
        cluster.trace.names.setdefault(server, "scripted server")
    cluster.trace.watchers.append(store.watch)
    with cluster.network.hold(store.drop):  # a rule would be reported as a fault of its own
        await run_walks(cluster, lambda number: walk(store, clerks, number), walks, steps)
    cluster.trace.watchers.remove(store.watch)
    cluster.endpoints.update(replaced)
