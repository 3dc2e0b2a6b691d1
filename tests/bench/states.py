"""The cost of recording the nodes' state: the replay's CPU time, and the size of the pages."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace

import psutil

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.garbage import collect_less_often
from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import Test
from autograder.report.diagram_input import Scene
from autograder.report.viewer.pages import run_page
from autograder.suites.raft.harness.group import start
from autograder.testing import suite_of
from tests.bench.harness import first_core
from tests.bench.results import Row, at_most, interleave, ratio


async def thirty_seconds_of_raft(cluster: Cluster) -> None:
    """Five servers commit up to five commands a second, and the leader restarts every five seconds."""
    group = await start(cluster, 5)
    for deadline in range(5, 31, 5):
        while cluster.now < deadline:
            await group.agree()
            await asyncio.sleep(0.2)
        await cluster.restart(await group.leader())


def measure(quick: bool) -> list[Row]:
    """Compare a recorded replay with a plain run of the reference solutions."""
    collect_less_often()  # as pytest and the command line do
    rounds, shards = 1 if quick else 3, suite_of("shards")["test_shard_travels_back_and_forth"]
    return [
        *_rows("raft", "30 s of Raft", thirty_seconds_of_raft, rounds, has_target=True),
        *_rows("shards", "a shards test", shards, rounds, has_target=False),
    ]


def _cpu_seconds() -> float:
    """Return the CPU time of this process and its descendants, including the nodes that have exited."""
    own = psutil.Process()
    return sum(sum(each.cpu_times()[:4]) for each in (own, *own.children(recursive=True)))


def _rows(lab: str, name: str, test: Test, rounds: int, has_target: bool) -> Iterator[Row]:
    settings = Settings(REPOSITORY / "solutions", GIVEN, transcripts=True)
    with closing(Runner(settings, first_core())) as runner:
        outcome = with_states(runner, test, runner.run_once(test, 1))
        assert outcome.verdict is Verdict.PASS, outcome.seen
        assert outcome.states.steps, outcome.states.notice

        runner.settings = replace(settings, transcripts=False)  # as in an ordinary test run

        def cost(run):
            before = _cpu_seconds()
            run()
            return _cpu_seconds() - before

        recorded, whole, plain = interleave(
            rounds,
            lambda: cost(lambda: with_states(runner, test, outcome)),
            lambda: cost(lambda: with_states(runner, test, outcome, around=None)),
            lambda: cost(lambda: runner.run_once(test, 1)),
        )
    time_target = at_most(5) if has_target else None
    note = f"{len(outcome.states.steps):,} steps"
    yield Row(f"recording {name}, CPU time", ratio(recorded, plain), "x", time_target, note)
    yield Row("the same, with every statement", ratio(whole, plain), "x")
    scene = Scene(name, verdict=outcome.verdict, events=outcome.trace.events, states=outcome.states)
    page = run_page(lab, scene, transcripts=outcome.transcripts)
    yield Row(f"page of {name}", len(page.encode()) / 1e6, "MB", at_most(3))
