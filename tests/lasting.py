"""Passes that last: a test is not run again as long as all that it rests on is the same.

In virtual time the same code and seeds give the same run to the byte. So a test may say what its result
rests on, `@pytest.mark.lasting(on=grounds)`: `grounds` takes the test's item and returns files, or texts
for what is no whole file. When it passes, the hash of their contents is kept; while that hash stays the
same, the test counts as passed. Python's version, the options of the run and the pinned libraries that a
grader needs are part of the hash; what only a course needs, such as Jupyter, is a ground like any other.

Failures are never kept. `pytest --all`, or `make test ALL=1`, runs everything, as a fresh clone does.
What depends on the machine, such as attacks and tests of memory, must not be marked.
"""

from __future__ import annotations

import ast
import functools
import hashlib
import re
import sys
from collections.abc import Callable, Generator, Iterable
from importlib import metadata
from pathlib import Path
from typing import Any

import pytest

from autograder.catalog import REPOSITORY

KEPT = REPOSITORY / "_build" / ".passed"
PINNED = REPOSITORY / "requirements.txt"
PACKAGE = "distributed-systems-course"
REQUIREMENT = re.compile(r"(?P<name>[\w.-]+)(?!.*\bextra *==)")  # but for those of extras
MAP = REPOSITORY / "autograder" / "__init__.py"  # its docstring says to people what stands where
DIGITS = 20  # of a hash under which a pass is kept
OPTIONS = ("seed", "seeds", "host", "clock", "sandbox")  # of the command line
DOCUMENTED = ast.Module | ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef
Grounds = Callable[[pytest.Item], Iterable[Path | str]]

KEY = pytest.StashKey[str]()
FAILED = pytest.StashKey[bool]()
SPARED = pytest.StashKey[int]()
OUTPUT = "spared"  # of a worker


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("lasting").addoption(
        "--all", action="store_true", help="run what has passed on the same files before, too"
    )


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "lasting(on): see tests/lasting.py")


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave out what has passed. Every worker finds the same, as nothing is kept until all have looked."""
    for item in items:
        if mark := item.get_closest_marker("lasting"):
            item.stash[KEY] = key_of(item, mark.kwargs["on"])
    if config.getoption("all"):
        return
    spared = [item for item in items if KEY in item.stash and (KEPT / item.stash[KEY]).exists()]
    config.stash[SPARED] = len(spared)
    if spared:
        config.hook.pytest_deselected(items=spared)
        left_out = set(spared)
        items[:] = [item for item in items if item not in left_out]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Keep a pass: after the last phase of a test, if none failed or was skipped."""
    report = yield
    item.stash[FAILED] = item.stash.get(FAILED, False) or report.outcome != "passed"
    if report.when == "teardown" and KEY in item.stash and not item.stash[FAILED]:
        KEPT.mkdir(parents=True, exist_ok=True)
        (KEPT / item.stash[KEY]).touch()
    return report


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    """Learn from a worker of pytest-xdist, as it ends, how many tests were left out."""
    node.config.stash[SPARED] = getattr(node, "workeroutput", {}).get(OUTPUT, 0)


@pytest.hookimpl(tryfirst=True)
def pytest_sessionfinish(session: pytest.Session, exitstatus: int) -> None:
    """A session is no failure because all of its tests have passed before."""
    spared = session.config.stash.get(SPARED, 0)
    if hasattr(session.config, "workeroutput"):
        session.config.workeroutput[OUTPUT] = spared
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and spared:
        session.exitstatus = pytest.ExitCode.OK


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Say what was left out, and how to run it."""
    if spared := terminalreporter.config.stash.get(SPARED, 0):
        terminalreporter.write_line(
            f"Passed on the same files before, so not run: {spared:,}. "
            "`pytest --all` runs them, as does `make` with `ALL=1`."
        )


def key_of(item: pytest.Item, grounds: Grounds) -> str:
    """The hash of all that a test's result rests on."""
    options = [item.config.getoption(name, None) for name in OPTIONS]
    about = (item.nodeid, sys.version, options, summed(frozenset(grounds(item))))
    return hashlib.sha256(repr(about).encode()).hexdigest()[:DIGITS]


@functools.cache
def summed(grounds: frozenset[Path | str]) -> str:
    """The hash of some grounds and of the libraries that a grader needs."""
    lines = sorted({*map(told, grounds), *libraries()})
    return hashlib.sha256("\n".join(lines).encode()).hexdigest()


@functools.cache
def libraries() -> frozenset[str]:
    """The pinned versions of what the package needs without extras, and of what that needs."""
    lines = PINNED.read_text(encoding="utf-8").splitlines()
    pinned = {plain(line.partition("==")[0]): line for line in lines if "==" in line}
    waiting, needed = [PACKAGE], set[str]()
    while waiting:
        name = waiting.pop()
        if name not in needed:
            needed.add(name)
            waiting += requirements(name)
    return frozenset(pinned[name] for name in needed if name in pinned)


def requirements(name: str) -> list[str]:
    """The libraries that an installed one needs; one that is not for this machine needs none."""
    try:
        told = metadata.requires(name) or []
    except metadata.PackageNotFoundError:
        return []
    return [plain(match["name"]) for line in told if (match := REQUIREMENT.match(line))]


def plain(name: str) -> str:
    """The name of a library as it is compared: `Typing_Extensions` is `typing-extensions`."""
    return re.sub(r"[-_.]+", "-", name).lower()


@functools.cache
def told(ground: Path | str) -> str:
    """A ground in a line: a file by its name and hash."""
    if isinstance(ground, str):
        return repr(ground)
    return f"{ground.relative_to(REPOSITORY)} {digest(ground)}"


@functools.cache
def digest(path: Path) -> str:
    """The hash of a file; all files are as they were when the session began."""
    content = path.read_bytes()
    if path == MAP:
        content = content.rpartition(b'"""')[2]
    return hashlib.sha256(content).hexdigest()


@functools.cache
def code_of(path: Path) -> str:
    """A ground for what only runs a file: its code, without what people read, comments and docstrings."""
    tree = ast.parse(path.read_bytes())
    for node in ast.walk(tree):
        if isinstance(node, DOCUMENTED) and ast.get_docstring(node, clean=False) is not None:
            del node.body[0]
    return f"{path.relative_to(REPOSITORY)} {hashlib.sha256(ast.dump(tree).encode()).hexdigest()}"
