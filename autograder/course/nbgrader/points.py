"""The points and scores of graded cells, computed from their tests and the weights in course.toml.

nbgrader's gradebook keeps the points from the first release, so they must be updated there too.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from copy import deepcopy
from fractions import Fraction

from nbformat import NotebookNode
from nbformat.v4 import new_code_cell
from nbgrader import utils
from nbgrader.api import Grade as GradeEntry
from nbgrader.api import Gradebook, GradeCell

from autograder.base.catalog import Lab
from autograder.base.verdict import Grade, TestVerdict
from autograder.cluster.runner.discovery import module_of
from autograder.course.runner.grade_one import build_partial_grade
from autograder.course.settings.course_toml import CourseSettings, apply_weights
from autograder.grading import instructor_tests
from autograder.grading.notebook.cells import check_id
from autograder.grading.tests import is_undecided as is_undecided
from autograder.grading.tests import tests_by_module, tests_in

INSTRUCTOR_CELL = check_id(instructor_tests.PART)  # the graded cell for the instructor's own tests


def add_instructor_cell(notebook: NotebookNode, lab: Lab) -> None:
    """Insert the cell for the instructor's tests after a notebook's last check, if it has one."""
    checks = [
        number
        for number, cell in enumerate(notebook.cells)
        if utils.is_grade(cell) and cell.metadata.nbgrader["grade_id"].startswith(check_id("test_"))
    ]
    if checks:
        cell = deepcopy(notebook.cells[checks[-1]])
        cell.id = cell.metadata.nbgrader["grade_id"] = INSTRUCTOR_CELL
        cell.source = (
            "# Your instructor's tests. Hidden ones run only when your work is graded.\n"
            f'check("{lab.name}", "{instructor_tests.PART}")'
        )
        notebook.cells.insert(checks[-1] + 1, cell)


def register_instructor_cell(
    gradebook: Gradebook, lab: Lab, sources: Mapping[str, NotebookNode]
) -> None:
    """Add the instructor's cell to the gradebook, or clear its scores if the tests are gone.

    nbgrader itself cannot add a cell after the first submission, but hidden tests often come later.
    """
    for notebook in gradebook.find_assignment(lab.assignment).notebooks:
        source = sources.get(f"{notebook.name}.ipynb")
        cells = (
            [each for each in source.cells if each.get("id") == INSTRUCTOR_CELL] if source else []
        )
        known = [each for each in notebook.grade_cells if each.name == INSTRUCTOR_CELL]
        place = INSTRUCTOR_CELL, notebook.name, lab.assignment
        if cells and not known:
            added = gradebook.add_grade_cell(*place, max_score=0.0, cell_type="code")
            gradebook.add_source_cell(*place, cell_type="code", locked=True, source=cells[0].source)
            gradebook.db.add_all(
                GradeEntry(cell=added, notebook=each) for each in notebook.submissions
            )
            text = gradebook.find_source_cell(*place)
            text.checksum = checksum(added, text.source, text.locked)
        elif known and not cells:
            known[0].max_score = 0.0
            for grade in known[0].grades:
                grade.auto_score, grade.needs_manual_grade = 0.0, False
    gradebook.db.commit()


def missing_cells(
    gradebook: Gradebook, lab: Lab, sources: Iterable[NotebookNode], worths: Mapping[str, int]
) -> list[str]:
    """Return the IDs of the cells with points that the notebooks or the gradebook lack."""
    cells = (cell for notebook in sources for cell in notebook.cells if utils.is_grade(cell))
    written = {cell.metadata.nbgrader["grade_id"] for cell in cells}
    notebooks = gradebook.find_assignment(lab.assignment).notebooks
    registered = {cell.name for notebook in notebooks for cell in notebook.grade_cells}
    return [id for id, points in worths.items() if points and id not in written & registered]


def update_points(gradebook: Gradebook, lab: Lab, worths: Mapping[str, int]) -> bool:
    """Set the gradebook's points for each cell ID in `worths`, and return whether any changed."""
    changed = False
    for notebook in gradebook.find_assignment(lab.assignment).notebooks:
        for cell in notebook.grade_cells:
            if cell.name in worths and cell.max_score != worths[cell.name]:
                cell.max_score = float(worths[cell.name])
                source = gradebook.find_source_cell(cell.name, notebook.name, lab.assignment)
                source.checksum = checksum(cell, source.source, source.locked)
                changed = True
    gradebook.db.commit()
    return changed


def checksum(cell: GradeCell, source: str, locked: bool) -> str:
    """Compute nbgrader's checksum of a locked cell, which covers its points."""
    metadata = {"grade": True, "solution": False, "locked": locked}
    metadata |= {"grade_id": cell.name, "points": cell.max_score}
    digest: str = utils.compute_checksum(new_code_cell(source, metadata={"nbgrader": metadata}))
    return digest


def verdicts_by_cell(lab: Lab, grade: Grade) -> dict[str, list[TestVerdict]]:
    """Group a lab's verdicts by the ID of the graded cell for their test module."""
    verdicts = {test.name: test for graded_lab in grade.labs for test in graded_lab.reported}
    names = {check_id(path.stem): _names_of_tests(lab, path.stem) for path in lab.suite}
    for path, tests in tests_by_module(lab, optional=True).items():
        if path not in lab.suite:
            names.setdefault(INSTRUCTOR_CELL, []).extend(test.name for test in tests)
    return {id: [verdicts[name] for name in own if name in verdicts] for id, own in names.items()}


def _names_of_tests(lab: Lab, module: str) -> list[str]:
    """Return the names of the tests in one module of a lab's suite."""
    return [test.name for test in tests_in(module_of(lab, module), optional=True)]


def cell_points(lab: Lab, settings: CourseSettings) -> Mapping[str, int]:
    """Return the weighted points of each of a lab's graded cells, by cell ID."""
    weighted = apply_weights(settings, build_partial_grade(lab, {}))
    return {
        id: sum(test.max_points for test in tests)
        for id, tests in verdicts_by_cell(lab, weighted).items()
    }


def score(tests: list[TestVerdict], worth: float) -> float:
    """Scale the tests' points to a cell that is worth `worth` points. Undecided tests add nothing."""
    possible = sum(test.max_points for test in tests)
    if not possible:
        return 0.0
    return float(Fraction(sum(test.points for test in tests), possible) * Fraction(worth))
