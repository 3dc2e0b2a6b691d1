"""Translation of pytest arguments into a solution directory and a list of tests.

`pytest labs/kv::test_lost_get` names a student's directory, which does not contain that test. It selects
the test of that name in the lab's suite, with `labs` as the solution directory. A student's own tests
are added only if `is_own` accepts the directory or if their file is named.
"""

from __future__ import annotations

import argparse
import os
import re
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

import pytest

from autograder.base.catalog import (
    LABS,
    REPOSITORY,
    SUITES,
    Lab,
    MissingSuite,
    current_name,
    is_removed,
    own_files,
)
from autograder.base.own_labs import HIDDEN_DIR, lab_of_test
from autograder.base.steps import steps_named
from autograder.grading import instructor_tests
from autograder.grading.course_points import PointsError, for_practice, is_working_in
from autograder.grading.locations import (
    has_labs,
    is_clone,
    is_own,
    lab_at,
    labs_in,
    nearest_solution_dir,
)
from autograder.grading.options import flag
from autograder.grading.own_tests import find_test_files
from autograder.grading.progress.checklist import assigned_steps
from autograder.grading.solution_choice import (
    REFERENCE,
    choose_solution_dir,
    own_solution_dir,
    written_labs,
)
from autograder.grading.tests import listing_command, pytest_targets, tests_by_module

# These have subdirectories named after labs, but are not solution directories. In a handout, `tests/`
# would be the student's.
_NOT_SOLUTION_DIRS = (REPOSITORY / "autograder", *([REPOSITORY / "tests"] * is_clone(REPOSITORY)))
_STEP_NEEDS_LAB = "--step needs one whole lab, as in `pytest labs/raft --step 3A.2`"


class _Target(NamedTuple):
    """The solution directory and the pytest node IDs that one argument selects."""

    root: Path
    tests: list[str]
    whole_labs: Sequence[Lab] = ()  # the labs whose entire suite is in `tests`
    counted: Sequence[str] = ()  # the tests that have points in the student's course


def substitute_suites(
    options: argparse.Namespace, args: list[str], unknown: Collection[str] = ()
) -> Path | None:
    """Replace solution directories with their tests, both in `args` and in the parsed `options`.

    `unknown` lists the options that pytest does not know yet, because a `conftest.py` adds them. At
    this point their values look like paths, as `raft` does in `--lab raft`.

    Returns:
        The solution directory, or None if the arguments have nothing to do with the labs.
    """
    named = list(options.file_or_dir)
    values = {after for before, after in pairwise(args) if before in unknown and "=" not in before}
    not_labs = getattr(options, "not_labs", ())  # the entry point has read these paths' files
    paths = [name for name in named if name not in values or os.path.exists(name)]
    paths = [name for name in paths if os.path.abspath(name.partition("::")[0]) not in not_labs]
    root = Path(os.path.abspath(options.root)) if options.root else None
    try:
        targets = {name: target for name in paths if (target := _parse_target(name, root))}
        default = None if named or (not_labs and not root) else _default_target(root)
        targets = {name: _narrow(target, options, root) for name, target in targets.items()}
        default = default and _narrow(default, options, root)
    except (MissingSuite, PointsError) as error:
        raise pytest.UsageError(str(error)) from None
    roots = {target.root for target in (*targets.values(), default) if target}
    if len(roots) > 1:
        raise pytest.UsageError(
            f"test one solution directory at a time, not {' and '.join(sorted(map(str, roots)))}"
        )
    for arguments in (args, options.file_or_dir):
        arguments.extend(default.tests if default else [])
        for argument, target in targets.items():
            for _ in range(named.count(argument) - 1):
                arguments.remove(argument)
            position = arguments.index(argument)
            arguments[position : position + 1] = target.tests
    chosen = list(filter(None, (*targets.values(), default)))
    args.extend(
        f"{flag(options, '--counted')}={name}" for target in chosen for name in target.counted
    )
    if getattr(options, "step", None) is not None and not chosen:
        raise pytest.UsageError(_STEP_NEEDS_LAB)
    if root is None and any(each.whole_labs and is_working_in(each.root) for each in chosen):
        args.append(flag(options, "--by-step"))
    if root is None:
        root = roots.pop() if roots else _root_of_own_tests(named)
        args.extend([f"{flag(options, '--root')}={root}"] if root else [])
    return root


def _narrow(target: _Target, options: argparse.Namespace, root: Path | None) -> _Target:
    """Apply the student's course and `--step` to a target. `root` is the value of `--root`."""
    if root is None:  # grading always passes --root, and must ignore a student's settings
        target = _as_graded(target, options)
    return target if getattr(options, "step", None) is None else _only_step(target, options, root)


