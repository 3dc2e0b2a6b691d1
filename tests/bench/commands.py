"""The time that a command takes, with the packages of a given project."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

from autograder.base.catalog import REPOSITORY
from tests.bench.harness import children_cpu_seconds


class Cost(NamedTuple):
    """The seconds that a command and all its child processes took, and their output."""

    cpu: float
    real: float
    output: str


def run_module(
    *arguments: str | Path,
    project: Path = REPOSITORY,
    code: int = 0,
    plugin: str = "",
    cwd: Path | None = None,
) -> Cost:
    """Run `python -m`, with a pytest plugin if given. Raise `RuntimeError` for another exit code."""
    settings = {"PYTHONPATH": str(project), "PYTHONDONTWRITEBYTECODE": "", "PYTEST_PLUGINS": plugin}
    cpu, real = children_cpu_seconds(), time.perf_counter()
    done = subprocess.run(
        [sys.executable, "-m", *arguments],
        cwd=cwd or project,
        env=os.environ | settings,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    if done.returncode != code:
        raise RuntimeError(
            f"{arguments} in {project} exited with {done.returncode}:\n{done.stdout}"
        )
    return Cost(children_cpu_seconds() - cpu, time.perf_counter() - real, done.stdout)
