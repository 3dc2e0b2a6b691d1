"""Validation of the settings that change a lab's tests: the instructor's own, and milestones."""

from __future__ import annotations

import difflib
import inspect
import os
import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from types import ModuleType

import pytest

from autograder.base.catalog import GIVEN, LABS, REPOSITORY, Lab, LabError, current_name, is_removed
from autograder.base.own_labs import HIDDEN_DIR, register_course
from autograder.base.shell import display_path
from autograder.course.settings.policy import SettingsError
from autograder.grading import instructor_tests
from autograder.grading.tests import all_tests, tests_by_module, tests_in

_GRADED = re.compile(rb"^@(?:\w+\.)*(?:points|optional|hardening)\b", re.MULTILINE)


def check_name(
    name: str, known: Iterable[str], key: str, kind: str, command: str = "autograder labs"
) -> None:
    """Raise `SettingsError`, with a suggestion if possible, unless `name` is in `known`."""
    known = list(known)
    if name not in known:
        matches = difflib.get_close_matches(name, known, n=1)
        hint = f"did you mean {matches[0]}?" if matches else f"`{command}` lists them."
        raise SettingsError(f"{key}: there is no {kind} {name!r}: {hint}")


def lab_directory(folder: str, setting: str | None, lab: str) -> str:
    """Return the absolute path of a lab's directory of instructor tests, or "" if it has none."""
    directory = Path(folder, setting, lab) if setting else None
    is_used = directory is not None and instructor_tests.modules_in(directory)
    return os.path.abspath(directory) if directory and is_used else ""


def check_directories(folder: str, visible: str | None, hidden: str | None) -> None:
    """Raise `SettingsError` if a test would be overlooked, or a hidden one handed out."""
    for key, setting in (("visible_tests", visible), ("hidden_tests", hidden)):
        try:
            if setting:
                _check_layout(Path(folder, setting), key, setting)
        except OSError as error:
            raise SettingsError(
                f"{key}: {error.filename} cannot be read: {error.strerror}."
            ) from None
    exported = [GIVEN, REPOSITORY / "autograder", *([Path(folder, visible)] if visible else [])]
    for directory in exported if hidden else ():
        if Path(folder, hidden or "").resolve().is_relative_to(directory.resolve()):
            raise SettingsError(f"hidden_tests: students receive the files in {directory}.")


def _check_layout(top: Path, key: str, setting: str) -> None:
    """Raise `SettingsError` for a misplaced test module, and `OSError` for an unreadable path."""
    if not top.is_dir():
        raise SettingsError(f"{key}: {top} is not a directory.")
    for entry in sorted(top.iterdir()):
        if entry.name in LABS:
            os.listdir(entry)  # `glob` treats a broken link or a forbidden directory as empty
            _check_file_names(entry, key)
        for module in [entry, *sorted(entry.rglob("test_*.py"))]:
            parts = module.relative_to(top).parts
            is_test = module.match("test_*.py") and not any(part.startswith(".") for part in parts)
            if is_test and (len(parts) != 2 or parts[0] not in LABS):
                raise SettingsError(
                    f"{key}: {module} belongs to no lab. Expected {setting}/LAB/{module.name}."
                )


def _check_file_names(directory: Path, key: str) -> None:
    """Raise `SettingsError` if a file has tests, but is neither a test module nor imported."""
    sources = instructor_tests.read_sources(directory)
    for name, source in sources.items():
        if not name.startswith("test_") and _GRADED.search(source):
            imports = rb"from \..*\b%b\b" % re.escape(os.fsencode(name.removesuffix(".py")))
            if not any(re.search(imports, other) for other in sources.values()):
                raise SettingsError(
                    f"{key}: the tests in {directory / name} would never run. "
                    "Start the file's name with test_, or move it elsewhere."
                )


def register_added_labs(*courses: Path) -> None:
    """Call `register_course`, but raise `SettingsError` for an unusable lab."""
    try:
        register_course(*courses)
    except LabError as error:
        raise SettingsError(str(error)) from None


