"""What has been soaked is kept with the project, in `clean.txt`: a soak goes on there on another machine.

Each line is the hash of a test and of all that its result rests on (tests/lasting.py). So a line counts as
long as nothing of that has changed, and goes with the first whole soak after it has. The build of Python
is part of it: with another one, a soak starts over.
"""

from __future__ import annotations

from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

from tests import lasting

CLEAN = Path(__file__).with_name("clean.txt")
KEYS = pytest.StashKey[set[str]]()
OUTPUT = "soaked"  # of a worker


def pytest_configure(config: pytest.Config) -> None:
    """Count what others have soaked as passed here."""
    config.stash[KEYS] = set()
    if not hasattr(config, "workerinput"):
        lasting.KEPT.mkdir(parents=True, exist_ok=True)
        for key in recorded():
            (lasting.KEPT / key).touch()


def recorded() -> set[str]:
    """The lines of the record."""
    return set(CLEAN.read_text(encoding="ascii").split()) if CLEAN.exists() else set()


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(
    config: pytest.Config, items: list[pytest.Item]
) -> Generator[None, None, None]:
    """Note all tests of this soak, those that are left out as well."""
    found = [*items]
    yield
    config.stash[KEYS] |= {item.stash[lasting.KEY] for item in found if lasting.KEY in item.stash}


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    """Learn from a worker which tests there are."""
    node.config.stash[KEYS] |= {*getattr(node, "workeroutput", {}).get(OUTPUT, [])}


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Have a worker tell them."""
    if hasattr(session.config, "workeroutput"):
        session.config.workeroutput[OUTPUT] = [*session.config.stash[KEYS]]


def pytest_unconfigure(config: pytest.Config) -> None:
    """Write down what has passed; with `-k`, next to what others have."""
    keys = config.stash.get(KEYS, set())
    if hasattr(config, "workerinput") or not keys:
        return
    passed = {key for key in keys if (lasting.KEPT / key).exists()}
    kept = recorded() if config.option.keyword else set[str]()
    CLEAN.write_text("".join(f"{key}\n" for key in sorted(passed | kept)), encoding="ascii")
