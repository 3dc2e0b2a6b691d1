"""Support for the tests that students write themselves, such as `labs/kv/test_mine.py`.

These tests run in pytest's process, without a sandbox. Grading names only the suites' modules, so it
never imports them.
"""

from __future__ import annotations

import functools
import importlib
import os
import sys
import traceback
from collections.abc import Iterable
from pathlib import Path
from types import ModuleType

import pytest

from autograder.base.catalog import GIVEN, LABS, own_files
from autograder.cluster import Cluster
from autograder.cluster.errors import NodeFault, Unfinished, Unsupported
from autograder.cluster.runner.ending import failure_message
from autograder.cluster.runner.variants import Test
from autograder.cluster.runner.violation import attach_record, record_of
from autograder.grading.locations import is_own
from labs.node.errors import NodeError
from labs.node.hosts import load

_PATTERNS = ("test_*.py", "*_test.py")  # pytest's defaults


def find_test_files(directories: Iterable[Path]) -> list[Path]:
    """Return the student's test files that are directly in these directories."""
    return [
        file
        for directory in directories
        for file in sorted({file for pattern in _PATTERNS for file in directory.glob(pattern)})
        if os.path.isfile(file) and not _is_released(file)
    ]


def _is_released(file: Path) -> bool:
    lab = LABS.get(file.parent.name)
    return lab is not None and file.stem in lab.modules


def make_labs_importable(root: Path) -> None:
    """Let this process import lab modules such as `kv.server` from the same files as a node does.

    In someone else's submission, only the labs become packages. Any other directory could take the
    name of a module that the autograder imports later.
    """
    load.prepare([str(root.resolve())], str(GIVEN), own_files(), None if is_own(root) else LABS)


class LabTestModule(pytest.Module):
    """A test file in a lab's directory.

    It is imported as part of the lab's package, so that several labs can each have a `test_mine.py`.
    Its directory is on `sys.path` only during the import, because inline nodes share that path.
    """

    def _getobj(self) -> ModuleType:
        directory, known = self.path.parent, set(sys.modules)
        sys.path.append(str(directory))
        try:
            return importlib.import_module(f"{directory.name}.{self.path.stem}")
        finally:
            sys.path.remove(str(directory))
            for name in sys.modules.keys() - known:  # another lab may have a file of the same name
                if getattr(sys.modules[name], "__file__", None) == str(directory / f"{name}.py"):
                    del sys.modules[name]


def with_error_locations(test: Test, file: Path) -> Test:
    """Wrap a student's test so that a failure names its line in `file`.

    A bug in the test becomes an ordinary failure. In a suite, it would be an internal error.
    """

    @functools.wraps(test)
    async def located(cluster: Cluster) -> None:
        try:
            await test(cluster)
        except (NodeFault, Unfinished, Unsupported):
            raise
        except pytest.skip.Exception as skipped:
            raise Unsupported(str(skipped)) from None
        except (Exception, pytest.fail.Exception) as error:
            raise _as_failure(error, file) from None

    return located


def _as_failure(error: BaseException, file: Path) -> BaseException:
    """Return the exception that reports `error` as a failed test."""
    while isinstance(error, BaseExceptionGroup):
        error = error.exceptions[0]
    if isinstance(error, NodeFault | Unfinished | Unsupported):
        return error
    frames = traceback.extract_tb(error.__traceback__)
    own = [n for n, frame in enumerate(frames) if Path(frame.filename).name == file.name]
    place = f"{file.name}:{frames[own[-1]].lineno}" if own else file.name
    if isinstance(error, AssertionError):  # a `Violation` must keep its evidence
        error.args = (f"{place}: {failure_message(error)}",)
        return error
    if isinstance(error, NodeError | pytest.fail.Exception):
        message = f"{place}: {type(error).__name__}: {error}"
    else:
        stack = "".join(traceback.format_list(frames[own[0] if own else 0 :]))
        message = f"{place}: the test itself raised {type(error).__name__}: {error}\n{stack}"
    failure = AssertionError(message.rstrip())
    if record := record_of(error):
        attach_record(failure, record)
    return failure.with_traceback(error.__traceback__)
