"""Commands that run in a fork of a process which has imported pytest and the autograder.

Imports are most of the cost of a short command. Start a new interpreter instead if a test is about
start-up, or if two runs must differ in their hash seeds.
"""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

from autograder.base.catalog import REPOSITORY
from tests.course.fork_server import run_python

# These plugins are disabled even where there is no pytest configuration.
UNUSED = [
    f"-pno:{name}" for name in ("anyio", "cacheprovider", "hypothesispytest", "nbval", "syrupy")
]


def run_module(*words: object, cwd: Path = REPOSITORY) -> subprocess.CompletedProcess[str]:
    """Run `python -m` with these arguments and without pytest's variables, and capture its output."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    return run_python("tests.preload", ["-m", *map(str, words)], cwd, env)


def run_pytest(*arguments: object, cwd: Path = REPOSITORY) -> subprocess.CompletedProcess[str]:
    return run_module("pytest", *UNUSED, *arguments, cwd=cwd)
