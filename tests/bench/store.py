"""The rate of puts in the replicated store, with real processes: three servers, one, and `$BASELINE`."""

from __future__ import annotations

import asyncio
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, chdir, contextmanager
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

from autograder.base.catalog import REPOSITORY
from autograder.checkers import MAYBE
from autograder.services.store.client import fetch_statuses, run_client
from autograder.services.store.demo import NAMES, running
from autograder.services.store.solution import Solution
from labs.node import KeyDoesNotExist, Node, RPCError
from tests.bench.baseline import BASELINE, projects_to_measure
from tests.bench.results import Row, ratio

SOLUTIONS = REPOSITORY / "solutions"
VALUE = "a value of some length"
PUTS = {1: 100, 16: 50, 64: 25}  # in one run by each client, for each number of clients


class Run(NamedTuple):
    """Puts per second, and the fsyncs per put of the server that made the most."""

    rate: float
    fsyncs: float


# Takes the number of clients and of sequential puts per client.
Store = Callable[[int, int], Run]


def measure(quick: bool) -> list[Row]:
    """Measure the rate of puts with 1, 16 and 64 concurrent clients."""
    rounds, divisor = (3, 5) if quick else (11, 1)
    with ExitStack() as stack:
        projects = stack.enter_context(projects_to_measure())
        groups = {"three servers": (REPOSITORY, NAMES), "one server": (REPOSITORY, NAMES[:1])}
        if BASELINE:
            groups[f"three servers of {BASELINE}"] = projects[-1], NAMES
        stores = {name: stack.enter_context(reference_group(*how)) for name, how in groups.items()}
        return [
            row
            for clients, puts in PUTS.items()
            for row in compare(stores, rounds, clients, puts // divisor)
        ]


async def put_uncontended(clerk: Any, key: str, version: int) -> None:
    """Put a key that no other client writes.

    On a busy machine an attempt can time out, and the clerk raises `Maybe` if its retry is rejected.
    With a single writer, that rejection proves that an earlier attempt was applied.
    """
    try:
        await clerk.put(key, VALUE, version)
    except RPCError as error:
        if error.code != MAYBE:
            raise


def compare(stores: dict[str, Store], rounds: int, clients: int, puts: int) -> Iterator[Row]:
    """Yield the first store's rate, and its ratio to each of the others in alternating runs."""
    samples = [[store(clients, puts) for store in stores.values()] for _ in range(rounds)]
    (_, ours), *others = zip(stores, zip(*samples, strict=True), strict=True)
    label, rates = f"puts, {clients} in flight: three servers", [run.rate for run in ours]
    yield Row(label, median(rates), "per second", None, describe(ours))
    for name, runs in others:
        relative = ratio(rates, [run.rate for run in runs])
        yield Row(f"{label} / {name}", relative, "times", None, f"against {describe(runs)}")


def describe(runs: Sequence[Run]) -> str:
    rate, fsyncs = map(median, zip(*runs, strict=True))
    return f"{rate:,.0f} per second, {fsyncs:.2g} fsyncs per put"


@contextmanager
def reference_group(project: Path, names: tuple[str, ...]) -> Iterator[Store]:
    """Run a replica group of a checkout's reference solution."""
    clerk = Solution(SOLUTIONS).clerk()
    with (
        tempfile.TemporaryDirectory(prefix="bench-") as folder,
        running(project / "solutions", Path(folder), names) as servers,
    ):
        with chdir(project):  # the servers import the autograder from there
            for name in names:
                servers.start(name)

        async def count_fsyncs(node: Node) -> dict[str, int]:
            statuses = await fetch_statuses(node, [*names])
            return {name: status.fsyncs for name, status in statuses.items() if status}

        async def work(clients: int, puts: int, node: Node) -> Run:
            clerks = [clerk(node, [*names]) for _ in range(clients)]

            async def write(number: int) -> None:
                key = f"{time.monotonic_ns()} {number}"
                for version in range(puts):
                    await put_uncontended(clerks[number], key, version)

            for each in clerks:
                try:
                    await each.get("nothing")  # so that the clerk finds the leader
                except KeyDoesNotExist:
                    pass
            before, began = await count_fsyncs(node), time.perf_counter()
            await asyncio.gather(*map(write, range(clients)))
            seconds, after = time.perf_counter() - began, await count_fsyncs(node)
            fsyncs = max((after[name] - before[name] for name in after.keys() & before), default=0)
            return Run(clients * puts / seconds, fsyncs / (clients * puts))

        def store(clients: int, puts: int) -> Run:
            return asyncio.run(run_client(servers.addresses, partial(work, clients, puts)))

        store(1, 1)
        yield store
