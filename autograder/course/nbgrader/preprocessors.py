"""The preprocessors that replace nbgrader's `Execute`, set points, and preserve manual grades."""

from __future__ import annotations

import json
from collections.abc import Container, Iterable
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, ClassVar

import msgspec
from nbformat import NotebookNode
from nbformat.v4 import new_markdown_cell, new_output
from nbgrader import utils
from nbgrader.api import Grade, Gradebook, GradeCell, MissingEntry, SubmittedNotebook
from nbgrader.preprocessors import (
    ClearSolutions,
    IncludeHeaderFooter,
    NbGraderPreprocessor,
    SaveCells,
)
from traitlets import Bool

from autograder.base.catalog import LABS, Lab
from autograder.base.verdict import LabVerdict, TestVerdict
from autograder.course.grades.grade_migration import GradeMigration
from autograder.course.nbgrader.assignments import Labs
from autograder.course.nbgrader.feedback_html import (
    render_manual_cell,
    render_results,
    render_summary,
)
from autograder.course.nbgrader.jobs import Job, grade_or_reuse, write_stamp
from autograder.course.nbgrader.points import (
    INSTRUCTOR_CELL,
    add_instructor_cell,
    cell_points,
    checksum,
    is_undecided,
    register_instructor_cell,
    score,
    verdicts_by_cell,
)
from autograder.course.nbgrader.staging import file_written_by, read_secret
from autograder.course.runner.grade_one import DISPLAY_DIR, GradingResult
from autograder.course.settings.course_toml import CourseSettings, apply_weights
from autograder.report.summary import group_failures

JOB, _UNDECIDED = "suite", "undecided"  # in resources["nbgrader"]
FIRST_FAILURE = "first_failure"  # in the summary cell's metadata: the name of a test
Resources = dict[str, Any]
Processed = tuple[NotebookNode, Resources]
_MANUAL_GRADES = "decided"  # in resources["nbgrader"]
_NO_KERNEL = "this-lab-is-graded-only-if-nbgrader_config.py-loads"


class MandatoryPreprocessor(NbGraderPreprocessor):  # type: ignore[misc]  # nbgrader has no types
    """A preprocessor that cannot be disabled, since a graded cell without output gets full points."""

    enabled = Bool(True)


class RunSuite(MandatoryPreprocessor):
    """A preprocessor that writes the suite's score, results table and diagrams into each graded cell.

    The notebook is the instructor's (see `staging.py`), so a student cannot change a cell's points.
    No kernel runs. A graded code cell without a test module gets 0 points and is flagged for manual
    grading.
    """

    needs_review: ClassVar[dict[str, str]] = {}  # the reason, by student

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        job: Job = resources["nbgrader"][JOB]
        lab, config, store = job.grading.lab, job.grading.config, job.grading.store
        result, diagrams = grade_or_reuse(
            job.student, job.submission, lab, config, store, job.force
        )
        unreadable = job.unreadable_message()
        if reason := result.trouble or unreadable:
            self.needs_review[job.student.shown] = reason
        # A reused result may be from before the hardening tests gained or lost their points.
        grade = GradeMigration(lab).update_to_current_suite(result.grade)
        scored = apply_weights(job.grading.settings, grade)
        tests = verdicts_by_cell(lab, scored)
        if read_secret(job.student.folder):
            tests = {id: list(map(_adapt_command, verdicts)) for id, verdicts in tests.items()}
        graded = [cell for cell in nb.cells if cell.cell_type == "code" and utils.is_grade(cell)]
        resources["nbgrader"][_UNDECIDED] = [
            cell.metadata.nbgrader["grade_id"]
            for cell in graded
            if not utils.is_solution(cell)
            and (not fill_graded_cell(cell, tests, diagrams) or unreadable)
        ]
        nb.cells.insert(0, _summary_cell(result, scored.labs[0]))
        write_stamp(nb, job.stamp)
        return nb, resources


def _adapt_command(test: TestVerdict) -> TestVerdict:
    """Remove `labs/` from the command that repeats a failure, to match the student's directory.

    `nbgrader fetch_assignment` creates `LAB/`, not `labs/LAB/`.
    """
    command = test.command.replace(f"pytest {DISPLAY_DIR}/", "pytest ", 1)
    return msgspec.structs.replace(test, command=command)


