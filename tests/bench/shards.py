"""How the load on a server of the sharded store falls as groups are added, with real processes.

On a machine with few cores, more groups do not increase throughput. This benchmark therefore measures
the busiest server's CPU time per put, which would limit throughput if each server had its own machine.
"""

from __future__ import annotations

import asyncio
import tempfile
from collections.abc import Awaitable, Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median

import psutil

from autograder.base.catalog import REPOSITORY
from autograder.services.store.client import run_client
from autograder.services.store.demo import GROUP_NAMES, NAMES, Servers, running
from autograder.services.store.shards import ShardedSolution, server_specs
from labs.node import Node
from tests.bench.results import Row
from tests.bench.store import put_uncontended

SOLUTIONS = REPOSITORY / "solutions"
GROUPS = 3
CLERKS = 16


def measure(quick: bool) -> list[Row]:
    """Compare the busiest server's CPU time per put with one group and with three."""
    rounds, puts = (1, 20) if quick else (5, 60)
    code = ShardedSolution(SOLUTIONS)
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        store = stack.enter_context(running(SOLUTIONS, folder, NAMES[:1]))
        groups = {
            name: stack.enter_context(
                running(SOLUTIONS, folder, [f"{name}{n}" for n in (1, 2, 3)], sharded=True)
            )
            for name in GROUP_NAMES[:GROUPS]
        }
        for servers in (store, *groups.values()):
            for name in servers.addresses:
                servers.start(name)
        costs: dict[int, list[float]] = {1: [], GROUPS: []}

        async def work(node: Node) -> None:
            controller = code.controller(node, [*store.addresses])
            for _ in range(rounds):
                for number, samples in costs.items():
                    for name, servers in [*groups.items()][:number]:
                        await controller.join(name, server_specs(servers.addresses))
                    for name in [*groups][number:]:
                        await controller.leave(name)
                    write = partial(write_all, node, code, [*store.addresses], puts)
                    samples.append(await busiest_cpu_seconds(groups, write) / (CLERKS * puts))

        asyncio.run(run_client(store.addresses, work))
    one, three = median(costs[1]), median(costs[GROUPS])
    note = f"{1e3 * one:.3g} ms, {1e3 * three:.3g} ms of CPU time per put"
    return [
        Row(
            f"put capacity of the busiest server, {GROUPS} groups / one",
            one / three,
            "times",
            None,
            note,
        )
    ]


async def write_all(node: Node, code: ShardedSolution, store: list[str], puts: int) -> None:
    """Run all clerks concurrently. Each makes `puts` sequential puts to keys of its own."""

    async def write(number: int) -> None:
        clerk = code.clerk()(node, store)
        for n in range(puts):
            await put_uncontended(clerk, f"{node.random.getrandbits(64)} {number} {n}", 0)

    await asyncio.gather(*map(write, range(CLERKS)))


async def busiest_cpu_seconds(
    groups: dict[str, Servers], work: Callable[[], Awaitable[None]]
) -> float:
    """Run `work` and return the most CPU time that any one server used meanwhile."""
    processes = [
        psutil.Process(process.pid)
        for servers in groups.values()
        for process in servers.processes.values()
    ]
    before = [sum(process.cpu_times()[:2]) for process in processes]
    await work()
    after = [sum(process.cpu_times()[:2]) for process in processes]
    return max(end - begin for begin, end in zip(before, after, strict=True))
