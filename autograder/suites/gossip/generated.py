"""The generated scenarios that every program with state must pass: walks, pauses and a large backlog."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from random import Random

from autograder.cluster import seeds
from autograder.cluster.runner.variants import Test, Variant
from autograder.maelstrom.driver import set_up
from autograder.maelstrom.latency import between_servers
from autograder.suites.gossip.availability import program_of
from autograder.suites.gossip.calls import describe
from autograder.suites.gossip.contract import Contract
from autograder.suites.gossip.fault_walks import REWRITES, CrashWalk, NetworkWalk
from autograder.suites.gossip.harness import contract_of
from autograder.suites.support.pauses import PausePoint, pause_points
from autograder.suites.support.scripts import script
from autograder.suites.support.walks import run_walks
from autograder.testing import Cluster, Echo, Load

_STEPS = 16
_PAUSE_POINTS = 4
_PAUSE = 1.2  # seconds, which outlast the default timeout of a call to a service
_EVICTS_WITHIN, _COMPACTS_WITHIN = 130, 530  # updates
_Sequence = Callable[[NetworkWalk, Random], Awaitable[None]]


def with_generated_scenarios(
    program: str, nodes: int, walks: int = 5, backlog: int = 1030
) -> Callable[[Test], Test]:
    """Give a test a second variant, which runs the generated scenarios in a new cluster.

    Args:
        program: The nodes' class.
        nodes: The number of nodes.
        walks: The number of random walks.
        backlog: The size of the largest burst, which should exceed the usual batches and caches.
    """

    def decorate(test: Test) -> Test:
        generated = partial(_run, program=program, nodes=nodes, walks=walks, backlog=backlog)
        vars(test)["variants"] = [Variant((), test), Variant(("generated scenario",), generated)]
        return test

    return decorate


async def _run(cluster: Cluster, program: str, nodes: int, walks: int, backlog: int) -> None:
    run = await set_up(cluster, Echo(), program, Load(nodes=nodes))  # the workload is never run
    contract = contract_of(cluster)
    await contract.prepare(seeds.stream(cluster.seed, "prepare"))

    def new_walk(number: int) -> CrashWalk:
        run.validator.allow(4 * _STEPS, nodes)
        return (NetworkWalk if nodes > 1 else CrashWalk)(contract, number)

    if not cluster.engine.virtual:  # all scenarios would exceed a run's limit on real time
        await run_walks(cluster, new_walk, 1, _STEPS)
        return
    if nodes > 1:  # first, while no node has an update of its own
        run.validator.allow(4 * _STEPS, nodes)
        await _run_sequences(contract, [NetworkWalk.recover_as_bystander], first=0)
    await run_walks(cluster, new_walk, walks, _STEPS)
    for point in pause_points(cluster, _PAUSE_POINTS if nodes > 1 else 0):
        random = seeds.stream(cluster.seed, "pause", point.number)
        await _pause_update(new_walk(walks + point.number), point, random)
    if nodes > 1:
        run.validator.allow(4 * _STEPS, nodes)
        await _run_sequences(
            contract, _sequences_for(program_of(cluster)), first=walks + _PAUSE_POINTS + 1
        )
    run.validator.allow(backlog, nodes)
    with script(cluster):
        await _Growth(new_walk(0), backlog).run()


def _sequences_for(program: str) -> list[_Sequence]:
    sequences: list[_Sequence]
    if program in ("counter", "log_on_lin_kv"):
        sequences = [NetworkWalk.delay_across_restart] * 2
    else:
        sequences = [NetworkWalk.diverge, NetworkWalk.diverge, NetworkWalk.recover_with_updates]
    if program in ("counter", "log_on_lin_kv", "log_efficient"):  # an update waits for a server
        sequences.append(NetworkWalk.recover_in_brief_outages)
    return [*sequences, NetworkWalk.retry_after_outage]


async def _run_sequences(contract: Contract, sequences: list[_Sequence], first: int) -> None:
    """Run sequences that a walk would rarely draw, or would repair with its next steps."""
    cluster = contract.cluster
    for number in cluster.rounds(len(sequences)):
        with script(cluster):
            walk = NetworkWalk(contract, first + number)
            await walk.start(random := seeds.stream(cluster.seed, "sequence", walk.number))
            await sequences[number](walk, random)
            await walk.verify()


async def _pause_update(walk: CrashWalk, point: PausePoint, random: Random) -> None:
    """Pause a node during an update, while the others serve requests for the same keys."""
    await walk.start(random)
    contract, (slow, *others) = walk.contract, random.sample(walk.nodes, len(walk.nodes))
    body = contract.update(random)
    walk.log(f"{slow.id} receives {describe(body)}")
    update = asyncio.gather(walk.attempt(slow, body), asyncio.sleep(0.5))
    async with point.paused(slow.id, during=update, within=1, counts=between_servers):
        for delay in (_PAUSE, 0):
            for generate in (contract.update, contract.update, contract.query):
                await walk.request(random.choice(others), generate(random))
            await asyncio.sleep(delay)
    await update
    await walk.verify()


class _Growth:
    """Phases that exceed the sizes at which programs split batches, evict entries and compact files.

    The state is verified after each phase, because a later update or restart often repairs it.
    """

    def __init__(self, walk: CrashWalk, size: int) -> None:
        self._walk = walk
        self._size = size
        self._rewrites_files = False
        order = seeds.stream(walk.cluster.seed, "roles").sample(walk.nodes, len(walk.nodes))
        self._first, self._last = order[0], order[-1]

    async def run(self) -> None:
        walk, cluster = self._walk, self._walk.cluster
        phases = (
            self._build_backlog,
            self._repeat_old_messages,
            self._crash_in_compactions,
            self._send_boundary_values,
            self._lose_all_power,
            self._recover_alone,
        )
        await walk.start(seeds.stream(cluster.seed, "growth"))
        for number in cluster.rounds(len(phases)):
            before = len(cluster.trace.script)
            await phases[number](seeds.stream(cluster.seed, "growth", number))
            if len(cluster.trace.script) > before:
                await walk.verify()

    async def _build_backlog(self, random: Random) -> None:
        walk, events = self._walk, self._walk.cluster.trace.events
        walk.isolate(self._last)
        began = len(events)
        if not await walk.send_burst(self._first, random, self._size):
            await walk.send_burst(self._last, random, self._size)  # it may own the key
        self._rewrites_files = any(event.detail.startswith(REWRITES) for event in events[began:])

    async def _repeat_old_messages(self, random: Random) -> None:
        if isinstance(self._walk, NetworkWalk):
            for node in self._first, self._last:
                await self._walk.send_burst(node, random, _EVICTS_WITHIN)
            await self._walk.duplicate(random)

    async def _crash_in_compactions(self, random: Random) -> None:
        walk = self._walk
        for skip in (1, 2, 3, 8) if self._rewrites_files else ():
            with walk.killing(lambda access: access.event in REWRITES, skip) as killed:
                await walk.send_burst(self._first, random, min(self._size, _COMPACTS_WITHIN))
            await walk.restart(*killed, lose_power=skip % 2 == 0)

    async def _send_boundary_values(self, random: Random) -> None:
        for body in self._walk.contract.boundary_updates(self._first.id):
            await self._walk.request(self._first, body)

    async def _lose_all_power(self, random: Random) -> None:
        await self._walk.restart(*self._walk.nodes, lose_power=True)

    async def _recover_alone(self, random: Random) -> None:
        walk = self._walk
        walk.isolate(self._first)
        await walk.request(self._first, walk.contract.update(random))
        await walk.interrupt_recovery(self._first, random)
        await walk.request(self._first, walk.contract.update(random))
