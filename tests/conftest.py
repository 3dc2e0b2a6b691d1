"""Plugins, options and fixtures for all of the project's own tests."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from contextlib import ExitStack
from importlib.util import find_spec
from typing import Any

import pytest

from tests.helpers import SHARED_RUNNERS, STARTUP, runner

pytest_plugins = ["tests.prerequisites", "tests.tiers", "tests.watchdog"]

# Without COLUMNS, captured reports are not wrapped, so tests can search them for long phrases.
os.environ.pop("COLUMNS", None)
os.unsetenv("COLUMNS")  # readline sets it without updating `os.environ`
# Grading would create a random secret. This one gives the public seeds, so that tests repeat.
os.environ["AUTOGRADER_SECRET"] = "course"
# Tests run pytest in students' directories, where these development plugins would double its startup time.
os.environ.setdefault("PYTEST_ADDOPTS", "-p no:hypothesispytest -p no:anyio -p no:nbval")

if find_spec("hypothesis"):  # absent when the golden test runs with only the grader's dependencies
    from hypothesis import HealthCheck, settings
    from hypothesis.internal.conjecture import providers

    # Generate the same examples on every run, regardless of machine load.
    settings.register_profile(
        "seeded",
        derandomize=True,
        database=None,
        deadline=None,
        suppress_health_check=[HealthCheck.too_slow],
    )
    settings.load_profile("seeded")
    # Hypothesis draws constants from the source of every imported module, and has no setting for this.
    # Each worker would parse the whole project, and a test's examples would depend on the tests before it.
    pytest.MonkeyPatch().setattr(providers, "is_local_module_file", lambda path: False)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("attacks").addoption(
        "--honest-after-each",
        action="store_true",
        help="run an honest submission after each attack, not only once per sandbox level",
    )


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """In CI, print a failure at once, because a run that is stopped never prints its summary."""
    if report.failed and os.environ.get("CI") and hasattr(report, "node"):  # set by pytest-xdist
        print(f"\nFAILED {report.nodeid}\n{report.longreprtext[-3000:]}", flush=True)


@pytest.fixture(scope="session", autouse=True)
def own_state_directory(tmp_path_factory: pytest.TempPathFactory) -> None:
    """Keep the locations of the tests' servers out of the user's home directory."""
    os.environ["XDG_STATE_HOME"] = str(tmp_path_factory.mktemp("state"))


@pytest.fixture
def no_dns(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make host names that end in `.invalid` fail to resolve, without sending a DNS query."""
    resolve = socket.getaddrinfo

    def resolve_locally(host: Any, *args: Any, **options: Any) -> Any:
        if str(host).endswith(".invalid"):
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return resolve(host, *args, **options)

    monkeypatch.setattr(socket, "getaddrinfo", resolve_locally)


@pytest.fixture(scope="module")
def short_lock_suite() -> Iterator[None]:
    """Make a module's subprocesses load the plugin `startup/short_lock_suite.py`."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", str(STARTUP), prepend=os.pathsep)
        patch.setenv("SHORT_LOCK_SUITE", "1")
        yield


@pytest.fixture(scope="session", autouse=True)
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Create the runners whose zygotes `run_on` reuses for every temporary directory."""
    with ExitStack() as stack:
        for clock in ("virtual", "wall"):
            context = runner(tmp_path_factory.getbasetemp(), clock=clock)
            SHARED_RUNNERS[clock] = stack.enter_context(context)
        yield
        SHARED_RUNNERS.clear()
