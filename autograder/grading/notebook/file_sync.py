"""The choice between a lab file and its cell in a student's directory, and the notes if they differ.

The file counts, unless it is missing or still the stub while a saved cell was edited. The choice depends
only on the two texts, so the collection of a submission can make the same one. Fingerprints distinguish
a stub from the student's work. A comparison with `labs/` would not, because students may work there.
"""

from __future__ import annotations

import hashlib
import os
import re
from collections.abc import Collection, Iterator, Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from pathlib import Path

from autograder.base.catalog import LABS, Lab
from autograder.grading.file_names import lab_named, match_name
from autograder.grading.fingerprints import fingerprint, is_handout_version
from autograder.grading.notebook import cells
from autograder.grading.notebook.cell_record import CellRecord, read_record
from autograder.grading.notebook.magics import MAGIC
from autograder.grading.notebook.versions import same_text, version_of
from autograder.grading.overlay import overlay
from autograder.grading.validation import file_problem


@dataclass(frozen=True)
class SavedNotebook:
    """A notebook as last saved: each file's cell text and stub fingerprint, its name and its hash."""

    texts: Mapping[str, str]
    stubs: Mapping[str, str]
    name: str = ""
    digest: str = ""
    loaded: Collection[str] = ()  # the texts that were loaded from their files and not edited
    sources: dict[str, cells.WrittenFile] = field(default_factory=dict)  # of `texts`
    unlabeled: dict[str, str] = field(default_factory=dict)  # work in ordinary cells, by file
    problem: str = ""  # why it is unreadable; this continues a sentence that starts with its name

    def is_stub(self, file: str, text: str) -> bool:
        """Return whether `text` is the notebook's stub for a file, or another version of that stub."""
        return self.stubs.get(file) == fingerprint(text) or is_handout_version(text, file)

    def is_work(self, file: str, text: str | None) -> bool:
        """Return whether `text` is neither missing, blank nor a stub."""
        return bool(text and text.strip() and not self.is_stub(file, text))

    def can_write(self, file: str) -> bool:
        """Return whether running a file's cells would write all of the student's work on it."""
        source = self.sources.get(file)
        return bool(
            source and source.magic and not source.is_split and self.is_work(file, source.text)
        )

    def edited_cells(self) -> dict[str, str]:
        """Return the text of each cell that holds the student's work, by file."""
        return {file: text for file, text in self.texts.items() if self.is_work(file, text)}


def read_saved_notebook(folder: Path, lab: Lab, name: str = "") -> SavedNotebook:
    """Read a notebook in a directory, by default the lab's. An unreadable one has no cells."""
    path = folder / (name or f"{lab.name}.ipynb")
    try:
        data = path.read_bytes()
    except OSError as error:
        return SavedNotebook({}, {}, path.name, problem=f"cannot be read ({error.strerror})")
    try:
        notebook = cells.parse(data)
    except cells.InvalidNotebook as error:
        is_conflict = re.search(rb"^<{7} ", data, re.MULTILINE)
        problem = "has an unresolved merge conflict" if is_conflict else str(error)
        return SavedNotebook({}, {}, path.name, problem=problem)
    texts: dict[str, str] = {}
    files, digest = cells.written_files(notebook, lab), hashlib.sha256(data).hexdigest()
    loaded = {written.text for written in files if written.is_loaded}
    saved = SavedNotebook(texts, notebook.stubs, path.name, digest, loaded)
    for written in files:
        if written.file not in texts or saved.is_work(written.file, written.text):
            texts[written.file], saved.sources[written.file] = written.text, written
    saved.unlabeled.update(
        item for item in cells.unlabeled_cells(notebook, lab) if saved.is_work(*item)
    )
    return saved


def saved_notebooks(folder: Path, lab: Lab) -> list[SavedNotebook]:
    """Read the notebooks in a lab's directory, in the order in which collection prefers them."""
    own = f"{lab.name}.ipynb"

    def rank(name: str) -> tuple[bool, bool, int, str]:
        affixes = match_name(name, own)
        return affixes is None, name != own, -affixes.copy if affixes else 0, name

    def read(name: str) -> SavedNotebook:
        file = f"{folder.name}/{name}"
        if problem := file_problem(folder.parent, file, cells.MAX_NOTEBOOK_BYTES):
            return SavedNotebook({}, {}, name, problem=problem.removeprefix(f"{file} "))
        return read_saved_notebook(folder, lab, name)

    paths = folder.glob("[!.]*.ipynb")
    names = [path.name for path in paths if lab_named(path.stem) in (None, lab.name)]
    return [read(name) for name in sorted(names, key=rank)[: cells.MAX_NOTEBOOKS]]


