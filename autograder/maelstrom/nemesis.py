"""The nemesis, which repeatedly injects and heals faults while a load runs.

Network faults affect only messages among nodes and services; client messages always arrive. A
killed node restarts with its disk, and does not receive `topology` again.

The first line of each fault function's docstring appears in `autograder gossip test --help`.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager, contextmanager
from dataclasses import dataclass, field
from random import Random
from typing import Any, NamedTuple

from autograder.cluster import Cluster, rules, seeds
from autograder.cluster.member import Member
from autograder.cluster.rules import PASS, Rule, described
from autograder.maelstrom.latency import between_servers
from autograder.maelstrom.partitions import PARTITIONS, Shape, drop_links, links_from
from autograder.maelstrom.services import Services

# The length of a fault, and of the gap before the next one, as a multiple of the interval.
_MIN_DURATION, _MAX_DURATION = 0.5, 1.5
_RETRY_DELAY = 0.1  # fraction of the interval to wait if a fault has no target
_LOSS_RATES = 0.1, 0.4  # minimum and maximum
_DUPLICATION_RATES = 0.2, 0.6
_MAX_DUPLICATE_DELAY = 0.5  # seconds
_MAX_STEP_TIME = 0.2  # seconds per step of a slow node


class FaultPeriod(NamedTuple):
    """A period during which a fault was active, in microseconds."""

    fault: str
    begin: int
    end: int


@dataclass
class Targets:
    """The nodes and services that faults can affect, and a record of the injected faults."""

    cluster: Cluster
    nodes: list[Member]
    services: Services
    fault_counts: dict[str, int]
    fault_periods: list[FaultPeriod] = field(default_factory=list)
    busy: set[str] = field(default_factory=set)  # nodes that are crashed or paused

    @property
    def free(self) -> list[Member]:
        """The nodes that are neither crashed nor paused."""
        return [node for node in self.nodes if node.id not in self.busy]


ActiveFault = AbstractAsyncContextManager[None]


@dataclass(frozen=True)
class Fault:
    """A kind of fault.

    `choose` returns a random instance, which is active inside `async with`, or None if there is no
    suitable target at the moment.
    """

    name: str
    choose: Callable[[Targets, Random], ActiveFault | None]


@asynccontextmanager
async def run_nemesis(
    targets: Targets, faults: Sequence[Fault], interval: float
) -> AsyncIterator[None]:
    """Inject each kind of fault independently, and heal all faults on exit."""
    tasks = [asyncio.ensure_future(_toggle(targets, fault, interval)) for fault in faults]
    try:
        yield
    finally:
        for task in tasks:
            task.cancel()
        outcomes = await asyncio.gather(*tasks, return_exceptions=True)
    for outcome in outcomes:
        if isinstance(outcome, Exception):
            raise outcome


async def _toggle(targets: Targets, fault: Fault, interval: float) -> None:
    """Inject a fault immediately, then alternately heal and inject it until canceled."""
    random = seeds.stream(targets.cluster.seed, "fault", fault.name)
    targets.fault_counts.setdefault(fault.name, 0)
    while True:
        active = fault.choose(targets, random)
        if active is None:
            await asyncio.sleep(_RETRY_DELAY * interval)
            continue
        async with active:
            targets.fault_counts[fault.name] += 1
            begin = targets.cluster.engine.now
            try:
                await asyncio.sleep(_draw_duration(random, interval))
            finally:
                targets.fault_periods.append(
                    FaultPeriod(fault.name, begin, targets.cluster.engine.now)
                )
        await asyncio.sleep(_draw_duration(random, interval))


def _draw_duration(random: Random, interval: float) -> float:
    """Draw the length of a fault or a gap. The minimum keeps it long enough to matter."""
    return interval * random.uniform(_MIN_DURATION, _MAX_DURATION)


@asynccontextmanager
async def _with_rule(targets: Targets, rule: Rule) -> AsyncIterator[None]:
    with targets.cluster.network.rule(rule):
        yield


def _partition_with(shape: Shape) -> Callable[[Targets, Random], ActiveFault | None]:
    def choose(targets: Targets, random: Random) -> ActiveFault | None:
        names = random.sample([node.id for node in targets.nodes], len(targets.nodes))
        links = shape(names, random)
        return _with_rule(targets, drop_links(links)) if links else None

    return choose


def _partition_services(targets: Targets, random: Random) -> ActiveFault:
    """Cut some nodes off from all services.

    The cut affects requests, replies or both.
    """
    nodes = random.sample(
        [node.id for node in targets.nodes], random.randint(1, len(targets.nodes))
    )
    requests, replies = (
        links_from(nodes, targets.services.names),
        links_from(targets.services.names, nodes),
    )
    return _with_rule(targets, drop_links(random.choice((requests, replies, requests | replies))))


def _lose(targets: Targets, random: Random) -> ActiveFault:
    """Drop some messages between servers."""
    return _with_rule(
        targets, only_between_servers(rules.lose(round(random.uniform(*_LOSS_RATES), 2)))
    )


def _duplicate(targets: Targets, random: Random) -> ActiveFault:
    """Duplicate some messages between servers."""
    return _with_rule(
        targets,
        only_between_servers(
            rules.duplicate(round(random.uniform(*_DUPLICATION_RATES), 2), _MAX_DUPLICATE_DELAY)
        ),
    )


def only_between_servers(rule: Rule) -> Rule:
    """Restrict a rule to messages among nodes and services."""
    return described(
        f"between servers, {rules.describe(rule)}",
        lambda message, random: rule(message, random) if between_servers(message) else PASS,
    )


def _choose_victims(targets: Targets, random: Random) -> list[Member]:
    """Choose one running node, a random number of them, or a majority."""
    free = targets.free
    sizes = (1, random.randint(1, len(targets.nodes)), len(targets.nodes) // 2 + 1)
    return random.sample(free, min(len(free), random.choice(sizes)))


def _kill(targets: Targets, random: Random) -> ActiveFault | None:
    """Kill nodes and restart them."""
    return _crashed(targets, victims) if (victims := _choose_victims(targets, random)) else None


def _lose_power(targets: Targets, random: Random) -> ActiveFault | None:
    """Cut nodes' power, losing unsynced data; restart."""
    return (
        _crashed(targets, victims, power=False)
        if (victims := _choose_victims(targets, random))
        else None
    )


