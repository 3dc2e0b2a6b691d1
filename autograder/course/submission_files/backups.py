"""Search of checkpoints, backups and autosaves for the work that the graded files lack."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress

from autograder.catalog import LABS, Lab
from autograder.course.submission_files.archives import ZIP_ERRORS
from autograder.course.submission_files.directory import PathParts, ReadError, format_path
from autograder.course.submission_files.notebooks import rank_notebooks
from autograder.grading.fingerprints import is_handout_version
from autograder.grading.notebook import cells
from autograder.grading.source_text import handout_text, main_definition, normalize
from autograder.grading.validation import SIZE_LIMIT

_MAX_FILES = 100
_Read = Callable[[PathParts, int], bytes]  # takes a path and a size limit


def unwritten_files(graded: Mapping[str, bytes], lab: Lab) -> list[str]:
    """Return the required files that are missing, empty or unchanged from the handout."""
    return [file for file in lab.files if not _is_written(graded.get(file, b""), file)]


def find_backups(
    paths: Iterable[PathParts], read: _Read, files: list[str], lab: Lab
) -> dict[str, str]:
    """Return a reason to hold the grade for each of the unwritten `files` that has a written copy."""
    found: dict[str, str] = {}
    for path, file, text in _copies(paths, read, files, lab) if files else ():
        if file in files and _is_written(text, file):
            reason = f"{file} is missing or unedited, but {format_path(path)} has code for it"
            found.setdefault(file, reason)
    return found


def _copies(
    paths: Iterable[PathParts], read: _Read, files: list[str], lab: Lab
) -> Iterator[tuple[PathParts, str, bytes]]:
    others = {*LABS, "autograder", "book", "solutions", "tests"} - {lab.name}
    names = {path: path[-1].lower() for path in paths if others.isdisjoint(path)}
    notebooks = [
        path
        for path, name in names.items()
        if rank_notebooks([(re.sub(r"^[.~#]+|-checkpoint|(?<=\.ipynb).+", "", name),)], lab)
    ]
    notebooks.sort(key=lambda path: lab.name not in names[path])
    for path in notebooks[: 2 * cells.MAX_NOTEBOOKS]:  # each may have a checkpoint
        with suppress(ReadError, cells.InvalidNotebook, *ZIP_ERRORS):
            for cell in cells.written_files(cells.parse(read(path, cells.MAX_NOTEBOOK_BYTES)), lab):
                yield path, cell.file, normalize(cell.text.encode(errors="replace"))[0]
    for file in files:
        stem = file.split("/")[1].removesuffix(".py")
        definition = rf"(?m)^(?:class|def|async def) {main_definition(file)}\b".encode()
        sources = [path for path, name in names.items() if stem in name or ".py" in name]
        for path in sorted(sources, key=lambda path: stem not in names[path])[:_MAX_FILES]:
            with suppress(ReadError, *ZIP_ERRORS):
                text = normalize(read(path, SIZE_LIMIT))[0]
                is_archive = b"\0" in text  # which may contain a stub
                if re.search(definition, text) and not is_archive:
                    yield path, file, text


def _is_written(text: bytes, file: str) -> bool:
    is_stub = text.split() in ([], handout_text(file).split())
    return not (is_stub or is_handout_version(text.decode(errors="replace")))
