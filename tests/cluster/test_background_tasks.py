"""Exceptions in tasks that a test starts and never awaits."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.errors import NodeFault, SessionLost
from labs.node import CallTimeout, Unavailable
from tests.helpers import run_on


@pytest.mark.parametrize(
    ("error", "verdict"),
    [
        (CallTimeout, Verdict.PASS),
        (Unavailable, Verdict.PASS),
        (SessionLost, Verdict.PASS),
        (AssertionError, Verdict.FAIL),
        (lambda text: NodeFault("n1", text), Verdict.FAIL),
        (KeyError, Verdict.UNKNOWN),
    ],
)
def test_only_a_failed_check_fails_the_run(
    tmp_path: Path, error: type[Exception], verdict: Verdict
) -> None:
    async def background() -> None:
        raise error("in the background")

    async def test(cluster: Cluster) -> None:
        await asyncio.wait([asyncio.create_task(background())])
        await asyncio.sleep(1)

    assert run_on(tmp_path, test, host="inline").verdict is verdict


def test_an_awaited_timeout_fails_the_run(tmp_path: Path) -> None:
    async def test(cluster: Cluster) -> None:
        await asyncio.create_task(cluster.call("n1", {"type": "echo"}))

    outcome = run_on(tmp_path, test, host="inline")
    assert outcome.verdict is Verdict.FAIL
    assert "CallTimeout" in outcome.seen
