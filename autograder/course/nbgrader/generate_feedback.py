"""`nbgrader generate_feedback`, adapted to always rebuild pages and omit hidden tests and mark schemes.

Those regions are removed only from cells that students cannot edit, so a student's text is never
removed even if it contains the markers.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import nbformat
from nbconvert.preprocessors import ExecutePreprocessor
from nbformat import NotebookNode
from nbformat.v4 import new_code_cell, new_markdown_cell, new_output
from nbgrader import utils
from nbgrader.converters import GenerateFeedback
from nbgrader.preprocessors import ClearHiddenTests, ClearMarkScheme, NbGraderPreprocessor
from traitlets import List

from autograder.base.sanitize import escaped, line
from autograder.base.verdict import Verdict
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.page_stamps import nbgrader_stamp, read_cells
from autograder.course.grades.verdicts import Origin
from autograder.course.nbgrader.converter import LabConverter, without
from autograder.course.nbgrader.feedback_html import escape_all, image_address
from autograder.course.nbgrader.paths import LiteralNameConverter
from autograder.course.nbgrader.policy import refresh_policy, results_directory
from autograder.course.nbgrader.preprocessors import FIRST_FAILURE, Processed, Resources
from autograder.course.runner.result_store import ResultStore
from autograder.course.stubs.guidance import encode_notebook
from autograder.course.submissions.students import Student
from autograder.report.figure_files import drawings_in, figures_in
from autograder.report.page import NAME, fold_debugger
from autograder.report.render.html import render_heading
from autograder.report.viewer.pages import has_viewer

# A failure in a graded cell's output. Student text in it is escaped, so it contains no such tag.
_FAILURE = re.compile(r"<section id=[^>]*>(.*?)</section>", re.DOTALL)


class FeedbackPreprocessor(NbGraderPreprocessor):  # type: ignore[misc]
    """The base class of preprocessors for feedback pages."""

    display_data_priority: Any = List().tag(config=True)  # nbconvert sets this on each one


class HideTests(FeedbackPreprocessor, ClearHiddenTests):  # type: ignore[misc]
    """A preprocessor that removes hidden tests from locked cells."""

    def preprocess_cell(self, cell: NotebookNode, resources: Resources, index: int) -> Processed:
        if not utils.is_locked(cell):
            return cell, resources
        cleared: Processed = super().preprocess_cell(cell, resources, index)
        return cleared


class HideMarkScheme(FeedbackPreprocessor, ClearMarkScheme):  # type: ignore[misc]
    """A preprocessor that removes mark schemes from task cells."""

    def preprocess_cell(self, cell: NotebookNode, resources: Resources, index: int) -> Processed:
        if not utils.is_task(cell):
            return cell, resources
        cleared: Processed = super().preprocess_cell(cell, resources, index)
        return cleared


class ApplyGuidance(FeedbackPreprocessor):
    """A preprocessor that gives the steps the mode, outlines and approaches that the course has now."""

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        if guidance := resources["nbgrader"].get("guidance"):
            [data] = guidance.apply({Path("graded.ipynb"): encode_notebook(nb)}).values()
            nb = nbformat.reads(data.decode(), as_version=4)
        return nb, resources


class ExplainGrade(FeedbackPreprocessor):
    """A preprocessor that states what was deducted and why. It runs before `GetGrades`."""

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        if sentences := resources["nbgrader"].get("explanation"):
            html = "".join(f"<p>{escape_all(each)}</p>" for each in sentences)
            nb.cells.insert(0, new_markdown_cell(f"<div>{html}</div>"))
        return nb, resources


class GiveBack(LabConverter, LiteralNameConverter, GenerateFeedback):  # type: ignore[misc]  # nbgrader has no types
    """A converter that always regenerates feedback, because points and comments may have changed.

    nbgrader would skip students who already have a page. Other files next to a page are left alone.
    """

    standard, input_step = GenerateFeedback, "autograded"
    preprocessors: list[Any]

    def start_lab(self) -> None:
        self._ledger = refresh_policy(self, self.coursedir, self.lab.assignment) or Ledger()
        self._cells = read_cells(Path(self.coursedir.root), self.lab.assignment)
        first = HideTests, HideMarkScheme, ApplyGuidance, ExplainGrade
        others = without(self.preprocessors, *first, NameStudent, ExecutePreprocessor)
        self.preprocessors = [*first, *others, NameStudent]
        with self.hiding_messages("Late submission penalty"):  # a warning even if it is 0
            super().start_lab()
        pages = self._format_dest(self.lab.assignment, self.coursedir.student_id)
        self.log.info("The feedback is in %s", pages)

    def init_single_notebook_resources(self, notebook_filename: str) -> Resources:
        resources: Resources = super().init_single_notebook_resources(notebook_filename)
        info, ledger = resources["nbgrader"], self._ledger
        info["guidance"] = self.course_guidance()
        if (results := results_directory(self.coursedir, self.lab.assignment)).is_dir():
            info["figures"] = ResultStore(results).pictures(Student(info["student"], results))
        if statement := ledger.statements.get(info["student"]):
            notebook, cells = Path(notebook_filename), self._cells.get(info["student"], [])
            code = ledger.origins.get(info["student"], Origin()).files
            info["stamp"] = nbgrader_stamp(notebook, code, statement, ledger.has_policy, cells)
            if sentences := statement.explanation(ledger.has_policy):
                info["explanation"] = sentences
        return resources

    def write_single_notebook(self, output: str, resources: Resources) -> None:
        is_page = resources.get("output_extension") == ".html"
        stamp = resources["nbgrader"].get("stamp", "") if is_page else ""
        super().write_single_notebook(output + stamp if stamp else output, resources)

    def init_destination(self, assignment_id: str, student_id: str) -> bool:
        if self.force:
            should_generate: bool = super().init_destination(assignment_id, student_id)
            return should_generate
        return student_id not in self.coursedir.student_id_exclude.split(",")


class NameStudent(FeedbackPreprocessor):
    """A preprocessor that opens the page with the student's name, score, rules and first failure.

    The name is needed because all pages have the same file name. It runs after `GetGrades`.
    """

    def preprocess(self, nb: NotebookNode, resources: Resources) -> Processed:
        info = resources["nbgrader"]
        opening = f"<p>Feedback for <b>{escaped(info['student'])}</b></p>"
        if "score" in info:
            score, most = round(info["score"], 2), round(info["max_score"], 2)
            opening += f"<h2>{score:g} of {most:g} points</h2>"
        if "explanation" in info:  # nbgrader would call a check-off or adjustment a late penalty
            info["late_penalty"] = 0
        place = int("explanation" in info)  # see `ExplainGrade`
        summary = next((cell for cell in nb.cells if FIRST_FAILURE in cell.metadata), None)
        if failure := _first_failure(nb, summary.metadata[FIRST_FAILURE] if summary else ""):
            failure = f"<p>This is the first failure. All results follow your code.</p>{failure}"
            failure += _debugger(failure, info["figures"]) if "figures" in info else ""
            nb.cells.insert(place, _html_cell(failure))
        if summary:
            overview, _, summary.source = summary.source.rpartition("\n\n")
            nb.cells.insert(place, new_markdown_cell(overview))
        nb.cells.insert(0, _html_cell(opening))
        return nb, resources


def _debugger(failure: str, directory: Path) -> str:
    """Return the stored debugger for a failure's HTML, or "". The same diagram identifies the same run.

    Only this page has it, because the graded notebook, which the formgrader shows, runs no scripts.
    """
    drawings = drawings_in(directory)
    for (lab, test), figure in figures_in(directory).items():
        is_named = render_heading(Verdict.FAIL, line(test, NAME)) in failure
        svg = drawings.get((lab, test))
        if is_named and svg and image_address(svg) in failure and has_viewer(figure):
            return fold_debugger(test, figure)
    return ""


def _html_cell(html: str) -> NotebookNode:
    """Create a cell that shows only HTML output, because nbconvert would escape a raw cell's tags."""
    output = new_output(
        "display_data",
        {"text/html": f'<div class="tex2jax_ignore" data-theme="light">{html}</div>'},
    )
    hidden_input = {"transient": {"remove_source": True}}
    cell: NotebookNode = new_code_cell(outputs=[output], metadata=hidden_input)
    return cell


def _first_failure(nb: NotebookNode, name: str = "") -> str:
    """Return the HTML of a failed test in a lab's graded cells, by default the first, or else ""."""
    heading = render_heading(Verdict.FAIL, line(name, NAME)) if name else 'class="run-verdict fail"'
    for cell in nb.cells:
        if utils.is_grade(cell) and not utils.is_solution(cell):
            for output in cell.get("outputs", []):
                for failure in _FAILURE.findall(output.get("data", {}).get("text/html", "")):
                    if heading in failure:
                        return str(failure)
    return ""
