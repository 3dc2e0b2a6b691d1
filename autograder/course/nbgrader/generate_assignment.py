"""`nbgrader generate_assignment`, adapted to release no solution that is in a lab's source.

This module also rebuilds the notebooks that students received, which grading starts from.
"""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import chdir, contextmanager
from pathlib import Path
from typing import Any

import nbformat
from nbformat import NotebookNode
from nbformat.v4 import new_markdown_cell, new_notebook
from nbgrader.api import Gradebook, MissingEntry
from nbgrader.converters import BaseConverter, GenerateAssignment
from nbgrader.coursedir import CourseDirectory
from nbgrader.preprocessors import (
    ClearOutput,
    ClearSolutions,
    IncludeHeaderFooter,
    InstantiateTests,
    SaveCells,
)
from nbgrader.utils import find_all_files
from traitlets import Bool
from traitlets.config import LoggingConfigurable
from traitlets.utils.importstring import import_item

from autograder.base.atomic_files import replace_file
from autograder.base.catalog import Lab
from autograder.course.distribution.added_files import read_start
from autograder.course.distribution.student_points import student_files
from autograder.course.distribution.update import LAB_MANIFEST
from autograder.course.lab_files import defines_solution
from autograder.course.nbgrader import validation
from autograder.course.nbgrader.converter import LabConverter, without
from autograder.course.nbgrader.due_dates import sync_due_date
from autograder.course.nbgrader.paths import step_directory, temporary_step
from autograder.course.nbgrader.points import INSTRUCTOR_CELL
from autograder.course.nbgrader.preprocessors import (
    ClearOwnSolutions,
    IncludeLabHeader,
    SaveLabCells,
    WeighCells,
)
from autograder.course.nbgrader.source_edits import ignored_edits
from autograder.course.nbgrader.source_files import edited_stubs, files_for_students
from autograder.course.nbgrader.staging import file_written_by, is_answer

_FROM_ADD_LAB = (LAB_MANIFEST.name, "*.new", "*.new[0-9]*")


class _SelectiveCopier(BaseConverter):  # type: ignore[misc]  # nbgrader has no types
    """A base class that copies only some files. It must follow nbgrader's converter, which calls it."""

    _released: Sequence[str] = ()

    def init_assignment(self, assignment_id: str, student_id: str) -> None:
        source = Path(self._format_source(assignment_id, student_id))
        destination = Path(self._format_dest(assignment_id, student_id))
        for file in self._released:
            replace_file(destination / file, (source / file).read_bytes(), mode_of=source / file)


class _LabGenerator(LabConverter, GenerateAssignment, _SelectiveCopier):  # type: ignore[misc]  # nbgrader has no types
    """A converter that also accepts a milestone, whose source is a temporary copy of its lab."""

    standard, input_step = GenerateAssignment, "source"
    preprocessors: list[Any]
    _copy = ""

    @property
    def _input_directory(self) -> str:
        return self._copy or str(self.coursedir.source_directory)

    def start_lab(self) -> None:
        course = self.coursedir
        self.require_source()
        source = step_directory(course, "source", ".", self.lab.name)
        self.select_files(source)
        # AUTOTEST would run the notebook, whose cells overwrite the lab's files.
        steps = without(self.preprocessors, WeighCells, InstantiateTests)
        self.preprocessors = [WeighCells, *map(_for_labs, steps)]
        self._copy = ""
        if not self.lab.milestone:
            super().start_lab()
            return
        with temporary_step(course, ".source-") as self._copy:
            copy = course.format_path(self._copy, ".", self.lab.assignment)
            shutil.copytree(source, copy, ignore_dangling_symlinks=True)
            super().start_lab()

    def select_files(self, source: Path) -> None:
        """Choose the files to copy. Raise if a notebook is withheld, because nbgrader converts all."""
        allowed = files_for_students(source, self.lab)
        for notebook in sorted(source.glob("[!.]*.ipynb")):
            if notebook.name not in allowed:
                raise self.failure(
                    f"Students would receive {notebook}, which is not part of the lab. Move it "
                    "elsewhere or, if it is for them, name it in the lab's README.md."
                )
        ignored = [*self.coursedir.ignore, "*.ipynb", *_FROM_ADD_LAB]
        found = map(Path, sorted(find_all_files(str(source), ignored)))
        files = [file.relative_to(source).as_posix() for file in found]
        self._released = [name for name in files if name in allowed]
        self._left_out = [name for name in files if name not in allowed and name[0] != "."]


