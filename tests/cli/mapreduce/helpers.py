"""The reference solution with a short task timeout, so that tests need not wait ten seconds."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from autograder.base.catalog import REPOSITORY
from autograder.cli.mapreduce.solution import Solution, load_solution
from labs.node.hosts import load

SOLUTION = REPOSITORY / "solutions" / "mapreduce"
STUDENTS_FILES = ("coordinator.py", "worker.py", "messages.py")
TEN_SECONDS = "TASK_TIMEOUT = 10.0"


def make_root(folder: Path, timeout: float = 0.5) -> Path:
    """Copy the reference solution, and set its coordinator's task timeout."""
    lab = folder / "mapreduce"
    lab.mkdir(parents=True)
    for name in STUDENTS_FILES:
        shutil.copy(SOLUTION / name, lab)
    text = (lab / "coordinator.py").read_text(encoding="utf-8")
    assert TEN_SECONDS in text
    changed = text.replace(TEN_SECONDS, f"TASK_TIMEOUT = {timeout}")
    (lab / "coordinator.py").write_text(changed, encoding="utf-8")
    return folder


@contextmanager
def loaded(root: Path) -> Iterator[Solution]:
    """Load a solution into this process, and unload it on exit."""
    outer = load.unload_lab_modules()
    try:
        yield load_solution(root)
    finally:
        load.restore_lab_modules(outer)


def write_inputs(folder: Path, count: int = 5) -> list[str]:
    """Write small input files, and return their names."""
    folder.mkdir(exist_ok=True)
    names = [f"in-{n}.txt" for n in range(count)]
    for n, name in enumerate(names):
        (folder / name).write_text(f"the whale {'sea ' * n}the Ωmega\n", encoding="utf-8")
    return names
