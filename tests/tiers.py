"""The pytest plugin that splits the project's tests into three tiers.

    fast      -m "not slow"                `make test`, and a bare `pytest`
    slow      -m "slow and not nightly"    `.ci/run`, the gate, adds these
    nightly   -m nightly                   `.ci/run --all` and `make test-all` add these

A test is slow if it is marked `slow`, `nightly` or `browser`, uses the `browser` fixture, or is in
one of `SLOW_PATHS`. The marker `slow_variations` leaves only a test's first case in the fast tier.
`--lab NAME` selects the tests that run one lab's suite, and `--part NAME` those in one part of `.ci/run`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from importlib.util import find_spec
from pathlib import Path

import pytest

from autograder.base.catalog import LABS

FAST = "not slow"
_TESTS = Path(__file__).parent
# Files and directories under tests/. The fast tier does not even collect these tests, to save the imports.
SLOW_PATHS = (
    "attacks",
    "base/test_garbage.py",
    "base/test_verdict.py",
    "book",
    "cli/mapreduce",
    "cli/test_broken_setup.py",
    "cli/test_grade_class.py",
    "cli/test_next.py",
    "cli/test_watch.py",
    "cluster/hosts",
    "cluster/runner/test_secret.py",
    "cluster/sandbox",
    "cluster/shrinking",
    "course",
    "course/settings/test_default_secret.py",
    "course/settings/test_find_settings.py",
    "explorer/test_labs.py",
    "grading",
    "grading/notebook/test_kernel.py",
    "grading/notebook/test_live_checks.py",
    "maelstrom/foreign",
    "maelstrom/test_cases.py",
    "maelstrom/test_stdio.py",
    "projects",
    "protocols",
    "services",
    "suites/replicated/test_over_raft.py",
    "suites/storage/test_sigkill.py",
    "suites/support/test_own_layers.py",
    "suites/test_allowed_variations.py",
    "suites/test_alternative_solutions.py",
    "suites/test_lab_independence.py",
    "suites/test_partial_credit.py",
    "suites/test_seeds.py",
    "upgrades/test_version_1.py",
)
# Exceptions in those directories, so that the fast tier tests every package and the arithmetic of grades.
# If both lists cover a file, the longer path decides.
FAST_PATHS = (
    "cluster/hosts/test_inline_with_threads.py",
    "cluster/hosts/test_parity.py",
    "cluster/hosts/test_run_ahead.py",
    "cluster/hosts/test_same_run.py",
    "cluster/hosts/test_shared_files.py",
    "course/grades/evidence",
    "course/grades/test_policy.py",
    "course/grades/test_safety_cap.py",
    "course/grades/test_tables.py",
    "course/gradescope/test_policy.py",
    "course/lms",
    "course/runner/test_batch.py",
    "course/settings",
    "course/spreadsheets",
    "course/stubs",
    "course/submission_files",
    "course/submissions/test_timestamps.py",
    "grading/notebook",
    "grading/test_progress.py",
    "services/kv/test_status.py",
    "services/store/test_journal.py",
)
_IS_SLOW = {_TESTS / path: path in SLOW_PATHS for path in (*SLOW_PATHS, *FAST_PATHS)}
# The part of each directory of tests/. Any other test is in the default part, so none is left out.
_PART_OF = {
    "mutants": "suites",
    "suites": "suites",
    "soak": "suites",
    "book": "book",
    "course": "course",
}
_DEFAULT_PART = "engine"
PARTS = (*dict.fromkeys(_PART_OF.values()), _DEFAULT_PART)

_EXTRAS = ("hypothesis", "nbgrader")  # one package of `dev`, and one of `course`
_IS_BARE = pytest.StashKey[bool]()
_OTHER_COMMANDS = """\
This is the fast tier of the project's own tests. To run other tests:
  pytest labs/kv      your solution of a lab
  pytest solutions/   the reference solutions
  make test-all       every tier, which takes over an hour"""


def sampled(cases: Iterable[object], *sample: object) -> list[object]:
    """Return a test's parameters, with all but a fixed sample marked `nightly`."""
    cases = list(cases)
    if unknown := [case for case in sample if case not in cases]:
        raise ValueError(f"the sample names cases that do not exist: {unknown}")
    return [
        pytest.param(case, marks=() if case in sample else pytest.mark.nightly) for case in cases
    ]


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("tiers")
    group.addoption(
        "--lab",
        action="append",
        choices=tuple(LABS),
        help="only run tests that belong to this lab, such as its mutants and alternative solutions",
    )
    group.addoption("--part", action="append", choices=PARTS, help="only run this part's tests")
    group.addoption("--all", action="store_true", help="run every tier, even without a path")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "slow_variations: every case but the first is `slow`")
    config.stash[_IS_BARE] = _is_bare(config)
    if config.stash[_IS_BARE]:
        if not all(map(find_spec, _EXTRAS)):
            raise pytest.UsageError(
                "the project's own tests need more packages, which `make test` installs. "
                "To test your solution of a lab, name it, as in `pytest labs/kv`."
            )
        config.option.markexpr = FAST
    if config.option.collectonly:  # syrupy would advise deleting the snapshots, because no test ran
        config.option.disable_unused_snapshots = True


