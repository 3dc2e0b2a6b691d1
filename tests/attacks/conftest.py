"""Fixtures that provide the attacks' targets and a runner for each sandbox level."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

import pytest

from autograder.base.catalog import GIVEN
from autograder.cluster.errors import HarnessFault
from autograder.cluster.hosts import quotas, watchdog
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.sandbox import SANDBOX_LEVELS
from tests.attacks.readable_python import use_readable_python
from tests.attacks.targets import Targets, create_targets
from tests.tiers import sampled


@pytest.fixture(scope="session")
def around() -> Iterator[Targets]:
    """The targets that no node may reach."""
    with create_targets() as instance:
        yield instance


def strongest_level() -> str:
    """Return the sandbox level that grading uses on this machine."""
    with closing(Runner(Settings(GIVEN, GIVEN))) as probe:
        return probe.sandbox()


@pytest.fixture(scope="module", params=sampled(SANDBOX_LEVELS, strongest_level()))
def runner(request: pytest.FixtureRequest, around: Targets) -> Iterator[Runner]:
    """A runner at one sandbox level, shared by all attacks so that its zygote starts only once."""
    level: str = request.param
    if level == "uid":
        with use_readable_python():
            yield from runner_at(level, around)
    else:
        yield from runner_at(level, around)


def runner_at(level: str, around: Targets) -> Iterator[Runner]:
    """Yield a runner at a sandbox level, or skip the test if this machine lacks that level."""
    instance = Runner(Settings(around.root, GIVEN, sandbox_levels=(level,)))
    try:
        instance.sandbox()
    except HarnessFault as reason:
        pytest.skip(f"{level}: {reason}")
    else:
        yield instance
    finally:
        instance.close()


@pytest.fixture(autouse=True)
def low_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    """Lower the limits so that attacks reach them quickly. Honest solutions stay far below them."""
    monkeypatch.setattr(watchdog, "CPU_LIMIT", 1.0)
    monkeypatch.setattr(watchdog, "IDLE_LIMIT", 1.0)
    monkeypatch.setattr(quotas, "MAX_REPORT_BYTES", 1 << 26)
    monkeypatch.setattr(quotas, "MAX_STORED_BYTES", 1 << 26)
    monkeypatch.setattr(quotas, "MAX_FILES", 1000)
