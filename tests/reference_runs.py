"""Summaries of the reference solutions' runs, which save other checks from repeating those runs.

`make reference` writes them. They are stored under a hash of the source, so none is used after an edit.
A check that finds no summary makes the run itself.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from hashlib import sha256
from pathlib import Path
from unittest.mock import patch

import msgspec

from autograder.base.catalog import REPOSITORY
from autograder.base.project import metadata_path
from autograder.cluster.scheduler import Scheduler
from autograder.cluster.trace import Trace

SOLUTIONS = REPOSITORY / "solutions"


class ReferenceRun(msgspec.Struct):
    """A run that passed.

    Attributes:
        steps: The number of steps that its nodes took.
        files: The files of the solution that it may have read, such as `kv/clerk.py`.
        trace: The hash of its trace, if it ran inline.
    """

    steps: int
    files: list[str]
    trace: str = ""

    def is_same_for(self, root: Path) -> bool:
        """Return whether an edited copy of the solutions must repeat this run exactly."""
        return all(
            (root / file).is_file()
            and (root / file).read_bytes() == (SOLUTIONS / file).read_bytes()
            for file in self.files
        )


class StepCount(msgspec.Struct):
    """The number of steps that all nodes have taken so far."""

    steps: int = 0


@contextmanager
def counting_steps() -> Iterator[StepCount]:
    """Count the steps in every cluster that starts inside the block."""
    count, handle_report = StepCount(), Scheduler.handle_report

    def count_step(*arguments):
        count.steps += 1
        handle_report(*arguments)

    with patch.object(Scheduler, "handle_report", count_step):
        yield count


def trace_hash(trace: Trace) -> str:
    """Hash a trace without the project's directory, which is in the paths of a suite's programs."""
    return sha256(b"\n".join(trace.lines()).replace(bytes(REPOSITORY), b"")).hexdigest()


def save(lab: str, test: str, seed: int, run: ReferenceRun) -> None:
    """Store a summary atomically, because another check may be reading them."""
    path = _path(lab, test, seed)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.with_suffix(".new").write_bytes(msgspec.json.encode(run))
    path.with_suffix(".new").replace(path)


def find(lab: str, test: str, seed: int) -> ReferenceRun | None:
    """Return the summary of a run of the current source, or None if there is none."""
    path = _path(lab, test, seed)
    return msgspec.json.decode(path.read_bytes(), type=ReferenceRun) if path.exists() else None


def _path(lab: str, test: str, seed: int) -> Path:
    return REPOSITORY / "_build" / ".reference" / _source_hash() / lab / f"{test}-{seed}.json"


@cache
def _source_hash() -> str:
    digest = sha256(sys.version.encode() + metadata_path("requirements.txt").read_bytes())
    for directory in ("autograder", "labs", "solutions"):
        for file in sorted((REPOSITORY / directory).rglob("*.py")):
            digest.update(bytes(file) + file.read_bytes())
    return digest.hexdigest()[:16]
