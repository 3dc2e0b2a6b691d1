"""Discovery of the test functions in a lab's suite."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Coroutine, Iterator
from pathlib import Path
from types import ModuleType
from typing import Any

from autograder.base.catalog import LABS, Lab
from autograder.base.shell import display_path
from autograder.cluster.runner.decorators import is_optional, original_name

TestFunction = Callable[..., Coroutine[Any, Any, None]]  # as written, perhaps with pytest fixtures


def module_of(lab: Lab, name: str) -> ModuleType:
    """Import a module of a lab's suite, such as `test_losses`."""
    return lab.module(name)


def functions_in(module: ModuleType, optional: bool) -> Iterator[tuple[str, TestFunction]]:
    """Yield a module's test functions with their names, the optional ones only on request."""
    for name, function in vars(module).items():
        is_test = name.startswith("test_") and inspect.iscoroutinefunction(function)
        if is_test and (optional or not is_optional(function)):
            yield name, function


def suite_of(lab: str, optional: bool = False) -> dict[str, TestFunction]:
    """Return a lab's test functions by name, the optional ones only on request."""
    modules = (module_of(LABS[lab], path.stem) for path in LABS[lab].suite)
    return {name: test for module in modules for name, test in functions_in(module, optional)}


def locate_test(lab: str, name: str) -> str:
    """Return the `file:line` of a test on this machine, or "" if it is not in a lab's suite."""
    tests = suite_of(lab, optional=True) if lab in LABS and LABS[lab].has_suite else {}
    test = tests.get(original_name(name)) or tests.get(name)
    return source_of(test) if test else ""


def source_of(test: TestFunction) -> str:
    """Return the `file:line` at which a test's definition begins."""
    code = inspect.unwrap(test).__code__
    return f"{display_path(Path(code.co_filename))}:{code.co_firstlineno}"
