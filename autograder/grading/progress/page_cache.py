"""The pages of a student's latest failures, in a disposable cache.

A page's name is the digest of its failure and of the code that produced it. So a report finds the page
from a verdict alone, even a remembered one, and never finds a page of older code.
"""

from __future__ import annotations

import hashlib
import os
from contextlib import suppress
from pathlib import Path

import msgspec

from autograder.base.atomic_files import replace_file
from autograder.base.verdict import TestVerdict
from autograder.grading.progress.changes import Files

MAX_PAGES = 10  # in one directory
_PREFIX = "failure-"
_DIGITS = 10


class PageCache:
    """The pages in a directory, as they apply to one version of a program."""

    def __init__(self, directory: Path, program: Files) -> None:
        self._directory, self._program = directory, program

    def find(self, test: TestVerdict) -> Path | None:
        """Return a failure's page, if it has been written for this program."""
        path = self._path(test)
        return path if os.path.isfile(path) else None

    def store(self, test: TestVerdict, page: str) -> Path:
        """Write a failure's page, and delete the oldest pages beyond `MAX_PAGES`.

        Raises:
            OSError: If the page cannot be written.
        """
        path = self._path(test)
        replace_file(path, page.encode(errors="replace"))
        others = {*self._directory.glob(f"{_PREFIX}{'?' * _DIGITS}.html")} - {path}
        with suppress(OSError):  # another process may be deleting them too
            for old in sorted(others, key=os.path.getmtime, reverse=True)[MAX_PAGES - 1 :]:
                old.unlink(missing_ok=True)
        return path

    def _path(self, test: TestVerdict) -> Path:
        inputs = self._program, test.command, test.evidence
        digest = hashlib.sha256(msgspec.json.encode(inputs, order="sorted")).hexdigest()
        return self._directory / f"{_PREFIX}{digest[:_DIGITS]}.html"
