"""The files in a lab's source directory that students receive, with the release or with their feedback.

nbgrader would copy every file, including an instructor's solution under another name.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from pathlib import Path

from autograder.base.catalog import GIVEN, REPOSITORY, Lab
from autograder.base.own_labs import released_files
from autograder.course.distribution.added_files import files_in, read_start, unnamed_files
from autograder.course.lab_files import declared_files, defines_solution
from autograder.course.nbgrader.validation import RELEASED_FILE
from autograder.course.stubs.generate import generated_files
from autograder.grading.locations import is_clone
from autograder.grading.notebook import cells
from autograder.grading.notebook.file_sync import read_saved_notebook
from autograder.grading.source_text import normalize


def files_for_students(source: Path, lab: Lab) -> set[str]:
    """Return the relative paths of the lab's own files, and of the added files that they name.

    A notebook with nbgrader's cells is part of the assignment under any name.
    """
    files = {name: read_start(source / name) for name in files_in(source)}
    notebooks = (path.name for path in source.glob("[!.]*.ipynb") if _has_nbgrader_cells(path))
    roots = {*_own_files(lab), *notebooks, RELEASED_FILE}
    originals = _originals(source, lab) if files.keys() - roots else {}  # slow in a clone
    return files.keys() - unnamed_files(lab.name, files, roots, originals)


def edited_stubs(source: Path, lab: Lab, released: Iterable[str], marker: str) -> Iterator[str]:
    """Yield a description of each released file, and each cell, that has other code than a stub.

    A cell with a region that starts with `marker` does not count, because nbgrader clears the region.
    """
    notebooks = [read_saved_notebook(source, lab, p.name) for p in source.glob("[!.]*.ipynb")]

    def is_stub(file: str, text: str) -> bool:
        return any(saved.is_stub(file, text) for saved in notebooks)

    for name in released:
        file, text = f"{lab.name}/{name}", normalize(read_start(source / name))[0]
        code = text.decode(errors="replace")
        is_copy = name not in _own_files(lab) and defines_solution(code, lab)
        if is_copy or (file in lab.files and not is_stub(file, code)):
            yield str(source / name)
    for saved in notebooks:
        for file, code in (*saved.texts.items(), *saved.unlabeled.items()):
            if file in lab.files and marker not in code and not is_stub(file, code):
                yield f"The cell of {Path(file).name} in {source / saved.name}"


def _own_files(lab: Lab) -> list[str]:
    """Return the paths of the files that a lab has in its directory when it is added."""
    if lab.directory:
        return list(released_files(lab))
    return [name.partition("/")[2] for name in declared_files(lab)]


def _originals(source: Path, lab: Lab) -> dict[str, bytes]:
    """Return those files without the instructor's edits, which in a clone are made in `labs/` itself."""
    paths = {name: lab.given_dir / name for name in _own_files(lab)}
    is_in_clone = source.resolve() == lab.given_dir and is_clone(REPOSITORY)
    generated = generated_files(REPOSITORY / "solutions", GIVEN) if is_in_clone else {}
    return {name: generated.get(path) or read_start(path) for name, path in paths.items()}


def _has_nbgrader_cells(notebook: Path) -> bool:
    try:
        return any(cell.id for cell in cells.parse(read_start(notebook)).cells)
    except cells.InvalidNotebook:
        return False
