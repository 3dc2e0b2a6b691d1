"""A conflict between a file and its cell: their difference, and the student's choice of one."""

from __future__ import annotations

import difflib
from pathlib import Path
from typing import Any

from autograder.base.atomic_files import replace_file
from autograder.base.sanitize import escaped
from autograder.grading.notebook import kernel
from autograder.grading.notebook.cell_record import (
    THIS_KERNEL,
    CellRecord,
    add_to_history,
    back_up,
    read_record,
    write_record,
)
from autograder.grading.notebook.file_sync import find_lab, read_text, saved_notebooks
from autograder.grading.notebook.versions import same_text, version_of

_MAX_LINES = 400  # of the difference
_LABELS = {"-": "file", "+": "cell"}
# Neither version is the wrong one, so they are not red and green.
_BACKGROUNDS = {"file": "rgba(33, 150, 243, 0.2)", "cell": "rgba(255, 152, 0, 0.25)"}


class FileConflict(kernel.NoTraceback, Exception):
    """A cell was not saved, because its file holds other work."""


def save_cell(path: Path, text: str) -> None:
    """Write a cell's text to its file, and record that a cell wrote it."""
    if not same_text(text, read_text(path)):  # or an editor would report a change
        add_to_history(path)
        replace_file(path.resolve(), text.encode("utf-8", "replace"))
    record = CellRecord([version_of(text)], kernel=THIS_KERNEL)
    if lab := find_lab(path.parent):
        for saved in saved_notebooks(path.parent, lab):
            record.older_notebooks.append(saved.digest)
            record.earlier.append(version_of(saved.texts.get(f"{lab.name}/{path.name}", "")))
    write_record(path, record)


class Conflict:
    """The two versions of the file at `path`, which its cell calls `name`."""

    def __init__(self, path: Path, name: str, cell: str) -> None:
        self._path, self._name, self._cell = path, name, cell
        self._on_disk = read_text(path) or ""
        self._outcome = ""  # set when the choice is no longer open
        self._buttons: list[Any] = []
        self._status: Any = None

    def show(self) -> None:
        """Display the difference and, with ipywidgets, a button for each version."""
        kernel.display(self)
        if widgets := kernel.widgets():
            self._status = widgets.HTML("The other version goes to a backup.")
            self._buttons = [
                kernel.button("Keep the file", lambda: self.resolve("file")),
                kernel.button("Keep the cell", lambda: self.resolve("cell")),
            ]
            kernel.display_controls(widgets.VBox([widgets.HBox(self._buttons), self._status]))

    def resolve(self, version: str) -> str:
        """Keep the "file" or the "cell", back up the other version, and describe the result."""
        if not self._outcome and read_text(self._path) != self._on_disk:
            self._outcome = f"{self._name} has changed again. Run its cell to see the difference."
        try:
            choose = self._keep_file if version == "file" else self._keep_cell
            self._outcome = self._outcome or choose()
        except OSError as error:
            return self._report(f"{self._name} could not be saved: {error.strerror}.")
        return self._report(self._outcome)

    def withdraw(self) -> None:
        """Close the choice, because the cell's text may have changed."""
        self._outcome = self._outcome or "The cell has run again."
        self._report(self._outcome)

    def _keep_file(self) -> str:
        backup = back_up(self._path, self._cell.encode("utf-8", "replace"))
        record = read_record(self._path)
        record.declined = version_of(self._cell)
        write_record(self._path, record)
        return (
            f"Kept the file. The cell's version is in {backup.name}. "
            f"Run the cell again to load {self._name} into it."
        )

    def _keep_cell(self) -> str:
        backup = back_up(self._path, self._path.read_bytes())
        save_cell(self._path, self._cell)
        return f"Saved the cell as {self._name}. The file's version is in {backup.name}."

    def _report(self, message: str) -> str:
        for button in self._buttons:
            button.disabled = bool(self._outcome)
        if self._status is not None:
            self._status.value = f'<strong role="status">{escaped(message)}</strong>'
        return message

    def _lines(self) -> list[str]:
        """Return the differing lines with some context, each after the version that has it."""
        versions = (text.rstrip().split("\n") for text in (self._on_disk, self._cell))
        lines = [
            "   …" if line[0] == "@" else f"{_LABELS.get(line[0], ''):4} | {line[1:]}"
            for line in list(difflib.unified_diff(next(versions), next(versions), n=2))[3:]
        ]
        more = len(lines) - _MAX_LINES
        return lines[:_MAX_LINES] + [f"   … and {more:,} more lines"] * (more > 0)

    def __repr__(self) -> str:
        return "\n".join([f"The file {self._name} differs from this cell:", *self._lines()])

    def _repr_html_(self) -> str:
        title, *lines = repr(self).split("\n")
        rows = "".join(
            f'<div style="background-color: {_BACKGROUNDS.get(line[:4], "transparent")}">'
            f"{escaped(line)}</div>"
            for line in lines
        )
        return (
            f"{kernel.HIDE_DEAD_CONTROLS}<p><strong>{escaped(title)}</strong></p>"
            f'<pre style="margin: 0; max-height: 24em; overflow: auto">{rows}</pre>'
        )
