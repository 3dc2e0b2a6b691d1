"""`nbgrader generate_assignment`, with a check that nobody has solved the lab in `labs/`.

This module also rebuilds the notebooks that students received, which grading starts from.
"""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import nbformat
from nbformat import NotebookNode
from nbformat.v4 import new_markdown_cell, new_notebook
from nbgrader.api import Gradebook, MissingEntry
from nbgrader.converters import GenerateAssignment, NbGraderException
from nbgrader.preprocessors import ClearOutput
from traitlets import Bool
from traitlets.config import LoggingConfigurable

from autograder.catalog import Lab
from autograder.course.distribution.student_points import student_files
from autograder.course.nbgrader.due_dates import sync_due_date
from autograder.course.nbgrader.paths import step_directory
from autograder.course.nbgrader.points import load_course_settings
from autograder.course.nbgrader.preprocessors import ClearOwnSolutions, WeighCells, find_assignment
from autograder.course.nbgrader.staging import is_answer
from autograder.grading.notebook.file_sync import read_saved_notebook, read_text


class _LabConverter(GenerateAssignment):  # type: ignore[misc]  # nbgrader has no types
    """A converter that also accepts a milestone, whose source is a temporary copy of its lab."""

    _copy = ""

    @property
    def _input_directory(self) -> str:
        return self._copy or str(self.coursedir.source_directory)

    def start(self) -> None:
        course = self.coursedir
        lab = find_assignment(course.assignment_id)
        if not (lab and lab.milestone):
            super().start()
            return
        with tempfile.TemporaryDirectory(prefix=".source-", dir=course.root) as directory:
            self._copy = Path(directory).name
            copy = course.format_path(self._copy, ".", lab.assignment)
            shutil.copytree(step_directory(course, "source", ".", lab.name), copy)
            super().start()


class HandOut(_LabConverter):
    """The converter that writes `release/`. It raises `NbGraderException` if a stub was edited."""

    changed_stubs = Bool(False, help="Release a lab even if its stubs were edited.").tag(
        config=True
    )

    def start(self) -> None:
        WeighCells.settings = load_course_settings(Path(self.coursedir.root))
        lab = find_assignment(self.coursedir.assignment_id)
        if lab and not self.changed_stubs:
            folder = step_directory(self.coursedir, "source", ".", lab.name)
            for location in _edited_stubs(folder, lab):
                message = (
                    f"{location} is not the lab's stub, and students would receive its contents. "
                    "Restore the stub, or pass --HandOut.changed_stubs=True if this is intended."
                )
                self.log.error(message)
                raise NbGraderException(message)
        super().start()
        if lab and not self.no_database:
            sync_due_date(self.coursedir, lab.assignment)

    def set_permissions(self, assignment_id: str, student_id: str) -> None:
        """Add the course's points and visible tests to the release, which is otherwise complete."""
        if lab := find_assignment(assignment_id):
            directory = Path(self._format_dest(assignment_id, student_id))
            if lab.milestone:  # the tests need the files in a directory with the lab's name
                entries, directory = list(directory.iterdir()), directory / lab.name
                directory.mkdir(exist_ok=True)
                for entry in set(entries) - {directory}:
                    entry.replace(directory / entry.name)
                nbformat.write(_cover_notebook(lab), directory.with_name(f"{lab.assignment}.ipynb"))

            for path, data in student_files(WeighCells.settings, lab).items():
                (directory / path).parent.mkdir(exist_ok=True)
                (directory / path).write_bytes(data)
        super().set_permissions(assignment_id, student_id)


class RegisterAssignment(_LabConverter):
    """A converter that adds an assignment to the gradebook. It writes to `folder`, not `release/`."""

    folder = ""

    @property
    def _output_directory(self) -> str:
        return self.folder


def _cover_notebook(lab: Lab) -> NotebookNode:
    """Return a link to a milestone's notebook. nbgrader fetches feedback only for top-level ones."""
    path = f"{lab.name}/{lab.name}.ipynb"
    text = f"Work in [{path}]({path}). Keep this file, because nbgrader needs it to fetch your feedback."
    notebook: NotebookNode = new_notebook(cells=[new_markdown_cell(text, id="link")])
    return notebook


def _edited_stubs(folder: Path, lab: Lab) -> Iterator[str]:
    """Yield a description of each lab file or file cell that differs from its stub.

    A cell with a marked solution region does not count, because nbgrader clears the region.
    """
    saved = read_saved_notebook(folder, lab)
    for file in lab.files:
        path = folder / file.split("/")[1]
        text, cell = read_text(path), saved.texts.get(file)
        if file not in saved.stubs:
            continue
        if text is not None and not saved.is_stub(file, text):
            yield str(path)
        if cell is not None and "BEGIN SOLUTION" not in cell and not saved.is_stub(file, cell):
            yield f"The cell of {path.name} in {folder / lab.name}.ipynb"


def load_source_notebooks(
    folder: Path, lab: Lab, gradebook: Gradebook, parent: LoggingConfigurable
) -> dict[str, NotebookNode]:
    """Load a lab's notebooks by file name, without solutions or outputs but with hidden tests.

    `parent` supplies nbgrader's configuration.
    """
    notebooks = {}
    for path in sorted(folder.glob("*.ipynb")):
        notebook = nbformat.read(path, as_version=4)
        resources = {"nbgrader": {"assignment": lab.assignment}}
        for preprocessor in (
            ClearOwnSolutions(parent=parent, enforce_metadata=False),
            ClearOutput(parent=parent),
            WeighCells(parent=parent),
        ):
            notebook, _ = preprocessor.preprocess(notebook, resources)
        _restore_released_text(notebook, path.stem, lab, gradebook)
        notebooks[path.name] = notebook
    return notebooks


def _restore_released_text(
    notebook: NotebookNode, name: str, lab: Lab, gradebook: Gradebook
) -> None:
    """Reset each answer cell to the text that was released, which the gradebook stores.

    The source notebook may have changed since then, and an untouched cell would look like an answer.
    """
    for cell in filter(is_answer, notebook.cells):
        try:
            id = cell.metadata.nbgrader.grade_id
            cell.source = gradebook.find_source_cell(id, name, lab.assignment).source
        except MissingEntry:
            continue  # the cell was added after the release