class HandOut(_LabGenerator):
    """The converter that writes `release/`. It raises `NbGraderException` if a stub was edited."""

    changed_stubs = Bool(False, help="Release a lab even if its stubs were edited.").tag(
        config=True
    )

    def start_lab(self) -> None:
        lab = self.lab
        self.settings.require_points(lab)
        source = step_directory(self.coursedir, "source", ".", lab.name)
        with self._keeping_release():
            super().start_lab()
        if self._left_out:
            self.log.warning(
                "Students do not get %s. To release a file, name it in the lab's README.md.",
                ", ".join(self._left_out),
            )
        for warning in ignored_edits(source, lab, self.settings):
            self.log.warning("%s", warning)
        if not self.no_database:
            sync_due_date(self.coursedir, lab.assignment)

    def select_files(self, source: Path) -> None:
        """Choose the files to copy, and raise if they or the notebooks may contain a solution."""
        super().select_files(source)
        marker = ClearSolutions(parent=self).begin_solution_delimeter
        for file in (source / name for name in self._released):
            if marker.encode() in read_start(file):
                raise self.failure(
                    f"Students would see the text after {marker} in {file}, because nbgrader clears "
                    "solutions only in notebooks. Remove the solution from that file."
                )
        if not self.changed_stubs:
            for location in edited_stubs(source, self.lab, self._released, marker):
                raise self.failure(
                    f"{location} is not the lab's stub, and students would receive its contents. "
                    "Restore the stub, or pass --HandOut.changed_stubs=True if this is intended."
                )

    def init_destination(self, assignment_id: str, student_id: str) -> bool:
        should_generate: bool = super().init_destination(assignment_id, student_id)
        release = Path(self._format_dest(assignment_id, student_id))
        if should_generate:
            self.log.info("Writing the students' version to %s", release)
        else:
            self.log.warning("%s already exists. To apply your edits, add --force.", release)
        return should_generate

    @contextmanager
    def _keeping_release(self) -> Iterator[None]:
        """Restore the release if the block fails, because nbgrader removes it before it converts."""
        release = step_directory(self.coursedir, "release", ".", self.lab.assignment)
        if not release.is_dir():
            yield
            return
        with tempfile.TemporaryDirectory(prefix=".release-", dir=release.parent) as directory:
            backup = shutil.copytree(release, Path(directory, release.name), symlinks=True)
            try:
                yield
            except BaseException:
                shutil.rmtree(release, ignore_errors=True)
                backup.rename(release)
                self.log.error("The earlier release was kept in %s", release)
                raise

    def set_permissions(self, assignment_id: str, student_id: str) -> None:
        """Add the course's points and visible tests to the release, which is otherwise complete."""
        lab, directory = self.lab, Path(self._format_dest(assignment_id, student_id))
        if not (limits := directory / validation.RELEASED_FILE).exists():
            limits.write_text(validation.RELEASED_SETTINGS, encoding="utf-8")
        if lab.milestone:  # the tests need the files in a directory with the lab's name
            entries, directory = list(directory.iterdir()), directory / lab.name
            directory.mkdir(exist_ok=True)
            for entry in set(entries) - {directory}:
                entry.replace(directory / entry.name)
            nbformat.write(_cover_notebook(lab), directory.with_name(f"{lab.assignment}.ipynb"))
        for path, data in student_files(self.settings, lab).items():
            (directory / path).parent.mkdir(exist_ok=True)
            (directory / path).write_bytes(data)
        super().set_permissions(assignment_id, student_id)


class RegisterAssignment(_LabGenerator):
    """A converter that adds an assignment to the gradebook. It writes to `folder`, not `release/`."""

    folder = ""

    @property
    def _output_directory(self) -> str:
        return self.folder


def _for_labs(preprocessor: Any) -> Any:
    """Return our variant of a preprocessor if there is one. It extends a course's own subclass."""
    kind = import_item(preprocessor) if isinstance(preprocessor, str) else preprocessor
    for ours, standard in (
        (ClearOwnSolutions, ClearSolutions),
        (SaveLabCells, SaveCells),
        (IncludeLabHeader, IncludeHeaderFooter),
    ):
        if isinstance(kind, type) and issubclass(kind, standard) and not issubclass(kind, ours):
            return type(ours.__name__, (ours, kind), {})
    return kind


def _cover_notebook(lab: Lab) -> NotebookNode:
    """Return a link to a milestone's notebook. nbgrader fetches feedback only for top-level ones."""
    path = f"{lab.name}/{lab.name}.ipynb"
    text = f"Work in [{path}]({path}). Keep this file, because nbgrader needs it to fetch your feedback."
    notebook: NotebookNode = new_notebook(cells=[new_markdown_cell(text, id="link")])
    return notebook


def load_source_notebooks(
    folder: Path, lab: Lab, gradebook: Gradebook, parent: LoggingConfigurable
) -> dict[str, NotebookNode]:
    """Load a lab's notebooks by file name, without solutions or outputs but with hidden tests.

    `parent` supplies nbgrader's configuration.
    """
    notebooks = {}
    for path in sorted(folder.glob("*.ipynb")):
        notebook = nbformat.read(path, as_version=4)
        notebook.cells = [cell for cell in notebook.cells if not _is_trial(cell, lab)]
        _match_released_cells(notebook, path.stem, lab, gradebook, parent)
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


def _is_trial(cell: NotebookNode, lab: Lab) -> bool:
    """Return whether a cell is an ordinary one with a solution, which the feedback would show."""
    is_ordinary = cell.cell_type == "code" and "nbgrader" not in cell.metadata
    return is_ordinary and file_written_by(cell, lab) is None and defines_solution(cell.source, lab)


def _match_released_cells(
    notebook: NotebookNode, name: str, lab: Lab, gradebook: Gradebook, parent: LoggingConfigurable
) -> None:
    """Drop the questions that the gradebook lacks, and add those of the course's header and footer."""

    def grade_id(cell: NotebookNode) -> Any:
        return cell.metadata.get("nbgrader", {}).get("grade_id")

    try:
        expected = {
            cell.name for cell in gradebook.find_notebook(name, lab.assignment).source_cells
        }
    except MissingEntry:
        return
    for cell in list(notebook.cells):
        if grade_id(cell) and grade_id(cell) not in expected:
            parent.log.warning(
                "The cell %s is not graded, because it was added after the release", grade_id(cell)
            )
            notebook.cells.remove(cell)
    if expected := expected - {INSTRUCTOR_CELL, *map(grade_id, notebook.cells)}:
        own = {id(cell) for cell in notebook.cells}
        course = getattr(parent, "coursedir", None) or CourseDirectory(parent=parent)
        with chdir(course.root):
            IncludeLabHeader(parent=parent).preprocess(notebook, {})
        notebook.cells = [
            cell for cell in notebook.cells if id(cell) in own or grade_id(cell) in expected
        ]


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