def fill_graded_cell(
    cell: NotebookNode, tests: dict[str, list[TestVerdict]], drawings: dict[str, str]
) -> bool:
    """Write a cell's score and results into its output. Return False if it needs manual review."""
    metadata = cell.metadata.nbgrader
    verdicts = tests.get(metadata["grade_id"])
    if verdicts is None:
        _set_output(cell, 0.0, render_manual_cell(metadata["grade_id"]))
        return False
    name = metadata["grade_id"].removeprefix("check-").removeprefix("test_").replace("_", " ")
    _set_output(cell, score(verdicts, metadata["points"]), render_results(name, verdicts, drawings))
    return not is_undecided(verdicts)


def _set_output(cell: NotebookNode, points: float, page: str) -> None:
    """Replace a cell's output. nbgrader reads the score from the text of an `execute_result`."""
    data = {"text/plain": repr(points), "text/html": page}
    cell.outputs = [new_output("execute_result", data, execution_count=1)]
    cell.execution_count = 1


def _summary_cell(result: GradingResult, scored: LabVerdict | None = None) -> NotebookNode:
    """Create the locked cell that describes the submission at the top of the notebook."""
    locked = {"deletable": False, "editable": False}
    cell: NotebookNode = new_markdown_cell(render_summary(result, scored), metadata=locked)
    if scored and (groups := group_failures(scored.reported)):
        cell.metadata[FIRST_FAILURE] = groups[0][0].name
    return cell


class FlagUndecided(MandatoryPreprocessor):
    """A preprocessor that flags undecided cells for manual grading, after the scores are saved."""

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        info = resources["nbgrader"]
        with Gradebook(info["db_url"]) as gradebook:
            for cell in info.get(_UNDECIDED, []):
                grade = gradebook.find_grade(
                    cell, info["notebook"], info["assignment"], info["student"]
                )
                grade.needs_manual_grade = True
            # The gradebook keeps the instructor's cell after its tests are gone.
            if JOB in info and INSTRUCTOR_CELL not in info[JOB].grading.points:
                for grade in _find_notebook(gradebook, resources).grades:
                    if grade.name == INSTRUCTOR_CELL:
                        grade.auto_score, grade.needs_manual_grade = 0.0, False
            gradebook.db.commit()
        return nb, resources


class WeighCells(MandatoryPreprocessor):
    """A preprocessor that sets the points of a notebook's graded cells from the course settings."""

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        settings = _settings_of(self)
        lab = find_assignment(resources["nbgrader"]["assignment"], settings)
        points = cell_points(lab, settings) if lab else {}
        if lab and INSTRUCTOR_CELL in points:
            add_instructor_cell(nb, lab)
        for cell in nb.cells:
            if utils.is_grade(cell) and (id := cell.metadata.nbgrader["grade_id"]) in points:
                cell.metadata.nbgrader["points"] = points[id]
        return nb, resources


def _settings_of(component: Any) -> CourseSettings:
    """Return the settings of the converter that a preprocessor belongs to."""
    while component and not isinstance(getattr(component, "settings", None), CourseSettings):
        component = component.parent
    return component.settings if component else CourseSettings()


def find_assignment(name: str, settings: CourseSettings | None = None) -> Lab | None:
    """Return the lab or milestone with a name, or None for other homework."""
    settings = settings or CourseSettings()
    return settings.assignment(name) if name in LABS or name in settings.policies() else None


class ClearOwnSolutions(ClearSolutions):  # type: ignore[misc]  # nbgrader has no types
    """A preprocessor that clears solutions as nbgrader does, but keeps stubs in `%%labfile` cells.

    Such a cell is cleared only if it has a marked solution region.
    """

    def preprocess_cell(self, cell: NotebookNode, resources: Resources, index: int) -> Processed:
        lab = find_assignment(resources["nbgrader"]["assignment"], _settings_of(self))
        marked = self.begin_solution_delimeter in cell.source
        if lab and not marked and file_written_by(cell, lab) is not None:
            return cell, resources
        cleared: Processed = super().preprocess_cell(cell, resources, index)
        return cleared


class IncludeLabHeader(IncludeHeaderFooter):  # type: ignore[misc]  # nbgrader has no types
    """A preprocessor that also gives an old header's cells the IDs that a lab's notebook requires."""

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        nb, resources = super().preprocess(nb, resources)
        for number, cell in enumerate(nb.cells if nb.nbformat_minor >= 5 else ()):
            cell.setdefault("id", f"header-{number}")
        return nb, resources


