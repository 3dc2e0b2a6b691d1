"""Loading of the MapReduce lab from a solution directory into this process."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click

from autograder.base.catalog import GIVEN
from autograder.cli.runtime import InputError, RunError
from labs.node.hosts import load
from labs.node.hosts.standalone_base import explain


class Solution:
    """The classes and functions in a solution's `mapreduce` directory."""

    def __init__(self) -> None:
        self.coordinator = load.load("mapreduce/coordinator.py:Coordinator")
        self.worker = load.load("mapreduce/worker.py:Worker")
        self.sequential = load.load("mapreduce/sequential.py:sequential")
        self.merged = load.load("mapreduce/sequential.py:merged")
        self.app = load.import_file("mapreduce/app.py")
        # A solution directory may have a copy from an earlier release.
        self.runner = load.load_file(str(GIVEN / "mapreduce" / "runner.py"))

    def make_app(self, name: str, settings: Mapping[str, str]) -> Any:
        """Load an application, or raise `InputError` if it is missing or cannot be imported."""
        try:
            return self.app.load_app(name, settings)
        except self.app.AppError as error:
            raise InputError(str(error)) from None
        except Exception as problem:
            raise InputError(f"the app {name} cannot be loaded: {explain(problem)}") from None

    @contextmanager
    def errors(self) -> Iterator[None]:
        """Convert a job's exceptions to one-line command errors."""
        try:
            yield
        except click.ClickException:
            raise
        except self.runner.Unusable as error:
            raise InputError(str(error)) from None
        except self.runner.JobFailed as error:
            raise RunError(str(error)) from None
        except Exception as problem:
            raise RunError(explain(problem)) from None


def load_solution(root: Path) -> Solution:
    """Load a solution, or raise `InputError` if a file is missing or cannot be imported."""
    if not (root / "mapreduce").is_dir():
        raise InputError(f"{root} has no mapreduce/ subdirectory; check --root")
    try:
        load.prepare(str(folder.absolute()) for folder in dict.fromkeys((root, GIVEN)))
        return Solution()
    except Exception as error:
        raise InputError(f"cannot load the solution in {root}: {explain(error)}") from None