def _is_bare(config: pytest.Config) -> bool:
    """Return whether the command line leaves the choice of tests to us."""
    choices = ("file_or_dir", "markexpr", "keyword", "lab", "part", "all", "lf", "help")
    is_at_top = config.invocation_params.dir in (config.rootpath, _TESTS)
    return is_at_top and not any(config.getoption(name, None) for name in choices)


@pytest.hookimpl(tryfirst=True)
def pytest_collection(session: pytest.Session) -> None:
    """Explain a bare run below pytest's header. Unlike the header, this also appears with `-q`."""
    terminal = session.config.pluginmanager.get_plugin("terminalreporter")
    if terminal and session.config.stash[_IS_BARE]:
        terminal.write_line(f"\n{_OTHER_COMMANDS}\n")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    if collection_path == _TESTS / "course" / "submissions":
        return False  # `norecursedirs` lists this name because of students' submissions
    if config.option.markexpr != FAST:
        return None
    # Entering a directory would import its conftest.py.
    files = collection_path.rglob("test_*.py") if collection_path.is_dir() else [collection_path]
    return all(map(_is_slow, files)) or None


@pytest.hookimpl(tryfirst=True)  # pytest evaluates `-m` in this hook too
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    functions = set()
    for item in items:
        function = item.nodeid.partition("[")[0]
        if function in functions and item.get_closest_marker("slow_variations"):
            item.add_marker(pytest.mark.slow)
        functions.add(function)
        if "browser" in getattr(item, "fixturenames", ()):
            item.add_marker(pytest.mark.browser)
        if "snapshot" in getattr(item, "fixturenames", ()):
            item.add_marker(pytest.mark.snapshot)
        if any(map(item.get_closest_marker, ("browser", "nightly"))) or _is_slow(item.path):
            item.add_marker(pytest.mark.slow)
    if labs := config.option.lab:
        _select(config, items, lambda item: _lab_of(item) in labs)
    if parts := config.option.part:
        _select(config, items, lambda item: _part_of(item.path) in parts)


def _select(
    config: pytest.Config, items: list[pytest.Item], keeps: Callable[[pytest.Item], bool]
) -> None:
    config.hook.pytest_deselected(items=[item for item in items if not keeps(item)])
    items[:] = filter(keeps, items)


def _part_of(path: Path) -> str:
    parts = (part for name, part in _PART_OF.items() if path.is_relative_to(_TESTS / name))
    return next(parts, _DEFAULT_PART)


def _is_slow(path: Path) -> bool:
    return next((_IS_SLOW[each] for each in (path, *path.parents) if each in _IS_SLOW), False)


def _lab_of(item: pytest.Item) -> str | None:
    """Return the lab named by a test's `lab` marker, or by its `mutant` or `lab` parameter."""
    if marker := item.get_closest_marker("lab"):
        return marker.args[0]
    parameters = item.callspec.params if hasattr(item, "callspec") else {}
    if "mutant" in parameters:  # a mutant or its name, `LAB/NAME`
        return str(parameters["mutant"]).partition("/")[0]
    lab = parameters.get("lab")
    return getattr(lab, "name", lab)