def _as_graded(target: _Target, options: argparse.Namespace) -> _Target:
    """Replace each whole suite in a target with the tests of the student's course."""
    milestone = getattr(options, "milestone", None) or ""
    if milestone and len(target.whole_labs) > 1:
        raise PointsError("--milestone needs one lab, as in `pytest labs/raft --milestone NAME`")
    tests, counted = target.tests, list[str]()
    for lab in target.whole_labs:
        lab = replace(lab, milestone=milestone.removeprefix(f"{lab.name}-"))
        suite = tests_named(lab, "")
        start = tests.index(suite[0])
        lab = _practice_lab(lab, target.root)
        graded = pytest_targets(replace(lab, own_layers=getattr(options, "own_layers", False)))
        counted += [name for name, points in lab.weights if points]
        if not graded:
            raise PointsError(f"all tests of {lab.assignment} are hidden")
        tests = [*tests[:start], *graded, *tests[start + len(suite) :]]
    names = (
        () if target.whole_labs else {Path(test.partition("::")[0]).parent.name for test in tests}
    )
    with suppress(PointsError):  # single tests run without that file
        labs = (_practice_lab(LABS[name], target.root) for name in names if name in LABS)
        counted += [name for lab in labs for name, points in lab.weights if points]
    return target._replace(tests=tests, counted=counted)


def _only_step(target: _Target, options: argparse.Namespace, root: Path | None) -> _Target:
    """Replace a lab's tests with those of the step or part that `--step` names."""
    if len(target.whole_labs) != 1:
        raise pytest.UsageError(_STEP_NEEDS_LAB)
    [lab] = target.whole_labs
    lab = replace(lab, milestone=(options.milestone or "").removeprefix(f"{lab.name}-"))
    lab = replace(lab if root else _practice_lab(lab, target.root), own_layers=True)
    steps = assigned_steps(lab)
    if not (chosen := steps_named(steps, options.step)):
        names = ", ".join(step.name for step in steps)
        raise pytest.UsageError(f"{lab.assignment} has no step {options.step!r}, only {names}")
    modules = tests_by_module(lab, optional=True).items()
    node_ids = {test.name: f"{path}::{test.name}" for path, tests in modules for test in tests}
    tests = dict.fromkeys(node_ids[name] for step in chosen for name in step.tests)
    return target._replace(tests=list(tests))


def _practice_lab(lab: Lab, root: Path) -> Lab:
    return for_practice(lab, root if is_working_in(root) else None).lab


def is_course_file(path: Path) -> bool:
    """Return whether an absolute path is in the autograder, the project's tests or an own lab's tests."""
    return any(map(path.is_relative_to, _NOT_SOLUTION_DIRS)) or lab_of_test(path) is not None


def _default_target(root: Path | None) -> _Target | None:
    """Return the tests to run if the arguments name none."""
    if root is not None:
        return _parse_directory(root, "", with_own=False)
    here = Path.cwd()
    is_relevant = lab_at(here) or labs_in(here) or here == nearest_solution_dir(here)
    return _parse_target(str(here), None) if is_relevant else None


def _parse_target(argument: str, root: Path | None = None) -> _Target | None:
    """Return the solution directory and tests that an argument selects, or None to leave it to pytest.

    Examples of arguments are `solutions`, `labs/kv`, `labs/kv::test_lost_get`, `labs/kv/server.py` and
    `kv/test_losses.py`. `root` is the value of `--root`.
    """
    name, _, test = argument.partition("::")
    path = Path(os.path.abspath(name))
    if lab := lab_of_test(path):
        return _Target(root or lab.suite_dir.parent, [argument])
    if is_course_file(path):
        return None
    if path.name == HIDDEN_DIR and (lab := lab_at(path.parent)) and lab.hidden_tests == str(path):
        return _Target(root or path.parents[1], [*map(str, instructor_tests.modules_in(path))])
    if os.path.isdir(path):
        has_work = root in (path, path.parent) or _has_lab_files(path)
        return _parse_directory(path, test, with_own=root is None) if has_work else None
    if not os.path.exists(path):
        return _parse_printed_name(Path(name), test, root)
    lab = lab_at(path.parent)
    if lab and f"{lab.name}/{path.name}" in lab.files:
        return _parse_directory(path.parent, test, with_own=root is None)
    return None


def _has_lab_files(path: Path) -> bool:
    """Return whether more than names suggest a lab's directory, a solution directory or a workspace."""
    root = path.parent if path.name in LABS else path
    has_notebook = any(os.path.isfile(root / name / f"{name}.ipynb") for name in LABS)
    return has_notebook or has_labs(root) or labs_in(path) is not None


