"""The cost of a put in the replicated store, with real processes: three servers against one."""

from __future__ import annotations

import asyncio
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any

from autograder.base.catalog import REPOSITORY
from autograder.checkers import MAYBE
from autograder.services.store.client import run_client
from autograder.services.store.demo import NAMES, running
from autograder.services.store.solution import Solution
from labs.node import KeyDoesNotExist, Node, RPCError
from tests.bench.results import Row, interleave, ratio

SOLUTIONS = REPOSITORY / "solutions"
VALUE = "a value of some length"


# Takes the number of clients and of sequential puts per client, and returns seconds per put.
Store = Callable[[int, int], float]


def measure(quick: bool) -> list[Row]:
    """Compare the time per put with one client and with sixteen concurrent clients."""
    rounds, puts = (3, 20) if quick else (11, 50)
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        stores = {
            "three servers": stack.enter_context(reference_group(folder / "three", NAMES)),
            "one server": stack.enter_context(reference_group(folder / "one", NAMES[:1])),
        }
        return [row for clients in (1, 16) for row in compare(stores, rounds, clients, puts)]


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
    """Yield the first store's time per put relative to each of the others."""
    samples = interleave(rounds, *(partial(store, clients, puts) for store in stores.values()))
    for name, other in list(zip(stores, samples, strict=True))[1:]:
        label = f"time per put, {clients} in flight: three servers / {name}"
        note = f"{1e3 * median(samples[0]):.3g} ms, {1e3 * median(other):.3g} ms"
        yield Row(label, ratio(samples[0], other), "times", None, note)


@contextmanager
def reference_group(folder: Path, names: tuple[str, ...]) -> Iterator[Store]:
    """Run a replica group of the reference solution."""
    folder.mkdir()
    clerk = Solution(SOLUTIONS).clerk()
    with running(SOLUTIONS, folder, names) as servers:
        for name in names:
            servers.start(name)

        async def work(clients: int, puts: int, node: Node) -> float:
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
            began = time.perf_counter()
            await asyncio.gather(*map(write, range(clients)))
            return (time.perf_counter() - began) / (clients * puts)

        def store(clients: int, puts: int) -> float:
            return asyncio.run(run_client(servers.addresses, partial(work, clients, puts)))

        store(1, 1)
        yield store