@asynccontextmanager
async def _crashed(
    targets: Targets, victims: list[Member], power: bool = True
) -> AsyncIterator[None]:
    """Keep nodes down inside the context. They are killed, or lose power if `power` is false."""
    with _reserved(targets, victims):
        try:
            await (targets.cluster.crash if power else targets.cluster.lose_power)(*victims)
            yield
        finally:
            starts = (targets.cluster.restart(node) for node in victims if not node.running)
            await _finish_despite_cancel(asyncio.gather(*starts))


async def _finish_despite_cancel(work: asyncio.Future[Any]) -> None:
    """Finish `work` before propagating a cancellation, because a restart takes real time."""
    canceled = False
    while not work.done():
        try:
            await asyncio.shield(work)
        except asyncio.CancelledError:
            canceled = True
    work.result()
    if canceled:
        raise asyncio.CancelledError


def _pause(targets: Targets, random: Random) -> ActiveFault | None:
    """Pause nodes and resume them."""
    return _paused(targets, victims) if (victims := _choose_victims(targets, random)) else None


@asynccontextmanager
async def _paused(targets: Targets, victims: list[Member]) -> AsyncIterator[None]:
    """Keep nodes paused inside the context. Their incoming messages are queued."""
    with _reserved(targets, victims):
        try:
            for node in victims:
                await targets.cluster.pause(node)
            yield
        finally:
            for node in victims:
                await targets.cluster.resume(node)


def _slow(targets: Targets, random: Random) -> ActiveFault:
    """Slow down every step of some nodes."""
    return _slowed(targets, random.sample(targets.nodes, random.randint(1, len(targets.nodes))))


@asynccontextmanager
async def _slowed(targets: Targets, victims: list[Member]) -> AsyncIterator[None]:
    try:
        for node in victims:
            targets.cluster.slow(node, _MAX_STEP_TIME)
        yield
    finally:
        for node in victims:
            targets.cluster.slow(node, 0.0)


@contextmanager
def _reserved(targets: Targets, nodes: Sequence[Member]) -> Iterator[None]:
    """Prevent other faults from crashing or pausing these nodes."""
    names = {node.id for node in nodes}
    targets.busy |= names
    try:
        yield
    finally:
        targets.busy -= names


def describe_fault(name: str) -> str:
    """Return a one-line description of a kind of fault."""
    docstring = (PARTITIONS.get(name) or FAULTS[name].choose).__doc__ or ""
    return docstring.partition("\n")[0]


FAULTS = {
    fault.name: fault
    for fault in (
        *(Fault(name, _partition_with(shape)) for name, shape in PARTITIONS.items()),
        Fault("kill", _kill),
        Fault("power", _lose_power),
        Fault("pause", _pause),
        Fault("loss", _lose),
        Fault("duplicate", _duplicate),
        Fault("services", _partition_services),
        Fault("slow", _slow),
    )
}