def counted_cells(folder: Path, lab: Lab) -> dict[str, str]:
    """Return the text of the saved cells that count instead of their files, by file."""
    notebooks = saved_notebooks(folder, lab)
    preferred = [(saved, saved.edited_cells()) for saved in notebooks]
    preferred += [(saved, saved.unlabeled) for saved in notebooks]
    return {
        file: text
        for saved, texts in reversed(preferred)
        for file, text in texts.items()
        if (on_disk := _file_text(folder, lab, file)) is not None
        and not saved.is_work(file, on_disk)
    }


def counted_files(root: Path) -> AbstractContextManager[Path]:
    """Open a solution directory with the code that counts: `root`, or a copy if a cell counts."""
    # Every lab is needed, because labs import each other.
    labs = [lab for lab in LABS.values() if os.path.isdir(root / lab.name)]
    texts = dict(item for lab in labs for item in counted_cells(root / lab.name, lab).items())
    return overlay(root, {file: text.encode(errors="replace") for file, text in texts.items()})


def sync_warnings(folder: Path, lab: Lab, *, cells_count: bool = False) -> Iterator[str]:
    """Yield a warning for each unreadable notebook, and each file that lacks the work in its cell.

    `cells_count` means that the tests run on `counted_files`, and not on the files as they are.
    """
    warnings: dict[str, str] = {}
    notebooks = saved_notebooks(folder, lab)
    for saved in notebooks:
        if saved.problem:
            yield f"The code in {saved.name} is not tested, because that notebook {saved.problem}."
    edited = [saved.edited_cells() for saved in notebooks]
    has_copies = sum(map(bool, edited)) > 1
    for saved, texts in zip(notebooks, edited, strict=True):
        for file, text in (saved.unlabeled | texts).items():
            on_disk = _file_text(folder, lab, file)
            if on_disk is None or same_text(text, on_disk) or warnings.get(file):
                continue
            is_stub = not saved.is_work(file, on_disk)
            if file not in texts and (not is_stub or any(file in each for each in edited)):
                continue  # an experiment beside the real code
            if is_stub:
                warnings[file] = _still_a_stub(saved, file, cells_count)
                continue
            record = read_record(_path(folder, lab, file))
            if note := _difference(saved, file, on_disk, record, has_copies):
                warnings[file] = note if saved.can_write(file) else _cannot_save(saved, file)
    yield from filter(None, warnings.values())


def _still_a_stub(saved: SavedNotebook, file: str, cells_count: bool) -> str:
    if not saved.can_write(file):
        return _cannot_save(saved, file, cells_count)
    return "" if cells_count else f"{_not_run(saved, file)}, so these tests use the stub. Run it."


def _cannot_save(saved: SavedNotebook, file: str, counts: bool = False) -> str:
    name, used = Path(file).name, "that cell as last saved" if counts else "the file"
    return (
        f"A cell in {saved.name} has code for {name} but does not write that file. These tests use "
        f"{used}. Put the code in one code cell that starts with `{MAGIC} {name}`, and run it."
    )


def _not_run(saved: SavedNotebook, file: str) -> str:
    return f"The cell of {Path(file).name} in {saved.name} was edited but not run"


def _difference(
    saved: SavedNotebook, file: str, on_disk: str, record: CellRecord, has_copies: bool
) -> str:
    """Describe an edited cell that differs from its edited file, or return "" if it is the older."""
    cell = version_of(saved.texts[file])
    if record.written[-1:] == [version_of(on_disk)]:
        if saved.digest in record.older_notebooks or (has_copies and cell in record.earlier):
            return ""
        return (
            f"{_not_run(saved, file)}. Tests and grading use the older file until you run the cell."
        )
    if cell == record.declined or saved.texts[file] in saved.loaded:
        return ""
    return (
        f"{Path(file).name} and its cell were both edited and differ. Tests and grading use the "
        f"file. Run the cell in {saved.name} to compare them and keep one."
    )


def _path(folder: Path, lab: Lab, file: str) -> Path:
    owner, name = file.split("/")
    return folder / name if owner == lab.name else folder.parent / file


def _file_text(folder: Path, lab: Lab, file: str) -> str | None:
    """Return a file's text, "" if it is missing, or None if the tests will reject it."""
    path = _path(folder, lab, file)
    if file_problem(folder.parent, f"{path.parent.name}/{path.name}"):
        return None if os.path.lexists(path) else ""
    return read_text(path)


def find_lab(folder: Path) -> Lab | None:
    """Return the lab that a directory is named after, or else the lab whose notebook it contains."""
    with_notebook = (lab for lab in LABS.values() if (folder / f"{lab.name}.ipynb").is_file())
    return LABS.get(lab_named(folder.name) or "") or next(with_notebook, None)


def read_text(path: Path) -> str | None:
    """Return a file's text, or None if it is unreadable."""
    try:
        return path.read_text(encoding="utf-8-sig", errors="replace")
    except OSError:
        return None
