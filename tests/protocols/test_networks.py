"""The counter's delivery semantics, under every fate of the first three messages of two adds."""

import asyncio
from contextlib import suppress

import pytest

from autograder.testing import rules
from book.figures import run
from labs.node import CallTimeout
from tests.protocols.search import every_run

LOSSY = [rules.PASS, rules.LOST, (0.15,)]
DUPLICATING = [*LOSSY, (0, 0.15)]


@pytest.mark.parametrize(
    ("server", "client", "fates", "totals"),
    [
        ("counter.py:Counter", "counter.py:Once", LOSSY, {0, 1, 2}),
        ("counter.py:Counter", "counter.py:Again", LOSSY, {2, 3, 4}),
        ("named.py:DedupCounter", "named.py:DedupClient", DUPLICATING, {2}),
    ],
)
def test_exactly_once_needs_retries_and_deduplication(server, client, fates, totals):
    def trial(choose):
        script, reply = iter([choose(fates) for _ in range(3)]), {}

        async def two_adds(cluster):
            counter = await cluster.start(f"retries/{server}")
            [adder] = await cluster.clients(1, f"retries/{client}", server=counter.id)
            with cluster.network.rule(lambda message, random: next(script, rules.PASS)):
                for _ in range(2):
                    with suppress(CallTimeout):
                        await adder.invoke("add", 1)
                await asyncio.sleep(1)
            reply.update(await cluster.call(counter, {"type": "look"}))

        run(two_adds).must_pass()
        return reply["total"]

    assert set(every_run(trial)) == totals
