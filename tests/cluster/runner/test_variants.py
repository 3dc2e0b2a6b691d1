"""Tests of `variants` and `cases`: every combination runs, and a failure names its combination."""

from __future__ import annotations

import inspect
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.replay import FaultReplay
from autograder.cluster.rules import lose
from autograder.cluster.runner.decorators import fallback
from autograder.cluster.runner.variants import cases, variants
from autograder.cluster.shrinking.shrinker import Shrinker
from autograder.suites.seeds import runs_of
from labs.node import CallTimeout
from tests.helpers import run_on, runner

STATES = {"fresh": 1, "after a restart": 2, "after a compaction": 3}
KINDS = {"get": "g", "put": "p"}


def test_every_combination_runs_in_a_new_cluster_with_its_own_seed(tmp_path: Path) -> None:
    ran, seeds = [], []

    @variants(state=STATES, kind=KINDS)
    async def test(cluster: Cluster, state: int, kind: str) -> None:
        """The guarantee."""
        ran.append(f"{state}{kind}")
        seeds.append(cluster.seed)

    outcome = run_on(tmp_path, test, seed=7, host="inline")
    assert (outcome.verdict, outcome.seed) == (Verdict.PASS, 7)
    assert ran == ["1g", "1p", "2g", "2p", "3g", "3p"]
    assert len(set(seeds)) == 6
    assert {seed % 3 for seed in seeds} == {7 % 3}  # the network profile
    assert (list(inspect.signature(test).parameters), test.__doc__) == (
        ["cluster"],
        "The guarantee.",
    )


def test_a_failure_names_its_state_and_case_and_has_only_that_trace(tmp_path: Path) -> None:
    @variants(state=STATES)
    async def test(cluster: Cluster, state: int) -> None:
        for kind in cases(cluster, KINDS):
            assert (state, kind) != (2, "g"), "n1 replied 5"

    outcome = run_on(tmp_path, test, host="inline")
    assert outcome.seen == "[after a restart; get] n1 replied 5"
    assert [(event.kind, event.detail) for event in outcome.trace.events] == [("case", "get")]


def test_a_failure_after_the_cases_names_none_of_them(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        assert not list(cases(cluster, KINDS)), "n1 replied 5"

    assert run_on(tmp_path, test, host="inline").seen == "n1 replied 5"


def test_a_fallback_has_variants_of_its_own(tmp_path: Path) -> None:
    @variants(state=STATES)
    async def other(cluster: Cluster, state: int) -> None:
        assert state < 3, "n1 replied 5"

    @fallback(other)
    async def test(cluster: Cluster) -> None:
        raise AssertionError

    assert run_on(tmp_path, test, host="inline").seen == "[after a compaction] n1 replied 5"


def test_a_minimized_run_skips_cases_and_repeats_the_failure(tmp_path: Path) -> None:
    @variants(state=STATES)
    async def test(cluster: Cluster, state: int) -> None:
        received: list[object] = []
        cluster.attach("n1", received.append)
        cluster.network.rule(lose(0.5))
        for kind in cases(cluster, KINDS):
            received.clear()
            for _ in range(20):
                with pytest.raises(CallTimeout):
                    await cluster.call("n1", {"type": kind})
            assert (state, kind) != (2, "p") or len(received) == 20, "a request was lost"

    with runner(tmp_path, "inline") as test_runner:
        failed = test_runner.run_once(test, 1)
        minimized = Shrinker(test_runner, 1).smaller(test, failed)
        assert minimized is not None
        again = test_runner.run_again(test, 1, FaultReplay(1, minimized.plan))
    assert again.seen == failed.seen == "[after a restart; put] a request was lost"
    assert [again.trace.count(kind) for kind in ("case", "drop")] == [1, 1]


@pytest.mark.parametrize(("number", "runs"), [(1, 3), (2, 2), (3, 1), (8, 1)])
def test_variants_count_as_runs(number: int, runs: int) -> None:
    assert runs_of("raft", "test_anything", 3, number) == runs


def test_a_parameter_without_values_is_rejected() -> None:
    with pytest.raises(ValueError, match="a value for each"):
        variants(state={})