def check_own_lab(lab: Lab) -> None:
    """Raise `SettingsError` if the visible or hidden tests of an own lab cannot be graded."""
    names, hidden = set[str](), lab.suite_dir / HIDDEN_DIR
    for directory in (lab.suite_dir, hidden):
        _check_file_names(directory, lab.name)
        for path in instructor_tests.modules_in(directory):
            if directory == hidden and path.stem in lab.modules:
                raise SettingsError(f"{lab.name} already has a {path.name}. Rename {path}.")
            _check_module(lab, path, str(display_path(path)), names)


def check_own_tests(lab: Lab) -> None:
    """Import the instructor's tests of a lab, and raise `SettingsError` if they cannot be graded."""
    names = {test.name for test in all_tests(replace(LABS[lab.name], hidden_tests=""))}
    stems = {path.stem for path in lab.suite}
    for key, directory in (
        ("visible_tests", lab.visible_tests),
        ("hidden_tests", lab.hidden_tests),
    ):
        for path in instructor_tests.modules_in(Path(directory)) if directory else ():
            if path.stem in stems:
                raise SettingsError(f"{key}: {lab.name} already has a {path.name}. Rename {path}.")
            stems.add(path.stem)
            _check_module(lab, path, f"{key}: {path}", names)


def _check_module(lab: Lab, path: Path, place: str, names: set[str]) -> None:
    """Check one module, and add the names of its tests to `names`."""
    try:
        module = lab.load(path)
    except (Exception, SystemExit, pytest.skip.Exception, pytest.fail.Exception) as error:
        raise SettingsError(
            f"{place} cannot be imported: {type(error).__name__}: {error}"
        ) from None
    tests = {test.name: test.function for test in tests_in(module, optional=True)}
    for name in (name for name, value in vars(module).items() if callable(value)):
        if name.startswith("test_") and not hasattr(tests.get(name), "points"):
            raise SettingsError(f"{place}: {name} must be an async def with @points or @optional.")
    _check_all_collected(module, place)
    for name, function in tests.items():
        if name in names:
            raise SettingsError(f"{place}: the lab already has a test named {name}.")
        if any(mark.name == "parametrize" for mark in getattr(function, "pytestmark", ())):
            raise SettingsError(
                f"{place}: {name} needs one verdict. Use @variants, not parametrize."
            )
        names.add(name)


def _check_all_collected(module: ModuleType, place: str) -> None:
    """Raise `SettingsError` if a function has points, but its name or class hides it from grading."""
    collected = {inspect.unwrap(test.function) for test in tests_in(module, optional=True)}
    for value in vars(module).values():
        for function in vars(value).values() if inspect.isclass(value) else [value]:
            is_own = inspect.isfunction(function) and function.__module__ == module.__name__
            if is_own and hasattr(function, "points") and inspect.unwrap(function) not in collected:
                raise SettingsError(
                    f"{place}: {function.__qualname__} has points, but would never run. "
                    "A test must be a top-level function whose name starts with test_."
                )


def milestone_tests(lab: Lab, entries: Sequence[str], key: str) -> list[str]:
    """Return the tests that a milestone's entries select. An entry names a module or a test.

    A module selects only its tests that count, and a removed test selects nothing.
    """
    modules = tests_by_module(lab)
    names = [test.name for test in all_tests(lab)]
    known = {name: [name] for name in names}
    parts = {
        path.stem.removeprefix("test_"): [test.name for test in tests]
        for path, tests in modules.items()
    }
    known = {f"test_{part}": tests for part, tests in parts.items()} | known | parts
    selected: set[str] = set()
    for entry in entries:
        name = current_name(lab.name, entry)
        if name not in known and not is_removed(lab.name, name):
            hint = "".join(f" Did you mean {m}?" for m in difflib.get_close_matches(name, known, 1))
            raise SettingsError(
                f"{key}: there is no part or test {entry!r}.{hint} The parts are {', '.join(parts)}."
            )
        selected.update(known.get(name, ()))
    return [name for name in names if name in selected]
