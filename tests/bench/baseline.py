"""An optional commit to compare with: `BASELINE=main make bench ARGS=grading`."""

from __future__ import annotations

import os
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from autograder.base.catalog import REPOSITORY

BASELINE = os.environ.get("BASELINE", "")


@contextmanager
def projects_to_measure() -> Iterator[list[Path]]:
    """Yield this checkout, followed by a temporary copy of the commit in `$BASELINE` if it is set."""
    if not BASELINE:
        yield [REPOSITORY]
        return
    archive = subprocess.check_output(["git", "archive", BASELINE], cwd=REPOSITORY)
    with tempfile.TemporaryDirectory(prefix="baseline-") as directory:
        subprocess.run(["tar", "-xf", "-"], input=archive, cwd=directory, check=True)
        yield [REPOSITORY, Path(directory)]
