"""What a test rests on that does not say so itself: grounds for `lasting`, see tests/lasting.py.

It is the code that the test imports, and all that this code names: labs, commands, files and folders. A
word that may mean one of these does. What is counted in for nothing costs a run; what is left out would
hide a failure until the next fresh clone.

The files of a lab count only for a test that names the lab, or goes through all labs in a way that
`EVERY_LAB` knows. To copy their folders is not to use them, and stubs that are stale stop `make test`
before any test. A test that runs another lab in its own process fails.
"""

from __future__ import annotations

import ast
import functools
import platform
import re
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from autograder.catalog import GIVEN, LABS, REPOSITORY, SUITES
from autograder.run import Outcome, Runner, Test
from autograder.sources import (
    is_specimen,
    lab_files,
    modules_of,
    name_of,
    needs,
    parsed,
    reached_from,
    texts,
)
from book.grounds import WORD, is_source
from tests.lasting import PINNED
from tests.mutants.mutants import HERE as MUTANTS
from tests.mutants.mutants import SOLUTIONS
from tests.report.conftest import found_browser

Grounds = frozenset[Path | str]

# Tests whose results are the same while all that they rest on is. The others are about the machine, or
# as cheap as finding that out.
KEPT = {
    "checkers", "cluster", "course", "foreign", "gossip", "grading", "handin", "hosts", "jobs", "kv",
    "node", "notebook", "report", "smallest", "storage", "store", "suites", "upgrades", "test_golden.py",
}  # fmt: skip
TESTS = REPOSITORY / "tests"
NAME = re.compile(r"\w[\w.+-]*(/[\w.+-]+)*")
# Of the ids of tests that are about the machine all the same, or about what is committed.
PARTS = ("memory", "are_freed", "real_kills", "test_load_", "from_a_repository")
EVERY_LAB = re.compile(r"\b(LABS\b(?!\[)|(GIVEN|SOLUTIONS|SUITES)\.r?glob\(|leaks\()")
# For any test: programs in its texts import the node library, and pytest's settings are read by commands.
ALWAYS = (GIVEN / "node", REPOSITORY / "pyproject.toml", PINNED)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", "rests(name): on other grounds than on_names, see tests/rests.py"
    )


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark what has no grounds of its own.

    Other grounds here are chosen by name: a test that imported this module would name all that it names.
    """
    others = {each.__name__: each for each in (on_lab, on_named_labs, on_names_but_chapters)}
    for item in items:
        if mark := item.get_closest_marker("rests"):
            item.add_marker(pytest.mark.lasting(on=others[mark.args[0]]))
        elif lasts(item) and item.get_closest_marker("lasting") is None:
            item.add_marker(pytest.mark.lasting(on=on_names))


@pytest.fixture(autouse=True)
def no_other_lab(request: pytest.FixtureRequest) -> Iterator[None]:
    """Fail a test that runs the suite of a lab which it does not name: its pass would outlast a change."""
    mark = request.node.get_closest_marker("lasting")
    if mark is None or mark.kwargs["on"] is not on_names:
        yield
        return
    with suites_run() as labs:
        yield
    unnamed = sorted(lab for lab in labs if not lab_files(lab) <= on_names(request.node))
    assert not unnamed, f'it runs {unnamed}: name that in its module, or mark it `rests("on_lab")`'


@contextmanager
def suites_run() -> Iterator[set[str]]:
    """The labs of whose suites this process runs a test meanwhile."""
    labs, run_once = set[str](), Runner.run_once

    def noted(runner: Runner, test: Test, *more: Any, **named: Any) -> Outcome:
        package, _, lab = test.__module__.rpartition(".")[0].rpartition(".")
        if package == "autograder.suites":
            labs.add(lab)
        return run_once(runner, test, *more, **named)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Runner, "run_once", noted)
        yield labs


def lasts(item: pytest.Item) -> bool:
    """Whether a test is run again only if something has changed on which it rests."""
    folder = item.path.relative_to(TESTS).parts[0] if item.path.is_relative_to(TESTS) else ""
    return folder in KEPT and not any(part in item.nodeid for part in PARTS)


def on_names(item: pytest.Item) -> Grounds:
    """The code of a test, and what it names; of all labs, the one that is its parameter."""
    function, _, parameter = item.name.removesuffix("]").partition("[")
    going = going_through_labs(item.path)
    if parameter in LABS and "" not in going:
        return named_by(item.path, frozenset({parameter}))
    return named_by(item.path, frozenset(LABS if {"", function} & going else ()))


def on_lab(item: pytest.Item) -> Grounds:
    """For a test that runs the suite of its parameter `lab`, and no command: its code, and that lab."""
    lab: str = item.callspec.params["lab"]  # type: ignore[attr-defined]
    return lab_files(lab) | reached_from([name_of(item.path.relative_to(REPOSITORY))])


def on_named_labs(item: pytest.Item) -> Grounds:
    """For a test that goes through all labs for their names alone."""
    return named_by(item.path)


def on_names_but_chapters(item: pytest.Item) -> Grounds:
    """For a test that needs the chapters only to find that no notebook is stale, as `make stubs` has."""
    return on_names(item) - {*(REPOSITORY / "book").glob("*.md")}


@functools.cache
def named_by(test: Path, more: frozenset[str] = frozenset()) -> Grounds:
    """What a module of tests names, and the files of some more labs."""
    conftests = [folder / "conftest.py" for folder in test.parents if folder.is_relative_to(TESTS)]
    modules = [name_of(path.relative_to(REPOSITORY)) for path in (test, *conftests)]
    own = [path for path in reached_from(modules) if path.is_relative_to(TESTS)]
    code = [path for path in own if path.suffix == ".py"]
    said = frozenset[str]().union(*map(said_in, code))
    labs = LABS.keys() & more.union(*map(words_in, [*code, *figures_of(test)]))
    commands = [name for text in said for name in (text, f"{text}.__main__")]
    commands += ["autograder.plugin"] if "pytest" in said else []
    places = [*ALWAYS, *(folder / text for text in said for folder in (REPOSITORY, test.parent))]
    places += [MUTANTS / lab for lab in labs if MUTANTS / "mutants.py" in code]
    beside = files_at(test.parent) if test.parent != TESTS else ()
    files = reached_from([*modules, *commands]).union(
        *map(files_at, places), filter(is_under_test, beside)
    )
    return frozenset({*within(labs, files), platform.release(), version_of_browser()})


def figures_of(test: Path) -> list[Path]:
    """The modules of the book that a test imports: they run labs which the test need not name."""
    modules = modules_of(REPOSITORY)
    names = needs(test.relative_to(REPOSITORY), REPOSITORY)
    return [REPOSITORY / modules[name] for name in names if name.startswith("book.")]


def within(labs: Iterable[str], files: Iterable[Path]) -> set[Path]:
    """The files, less those of other labs, and with all that a run of these labs rests on."""
    named = {*labs}
    kept = {path for path in files if lab_of(path) in {*named, None}}
    return kept.union(*map(lab_files, named))


@functools.cache
def lab_of(file: Path) -> str | None:
    """The lab to whose handout, solution or suite a file belongs."""
    folders = (each for each in file.parents if each.name in LABS)
    return next((each.name for each in folders if each.parent in (GIVEN, SOLUTIONS, SUITES)), None)


@functools.cache
def going_through_labs(test: Path) -> frozenset[str]:
    """The tests of a module that go through all labs; "" stands for other code there that does."""
    if not EVERY_LAB.search(test.read_text(encoding="utf-8")):
        return frozenset()
    code = [each for each in parsed(test).body if not isinstance(each, ast.ImportFrom)]
    names = [getattr(each, "name", "") for each in code if EVERY_LAB.search(ast.unparse(each))]
    return frozenset(name if name.startswith("test_") else "" for name in names)


@functools.cache
def said_in(file: Path) -> frozenset[str]:
    """The texts in a file of Python that may be names of files."""
    return frozenset(text for text in texts(parsed(file)) if NAME.fullmatch(text))


@functools.cache
def words_in(file: Path) -> frozenset[str]:
    """The words in a file."""
    return frozenset(WORD.findall(file.read_text(encoding="utf-8")))


@functools.cache
def files_at(path: Path) -> frozenset[Path]:
    """The file or the files of the folder at a path; none if nothing is there."""
    return frozenset(filter(is_source, path.rglob("*") if path.is_dir() else [path]))


def is_under_test(path: Path) -> bool:
    """Whether a file beside tests is no code of theirs."""
    return path.suffix != ".py" or is_specimen(path.relative_to(REPOSITORY))


@functools.cache
def version_of_browser() -> str:
    """Which browser shows the pages; empty if there is none."""
    if (browser := found_browser()) is None:
        return ""
    return subprocess.run([browser, "--version"], capture_output=True, text=True).stdout
