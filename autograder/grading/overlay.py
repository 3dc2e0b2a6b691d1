"""Temporary copies of a solution directory in which some files are replaced."""

from __future__ import annotations

import os
import shutil
import stat
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from autograder.base.catalog import LABS, Lab
from autograder.base.directory_import import read_sources
from autograder.grading.validation import file_problem


@contextmanager
def overlay(
    root: Path, replaced: Mapping[str, bytes], is_for_nodes: bool = False
) -> Iterator[Path]:
    """Yield a copy of the labs in `root` with these files, or `root` itself if there are none.

    With `is_for_nodes`, a submission is also copied if they may be unable to reach it.
    """
    if not (replaced or (is_for_nodes and _is_out_of_reach(root))):
        yield root
        return
    files = [f"{lab}/{path.name}" for lab in LABS for path in (root / lab).glob("*.py")]
    with tempfile.TemporaryDirectory(prefix="overlay-") as directory:
        if os.stat(directory).st_uid == 0:  # only root's nodes may run as another user
            os.chmod(directory, 0o711)
        (copy := Path(directory, "labs")).mkdir()
        for file in {*files, *replaced}:
            (copy / file).parent.mkdir(parents=True, exist_ok=True)
            if file in replaced:
                (copy / file).write_bytes(replaced[file])
            elif not file_problem(root, file):
                shutil.copyfile(root / file, copy / file)
        yield copy


def _is_out_of_reach(root: Path) -> bool:
    """Return whether nodes may run as another user, whom only a private `submitted/` keeps out."""
    if os.name != "posix" or os.geteuid() != 0:
        return False
    real = root.resolve()
    closed = [each for each in real.parents if not each.stat().st_mode & stat.S_IXOTH]
    return closed == [real.parent] and not Path.cwd().is_relative_to(real.parent)


def files_to_supply(lab: Lab) -> dict[str, bytes]:
    """Return an own lab's provided files. Nodes cannot read its directory, which has hidden tests."""
    files = {f"{lab.name}/{name}": data for name, data in read_sources(lab.directory).items()}
    return {file: data for file, data in files.items() if file not in lab.files}


def unsupplied_files(root: Path) -> dict[str, bytes]:
    """Return the provided files of own labs that are missing or different in a solution directory."""
    return {
        file: data
        for lab in LABS.values()
        for file, data in files_to_supply(lab).items()
        if file_problem(root, file) or (root / file).read_bytes() != data
    }
