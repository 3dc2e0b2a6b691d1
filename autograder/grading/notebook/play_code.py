"""The code on which a notebook's game runs, and the detection of edits to it."""

from __future__ import annotations

import hashlib
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass
from pathlib import Path

from autograder.base.catalog import LABS
from autograder.grading.fingerprints import is_handout_version
from autograder.grading.notebook.file_sync import counted_cells, read_text
from autograder.grading.overlay import overlay


@dataclass(frozen=True)
class Code:
    """The code that counts in a solution directory, at one moment.

    Attributes:
        root: The solution directory.
        cells: The saved cells that count instead of their files, by file.
        version: A hash of the code. Saving a file or a notebook without an edit does not change it.
        is_stub: Whether the student has written none of the lab's files.
    """

    root: Path
    cells: dict[str, bytes]
    version: str
    is_stub: bool

    def files(self) -> AbstractContextManager[Path]:
        """Open a solution directory with this code."""
        return overlay(self.root, self.cells)


class CodeWatcher:
    """A reader of a lab's code that is cheap to call again while no file has changed."""

    def __init__(self, root: Path, lab: str) -> None:
        self._root, self._lab = root, lab
        self._stamps = _stamps(root)
        self._code = read_code(root, lab)

    def current(self) -> Code:
        if (stamps := _stamps(self._root)) != self._stamps:
            self._stamps, self._code = stamps, read_code(self._root, self._lab)
        return self._code


def read_code(root: Path, lab: str) -> Code:
    """Read the code of all labs, because they import each other."""
    labs = [each for each in LABS.values() if (root / each.name).is_dir()]
    cells = dict(item for each in labs for item in counted_cells(root / each.name, each).items())
    paths = _find(root, "*.py")
    texts = {path.relative_to(root).as_posix(): read_text(path) or "" for path in paths} | cells
    own = {file: texts.get(file, "") for file in LABS[lab].files}
    return Code(
        root,
        {file: text.encode(errors="replace") for file, text in cells.items()},
        hashlib.sha256(ascii(sorted(texts.items())).encode()).hexdigest(),
        all(is_handout_version(text, file) for file, text in own.items()),
    )


def _stamps(root: Path) -> dict[Path, tuple[int, int]]:
    stamps = {}
    for path in [*_find(root, "*.py"), *_find(root, "*.ipynb")]:
        with suppress(OSError):  # an editor may be replacing it
            status = path.stat()
            stamps[path] = status.st_mtime_ns, status.st_size
    return stamps


def _find(root: Path, pattern: str) -> list[Path]:
    paths = (path for lab in LABS for path in (root / lab).glob(pattern))
    return [path for path in paths if not path.name.startswith("test_")]