def _parse_directory(path: Path, test: str, with_own: bool) -> _Target | None:
    """Select the tests of a lab's directory, a solution directory or a workspace."""
    if is_course_file(path):
        return None
    if path.name in LABS and not labs_in(path):
        root, labs, directories = path.parent, [LABS[path.name]], [path]
    else:
        root = path if has_labs(path) or is_clone(path) else labs_in(path) or path
        labs = [lab for lab in LABS.values() if lab.has_suite and (root / lab.name).is_dir()]
        directories = [*(root / lab.name for lab in labs), root]
        directories += [] if root == path else [path, path / "tests"]
    if not labs:
        return None
    own = find_test_files(directories) if with_own and is_own(root) else []
    if test and with_own and (added := _node_ids(_visible_modules(labs, root), test)):
        return _Target(root, added)
    if test and (own_tests := _node_ids(own, test)):
        # A suite's test takes precedence over a copy, because its repeat command has this form.
        in_suites = [node_id for lab in labs for node_id in _node_ids(lab.suite, test)]
        return _Target(root, in_suites or own_tests)
    suites = [node_id for lab in labs for node_id in tests_named(lab, test)]
    return _Target(root, suites) if test else _Target(root, [*suites, *map(str, own)], labs)


def _visible_modules(labs: Sequence[Lab], root: Path) -> list[Path]:
    """Return the modules of the instructor's tests that the student received for these labs."""
    found = [
        each for lab in labs for each in instructor_tests.directories(_practice_lab(lab, root))
    ]
    return [module for directory in found for module in instructor_tests.modules_in(directory)]


def _parse_printed_name(path: Path, test: str, root: Path | None) -> _Target | None:
    """Select tests by a path that does not exist, but that a handout or a report may show.

    These are a suite's modules (`test_losses.py`, `kv/test_losses.py`, `labs/kv/test_losses.py`) and a
    lab's name.
    """
    module = path.name if path.suffix == ".py" else ""
    directory = Path(os.path.abspath(path.parent if module else path))
    if lab_at(directory):
        root, labs = directory.parent, [LABS[directory.name]]
    else:
        here = Path.cwd()
        root = root or nearest_solution_dir(here) or (here if has_labs(here) else None)
        parts = (path.parent if module else path).parts
        # Reports print `labs/kv` and notebooks print `../kv`, wherever the lab is from here.
        name = "/".join(
            parts[1:] if root and parts[:1] in [(root.name,), ("labs",), ("..",)] else parts
        )
        labs = [lab for lab in LABS.values() if lab.has_suite and name in (lab.name, "")]
    if root is None or not labs:
        return None
    if not module:
        return (
            _parse_directory(root / labs[0].name, test, with_own=True) if len(labs) == 1 else None
        )
    modules = [file for lab in labs for file in lab.suite if file.name == module]
    if len(modules) > 1:
        choices = " or ".join(f"{file.parent.name}/{module}" for file in modules)
        raise pytest.UsageError(f"several labs have a {module}. Name one: {choices}")
    if not modules:
        return None
    lab = LABS[modules[0].parent.name]
    return _Target(root, tests_named(lab, test) if test else [str(modules[0])])


def _root_of_own_tests(arguments: Sequence[str]) -> Path | None:
    """Return the solution directory for the first argument that is a suite's or a student's test."""
    for argument in arguments:
        if root := solution_dir_for(Path(os.path.abspath(argument.partition("::")[0]))):
            return root
    return None


def solution_dir_for(path: Path) -> Path | None:
    """Return the solution directory that a suite or a student's own test runs against without `--root`."""
    if path.is_relative_to(SUITES):
        lab = LABS.get(next(iter(path.relative_to(SUITES).parts), ""))
        return choose_solution_dir(lab.files if lab else own_files())
    if is_course_file(path) or not os.path.exists(path) or is_clone(path):
        return None
    root = nearest_solution_dir(path if path.is_dir() else path.parent)
    if root is None:
        own = own_solution_dir()
        return own if own and written_labs(own, own_files()) else None
    is_beside = not path.is_relative_to(root) and root.parent == REPOSITORY
    if is_beside and is_clone(REPOSITORY) and not written_labs(root, own_files()):
        return REFERENCE
    return root


def tests_named(lab: Lab, test: str) -> list[str]:
    """Return the pytest node ID of the named test, or all of the lab's test modules if `test` is ""."""
    if not test:
        return [str(module) for module in lab.suite]
    if node_ids := _node_ids(lab.suite, current_name(lab.name, test)):
        return node_ids
    problem = "no longer has" if is_removed(lab.name, test) else "has no"
    raise pytest.UsageError(
        f"{lab.name} {problem} {test}: `{listing_command(lab)}` lists its tests"
    )


def _node_ids(modules: Sequence[Path], test: str) -> list[str]:
    """Return the test's node ID in each of the modules that defines it."""
    name = re.escape(test.partition("[")[0].encode(errors="replace"))
    definition = re.compile(rb"def %s\(|^%s = " % (name, name), re.MULTILINE)
    return [f"{module}::{test}" for module in modules if definition.search(module.read_bytes())]
