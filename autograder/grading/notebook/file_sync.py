"""The choice between a lab file and its cell in a student's directory, and the notes if they differ.

The file counts, unless it is missing or still the stub while a saved cell was edited. The choice depends
only on the two texts, so the collection of a submission can make the same one. Fingerprints distinguish
a stub from the student's work. A comparison with `labs/` would not, because students may work there.
"""

from __future__ import annotations

import hashlib
import os
import shutil
import tempfile
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from autograder.catalog import LABS, Lab
from autograder.grading.file_names import lab_named, match_name
from autograder.grading.fingerprints import fingerprint, is_handout_version
from autograder.grading.notebook import cells
from autograder.grading.notebook.cell_record import read_record
from autograder.grading.notebook.versions import same_text, version_of
from autograder.grading.validation import file_problem


@dataclass(frozen=True)
class SavedNotebook:
    """A notebook as last saved: each file's cell text and stub fingerprint, its name and its hash."""

    texts: Mapping[str, str]
    stubs: Mapping[str, str]
    name: str = ""
    digest: str = ""
    loaded: Collection[str] = ()  # the texts that were loaded from their files and not edited

    def is_stub(self, file: str, text: str) -> bool:
        """Return whether `text` is the notebook's stub for a file, or another version of that stub."""
        return self.stubs.get(file) == fingerprint(text) or is_handout_version(text, file)

    def is_work(self, file: str, text: str | None) -> bool:
        """Return whether `text` is neither missing, blank nor a stub."""
        return bool(text and text.strip() and not self.is_stub(file, text))

    def edited_cells(self) -> dict[str, str]:
        """Return the text of each cell that holds the student's work, by file."""
        return {file: text for file, text in self.texts.items() if self.is_work(file, text)}


def read_saved_notebook(folder: Path, lab: Lab, name: str = "") -> SavedNotebook:
    """Read a notebook in a directory, by default the lab's. The result is empty if it is unreadable."""
    path = folder / (name or f"{lab.name}.ipynb")
    try:
        notebook = cells.parse(data := path.read_bytes())
    except (OSError, cells.InvalidNotebook):
        return SavedNotebook({}, {})
    texts: dict[str, str] = {}
    files, digest = cells.written_files(notebook, lab), hashlib.sha256(data).hexdigest()
    loaded = {written.text for written in files if written.is_loaded}
    saved = SavedNotebook(texts, notebook.stubs, path.name, digest, loaded)
    for written in files:
        if written.file not in texts or saved.is_work(written.file, written.text):
            texts[written.file] = written.text
    return saved


def saved_notebooks(folder: Path, lab: Lab) -> list[SavedNotebook]:
    """Read the notebooks in a lab's directory, in the order in which collection prefers them."""
    own = f"{lab.name}.ipynb"

    def rank(name: str) -> tuple[bool, bool, int, str]:
        affixes = match_name(name, own)
        return affixes is None, name != own, -affixes.copy if affixes else 0, name

    names = [
        path.name
        for path in folder.glob("[!.]*.ipynb")
        if not file_problem(folder.parent, f"{folder.name}/{path.name}", cells.MAX_NOTEBOOK_BYTES)
        and lab_named(path.stem) in (None, lab.name)
    ]
    preferred = sorted(names, key=rank)[: cells.MAX_NOTEBOOKS]
    return [read_saved_notebook(folder, lab, name) for name in preferred]


def counted_cells(folder: Path, lab: Lab) -> dict[str, str]:
    """Return the text of the saved cells that count instead of their files, by file."""
    return {
        file: text
        for saved in reversed(saved_notebooks(folder, lab))
        for file, text in saved.edited_cells().items()
        if (on_disk := _file_text(folder, lab, file)) is not None
        and not saved.is_work(file, on_disk)
    }


@contextmanager
def counted_files(root: Path) -> Iterator[Path]:
    """Yield a solution directory with the code that counts: `root`, or a copy if a cell counts."""
    labs = [
        lab for lab in LABS.values() if os.path.isdir(root / lab.name)
    ]  # labs import each other
    texts = dict(item for lab in labs for item in counted_cells(root / lab.name, lab).items())
    if not texts:
        yield root
        return
    files = [f"{lab}/{path.name}" for lab in LABS for path in (root / lab).glob("*.py")]
    with tempfile.TemporaryDirectory(prefix="cells-") as directory:
        copy = Path(directory, "labs")
        for file in {*files, *texts}:
            (copy / file).parent.mkdir(parents=True, exist_ok=True)
            if file in texts:
                (copy / file).write_text(texts[file], encoding="utf-8", errors="replace")
            elif not file_problem(root, file):
                shutil.copyfile(root / file, copy / file)
        yield copy


def sync_warnings(folder: Path, lab: Lab, *, cells_count: bool = False) -> Iterator[str]:
    """Yield one warning for each file whose cell holds work that the tests do not use.

    `cells_count` means that the tests run on `counted_files`, and not on the files as they are.
    """
    warnings: dict[str, str] = {}
    notebooks = [saved for saved in saved_notebooks(folder, lab) if saved.edited_cells()]
    for saved in notebooks:
        for file, text in saved.edited_cells().items():
            on_disk, name = _file_text(folder, lab, file), Path(file).name
            record, cell = read_record(_path(folder, lab, file)), version_of(text)
            is_old_copy = len(notebooks) > 1 and cell in record.earlier
            not_run = f"The cell of {name} in {saved.name} was edited but not run"
            if on_disk is None or same_text(text, on_disk):
                continue
            if not saved.is_work(file, on_disk):
                if not cells_count:
                    warnings.setdefault(file, f"{not_run}, so these tests use the stub. Run it.")
            elif record.written[-1:] != [version_of(on_disk)]:
                if cell != record.declined and text not in saved.loaded:
                    warnings.setdefault(
                        file,
                        f"{name} and its cell were both edited and differ. Tests and grading use the "
                        f"file. Run the cell in {saved.name} to compare them and keep one.",
                    )
            elif saved.digest not in record.older_notebooks and not is_old_copy:
                warnings.setdefault(
                    file, f"{not_run}. Tests and grading use the older file until you run the cell."
                )
    yield from warnings.values()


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
