"""Random walks, pause sweeps and final checks, apart from any lab."""

import asyncio
from contextlib import closing

import pytest

from autograder.cluster.runner.final_checks import verify_at_end
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.shrinking.shrinker import Shrinker
from autograder.report.diagram_input import cause_fields
from autograder.suites.support.scenarios.pauses import pause_points
from autograder.suites.support.scenarios.walks import Walk, action, run_walks
from autograder.testing import GIVEN, Failure, Kind, Verdict, run_test, variants
from tests.mutants.mutants import SOLUTIONS

ECHO, PING = "gossip/echo.py:EchoNode", {"type": "echo", "echo": 1}


class Stack(Walk):
    """A walk that fails after three pushes without a pop or a clear between them."""

    depth, limit = 0, 3

    async def step(self, name, depth):
        self.log(name)
        self.depth = depth
        await self.cluster.call("n1", PING)
        assert depth < self.limit, "the stack overflowed"

    @action(always=True)
    async def peek(self, random):
        await self.step("peek", self.depth)

    @action()
    async def push(self, random):
        await self.step("push", self.depth + 1)

    @action(weight=100)
    async def pop(self, random):
        await self.step("pop", 0)

    @action(weight=100)
    async def clear(self, random):
        await self.step("clear", 0)

    async def verify(self):
        pass


async def walks(cluster):
    await cluster.start(ECHO)
    await run_walks(cluster, lambda _: Stack(cluster), walks=60, steps=12)


@pytest.mark.parametrize("seed", range(5))
def test_walks_find_a_rare_sequence_and_minimize_it(seed):
    with closing(Runner(Settings(SOLUTIONS, GIVEN, "inline"))) as runner:
        failed = runner.run_once(walks, seed)
        smallest = Shrinker(runner, 1).smaller(walks, failed)
    assert set(failed.failure.script) <= {"peek", "push"}  # only the last walk's steps
    assert cause_fields(smallest.outcome.failure)["steps"] == "push (3 times)"


def test_the_search_skips_the_variants_that_passed():
    earlier_runs = []

    async def scripted(cluster):
        earlier_runs.append(cluster.seed)

    @variants(scenario={"scripted": scripted, "generated": walks})
    async def test(cluster, scenario):
        await scenario(cluster)

    with closing(Runner(Settings(SOLUTIONS, GIVEN, "inline"))) as runner:
        found = Shrinker(runner, 1).smaller(test, runner.run_once(test, 1)).outcome
    assert (found.failure.script, found.seed, found.variant) == (("push",) * 3, 1, 1)
    assert earlier_runs == [1, 1]  # the failed run, and the confirmation of the plan


def test_a_long_script_keeps_its_beginning_and_its_end():
    failure = Failure(Kind.SAFETY, script=tuple(f"put {n}" for n in range(1, 101)))
    rows = cause_fields(failure)["steps"].splitlines()
    assert (len(rows), rows[0], rows[2], rows[-1]) == (20, "1. put 1", "...", "100. put 100")


def test_a_sweep_pauses_at_each_message_and_then_stops():
    seen = []

    async def two_calls(cluster):
        for _ in range(2):
            await cluster.call("n1", PING)

    async def sweep(cluster):
        node = await cluster.start(ECHO)
        for point in pause_points(cluster, limit=50):
            calls = asyncio.create_task(two_calls(cluster))
            async with point.paused("n1", during=calls, within=1):
                await asyncio.sleep(1)
                seen.append((point.message and point.message.type, node.paused, calls.done()))
            await calls

    assert run_test(sweep, SOLUTIONS, host="inline").verdict is Verdict.PASS
    assert seen == [("echo", True, False), ("echo_ok", True, False)] * 2 + [(None, False, True)]


@pytest.mark.parametrize("has_variants", [False, True])
@pytest.mark.parametrize(
    ("module", "verdict"), [("autograder.suites.kv.test_x", Verdict.FAIL), ("mine", Verdict.PASS)]
)
def test_final_checks_follow_a_suites_test_on_a_healed_cluster(module, verdict, has_variants):
    async def test(cluster, size=0):
        async def verify():
            await cluster.call("n1", PING)
            raise AssertionError("the final state is wrong")

        verify_at_end(cluster, verify)
        await cluster.pause(await cluster.start(ECHO))
        cluster.network.isolate("n1")
        cluster.network.hold(lambda message: True)

    test.__module__ = module
    outcome = run_test(
        variants(size={"1": 1})(test) if has_variants else test, SOLUTIONS, host="inline"
    )
    assert outcome.verdict is verdict
    assert ("the final state is wrong" in outcome.seen) == (verdict is Verdict.FAIL)
