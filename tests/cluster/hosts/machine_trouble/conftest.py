"""A solution directory with one server, and a sandboxed runner for it."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from autograder.cluster.hosts import watchdog
from autograder.cluster.runner.runs import Runner
from tests.cluster.hosts.machine_trouble.scenario import (
    SERVER,
    Scenario,
)
from tests.helpers import runner, write_root


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return write_root(tmp_path_factory.mktemp("root"), {"node_lab/server.py": SERVER})


@pytest.fixture(scope="module")
def shared(root: Path) -> Iterator[Runner]:
    with runner(root) as active:
        yield active


@pytest.fixture
def sandboxed(shared: Runner, monkeypatch: pytest.MonkeyPatch) -> Iterator[Runner]:
    """A runner with a sandbox. After the test's trouble, it must still work at the same level."""
    if (level := shared.sandbox()) == "none":
        pytest.skip("needs a sandbox")
    monkeypatch.setattr(watchdog, "IDLE_LIMIT", 0.2)
    yield shared
    monkeypatch.undo()
    assert shared.run_once(Scenario(), 1).seen == ""
    assert shared.sandbox() == level
