"""The generated scenarios that every program with state must pass: walks, pauses and a large backlog."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from random import Random

from autograder.cluster import seeds
from autograder.cluster.runner.variants import Test, Variant
from autograder.maelstrom.driver import set_up
from autograder.maelstrom.latency import between_servers
from autograder.suites.gossip.checks.contract import Contract
from autograder.suites.gossip.checks.workloads import check_services
from autograder.suites.gossip.harness.calls import describe
from autograder.suites.gossip.harness.nodes import allow_scripted_messages, contract_of
from autograder.suites.gossip.harness.observations import program_of
from autograder.suites.gossip.scenarios import sequences
from autograder.suites.gossip.scenarios.fault_walks import CrashWalk, Held, NetworkWalk
from autograder.suites.support.scenarios.pauses import PausePoint, pause_points
from autograder.suites.support.scenarios.scripts import script
from autograder.suites.support.scenarios.walks import run_walks
from autograder.testkit import Cluster, Echo, Load

_STEPS = 16
_EDGE_CASE_WALKS = 3
_PAUSE_POINTS = 4
_PAUSE = 1.2  # seconds, which outlast the default timeout of a call to a service
_STALLS = (Held.WRITES, False), (Held.RETRIES, False), (Held.WRITES, True), (Held.OUTCOMES, True)
_Sequence = Callable[..., sequences.Steps]  # takes a walk and its `Random`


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


async def run_edge_cases(cluster: Cluster, program: str, nodes: int) -> None:
    """Run walks with unusual keys and values and with failures in a row, for a hardening test."""
    contract = await _start(cluster, program, nodes)
    contract.has_edge_cases = True
    new_walk = partial(NetworkWalk if nodes > 1 else CrashWalk, contract)
    await _run_sequence(new_walk(_EDGE_CASE_WALKS), sequences.meet_edge_cases)
    await run_walks(cluster, new_walk, _EDGE_CASE_WALKS if cluster.engine.virtual else 1, _STEPS)


async def _start(cluster: Cluster, program: str, nodes: int) -> Contract:
    run = await set_up(cluster, Echo(), program, Load(nodes=nodes))  # the workload is never run
    allow_scripted_messages(cluster, run.validator, nodes)
    contract = contract_of(cluster)
    await contract.prepare(seeds.stream(cluster.seed, "prepare"))
    return contract


async def _run(cluster: Cluster, program: str, nodes: int, walks: int, backlog: int) -> None:
    contract = await _start(cluster, program, nodes)
    new_walk = partial(NetworkWalk if nodes > 1 else CrashWalk, contract)
    if not cluster.engine.virtual:  # all scenarios would exceed a run's limit on real time
        await run_walks(cluster, new_walk, 1, _STEPS)
        check_services(cluster)
        return
    if nodes > 1:  # first, while no node has an update of its own
        await _run_sequence(new_walk(0), sequences.recover_as_bystander)
    await run_walks(cluster, new_walk, walks, _STEPS)
    for point in pause_points(cluster, _PAUSE_POINTS if nodes > 1 else 0):
        random = seeds.stream(cluster.seed, "pause", point.number)
        await _pause_update(new_walk(walks + point.number), point, random)
    chosen = _sequences_for(program_of(cluster)) if nodes > 1 else []
    if contract.allows_overlap:
        chosen.append(sequences.crash_after_read)
    chosen.append(partial(sequences.grow, size=backlog))
    for number, sequence in enumerate(chosen, start=walks + _PAUSE_POINTS + 1):
        await _run_sequence(new_walk(number), sequence)
    check_services(cluster)


def _sequences_for(program: str) -> list[_Sequence]:
    chosen: list[_Sequence] = []
    if program in ("counter", "log_on_lin_kv", "log_efficient"):  # an update waits for a server
        chosen.append(sequences.recover_in_brief_outages)
        for held, has_rival in _STALLS:
            chosen.append(partial(sequences.stall_updates, held=held, has_rival=has_rival))
    if program in ("counter", "log_on_lin_kv"):
        chosen += [sequences.delay_across_restart] * 2
    else:
        chosen += sequences.diverge, sequences.diverge, sequences.recover_with_updates
    return [*chosen, sequences.retry_after_outage]


async def _run_sequence(walk: CrashWalk, sequence: _Sequence) -> None:
    loop = walk.cluster.loop()
    with script(walk.cluster):
        await walk.start(random := seeds.stream(walk.cluster.seed, "sequence", walk.number))
        for step in sequence(walk, random):
            if loop.next():
                await step
            else:
                step.close()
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