class SaveLabCells(SaveCells):  # type: ignore[misc]  # nbgrader has no types
    """A preprocessor that saves cells as nbgrader does, even if the course's own tests came or went."""

    def _create_notebook(self, nb: NotebookNode) -> None:
        with suppress(MissingEntry):
            saved = self.gradebook.find_notebook(self.notebook_id, self.assignment_id)
            lab = find_assignment(self.assignment_id, _settings_of(self))
            if saved.submissions and lab:
                self._keep_points(saved.grade_cells, cell_points(lab, _settings_of(self)))
                if INSTRUCTOR_CELL in self.new_grade_cells:
                    register_instructor_cell(self.gradebook, lab, {f"{saved.name}.ipynb": nb})
                elif any(cell.name == INSTRUCTOR_CELL for cell in saved.grade_cells):
                    self.new_grade_cells[INSTRUCTOR_CELL] = self.new_source_cells[
                        INSTRUCTOR_CELL
                    ] = {}
        super()._create_notebook(nb)
        disable_kernel(self.gradebook, self.assignment_id)

    def _keep_points(self, saved: Iterable[GradeCell], suite_cells: Container[str]) -> None:
        """Keep the points on which the stored scores are based. `autograde` changes both together."""
        for cell in saved:
            if cell.name in suite_cells and cell.name in self.new_grade_cells:
                self.new_grade_cells[cell.name]["max_score"] = cell.max_score
                text = self.new_source_cells[cell.name]
                text["checksum"] = checksum(cell, text["source"], text["locked"])


def disable_kernel(gradebook: Gradebook, assignment: str) -> None:
    """Record a kernel that does not exist, for the case that nbgrader runs without any of our code.

    nbgrader runs a submission with the gradebook's kernel, so it then fails and prints this name.
    """
    for notebook in gradebook.find_assignment(assignment).notebooks:
        notebook.kernelspec = json.dumps({"name": _NO_KERNEL, "display_name": _NO_KERNEL})
    gradebook.db.commit()


@dataclass(frozen=True)
class ManualGrades:
    """The state to restore after regrading: the cells graded by hand, and the late penalty.

    `cells` holds cell IDs, and `penalty` is a fraction of the score.
    """

    cells: frozenset[str]
    penalty: float


class SaveManualGrades(MandatoryPreprocessor):
    """A preprocessor that remembers which cells were graded by hand, for `RestoreManualGrades`.

    It runs before nbgrader saves new scores, which flags those cells for manual grading again.
    """

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        info = resources["nbgrader"]
        job: Job = info[JOB]
        with Gradebook(info["db_url"]) as gradebook:
            notebook = _find_notebook(gradebook, resources)
            manual = (grade for grade in notebook.grades if grade.name not in job.grading.points)
            cells = frozenset(grade.name for grade in manual if _is_settled(grade))
            penalty = (notebook.late_submission_penalty or 0) / (notebook.score or 1)
            if not Labs(parent=self).use_nbgrader_late_policy:  # nothing else would reset it
                notebook.late_submission_penalty, penalty = None, 0
                gradebook.db.commit()
        if job.is_same_submission:
            info[_MANUAL_GRADES] = ManualGrades(cells, 0 if job.force else penalty)
        return nb, resources


class RestoreManualGrades(MandatoryPreprocessor):
    """A preprocessor that restores an unchanged submission's manual grades and late penalty.

    It runs after nbgrader assigns penalties. An instructor may pass a penalty option to one command
    and omit it from the next. Late students then keep their penalty, unless they are regraded with
    `--force`.
    """

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        saved: ManualGrades | None = resources["nbgrader"].get(_MANUAL_GRADES)
        if saved is None:
            return nb, resources
        with Gradebook(resources["nbgrader"]["db_url"]) as gradebook:
            notebook = _find_notebook(gradebook, resources)
            for grade in notebook.grades:
                grade.needs_manual_grade &= grade.name not in saved.cells
            is_late = notebook.assignment.total_seconds_late > 0
            if is_late and saved.penalty and notebook.late_submission_penalty is None:
                notebook.late_submission_penalty = saved.penalty * notebook.score
            gradebook.db.commit()
        return nb, resources


def _find_notebook(gradebook: Gradebook, resources: Resources) -> SubmittedNotebook:
    """Return the gradebook's record of the notebook that is being graded."""
    info = resources["nbgrader"]
    return gradebook.find_submission_notebook(info["notebook"], info["assignment"], info["student"])


def _is_settled(grade: Grade) -> bool:
    """Return whether a cell has a manual score that needs no further review."""
    return grade.manual_score is not None and not grade.needs_manual_grade
